package invariants

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/klog/v2"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/dra"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/lint"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// The invariants compare a plan with the objects of the cluster. They use no code of the packages that make decisions.

// checkNodes returns an error for each node whose pods request more than its allocatable resources, and for each shared
// GPU with too many pods.
func (w *objects) checkNodes() error {
	var errs []error
	podsOn := map[string][]*corev1.Pod{}
	for _, p := range w.pods {
		podsOn[p.Spec.NodeName] = append(podsOn[p.Spec.NodeName], p)
	}
	for _, n := range w.Nodes() {
		n = w.withDevices(n)
		if report := w.gpuNodes[n.Name]; report != nil { // Pods keep a GPU that becomes unhealthy, so all reported GPUs count.
			n = dra.WithGPUs(n, int64(len(report.GPUs)))
		}
		errs = append(errs, checkNode(n, podsOn[n.Name], w.requestsOf))
	}
	errs = append(errs, w.checkSharedGPUs())
	return errors.Join(errs...)
}

// CheckNode returns an error if the pods on a node request more than its allocatable resources. Pods on other nodes are
// ignored.
func CheckNode(n *corev1.Node, pods []*corev1.Pod) error { return checkNode(n, pods, fit.Requests) }

func checkNode(n *corev1.Node, pods []*corev1.Pod, requestsOf func(*corev1.Pod) snapshot.Resources) error {
	allocatable, maxPods := fit.Allocatable(n)
	used, count := snapshot.Resources{}, 0
	for _, p := range pods {
		if p.Spec.NodeName == n.Name && !terminated(p) {
			used, count = used.Add(requestsOf(p)), count+1
		}
	}
	if used.MilliCPU > allocatable.MilliCPU || used.Memory > allocatable.Memory ||
		used.MilliGPU > allocatable.MilliGPU || count > maxPods {
		return fmt.Errorf("node %s is overcommitted: %d pods request %s; allocatable are %s and %d pods",
			n.Name, count, used, allocatable, maxPods)
	}
	return nil
}

// checkBind checks that a pod may run on its node.
func (w *objects) checkBind(p *corev1.Pod) error {
	n := w.Node(p.Spec.NodeName)
	wrong := func(format string, args ...any) error {
		return fmt.Errorf("pod %s/%s is bound to %s, which %s",
			p.Namespace, p.Name, n.Name, fmt.Sprintf(format, args...))
	}
	switch {
	case n == nil:
		return fmt.Errorf("pod %s/%s is bound to %s, which does not exist", p.Namespace, p.Name, p.Spec.NodeName)
	case n.Spec.Unschedulable:
		return wrong("is cordoned")
	case !isReadyNode(n):
		return wrong("is not Ready")
	}
	if g := w.GroupOf(n.Name); g != nil {
		if has := w.withDevices(n).Status.Allocatable[v1alpha1.GPUResource]; has.Value() < g.Shape.GPUs {
			return wrong("advertises %d of %d GPUs", has.Value(), g.Shape.GPUs)
		}
	}
	for _, t := range n.Spec.Taints {
		if t.Effect != corev1.TaintEffectPreferNoSchedule && !slices.ContainsFunc(p.Spec.Tolerations, func(
			tol corev1.Toleration,
		) bool {
			return tol.ToleratesTaint(klog.Background(), &t, false)
		}) {
			return wrong("has the taint %s, which it does not tolerate", t.ToString())
		}
	}
	for key, value := range p.Spec.NodeSelector {
		if n.Labels[key] != value {
			return wrong("does not have the label %s=%s", key, value)
		}
	}
	for _, r := range w.OpenRequests() {
		// A plan that makes a request ready has served the request's gang first, wherever this bind is among its steps.
		isReady := meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionReady)
		if !isReady && !r.Spec.Gang.KeepsWarm() && !w.owns(r, p) && w.leavesTooLittle(r, n) &&
			slices.ContainsFunc(r.Status.Nodes, func(s v1alpha1.NodeStatus) bool {
				return slices.ContainsFunc(s.Instances, func(id string) bool {
					return w.nodeOf(s.NodeGroup, id) == n.Name
				})
			}) {
			return wrong("is reserved by CapacityRequest %s/%s for another gang", r.Namespace, r.Name)
		}
	}
	return nil
}

