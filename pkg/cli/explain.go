package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"github.com/spf13/cobra"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/kube"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// NewExplainCommand returns the command that prints why a workload is waiting. The command calls nodeGroup to explain a node
// group, because that needs a cloud SDK, which this package must not import.
func NewExplainCommand(nodeGroup func(cmd *cobra.Command, name string) error) *cobra.Command {
	flags := newKubeFlags()
	var target Target
	var output string
	cmd := &cobra.Command{
		Use:   "explain (NAME | TYPE/NAME | TYPE NAME | TYPE/NAMESPACE/NAME)",
		Short: "Show why a workload waits, and what happens next",
		Long: `For a workload, explain prints why it waits, what happens next, what you can do, and which nodes were requested for it.
It also warns about labels and annotations that capmgr ignores. With --verbose, it adds the background, such as who uses
a limit or why the workload has Spot nodes, and lists the nodes and node groups on which the pods do not fit.

For a Deployment or StatefulSet, it prints how many pods run, and the most common reason why the others wait. For a
RayService that is being upgraded, the new cluster comes first.

For a queue, it prints the GPUs in use, what it has spent of its monthly budget, every limit that applies and where it is
set, and mistakes in the queue.

For a node group, it prints the nodes, limits, price, boot time and launch failures. This needs access to the cloud.

The type can be left out if only one workload has the name.

Types: ` + strings.Join(kindNames(), ", "),
		Example: `  capmgr explain raycluster/train
  capmgr explain rayjob nightly -v
  capmgr explain job/team-a/finetune
  capmgr explain -n team-a pod/train-gpu-worker-x7k2p -o json
  capmgr explain queue/team-a`,
		ValidArgsFunction: completeTarget(flags),
		Args: func(cmd *cobra.Command, args []string) (err error) {
			if target, err = ParseTarget(args...); err != nil {
				return err
			}
			if target.Kind == "nodegroup" && output == "json" {
				return errors.New("a node group is explained as text only; capmgr status -o json has all node groups")
			}
			return target.selectNamespace(cmd)
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			SilenceLibraries()
			if target.Kind == "nodegroup" {
				return nodeGroup(cmd, target.Name)
			}
			return explainInCluster(cmd, flags, target)
		},
	}
	flags.addTo(cmd.Flags())
	AddConfigFlags(cmd)
	cmd.Flags().BoolP("verbose", "v", false, "also print the background, and the nodes and node groups that were considered")
	AddOutputFlag(cmd, &output, "text", "json")
	return cmd
}

// cluster is what explain reads the statuses from.
type cluster struct {
	client.Client
	// config returns the configuration of the manager. It is a function, because most workloads can be explained without it.
	config func() (*v1alpha1.Config, error)
}

func explainInCluster(cmd *cobra.Command, flags *kubeFlags, target Target) error {
	c, rc, err := flags.connect()
	if err != nil {
		return err
	}
	if err := kube.CheckServer(rc); err != nil {
		return err
	}
	if target.Kind == "" {
		candidates, err := objectsNamed(cmd.Context(), c, flags.userNamespace(), target.Name)
		if err != nil {
			return err
		}
		if target, err = ResolveName(cmd, flags.userNamespace(), target.Name, candidates); err != nil {
			return err
		}
	}
	manager := managerIn(cmd.Flag("manager-namespace").Value.String(), c, rc)
	manager.userNamespace = flags.userNamespace()
	config := sync.OnceValues(func() (*v1alpha1.Config, error) { return ConfigOf(cmd) })
	Warn(cmd, outageWarnings(cmd.Context(), cluster{c, config}, manager.namespace, time.Now())...)
	if target.Kind == "queue" {
		p := PrinterOf(cmd, time.Now())
		p.ModelUses = func(queue string) []overview.ModelUse { return manager.modelUses(cmd.Context(), queue) }
		return explainQueue(cmd, p, c, target.Name, func() []usage.Budget { return manager.budgets(cmd.Context()) })
	}
	if cmd.Flags().Changed("config") { // Unlike a ConfigMap that the user may not read, a wrong file must not be ignored.
		if _, err := config(); err != nil {
			return err
		}
	}
	statuses, err := statusesOf(cmd.Context(), cluster{c, config}, flags.userNamespace(), target)
	defer Warn(cmd, mistakesIn(cmd.Context(), cluster{c, config}, flags.userNamespace(), target, statuses)...)
	if err != nil {
		return err
	}
	manager.withAllNames(cmd.Context(), statuses)
	addLastErrors(cmd.Context(), c, statuses)
	return printWithRequests(cmd.Context(), PrinterOf(cmd, time.Now()), c, flags.userNamespace(), statuses)
}

// printWithRequests prints the scheduling statuses of a workload with their CapacityRequests.
func printWithRequests(ctx context.Context, p Printer, c client.Client, namespace string, statuses []plan.Status) error {
	list := &v1alpha1.CapacityRequestList{}
	err := c.List(ctx, list, client.InNamespace(namespace))
	if err != nil { // The statuses are useful even without them.
		err = fmt.Errorf("list CapacityRequests: %w", err)
	}
	return errors.Join(p.Statuses(statuses, list.Items), err)
}

