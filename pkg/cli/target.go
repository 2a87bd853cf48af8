package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/util/kube"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// Target is the object that the user wants explained.
type Target struct {
	// Kind is singular and lowercase. It includes the API group if the kind is not one of targetKinds. It is empty for a bare name.
	Kind string
	Name string
	// Namespace is empty unless the argument had the form TYPE/NAMESPACE/NAME.
	Namespace string
}

// targetKind is a kind that can be explained.
type targetKind struct{ group, kind, short string }

func (k targetKind) name() string { return strings.ToLower(k.kind) }

// targetKinds are the kinds that can be named without an API group. ReplicationControllers are not among them, which frees the
// short name rc for RayClusters.
var targetKinds = append([]targetKind{
	{"ray.io", "RayCluster", "rc"}, {"ray.io", "RayJob", ""}, {"ray.io", "RayService", ""}, {"batch", "Job", ""},
	{"scheduling.k8s.io", "PodGroup", ""}, {"apps", "Deployment", "deploy"}, {"apps", "StatefulSet", "sts"},
	{"", "Pod", "po"}, {"scheduling.run.ai", "Queue", ""}, {"", "NodeGroup", ""},
}, operatorKinds()...)

// operatorKinds returns the workload kinds of the operators that capmgr supports out of the box.
func operatorKinds() []targetKind {
	all := []targetKind{{kinds.TrainJob.Group, kinds.TrainJob.Kind, ""}}
	for _, kind := range kinds.BuiltIn().Gangs() {
		if kind != kinds.PodGroup {
			all = append(all, targetKind{kind.Group, kind.Kind, ""})
		}
	}
	return all
}

func kindNames() (names []string) {
	for _, k := range targetKinds {
		names = append(names, k.name())
	}
	return names
}

func findKind(text string) (targetKind, error) {
	name, _, _ := strings.Cut(strings.ToLower(text), ".") // `kubectl get -o name` prints names such as rayjob.ray.io/nightly.
	for _, k := range targetKinds {
		if name != "" && slices.Contains([]string{k.name(), k.name() + "s", k.short}, name) {
			return k, nil
		}
	}
	return targetKind{}, fmt.Errorf("kind %q cannot be explained, only %s; name other owners of pods with their "+
		"API group, such as cronjob.batch", text, strings.Join(kindNames(), ", "))
}

// ParseTarget reads the arguments NAME, TYPE/NAME or TYPE NAME. It also accepts TYPE/NAMESPACE/NAME, which is how capmgr prints workloads.
func ParseTarget(args ...string) (Target, error) {
	var t Target
	parts := strings.Split(strings.Join(args, "/"), "/")
	switch {
	case slices.Contains(parts, ""):
	case len(parts) == 1:
		return Target{Name: parts[0]}, nil
	case len(parts) == 2:
		t.Name = parts[1]
	case len(parts) == 3 && len(args) == 1:
		t.Namespace, t.Name = parts[1], parts[2]
	}
	if t.Name == "" {
		return Target{}, fmt.Errorf("explain takes NAME, TYPE/NAME, TYPE NAME or TYPE/NAMESPACE/NAME, such as raycluster/train; got %q",
			strings.Join(args, " "))
	}
	t.Kind = strings.ToLower(parts[0])
	k, err := findKind(parts[0])
	builtIn := err == nil && strings.HasSuffix(t.Kind, k.group)
	if strings.Contains(t.Kind, ".") && !builtIn {
		return t, nil //nolint:nilerr // any other kind is named with its API group
	}
	if t.Kind = k.name(); t.Namespace != "" && (t.Kind == "queue" || t.Kind == "nodegroup") {
		return Target{}, fmt.Errorf("a %s has no namespace: write %s/%s", t.Kind, t.Kind, t.Name)
	}
	return t, err
}

// selectNamespace sets the flag --namespace to the namespace of the target, if the target has one.
func (t Target) selectNamespace(cmd *cobra.Command) error {
	if t.Namespace == "" {
		return nil
	}
	if f := cmd.Flag("namespace"); f.Changed && f.Value.String() != t.Namespace {
		return fmt.Errorf("the argument is in namespace %s, but --namespace is %s: remove the flag", t.Namespace, f.Value)
	}
	return cmd.Flags().Set("namespace", t.Namespace)
}

// These constants limit shell completion, because a person is waiting for it.
const (
	completionTimeout = 5 * time.Second
	maxCompletions    = 5000
)

// completeTarget completes the arguments of ParseTarget.
func completeTarget(flags *kubeFlags) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) (all []string, _ cobra.ShellCompDirective) {
		kind, _, hasSlash := strings.Cut(typed, "/")
		switch {
		case len(args) == 1:
			all = namesOf(cmd, flags, args[0])
		case len(args) == 0 && hasSlash:
			for _, name := range namesOf(cmd, flags, kind) {
				all = append(all, kind+"/"+name)
			}
		case len(args) == 0:
			all = kindNames()
		}
		all = slices.DeleteFunc(all, func(word string) bool { return !strings.HasPrefix(word, typed) })
		return all, cobra.ShellCompDirectiveNoFileComp
	}
}

// namesOf returns the names of the objects of a kind, for shell completion. Completion has no way to show errors, so it returns
// no names after an error.
func namesOf(cmd *cobra.Command, flags *kubeFlags, kind string) (names []string) {
	SilenceLibraries()
	k, err := findKind(kind)
	if err != nil || cmd.Flags().Changed("playground") || cmd.Flags().Changed("snapshot") {
		return nil
	}
	rc, err := flags.restConfig()
	if err != nil {
		return nil
	}
	rc.Timeout = completionTimeout
	c, err := kube.NewClient(rc, kube.NewScheme())
	if err != nil {
		return nil
	}
	if k.kind != "NodeGroup" {
		return objectNames(cmd.Context(), c, k, flags.userNamespace())
	}
	if config, err := InstalledConfig(cmd.Context(), c, cmd.Flag("manager-namespace").Value.String()); err == nil {
		for _, g := range config.NodeGroups {
			names = append(names, g.Name)
		}
	}
	return names
}

func objectNames(ctx context.Context, c client.Client, k targetKind, namespace string) (names []string) {
	mapping, err := c.RESTMapper().RESTMapping(schema.GroupKind{Group: k.group, Kind: k.kind})
	if err != nil {
		return nil
	}
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(mapping.GroupVersionKind)
	if err := c.List(ctx, list, client.InNamespace(namespace), client.Limit(maxCompletions)); err != nil {
		return nil
	}
	for _, o := range list.Items {
		names = append(names, o.Name)
	}
	return names
}
