package admin

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/aws"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
)

// cleanup has the steps that remove what capmgr leaves behind. People paste the required steps without reading them, so a step
// that stops a workload or deletes a user's data must be optional.
type cleanup struct{ required, optional []string }

func (c *cleanup) require(what string, commands ...string) {
	c.required = append(c.required, stepText(what, commands))
}

func (c *cleanup) offer(what string, commands ...string) {
	c.optional = append(c.optional, stepText(what, commands))
}

func stepText(what string, commands []string) string {
	return "- " + what + ":\n    " + strings.Join(commands, "\n    ") + "\n"
}

func (c *cleanup) print(out io.Writer) {
	if len(c.required) > 0 {
		fmt.Fprint(out, "\nTo finish uninstalling, take these steps in this order:\n", strings.Join(c.required, ""))
	}
	if len(c.optional) > 0 {
		fmt.Fprint(out, "\nOptional steps. They stop workloads or delete data, and cannot be undone:\n", strings.Join(c.optional, ""))
	}
}

// printRemaining prints what capmgr leaves behind in the cluster and the cloud, with the commands that remove it.
func printRemaining(ctx context.Context, out io.Writer, c client.Client, config *v1alpha1.Config) error {
	var steps cleanup
	defer steps.print(out) // The steps that were found before an error are still useful.
	groups, err := autoScalingGroups(ctx, config)
	released := config.DeepCopy() // From now on, no node of Karpenter has a node group.
	released.NodeGroups = slices.DeleteFunc(released.NodeGroups, func(g v1alpha1.NodeGroup) bool { return g.Karpenter != nil })
	abandoned, findErr := findAbandoned(ctx, c, released)
	if err = cmp.Or(err, findErr); err != nil {
		steps.require("Look for remaining instances yourself, because they could not be listed ("+err.Error()+")",
			"aws autoscaling describe-auto-scaling-instances")
	}
	if err := steps.addInstances(ctx, c, groups, abandoned); err != nil {
		return err
	}
	if err := steps.addLeftovers(ctx, c, config); err != nil {
		return err
	}
	if err := steps.addQueueRoles(ctx, c); err != nil {
		return err
	}
	return steps.addInstallation(ctx, c, config.LeaderElection.Namespace)
}

// autoScalingGroups returns the node groups of the provider aws, with their instances.
func autoScalingGroups(ctx context.Context, config *v1alpha1.Config) ([]cloud.NodeGroup, error) {
	var groups []cloud.GroupConfig
	for _, g := range config.NodeGroups {
		if g.Provider == v1alpha1.ProviderAWS {
			groups = append(groups, state.GroupConfig(g))
		}
	}
	if len(groups) == 0 {
		return nil, nil
	}
	provider, err := aws.New(ctx, manager.AWSOptions(config))
	if err != nil {
		return nil, err
	}
	return provider.Observe(ctx, groups)
}

// These commands terminate the instance whose ID follows them.
const (
	terminateInGroup  = "aws autoscaling terminate-instance-in-auto-scaling-group --should-decrement-desired-capacity --instance-id"
	terminateDetached = "aws ec2 terminate-instances --instance-ids"
)

func (c *cleanup) addInstances(ctx context.Context, cluster client.Client, groups []cloud.NodeGroup, abandoned []cloud.AbandonedGroup) error {
	if len(groups) == 0 && len(abandoned) == 0 {
		return nil
	}
	isBusy, err := busyInstances(ctx, cluster)
	if err != nil {
		return err
	}
	for _, g := range groups {
		var ids []string
		for _, i := range g.Instances {
			if !i.Terminating {
				ids = append(ids, i.ID)
			}
		}
		c.addTerminations("of node group "+g.Name, ids, isBusy)
	}
	for _, g := range abandoned {
		switch {
		case g.NodePool != "":
			c.addKeptNodes(g, isBusy)
		case g.AutoScalingGroup != "":
			c.addTerminations(g.Origin()+" (no longer in the configuration)", g.Instances, isBusy)
		default: // Somebody has detached these instances, perhaps to use them for something else.
			c.offer("Terminate "+g.String(), forEachInstance(g.Instances, terminateDetached))
		}
	}
	return nil
}

