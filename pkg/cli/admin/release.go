package admin

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/admin/release"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/aws"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/terminal"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

func newReleaseCommand() *cobra.Command {
	var dryRun, force bool
	cmd := &cobra.Command{
		Use:   "release",
		Short: "Undo changes to workloads and nodes before capmgr is uninstalled",
		Long: `Undoes what capmgr has changed, so that it can be uninstalled. It restores replicas and maxReplicas of RayClusters,
resumes the workloads that capmgr has suspended, and removes capmgr's taints, annotations and conditions. Pods that
share a GPU keep the annotations that name it, because their containers need them to restart. Then the command lists what
is left, and how to remove it. It is safe to run more than once.

Stop the manager first: kubectl -n capmgr-system scale deployment/capmgr --replicas=0`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only print what would be undone")
	cmd.Flags().BoolVar(&force, "force", false, "continue even if the manager is running, although it may make its changes again")
	return runWithCluster(cmd, func(config *v1alpha1.Config, rc *rest.Config) error {
		return runRelease(cmd.Context(), cmd.OutOrStdout(), config, rc, dryRun, force)
	})
}

func runRelease(ctx context.Context, out io.Writer, config *v1alpha1.Config, rc *rest.Config, dryRun, force bool) error {
	c, err := connect(ctx, rc)
	if err != nil {
		return err
	}
	if !dryRun && !force {
		election := config.LeaderElection
		holder, err := leader(ctx, c, election, time.Now())
		if err != nil {
			return err
		}
		if holder != "" {
			return fmt.Errorf("the manager %s is running and would repeat its changes: "+
				"stop it with kubectl -n %s scale deployment/capmgr --replicas=0, "+
				"or pass --force", holder, election.Namespace)
		}
	}
	const searching = "Looking for changes to undo..."
	objects := 0
	gangs := kinds.BuiltIn().With(config.WorkloadKinds).Gangs()
	r := release.Release{Client: c, DryRun: dryRun, Gangs: gangs, Report: func(object string, undone []string) {
		objects++
		fmt.Fprintf(out, "%s: %s\n", object, strings.Join(undone, ", "))
		terminal.SetProgress(searching)
	}}
	terminal.SetProgress(searching)
	if err := r.Run(ctx); err != nil {
		return err
	}
	done := "Released"
	if dryRun {
		done = "Would release"
	}
	fmt.Fprintf(out, "%s %s.\n", done, plan.Count(objects, "object"))
	return printRemaining(ctx, out, c, config)
}

// printRemaining prints what capmgr leaves behind in the cluster and the cloud, with the commands that remove it.
func printRemaining(ctx context.Context, out io.Writer, c client.Client, config *v1alpha1.Config) error {
	fmt.Fprintln(out, "\nWhat remains, and how to remove it, in this order:")
	line := func(what, command string) { fmt.Fprintf(out, "- %s:\n    %s\n", what, command) }
	if err := printInstances(ctx, line, config); err != nil {
		line("Instances could not be listed: "+err.Error(), "aws autoscaling describe-auto-scaling-instances")
	}
	for _, l := range leftovers(config) {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(l.kind)
		if err := c.List(ctx, list, &l.options); err != nil && !meta.IsNoMatchError(err) {
			return fmt.Errorf("count objects of kind %s: %w", l.kind.Kind, err)
		}
		if len(list.Items) > 0 {
			line(plan.Count(len(list.Items), l.noun)+l.detail, l.command)
		}
	}
	namespace := config.LeaderElection.Namespace
	for _, r := range []struct {
		object        client.Object
		what, command string
	}{
		{&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}},
			"The manager with its permissions, webhook, policies and PriorityClasses",
			"helm uninstall capmgr --namespace " + namespace + " && kubectl delete namespace " + namespace},
		{&apiextensionsv1.CustomResourceDefinition{ObjectMeta: metav1.ObjectMeta{Name: "queues.scheduling.run.ai"}},
			"CustomResourceDefinitions with all Queues, which KAI Scheduler uses too",
			"kubectl delete crd capacityrequests.capmgr.io gpunodes.capmgr.io queues.scheduling.run.ai"},
	} {
		err := c.Get(ctx, client.ObjectKeyFromObject(r.object), r.object)
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("get %s: %w", r.object.GetName(), err)
		}
		if err == nil {
			line(r.what, r.command)
		}
	}
	return nil
}

// leftover selects objects that may remain, and has the command that removes them.
type leftover struct {
	kind                  schema.GroupVersionKind
	options               client.ListOptions
	noun, detail, command string
}

func leftovers(config *v1alpha1.Config) (all []leftover) {
	pod := corev1.SchemeGroupVersion.WithKind("Pod")
	for _, name := range config.SchedulerNames {
		// Only unbound pods are selected, because pods that are already bound start without capmgr.
		selector := "spec.schedulerName=" + name + ",spec.nodeName=,status.phase=Pending"
		all = append(all, leftover{
			kind:    pod,
			options: client.ListOptions{Raw: &metav1.ListOptions{FieldSelector: selector}},
			noun:    "pending pod",
			detail:  " with the scheduler name " + name,
			command: "kubectl delete pods --all-namespaces --field-selector " + selector,
		})
	}
	namespace, holders := config.LeaderElection.Namespace, labels.SelectorFromSet(sharing.HolderLabels)
	return append(all, leftover{
		kind:    pod,
		options: client.ListOptions{Namespace: namespace, LabelSelector: holders},
		noun:    "pod",
		detail:  " that hold shared GPUs; delete them when the pods that share the GPUs have ended",
		command: "kubectl -n " + namespace + " delete pods --selector " + holders.String(),
	}, leftover{
		kind:    v1alpha1.GroupVersion.WithKind("CapacityRequest"),
		noun:    "CapacityRequest",
		command: "kubectl delete capacityrequests --all --all-namespaces",
	})
}

// printInstances prints the instances of the Auto Scaling groups.
func printInstances(ctx context.Context, line func(what, command string), config *v1alpha1.Config) error {
	groups := slices.DeleteFunc(slices.Clone(config.NodeGroups),
		func(g v1alpha1.NodeGroup) bool { return g.Provider != v1alpha1.ProviderAWS })
	if len(groups) == 0 {
		return nil
	}
	provider, err := aws.New(ctx, manager.AWSOptions(config))
	if err != nil {
		return err
	}
	var names []cloud.GroupConfig
	for _, g := range groups {
		names = append(names, state.GroupConfig(g))
	}
	observed, err := provider.Observe(ctx, names)
	if err != nil {
		return err
	}
	for _, g := range observed {
		var ids []string
		for _, i := range g.Instances {
			if !i.Terminating {
				ids = append(ids, i.ID)
			}
		}
		if len(ids) > 0 {
			line(plan.Count(len(ids), "instance")+" of node group "+g.Name, fmt.Sprintf(
				"for i in %s; do aws autoscaling terminate-instance-in-auto-scaling-group "+
					"--should-decrement-desired-capacity --instance-id $i; done", strings.Join(ids, " ")))
		}
	}
	return nil
}
