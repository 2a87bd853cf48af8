package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/util/kube"
)

// AddConfigFlags adds the flags that ConfigOf reads in addition to the flags of AddClusterFlags.
func AddConfigFlags(cmd *cobra.Command) {
	cmd.Flags().String("config", "", "configuration file, or values of the chart (default: the configuration of the manager in the cluster)")
	cmd.Flags().String("manager-namespace", "capmgr-system", "namespace of capmgr")
}

// ConfigOf returns the configuration in the file that --config names, or else the manager's configuration.
func ConfigOf(cmd *cobra.Command) (*v1alpha1.Config, error) {
	if path := cmd.Flag("config").Value.String(); path != "" {
		loaded, err := config.Load(path)
		if f := cmd.Flag("manager-namespace"); err == nil && f != nil && f.Changed {
			loaded.LeaderElection.Namespace = f.Value.String() // The chart does the same.
		}
		return loaded, err
	}
	if _, err := os.Stat(config.MountedPath); err == nil {
		return config.Load(config.MountedPath)
	}
	rc, err := ClusterOf(cmd)
	if err != nil {
		return nil, err
	}
	if err := Reach(cmd.Context(), rc); err != nil {
		return nil, err
	}
	c, err := kube.NewClient(rc, kube.NewScheme())
	if err != nil {
		return nil, err
	}
	return InstalledConfig(cmd.Context(), c, cmd.Flag("manager-namespace").Value.String())
}

// InstalledConfig returns the configuration of the manager. While a rollout hangs, that is the configuration of the old pods.
func InstalledConfig(ctx context.Context, c client.Client, namespace string) (*v1alpha1.Config, error) {
	key, m := client.ObjectKey{Namespace: namespace, Name: "capmgr-config"}, &corev1.ConfigMap{}
	if err := c.Get(ctx, key, m); err != nil {
		return nil, fmt.Errorf("read the configuration in namespace %s: %w; pass --manager-namespace, or --config FILE",
			namespace, err)
	}
	if !config.IsEdited(m.Data[config.TextKey], m.Data[config.ChecksumKey]) {
		if loaded := configOfPods(ctx, c, namespace); loaded != nil {
			return loaded, nil
		}
	}
	loaded, err := config.Decode([]byte(m.Data[config.TextKey]))
	if err != nil {
		return nil, fmt.Errorf("config.yaml of configmap %s is invalid:\n%w", key, err)
	}
	return loaded, nil
}

// configOfPods returns the copy of the configuration that the ready pods have mounted, or else the newest valid copy. It
// returns nil if there is none, or if the user may not read it.
func configOfPods(ctx context.Context, c client.Client, namespace string) *v1alpha1.Config {
	sets := &appsv1.ReplicaSetList{}
	if c.List(ctx, sets, client.InNamespace(namespace), client.MatchingLabels{"app.kubernetes.io/name": "capmgr"}) != nil {
		return nil
	}
	revision := func(s appsv1.ReplicaSet) int {
		n, _ := strconv.Atoi(s.Annotations["deployment.kubernetes.io/revision"])
		return n
	}
	slices.SortFunc(sets.Items, func(a, b appsv1.ReplicaSet) int {
		return cmp.Or(cmp.Compare(b.Status.ReadyReplicas, a.Status.ReadyReplicas), cmp.Compare(revision(b), revision(a)))
	})
	for _, set := range sets.Items {
		for _, v := range set.Spec.Template.Spec.Volumes {
			m := &corev1.ConfigMap{}
			if v.Name != "config" || v.ConfigMap == nil || c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: v.ConfigMap.Name}, m) != nil {
				continue
			}
			if loaded, err := config.Decode([]byte(m.Data[config.TextKey])); err == nil {
				return loaded
			}
		}
	}
	return nil
}