// addKeptNodes adds the step for nodes that Karpenter does not remove by itself. It is optional, because their NodePool or an annotation
// says that they should stay.
func (c *cleanup) addKeptNodes(g cloud.AbandonedGroup, isBusy map[string]bool) {
	if g.EndsByItself() {
		return
	}
	what := fmt.Sprintf("You keep paying for %s, because %s.\n  ", g, g.KeptBecause)
	if empty := slices.DeleteFunc(slices.Clone(g.Instances), func(node string) bool { return isBusy[node] }); len(empty) > 0 {
		c.offer(what+"Delete those that are empty now", overview.Command(append([]string{"kubectl", "delete", "node"}, empty...)...))
	} else {
		c.offer(what+"Delete each of them when its workloads have ended", "kubectl delete node NAME")
	}
}

func (c *cleanup) addTerminations(origin string, ids []string, isBusy map[string]bool) {
	var idle, busy []string
	for _, id := range slices.Sorted(slices.Values(ids)) {
		if isBusy[id] {
			busy = append(busy, id)
		} else {
			idle = append(idle, id)
		}
	}
	if len(idle) > 0 {
		c.require(fmt.Sprintf("Terminate %s %s on which no workload runs at the moment",
			plan.Count(len(idle), "instance"), origin), forEachInstance(idle, terminateInGroup))
	}
	if len(busy) > 0 {
		c.offer(fmt.Sprintf("Terminate %s %s with running workloads. This stops those workloads.\n"+
			"  capmgr no longer terminates instances, so you pay for them until you do",
			plan.Count(len(busy), "instance"), origin), forEachInstance(busy, terminateInGroup))
	}
}

func forEachInstance(ids []string, command string) string {
	return "for i in " + strings.Join(ids, " ") + "; do " + command + " $i; done"
}

// busyInstances returns the IDs and the node names of the instances that have an unfinished pod, apart from DaemonSet pods and mirror pods.
func busyInstances(ctx context.Context, c client.Client) (map[string]bool, error) {
	pods, nodes := &corev1.PodList{}, &corev1.NodeList{}
	if err := c.List(ctx, pods); err != nil {
		return nil, fmt.Errorf("list pods: %w", err)
	}
	if err := c.List(ctx, nodes); err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	hasWork, busy := map[string]bool{}, map[string]bool{}
	for k := range pods.Items {
		p := &pods.Items[k]
		_, isMirror := p.Annotations[corev1.MirrorPodAnnotationKey]
		owner := metav1.GetControllerOf(p)
		belongsToNode := isMirror || owner != nil && owner.Kind == state.DaemonSet
		if !belongsToNode && p.Status.Phase != corev1.PodSucceeded && p.Status.Phase != corev1.PodFailed {
			hasWork[p.Spec.NodeName] = true
		}
	}
	for k := range nodes.Items {
		if n := &nodes.Items[k]; hasWork[n.Name] {
			busy[state.InstanceID(n.Spec.ProviderID)], busy[n.Name] = true, true
		}
	}
	return busy, nil
}

// addLeftovers adds the steps for CapacityRequests, pending pods and the pods that hold shared GPUs.
func (c *cleanup) addLeftovers(ctx context.Context, cluster client.Client, config *v1alpha1.Config) error {
	type leftover struct {
		kind                        schema.GroupVersionKind
		options                     client.ListOptions
		add                         func(what string, commands ...string)
		verb, noun, detail, command string
	}
	pod := corev1.SchemeGroupVersion.WithKind("Pod")
	namespace, holders := config.LeaderElection.Namespace, labels.SelectorFromSet(sharing.HolderLabels)
	all := []leftover{{
		kind:    v1alpha1.GroupVersion.WithKind("CapacityRequest"),
		add:     c.require,
		verb:    "Delete",
		noun:    "CapacityRequest",
		command: "kubectl delete capacityrequests --all --all-namespaces",
	}, {
		kind:    pod,
		options: client.ListOptions{Namespace: namespace, LabelSelector: holders},
		add:     c.offer,
		verb:    "Delete",
		noun:    "pod",
		detail:  " holding shared GPUs. First wait until the pods that share those GPUs have ended",
		command: "kubectl -n " + namespace + " delete pods --selector " + holders.String(),
	}}
	for _, name := range config.SchedulerNames {
		// Only unbound pods are selected, because pods that are already bound start without capmgr.
		selector := "spec.schedulerName=" + name + ",spec.nodeName=,status.phase=Pending"
		all = append(all, leftover{
			kind:    pod,
			options: client.ListOptions{Raw: &metav1.ListOptions{FieldSelector: selector}},
			add:     c.require,
			verb:    "Reschedule",
			noun:    "pending pod",
			detail:  " with the scheduler name " + name + ", unless another scheduler has that name",
			command: "capmgr release --manager-namespace " + namespace,
		})
	}
	for _, l := range all {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(l.kind)
		if err := cluster.List(ctx, list, &l.options); err != nil && !meta.IsNoMatchError(err) {
			return fmt.Errorf("count objects of kind %s: %w", l.kind.Kind, err)
		}
		if len(list.Items) > 0 {
			l.add(l.verb+" "+plan.Count(len(list.Items), l.noun)+l.detail, l.command)
		}
	}
	return nil
}