// leavesTooLittle reports whether the gang of a CapacityRequest has lost a node to other pods, because none of the pending pods that the
// node could be meant for fits there any more. Other gangs may use whatever this gang leaves free on the node, and its other pods may go to
// other nodes.
func (w *objects) leavesTooLittle(r *v1alpha1.CapacityRequest, n *corev1.Node) bool {
	all, _ := fit.Allocatable(w.withDevices(n))
	free := all
	var pending []snapshot.Resources
	isRunning := false
	for _, p := range w.pods {
		isRunning = isRunning || (p.Spec.NodeName != "" && p.DeletionTimestamp == nil && !terminated(p) && w.owns(r, p))
		switch {
		case terminated(p):
		case (p.Spec.NodeName == n.Name || w.willBind(p, n)) && w.owns(r, p):
			return false
		case p.Spec.NodeName == n.Name:
			free = free.Sub(w.requestsOf(p))
		case p.Spec.NodeName == "" && w.owns(r, p):
			pending = append(pending, w.requestsOf(p))
		}
	}
	// Its workers have found other nodes while these were booting, or it cannot use any node yet.
	if len(pending) == 0 && (isRunning || w.awaitsHungNode(r)) {
		return false
	}
	if len(pending) == 0 {
		pending = w.templatesOf(r)
	}
	needsGPUs := all.MilliGPU > 0 && slices.ContainsFunc(pending, func(r snapshot.Resources) bool { return r.MilliGPU > 0 })
	return !slices.ContainsFunc(pending, func(r snapshot.Resources) bool { return r.FitsIn(free) && (r.MilliGPU > 0 || !needsGPUs) })
}

// templatesOf returns what each kind of pod requests that the RayJob of a request creates when it is resumed. It is nil for other gangs.
func (w *objects) templatesOf(r *v1alpha1.CapacityRequest) (requests []snapshot.Resources) {
	job, _ := w.owners[r.Spec.Gang.UID].(*rayv1.RayJob)
	if job == nil || !job.Spec.Suspend || job.Spec.RayClusterSpec == nil {
		return nil
	}
	groups, _ := ray.Groups(&rayv1.RayCluster{Spec: *job.Spec.RayClusterSpec}, fit.Requests) // An invalid cluster keeps its whole node.
	for _, g := range groups {
		requests = append(requests, g.Request)
	}
	return requests
}

// awaitsHungNode reports whether the RayJob of a request has an old pod on a node that hangs. It cannot be resumed until that pod is gone.
func (w *objects) awaitsHungNode(r *v1alpha1.CapacityRequest) bool {
	for _, p := range w.pods {
		// The RayCluster of the pod is gone, but KubeRay has named it after the job.
		isOfJob := r.Spec.Gang.Kind == "RayJob" && p.Namespace == r.Namespace && strings.HasPrefix(p.Name, r.Spec.Gang.Name+"-")
		if n := w.Node(p.Spec.NodeName); isOfJob && p.DeletionTimestamp != nil && n != nil && !isReadyNode(n) {
			return true
		}
	}
	return false
}

