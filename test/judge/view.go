package judge

import (
	"cmp"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/lint"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// view is a Cluster whose objects are linked to each other.
type view struct {
	Cluster
	pods     []*pod
	byUID    map[types.UID]*pod
	machines []*machine
	queues   map[string]*queuev2.Queue
	// requests has the open CapacityRequests, and those that have appeared since the view before.
	requests []*request
	models   []modelRules
	// firstQueues has the default queue in which each workload was first seen running. All views of a cluster share it.
	firstQueues map[types.UID]string
}

type pod struct {
	Pod
	// workload is the top owner, or the pod itself.
	workload metav1.Object
	// controller is the direct owner. It is nil if there is none.
	controller metav1.Object
	// queue is empty if the pod counts for no queue.
	queue string
	// model is the GPU model of its node. It is empty if that is unknown.
	model string
	// machine is nil unless the pod is on a node of a node group.
	machine *machine
	// isLeaving is true if the pod was deleted, or if its controller is about to do that.
	isLeaving bool
	// isNew is true if the pod has got its node since the view before.
	isNew bool
}

type machine struct {
	Instance
	group       *Group
	pods        []*pod
	staysAnyway bool
	// request is nil once the machine is no longer reserved for its buyer.
	request *request
}

type request struct {
	*v1alpha1.CapacityRequest
	// workload is the UID of the buyer's top owner.
	workload types.UID
	machines []*machine
	isNew    bool
}

// newView links the objects of a cluster. The view before it tells what is new, and to whom the pods of deleted owners belonged.
func newView(c Cluster, before *view) *view {
	v := &view{Cluster: c, byUID: make(map[types.UID]*pod, len(c.Pods)), queues: map[string]*queuev2.Queue{}}
	if v.firstQueues = before.firstQueues; v.firstQueues == nil {
		v.firstQueues = map[types.UID]string{}
	}
	for _, q := range c.Queues {
		v.queues[q.Name] = q
	}
	byNode, modelOf := v.addMachines(), map[string]string{}
	v.models = readModelRules(c.Queues)
	for _, n := range c.Nodes {
		modelOf[n.Name] = modelOfNode(n)
	}
	for _, object := range c.Pods {
		p := v.newPod(object, before.byUID[object.UID])
		if p.model = modelOf[p.Spec.NodeName]; p.model == "" && before.byUID[object.UID] != nil { // Its node may be gone.
			p.model = before.byUID[object.UID].model
		}
		if p.machine = byNode[p.Spec.NodeName]; p.machine != nil {
			p.machine.pods = append(p.machine.pods, p)
		}
		v.pods, v.byUID[p.UID] = append(v.pods, p), p
	}
	for _, r := range c.Requests {
		isSame := func(old *v1alpha1.CapacityRequest) bool { return old.UID == r.UID }
		isRecent := r.CreationTimestamp.Unix() >= before.Now.Unix()
		if isNew := isRecent && !slices.ContainsFunc(before.Requests, isSame); isNew || isOpen(r) {
			v.addRequest(&request{CapacityRequest: r, workload: r.Spec.Gang.UID, isNew: isNew})
		}
	}
	return v
}

func (v *view) addMachines() (byNode map[string]*machine) {
	byNode = map[string]*machine{}
	for k := range v.Groups {
		g := &v.Groups[k]
		for _, i := range g.Instances {
			older := count(g.Instances, func(o Instance) bool { return g.Min > 0 && o.isUsable() && o.Launched.Before(i.Launched) })
			m := &machine{Instance: i, group: g, staysAnyway: i.IsReserved || older < g.Min || i.isProtected()}
			if v.machines = append(v.machines, m); i.Node != nil {
				byNode[i.Node.Name] = m
			}
		}
	}
	return byNode
}

func (v *view) addRequest(r *request) {
	if gang := v.Object(r.workload); gang != nil {
		r.workload = v.topOwner(gang).GetUID()
	}
	tag := r.Namespace + "/" + r.Name
	for _, m := range v.machines {
		if m.Request == tag || slices.ContainsFunc(r.Status.Nodes, func(s v1alpha1.NodeStatus) bool { return slices.Contains(s.Instances, m.ID) }) {
			m.request, r.machines = r, append(r.machines, m)
		}
	}
	v.requests = append(v.requests, r)
}

func (v *view) newPod(object Pod, before *pod) *pod {
	p := &pod{Pod: object, workload: v.topOwner(object.Pod), controller: v.controllerOf(object.Pod), isLeaving: object.DeletionTimestamp != nil}
	p.queue, p.isNew = v.queueOf(p), p.isBound() && (before == nil || !before.isBound())
	if p.controller == nil && before != nil && before.controller != nil {
		p.workload, p.controller, p.queue, p.isLeaving = before.workload, before.controller, before.queue, true
	}
	if rc, isRay := p.controller.(*rayv1.RayCluster); isRay {
		for k := range rc.Spec.WorkerGroupSpecs {
			p.isLeaving = p.isLeaving || slices.Contains(rc.Spec.WorkerGroupSpecs[k].ScaleStrategy.WorkersToDelete, p.Name)
		}
	}
	return p
}

func (v *view) controllerOf(o metav1.Object) metav1.Object {
	if ref := metav1.GetControllerOfNoCopy(o); ref != nil {
		return v.Object(ref.UID)
	}
	return nil
}

func (v *view) topOwner(o metav1.Object) metav1.Object {
	if owner := v.controllerOf(o); owner != nil {
		return v.topOwner(owner)
	}
	return o
}

func (v *view) queueOf(p *pod) string {
	isAdopted := p.Labels[ray.GroupLabel] != "" && p.Spec.SchedulerName == corev1.DefaultSchedulerName && v.Config.Ray.Schedules(p.Namespace)
	if !isAdopted && !slices.Contains(v.Config.SchedulerNames, p.Spec.SchedulerName) {
		return ""
	}
	queue := cmp.Or(ray.Queue(p.workload.GetLabels()), ray.Queue(p.Labels), v.Config.DefaultQueue)
	if queue != v.Config.DefaultQueue && queue != "default" {
		return queue
	}
	if claimants := lint.Claimants(v.queues)[p.Namespace]; len(claimants) == 1 {
		queue = claimants[0]
	}
	if first, hasRun := v.firstQueues[p.workload.GetUID()]; !hasRun && p.isBound() {
		v.firstQueues[p.workload.GetUID()] = queue
	} else if hasRun && first != queue {
		return "" // Running work moves to a new default queue when it fits, and its objects do not show whether that has happened.
	}
	return queue
}

// path returns a queue and its ancestors.
func (v *view) path(name string) (path []*queuev2.Queue) {
	for q := v.queues[name]; q != nil && !slices.Contains(path, q); q = v.queues[q.Spec.ParentQueue] {
		path = append(path, q)
	}
	return path
}

// isIn reports whether a queue is the ancestor or one of its descendants. The empty ancestor stands for the cluster.
func (v *view) isIn(queue, ancestor string) bool {
	return ancestor == "" || queue == ancestor || slices.Contains(v.path(queue), v.queues[ancestor])
}

func (v *view) group(name string) *Group {
	if k := slices.IndexFunc(v.Groups, func(g Group) bool { return g.Name == name }); k >= 0 {
		return &v.Groups[k]
	}
	return &Group{Name: name} // The group was removed from the configuration.
}

// stoppedSince returns the pods that were running in an earlier view, and no longer are.
func (v *view) stoppedSince(before *view) []*pod {
	return only(before.pods, func(p *pod) bool { return p.runs() && (v.byUID[p.UID] == nil || v.byUID[p.UID].isLeaving) })
}

func (p *pod) priorityClass() string {
	return cmp.Or(p.workload.GetLabels()[v1alpha1.PriorityClassLabel], p.Labels[v1alpha1.PriorityClassLabel], p.Spec.PriorityClassName)
}

func (p *pod) priority() int { return cmp.Or(priorities[p.priorityClass()], defaultPriority) }

func (p *pod) isBound() bool { return p.Spec.NodeName != "" }

func (p *pod) runs() bool { return p.isBound() && !p.isLeaving }

func (p *pod) waits() bool { return !p.isBound() && !p.isLeaving }

func (p *pod) belongsTo(workload types.UID) bool { return p.workload.GetUID() == workload }

// isUsable is false for a node that has not joined, has failed or is about to go.
func (i Instance) isUsable() bool {
	n := i.Node
	return n != nil && !n.Spec.Unschedulable && n.DeletionTimestamp == nil && !i.hasNotice() && isReadyNode(n)
}

func (i Instance) hasNotice() bool {
	return i.Node != nil && slices.ContainsFunc(i.Node.Spec.Taints, func(t corev1.Taint) bool { return t.Key == v1alpha1.InterruptionTaint })
}

func isReadyNode(n *corev1.Node) bool {
	return slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

func (i Instance) isProtected() bool {
	if i.Node == nil {
		return false
	}
	isMarkedByUser := i.Node.Annotations[v1alpha1.DoNotDisruptAnnotation] == "true" && i.Node.Labels[v1alpha1.LaunchedLabel] == ""
	return isMarkedByUser || i.Node.Annotations[v1alpha1.ScaleDownDisabledAnnotation] == "true"
}

func hasFailed(r *v1alpha1.CapacityRequest) bool {
	return meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionFailed)
}

func isOpen(r *v1alpha1.CapacityRequest) bool {
	return !meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionReleased) && !hasFailed(r)
}

func only[T any](all []T, keep func(T) bool) (kept []T) {
	for _, item := range all {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

func count[T any](all []T, counts func(T) bool) (n int) {
	for _, item := range all {
		if counts(item) {
			n++
		}
	}
	return n
}