// addQueueRoles adds the step for the roles and bindings of `capmgr create queue --users`. They have no label, so they are found by name.
func (c *cleanup) addQueueRoles(ctx context.Context, cluster client.Client) error {
	var names []string
	for _, kind := range []string{"ClusterRole", "ClusterRoleBinding"} {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(rbacv1.SchemeGroupVersion.WithKind(kind))
		err := cluster.List(ctx, list)
		if apierrors.IsForbidden(err) { // Nothing else in this command needs that permission.
			c.offer("Look for the roles that let teams use their queues, which you may not list, and delete them",
				"kubectl get clusterroles,clusterrolebindings -o name | grep /"+queueRolePrefix)
			return nil
		}
		if err != nil {
			return fmt.Errorf("list objects of kind %s: %w", kind, err)
		}
		for k := range list.Items {
			if name := list.Items[k].Name; strings.HasPrefix(name, queueRolePrefix) {
				names = append(names, strings.ToLower(kind)+"/"+name)
			}
		}
	}
	if len(names) > 0 {
		c.offer("Delete the roles and bindings that let teams use their queues",
			overview.Command(append([]string{"kubectl", "delete"}, names...)...))
	}
	return nil
}

// addInstallation adds the steps for the chart, its namespace and the CustomResourceDefinitions.
func (c *cleanup) addInstallation(ctx context.Context, cluster client.Client, namespace string) error {
	switch err := cluster.Get(ctx, client.ObjectKey{Name: namespace}, &corev1.Namespace{}); {
	case err == nil:
		c.require("Uninstall the chart. This keeps the ledger and the queues", uninstallCommands(ctx, cluster, namespace)...)
		c.offer("Delete the namespace with the ledger, which is your whole cost history. The first command saves a copy",
			"kubectl -n "+namespace+" get configmaps --selector app.kubernetes.io/component=capmgr-ledger -o yaml >ledger.yaml &&",
			"kubectl delete namespace "+namespace)
	case !apierrors.IsNotFound(err):
		return fmt.Errorf("get namespace %s: %w", namespace, err)
	}
	const queues = "queues.scheduling.run.ai"
	switch err := cluster.Get(ctx, client.ObjectKey{Name: queues}, &apiextensionsv1.CustomResourceDefinition{}); {
	case err == nil:
		c.offer("Delete capmgr's own CustomResourceDefinitions", "kubectl delete crd capacityrequests.capmgr.io gpunodes.capmgr.io")
		c.offer("Delete all queues with their quotas and budgets. The first command saves a copy.\n"+
			"  Skip this step if you use KAI Scheduler, which has the same CustomResourceDefinition",
			"kubectl get "+queues+" -o yaml >saved-queues.yaml &&", "kubectl delete crd "+queues)
	case !apierrors.IsNotFound(err):
		return fmt.Errorf("get %s: %w", queues, err)
	}
	return nil
}

// uninstallCommands returns the commands of the tool that has installed the chart. Argo CD leaves no release for Helm, and deletes the
// objects of an Application only if it has a finalizer.
func uninstallCommands(ctx context.Context, cluster client.Client, namespace string) []string {
	deployment := &appsv1.Deployment{}
	_ = cluster.Get(ctx, client.ObjectKey{Namespace: namespace, Name: "capmgr"}, deployment) // Without it, Helm is the best guess.
	application, _, _ := strings.Cut(deployment.Annotations["argocd.argoproj.io/tracking-id"], ":")
	if application = cmp.Or(application, deployment.Labels["argocd.argoproj.io/instance"]); application == "" {
		name := cmp.Or(deployment.Annotations["meta.helm.sh/release-name"], "capmgr")
		return []string{overview.Command("helm", "uninstall", name, "--namespace", namespace)}
	}
	home, name, hasNamespace := strings.Cut(application, "_")
	if !hasNamespace {
		home, name = "argocd", application
	}
	const cascade = `{"metadata": {"finalizers": ["resources-finalizer.argocd.argoproj.io"]}}`
	return []string{
		overview.Command("kubectl", "-n", home, "patch", "applications.argoproj.io/"+name, "--type=merge", "--patch", cascade) + " &&",
		overview.Command("kubectl", "-n", home, "delete", "applications.argoproj.io/"+name),
	}
}