func isReadyNode(n *corev1.Node) bool {
	return slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// willBind reports whether any step of the plan binds a pod to a node. The order of the binds has no meaning.
func (w *objects) willBind(p *corev1.Pod, n *corev1.Node) bool {
	return slices.ContainsFunc(w.steps, func(step plan.Step) bool {
		b, _ := step.(plan.Bind)
		return slices.ContainsFunc(b.Assignments, func(a plan.Assignment) bool { return a.UID == string(p.UID) && a.Node == n.Name })
	})
}

// checkGang checks that a gang that has just started has its minimum. A gang that was already running is not checked, because it keeps the
// minimum that it started with. This includes a gang whose pods are being replaced after an interruption.
func (w *objects) checkGang(b plan.Bind) error {
	rc := w.rayClusters[types.NamespacedName{Namespace: b.Gang.Namespace, Name: b.Gang.Name}]
	if b.Gang.Kind != "RayCluster" || rc == nil {
		return nil
	}
	started := map[string]bool{}
	for _, a := range b.Assignments {
		started[a.UID] = true
	}
	for _, p := range w.pods {
		if metav1.IsControlledBy(p, rc) && p.Spec.NodeName != "" && !terminated(p) &&
			(p.DeletionTimestamp == nil || w.hasToLeave(p)) && !started[string(p.UID)] {
			return nil
		}
	}
	groups, err := ray.Groups(rc, fit.Requests)
	if err != nil {
		return fmt.Errorf("bind %s: %w", b.Gang, err)
	}
	var errs []error
	for _, g := range groups {
		have := 0
		for _, p := range w.pods {
			if metav1.IsControlledBy(p, rc) && p.Labels[ray.GroupLabel] == g.Name &&
				p.Spec.NodeName != "" && !terminated(p) && p.DeletionTimestamp == nil {
				have++
			}
		}
		if have < g.Min {
			errs = append(errs, fmt.Errorf("%s is partly bound: %d of %d pods of group %s",
				b.Gang, have, g.Min, g.Name))
		}
	}
	return errors.Join(errs...)
}

// hasToLeave reports whether a pod is lost in any case, because its node is about to go or its shared GPU has lost its holder.
func (w *objects) hasToLeave(p *corev1.Pod) bool {
	n := w.Node(p.Spec.NodeName)
	isInterruption := func(t corev1.Taint) bool { return t.Key == v1alpha1.InterruptionTaint }
	return n != nil && (n.DeletionTimestamp != nil || slices.ContainsFunc(n.Spec.Taints, isInterruption)) || w.lostHolder[p.UID]
}

// movesWorkers reports whether an eviction leaves the head alone, and sends workers to other nodes that already exist, for no other gang.
func (w *objects) movesWorkers(e plan.Evict) bool {
	var left []string
	for _, ref := range e.Pods {
		if p := w.pods[types.NamespacedName{Namespace: ref.Namespace, Name: ref.Name}]; p != nil {
			if p.Labels[ray.GroupLabel] == ray.HeadGroup {
				return false
			}
			left = append(left, p.Spec.NodeName)
		}
	}
	isWrong := func(at snapshot.Place) bool {
		return w.Node(at.Node.Name) == nil || slices.Contains(left, at.Node.Name)
	}
	return e.Beneficiary.UID == "" && len(e.Destinations) == len(e.Pods) && !slices.ContainsFunc(e.Destinations, isWrong)
}

// checkEviction checks that an eviction is for another gang, and that the gang keeps its minimum or is evicted
// completely.
func (w *objects) checkEviction(e plan.Evict) error {
	var errs []error
	evicted := map[types.UID]bool{}
	losesNode := false // The workers that depend on such a pod leave with it.
	for _, ref := range e.Pods {
		evicted[types.UID(ref.UID)] = true
		p := w.pods[types.NamespacedName{Namespace: ref.Namespace, Name: ref.Name}]
		losesNode = losesNode || (p != nil && e.Beneficiary.UID == "" && w.hasToLeave(p))
		if p != nil && p.Spec.NodeName == "" {
			errs = append(errs, fmt.Errorf("evicting %s/%s, which has no node", ref.Namespace, ref.Name))
		}
	}
	if e.Gang == e.Beneficiary {
		errs = append(errs, fmt.Errorf("evicting %s for itself", e.Gang))
	}
	rc := w.rayClusters[types.NamespacedName{Namespace: e.Gang.Namespace, Name: e.Gang.Name}]
	if e.Gang.Kind != "RayCluster" || rc == nil {
		return errors.Join(errs...)
	}
	groups, err := ray.Groups(rc, fit.Requests)
	if err != nil {
		return errors.Join(append(errs, err)...)
	}
	for _, g := range groups {
		left, deleted := 0, 0
		for _, p := range w.pods {
			if !metav1.IsControlledBy(p, rc) || p.Labels[ray.GroupLabel] != g.Name ||
				p.Spec.NodeName == "" || terminated(p) || p.DeletionTimestamp != nil {
				continue
			}
			switch {
			case !evicted[p.UID]:
				left++
			case !w.hasToLeave(p):
				deleted++
			}
		}
		owner := metav1.GetControllerOfNoCopy(rc)
		mayGoOn := e.LowersMinimum && g.Workers != nil && (owner == nil || owner.Kind != "RayService")
		switch {
		case e.Whole && left > 0:
			errs = append(errs, fmt.Errorf("%s is evicted completely, but %d pods of group %s remain",
				e.Gang, left, g.Name))
		case !e.Whole && deleted > 0 && left < g.Min && !mayGoOn && !losesNode && !w.movesWorkers(e):
			errs = append(errs, fmt.Errorf("%s keeps %d of %d pods of group %s and is not evicted completely",
				e.Gang, left, g.Min, g.Name))
		}
	}
	return errors.Join(errs...)
}

// checkQueueUsage compares the usage of queues in a plan with the requests of their pods.
func (w *objects) checkQueueUsage(p *plan.Plan) error {
	// A manager that has just started cannot know that the pods of a deleted RayCluster belonged to a RayJob.
	used, withOrphans := map[string]snapshot.Resources{}, map[string]snapshot.Resources{}
	for _, pod := range w.pods {
		if pod.Spec.NodeName == "" || terminated(pod) || pod.DeletionTimestamp != nil {
			continue
		}
		own, usage, isOrphan := w.queueOf(pod), w.usageOf(pod), w.isOfEndedAttempt(pod) || w.isWorkerToDelete(pod)
		for _, name := range w.queueAndAncestors(own) {
			if name != own && p.Queue(own).Invalid != "" {
				break // An invalid queue is not part of the tree.
			}
			if withOrphans[name] = withOrphans[name].Add(usage); !isOrphan {
				used[name] = used[name].Add(usage)
			}
		}
	}
	var errs []error
	for _, r := range p.Queues {
		if !used[r.Name].FitsIn(r.Allocated) || !r.Allocated.FitsIn(withOrphans[r.Name]) {
			errs = append(errs, fmt.Errorf("usage of queue %s is %s in the plan, and %s by its pods",
				r.Name, r.Allocated, used[r.Name]))
		}
	}
	return errors.Join(errs...)
}

// checkTermination checks that an instance is neither reserved nor needed for the minimum of its group.
func (w *objects) checkTermination(s plan.TerminateNode, g *simulate.Group, i *simulate.Instance) error {
	minimum := g.Min
	for _, c := range w.Config.NodeGroups {
		if c.Name == g.Name {
			minimum = max(minimum, int(c.MinNodes))
		}
	}
	broken := s.Unusable || s.Node == "" && w.provisionTimedOut(g, i)                   // A broken instance does not count towards the minimum.
	goesFirst := !i.OutdatedAt.IsZero() && s.Interrupted && len(g.Instances) == minimum // There is no room for its successor.
	if len(g.Instances)-1 < minimum && !broken && !goesFirst {
		return fmt.Errorf("terminating %s leaves node group %s below its minimum of %d", i.ID, g.Name, minimum)
	}
	for _, r := range w.OpenRequests() {
		for _, st := range r.Status.Nodes {
			if slices.Contains(st.Instances, i.ID) && !w.provisionTimedOut(g, i) {
				return fmt.Errorf("terminating %s, which CapacityRequest %s/%s reserves", i.ID, r.Namespace, r.Name)
			}
		}
	}
	return nil
}

// provisionTimedOut reports whether an instance is older than the provision timeout. Its CapacityRequest no longer
// protects it then.
func (w *objects) provisionTimedOut(g *simulate.Group, i *simulate.Instance) bool {
	for _, c := range w.Config.NodeGroups {
		if c.Name == g.Name {
			return w.Now.Sub(i.Launched) > c.ProvisionTimeout.Duration
		}
	}
	return true
}

// owns reports whether a pod belongs to the gang of a CapacityRequest.
func (w *objects) owns(r *v1alpha1.CapacityRequest, p *corev1.Pod) bool {
	if s := p.Spec.SchedulingGroup; s != nil && r.Spec.Gang.Kind == "PodGroup" {
		return r.Namespace == p.Namespace && r.Spec.Gang.Name == *s.PodGroupName
	}
	for uid := p.UID; uid != ""; uid = w.controllerOf(uid) {
		if uid == r.Spec.Gang.UID {
			return true
		}
	}
	return false
}

func (w *objects) nodeOf(group, instance string) string {
	if g := w.Groups[group]; g != nil && g.Instance(instance) != nil {
		return g.Instance(instance).Node
	}
	return ""
}

// queueOf returns the queue of a pod that capmgr schedules, or "".
func (w *objects) queueOf(p *corev1.Pod) string {
	isAdopted := p.Labels[ray.GroupLabel] != "" && p.Spec.SchedulerName == corev1.DefaultSchedulerName && w.Config.Ray.Schedules(p.Namespace)
	if isOurs := isAdopted || slices.Contains(w.Config.SchedulerNames, p.Spec.SchedulerName); !isOurs || w.BelongsToNode(p) {
		return ""
	}
	queue := cmp.Or(w.ownerQueue(p), ray.Queue(p.Labels), w.Config.DefaultQueue)
	if queue != w.Config.DefaultQueue && queue != "default" {
		return queue
	}
	for _, a := range w.Decided().Admissions { // Running work stays in its former default queue until it fits the new one.
		isMember := func(o *snapshot.Pod) bool { return o.UID == string(p.UID) }
		if !slices.Contains(w.readmitted, a.Gang) && slices.ContainsFunc(w.Decided().Gang(a.Gang).Members, isMember) {
			return a.Queue
		}
	}
	if claimants := lint.Claimants(w.queues)[p.Namespace]; len(claimants) == 1 {
		return claimants[0]
	}
	return queue
}

// queueAndAncestors returns the names of a queue and its ancestors, leaf first.
func (w *objects) queueAndAncestors(queue string) []string {
	var names []string
	for q := w.queues[queue]; q != nil && !slices.Contains(names, q.Name); q = w.queues[q.Spec.ParentQueue] {
		names = append(names, q.Name)
	}
	return names
}

// usageOf returns what a pod uses, with its part of shared GPUs and the GPUs that it claims from templates.
func (w *World) usageOf(p *corev1.Pod) snapshot.Resources {
	r := w.requestsOf(p)
	for _, claim := range store.Owned[*resourcev1.ResourceClaim](w.Objects, p.UID) {
		for _, request := range claim.Spec.Devices.Requests {
			if len(p.Spec.ResourceClaims) > 0 && request.Exactly != nil {
				r.MilliGPU += 1000 * max(1, request.Exactly.Count)
			}
		}
	}
	if sharing.HeldGroup(p, w.Config.LeaderElection.Namespace) != "" {
		r.MilliGPU = 0
	}
	shared, err := sharing.RequestOf(p)
	if err != nil {
		return r
	}
	part := shared.MilliGPU
	if shared.Memory > 0 {
		part = snapshot.PartOfGPU(shared.Memory, w.gpuMemory(p.Spec.NodeName))
	}
	r.MilliGPU += int64(shared.GPUs) * part
	return r
}

func (w *World) gpuMemory(node string) int64 {
	report := store.Get[*v1alpha1.GPUNode](w.Objects, "", node)
	if report != nil && len(report.GPUs) > 0 && report.GPUs[0].Memory.Value() > 0 {
		return report.GPUs[0].Memory.Value()
	}
	if n := w.Node(node); n != nil {
		if mebibytes, err := strconv.ParseInt(n.Labels["nvidia.com/gpu.memory"], 10, 64); err == nil {
			return mebibytes << 20
		}
	}
	if g := w.GroupOf(node); g != nil {
		declared, _ := catalog.Lookup(g.InstanceType) // For an external autoscaler, the instance type is all that is known.
		return cmp.Or(g.Shape.GPUMemory, declared.GPUMemory)
	}
	return 0
}

// checkSharedGPUs checks that the fractions of each shared GPU add up to at most one GPU, and that the GPU has a holder on the same node.
func (w *objects) checkSharedGPUs() error {
	var errs []error
	used := map[string]int64{}
	for _, p := range w.pods {
		if p.Spec.NodeName == "" || terminated(p) || !sharing.IsRequested(p.Annotations) {
			continue
		}
		groups := slices.DeleteFunc(strings.Split(p.Annotations[v1alpha1.GPUGroupsAnnotation], ","), func(
			group string,
		) bool {
			return group == ""
		})
		shared, err := sharing.RequestOf(p)
		if err != nil || len(groups) != shared.GPUs {
			errs = append(errs, fmt.Errorf("pod %s/%s runs with %d shared GPUs and requests %d: %w",
				p.Namespace, p.Name, len(groups), shared.GPUs, err))
			continue
		}
		for _, group := range groups {
			used[group] += w.usageOf(p).MilliGPU / int64(shared.GPUs)
			holder := w.pods[types.NamespacedName{
				Namespace: w.Config.LeaderElection.Namespace,
				Name:      sharing.HolderConfig{}.Holder(group, "").Name,
			}]
			if !w.lostHolder[p.UID] && (holder == nil || holder.Spec.NodeName != p.Spec.NodeName || holder.DeletionTimestamp != nil) {
				errs = append(errs, fmt.Errorf("pod %s/%s shares GPU %s, which no pod holds on node %s",
					p.Namespace, p.Name, group, p.Spec.NodeName))
			}
		}
	}
	for _, group := range slices.Sorted(maps.Keys(used)) {
		if used[group] > 1000 {
			errs = append(errs, fmt.Errorf("pods use %d thousandths of the shared GPU %s", used[group], group))
		}
	}
	return errors.Join(errs...)
}

func terminated(p *corev1.Pod) bool {
	return p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
}