// PastCostHint is for a workload that cannot be found. Many workloads are deleted when they finish, and only the ledger remembers them.
const PastCostHint = "If it has finished, capmgr usage --by workload shows what it has cost"

func errFinished(what, state string) error {
	return fmt.Errorf("%s has finished: %s. To see what it has cost, run capmgr usage --by workload", what, state)
}

func statusesOf(ctx context.Context, c cluster, namespace string, target Target) ([]plan.Status, error) {
	statuses, err := statusesByKind(ctx, c, namespace, target)
	if apierrors.IsNotFound(err) {
		err = fmt.Errorf("%w. %s", err, notFoundHint(ctx, c, namespace, target))
	}
	return statuses, err
}

func statusesByKind(ctx context.Context, c cluster, namespace string, target Target) ([]plan.Status, error) {
	if target.Kind == "rayservice" {
		return ofRayService(ctx, c, namespace, target.Name)
	}
	of := map[string]func(context.Context, cluster, string, string) (plan.Status, error){
		"raycluster":  ofRayCluster,
		"rayjob":      ofRayJob,
		"job":         ofJob,
		"podgroup":    ofPodGroup,
		"deployment":  ofDeployment,
		"statefulset": ofStatefulSet,
		"pod":         ofPod,
	}
	if of[target.Kind] == nil {
		return ofOwner(ctx, c, namespace, target)
	}
	v, err := of[target.Kind](ctx, c, namespace, target.Name)
	return []plan.Status{v}, err
}

// get reads an object into o, and returns o.
func get[T client.Object](ctx context.Context, c client.Client, namespace, name string, o T) (T, error) {
	if err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, o); err != nil {
		kind, _ := c.GroupVersionKindFor(o)
		return o, fmt.Errorf("get %s %s/%s: %w", strings.ToLower(kind.Kind), namespace, name, err)
	}
	return o, nil
}

// ofRayCluster returns the status of a RayCluster, or of the RayJob that created it.
func ofRayCluster(ctx context.Context, c cluster, namespace, name string) (plan.Status, error) {
	rc, err := get(ctx, c, namespace, name, &rayv1.RayCluster{})
	if err != nil {
		return plan.Status{}, err
	}
	if ref := metav1.GetControllerOf(rc); ref != nil && ref.Kind == "RayJob" {
		return ofRayJob(ctx, c, namespace, ref.Name)
	}
	return withWarning(ctx, c, "RayCluster", rc, nil)
}

func ofRayJob(ctx context.Context, c cluster, namespace, name string) (plan.Status, error) {
	j, err := get(ctx, c, namespace, name, &rayv1.RayJob{})
	if err != nil {
		return plan.Status{}, err
	}
	if cluster := j.Spec.ClusterSelector[ray.ClusterLabel]; cluster != "" {
		v, err := ofRayCluster(ctx, c, namespace, cluster)
		if apierrors.IsNotFound(err) {
			v, err = incomplete("RayJob", j), nil
			v.Message = message.Plain("RayCluster " + cluster + ", which it selects, does not exist")
			v.Advice = message.Plain("Create the RayCluster, or change spec.clusterSelector")
		}
		return v, err
	}
	rc, err := clusterOf(ctx, c, j)
	if err != nil {
		return plan.Status{}, err
	}
	// The manager stops updating the annotation when the RayCluster is gone, so it may still say that the job runs or waits.
	last, _ := plan.ParseStatus(j.Annotations[v1alpha1.StatusAnnotation])
	if rayv1.IsJobDeploymentTerminal(j.Status.JobDeploymentStatus) && (rc == nil || last.Reason != plan.Finished) {
		return plan.Status{}, errFinished("rayjob "+namespace+"/"+name, string(j.Status.JobDeploymentStatus))
	}
	v, err := withWarning(ctx, c, "RayJob", j, rc)
	if rc == nil && isRefusedSilently(j) && (err != nil || v.Reason == plan.GangIncomplete && !v.Advice.IsZero()) {
		if err != nil {
			v = incomplete("RayJob", j)
		}
		v.Message, v.Advice = message.Plain("KubeRay has not created its RayCluster"), message.Plain(refusedSilently)
		return v, nil
	}
	return v, err
}

