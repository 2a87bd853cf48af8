package cli

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/util/kube"
)

// mountedConfig is the path at which the configuration is mounted in the manager's pods.
const mountedConfig = "/etc/capmgr/config.yaml"

// AddConfigFlags adds the flags that ConfigOf reads in addition to the flags of AddClusterFlags.
func AddConfigFlags(cmd *cobra.Command) {
	cmd.Flags().String("config", "", "configuration file (default: the configuration of the manager in the cluster)")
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
	if _, err := os.Stat(mountedConfig); err == nil {
		return config.Load(mountedConfig)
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

// InstalledConfig reads the configuration from the ConfigMap that the chart has installed.
func InstalledConfig(ctx context.Context, c client.Client, namespace string) (*v1alpha1.Config, error) {
	key, m := client.ObjectKey{Namespace: namespace, Name: "capmgr-config"}, &corev1.ConfigMap{}
	if err := c.Get(ctx, key, m); err != nil {
		return nil, fmt.Errorf("read the configuration in namespace %s: %w; pass --manager-namespace, or --config FILE",
			namespace, err)
	}
	loaded, err := config.Decode([]byte(m.Data["config.yaml"]))
	if err != nil {
		return nil, fmt.Errorf("config.yaml of configmap %s is invalid:\n%w", key, err)
	}
	return loaded, nil
}