// ofRayService returns the statuses of the RayClusters of a RayService, the pending one first.
func ofRayService(ctx context.Context, c cluster, namespace, name string) (all []plan.Status, _ error) {
	s, err := get(ctx, c, namespace, name, &rayv1.RayService{})
	if err != nil {
		return nil, err
	}
	clusters := strings.Fields(
		s.Status.PendingServiceStatus.RayClusterName + " " + s.Status.ActiveServiceStatus.RayClusterName)
	if len(clusters) == 0 {
		v, err := withWarning(ctx, c, "RayService", s, nil)
		if u := s.Spec.UpgradeStrategy; err != nil && u != nil && u.ClusterUpgradeOptions != nil {
			v, err = incomplete("RayService", s), nil
			v.Message = message.Plain("KubeRay reports no RayCluster for it")
			v.Advice = message.Plain("If this lasts, check that the Gateway API is installed: incremental upgrades need it")
		}
		if err != nil {
			return nil, fmt.Errorf("rayservice %s/%s has no RayCluster yet, and no warnings", namespace, name)
		}
		return []plan.Status{v}, nil
	}
	for _, cluster := range clusters {
		v, err := ofRayCluster(ctx, c, namespace, cluster)
		if err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return all, nil
}

// checkScheduler returns an error if a pod spec leaves its pods to kube-scheduler. field is the path of the spec, for the message.
func checkScheduler(what, field string, spec *corev1.PodSpec) error {
	if spec.SchedulerName != corev1.DefaultSchedulerName || spec.NodeName != "" {
		return nil
	}
	return errForKubeScheduler(what, field+".schedulerName")
}

func errForKubeScheduler(what, field string) error {
	return fmt.Errorf("%s is for kube-scheduler: set %s to capmgr. A queue label is enough only if webhook.scheduleByQueueLabel is on, "+
		"and the top object had the label when the pods were created", what, field)
}

// stored returns the status in the annotation of an object.
func stored(kind schema.GroupVersionKind, o client.Object) (plan.Status, error) {
	what := fmt.Sprintf("%s %s/%s", strings.ToLower(kind.Kind), o.GetNamespace(), o.GetName())
	text := o.GetAnnotations()[v1alpha1.StatusAnnotation]
	if text == "" {
		return plan.Status{}, errNoStatus(what, o, notResponsible)
	}
	v, err := plan.Annotations{Status: text, Details: o.GetAnnotations()[v1alpha1.DetailsAnnotation]}.Parse()
	if err != nil {
		return plan.Status{}, fmt.Errorf("%s: %w", what, err)
	}
	v.Gang = refOf(kind, o)
	return v, nil
}

func refOf(kind schema.GroupVersionKind, o client.Object) snapshot.ObjectRef {
	return snapshot.ObjectRef{
		APIVersion: kind.GroupVersion().String(),
		Kind:       kind.Kind,
		Namespace:  o.GetNamespace(),
		Name:       o.GetName(),
		UID:        string(o.GetUID()),
	}
}

// ofPod returns the status of the gang of a pod, or of the pod itself.
func ofPod(ctx context.Context, c cluster, namespace, name string) (plan.Status, error) {
	pod, err := get(ctx, c, namespace, name, &corev1.Pod{})
	if err != nil {
		return plan.Status{}, err
	}
	if ref := metav1.GetControllerOf(pod); ref != nil && ref.Kind == "RayCluster" {
		return ofRayCluster(ctx, c, namespace, ref.Name)
	}
	if gang, err := isInGang(ctx, c, pod); err != nil {
		return plan.Status{}, err
	} else if gang {
		return ofPodGroup(ctx, c, namespace, podGroupOf(pod))
	}
	if ref := metav1.GetControllerOf(pod); ref != nil && ref.Kind == "Job" {
		j, err := get(ctx, c, namespace, ref.Name, &batchv1.Job{})
		if err != nil && !isHidden(err) {
			return plan.Status{}, err
		}
		if isGang(j) {
			return ofJob(ctx, c, namespace, ref.Name)
		}
	}
	reader := newOwnerReader(c)
	owners, err := reader.ownersOf(ctx, pod)
	if err != nil {
		return plan.Status{}, err
	}
	v, _, err := reader.statusOf(ctx, pod, owners, "pod "+namespace+"/"+name, "spec.schedulerName")
	if err == nil && v.Reason == "" {
		return v, errNoStatus("pod "+namespace+"/"+name, pod, notResponsible)
	}
	return v, err
}

// addDetails adds the details from a pod's annotation to a status. It skips a running pod, whose details are out of date.
func addDetails(v *plan.Status, pod *corev1.Pod) error {
	if v.Reason == plan.Running {
		return nil
	}
	if err := v.ReadPodDetails(pod.Annotations[v1alpha1.DetailsAnnotation]); err != nil {
		return fmt.Errorf("pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	return nil
}

// onPod returns the status that is stored in a pod's PodScheduled condition. The reason is empty if the pod has no such condition.
func onPod(pod *corev1.Pod, queue string) plan.Status {
	s := plan.Status{Queue: queue, Gang: refOf(corev1.SchemeGroupVersion.WithKind("Pod"), pod)}
	if pod.Spec.NodeName != "" {
		s.Reason, s.Message = plan.Running, message.Plain("bound to "+pod.Spec.NodeName)
		addPodHealth(&s, pod, time.Now())
		return s
	}
	for _, c := range pod.Status.Conditions {
		if c.Type != corev1.PodScheduled || c.Reason == "" {
			continue
		}
		reason, text := plan.Reason(c.Reason), c.Message
		if c.Reason == corev1.PodReasonUnschedulable {
			if own, rest, ok := plan.CutReason(text); ok {
				reason, text = own, rest
			}
		}
		s.Reason, s.Message = reason, fromCondition(text)
	}
	return s
}

// fromCondition returns the message of a condition or an event without its final period, which is added again when it is printed.
func fromCondition(text string) message.Text { return message.Plain(strings.TrimSuffix(text, ".")) }
