package simulate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/pkg/state"
)

// World has the objects of a cluster, its cloud provider, and the Cache and scheduler of capmgr. It is not safe for
// concurrent use.
type World struct {
	Now    time.Time
	Config *v1alpha1.Config
	Groups map[string]*Group // by name in the configuration

	KubeRayStopped bool // pods of RayClusters are neither created nor deleted
	WebhookStopped bool // pods of RayClusters are created with the scheduler name default-scheduler

	cache     *state.Cache
	fit       *fit.Checker
	scheduler *scheduler.Scheduler

	pods        map[types.NamespacedName]*corev1.Pod
	terminating map[types.NamespacedName]*corev1.Pod
	podsOf      map[types.UID]map[types.NamespacedName]*corev1.Pod // by controller
	nodes       map[string]*corev1.Node
	queues      map[string]*queuev2.Queue
	podGroups   map[types.NamespacedName]*schedulingv1beta1.PodGroup
	templates   map[types.NamespacedName]*corev1.PodTemplate
	buffers     map[types.NamespacedName]*unstructured.Unstructured // CapacityBuffers
	owners      map[types.UID]*unstructured.Unstructured            // of kinds without a Go type, and KAI's PodGroups
	rayClusters map[types.NamespacedName]*rayv1.RayCluster
	rayJobs     map[types.NamespacedName]*rayv1.RayJob
	jobs        map[types.NamespacedName]*batchv1.Job
	requests    map[types.NamespacedName]*v1alpha1.CapacityRequest
	budgets     map[types.NamespacedName]*policyv1.PodDisruptionBudget
	slices      map[string]*resourcev1.ResourceSlice    // by node
	claims      map[types.UID]*resourcev1.ResourceClaim // by pod
	gpuNodes    map[string]*v1alpha1.GPUNode
	workloads   []*workload
	constant    []runtime.Object        // that nothing changes
	deleted     map[types.UID]time.Time // when objects that may own others were deleted
	hanging     map[types.UID]bool      // pods that their kubelet cannot stop

	serial  uint64   // last resource version
	skipped []string // see Skipped

	decided      *snapshot.Snapshot // see Decided
	maxPods      int                // see createPod
	restoredPods int                // of the snapshot; they do not count for maxPods
	replaysTrace bool               // See maxTracePods.
	tooLarge     error              // why a pod was not created
}

// New returns an empty World. groups has every node group of the configuration.
func New(config *v1alpha1.Config, groups map[string]*Group, start time.Time) (*World, error) {
	checker, err := fit.NewStatic(nil)
	if err != nil {
		return nil, fmt.Errorf("create model: %w", err)
	}
	w, err := newWorld(config, groups, start, checker)
	if err != nil {
		return nil, err
	}
	w.Restart()
	return w, nil
}

// newWorld returns a World without a manager. Restart starts one.
func newWorld(
	config *v1alpha1.Config, groups map[string]*Group, start time.Time, checker *fit.Checker,
) (*World, error) {
	w := &World{
		Now:         start,
		Config:      config,
		Groups:      groups,
		fit:         checker,
		maxPods:     maxCreatedPods,
		pods:        map[types.NamespacedName]*corev1.Pod{},
		terminating: map[types.NamespacedName]*corev1.Pod{},
		podsOf:      map[types.UID]map[types.NamespacedName]*corev1.Pod{},
		nodes:       map[string]*corev1.Node{},
		queues:      map[string]*queuev2.Queue{},
		podGroups:   map[types.NamespacedName]*schedulingv1beta1.PodGroup{},
		templates:   map[types.NamespacedName]*corev1.PodTemplate{},
		buffers:     map[types.NamespacedName]*unstructured.Unstructured{},
		owners:      map[types.UID]*unstructured.Unstructured{},
		rayClusters: map[types.NamespacedName]*rayv1.RayCluster{},
		rayJobs:     map[types.NamespacedName]*rayv1.RayJob{},
		jobs:        map[types.NamespacedName]*batchv1.Job{},
		requests:    map[types.NamespacedName]*v1alpha1.CapacityRequest{},
		budgets:     map[types.NamespacedName]*policyv1.PodDisruptionBudget{},
		slices:      map[string]*resourcev1.ResourceSlice{},
		claims:      map[types.UID]*resourcev1.ResourceClaim{},
		gpuNodes:    map[string]*v1alpha1.GPUNode{},
		deleted:     map[types.UID]time.Time{},
		hanging:     map[types.UID]bool{},
	}
	for _, c := range config.NodeGroups {
		if groups[c.Name] == nil {
			return nil, fmt.Errorf("create model: node group %s is missing", c.Name)
		}
		groups[c.Name].setExternal(c)
	}
	return w, nil
}

// Restart replaces the manager. The new one lists all objects and restores the saved state of the old one.
func (w *World) Restart() {
	left := state.SavedState{}
	if w.cache != nil {
		left = w.cache.SavedState(w.Now)
	}
	w.cache, w.scheduler = state.New(w.Config), scheduler.New(w.fit)
	w.cache.Restore(left)
	w.notifyAll()
}

// notifyAll tells the Cache of all objects and node groups.
func (w *World) notifyAll() {
	w.cache.Owners(state.DaemonSet).OnAdd(daemonSet, true)
	for _, o := range w.constant {
		w.notifyConstant(o)
	}
	for _, k := range sorted(w.queues) {
		w.cache.Queues().OnAdd(w.queues[k], true)
	}
	for _, k := range sortedNames(w.templates) {
		w.cache.PodTemplates().OnAdd(w.templates[k], true)
	}
	for _, k := range sortedNames(w.buffers) {
		w.cache.CapacityBuffers().OnAdd(w.buffers[k], true)
	}
	for _, u := range w.sortedOwners() {
		w.notifyOwner(u)
	}
	podGroups := w.cache.PodGroups()
	for _, k := range sortedNames(w.podGroups) {
		podGroups.OnAdd(w.podGroups[k], true)
	}
	for _, k := range sortedNames(w.rayJobs) {
		w.cache.RayJobs().OnAdd(w.rayJobs[k], true)
	}
	for _, k := range sortedNames(w.rayClusters) {
		w.cache.RayClusters().OnAdd(w.rayClusters[k], true)
	}
	for _, k := range sortedNames(w.jobs) {
		w.cache.Jobs().OnAdd(w.jobs[k], true)
	}
	for _, k := range sortedNames(w.requests) {
		w.cache.CapacityRequests().OnAdd(w.requests[k], true)
	}
	for _, g := range w.Groups {
		if g.DRA {
			w.cache.DeviceClasses().OnAdd(deviceClass, true)
		}
	}
	for _, k := range sorted(w.slices) {
		w.cache.ResourceSlices().OnAdd(w.slices[k], true)
	}
	for _, claim := range w.claims {
		w.cache.ResourceClaims().OnAdd(claim, true)
	}
	for _, k := range sorted(w.nodes) {
		w.cache.Nodes().OnAdd(w.nodes[k], true)
	}
	for _, k := range sorted(w.gpuNodes) {
		w.cache.GPUNodes().OnAdd(w.gpuNodes[k], true)
	}
	for _, k := range sortedNames(w.budgets) {
		w.cache.PodDisruptionBudgets().OnAdd(w.budgets[k], true)
	}
	for _, m := range w.workloads {
		w.notifyWorkload(m)
	}
	for _, k := range sortedNames(w.pods) {
		w.cache.Pods().OnAdd(w.pods[k], true)
	}
	w.refreshGroups()
}

// Snapshot returns the current snapshot of the Cache.
func (w *World) Snapshot() *snapshot.Snapshot {
	w.cache.Advance(w.Now)
	return w.cache.Snapshot()
}

// Decided returns the snapshot that the last plan was made for.
func (w *World) Decided() *snapshot.Snapshot { return w.decided }

// Decide returns the plan for the current state.
func (w *World) Decide() *plan.Plan {
	if w.hasExternalGroups() {
		w.Snapshot()
		w.updateExternalRequests()
	}
	s := w.Snapshot()
	w.decided = s
	w.fit.Begin(s)
	p := w.scheduler.Decide(s)
	return p
}

// Skipped returns the steps of the last applied plan that were skipped, and the refused evictions.
func (w *World) Skipped() []string { return w.skipped }

// Pods returns all pods by namespace and name.
func (w *World) Pods() []*corev1.Pod { return values(w.pods) }

// Requests returns all CapacityRequests by namespace and name.
func (w *World) Requests() []*v1alpha1.CapacityRequest { return values(w.requests) }

// Node returns a node by name, or nil.
func (w *World) Node(name string) *corev1.Node { return w.nodes[name] }

// Nodes returns all nodes by name.
func (w *World) Nodes() []*corev1.Node {
	out := make([]*corev1.Node, 0, len(w.nodes))
	for _, name := range sorted(w.nodes) {
		out = append(out, w.nodes[name])
	}
	return out
}

const (
	// gcDelay is the time from the deletion of an owner to the moment at which the garbage collector deletes its
	// dependents.
	gcDelay = 2 * time.Second
	// terminationGracePeriod is the time that a deleted pod has to stop, if its spec has no other one. Pods need all of
	// it.
	terminationGracePeriod = 30 * time.Second
)

// Advance moves the clock. The garbage collector, the kubelets and the controllers do what is due by then.
func (w *World) Advance(to time.Time) {
	w.Now = to
	w.collectGarbage()
	w.deleteFromLostNodes()
	stopped := func(p *corev1.Pod) bool { return w.terminates(p) && !to.Before(p.DeletionTimestamp.Time) }
	for _, p := range selected(w.terminating, stopped) {
		w.removePod(p)
	}
	w.Reconcile()
}

// setMetadata sets the metadata that the API server sets.
func (w *World) setMetadata(o *metav1.ObjectMeta, kind string) {
	w.serial++
	if o.UID == "" {
		o.UID = types.UID(fmt.Sprintf("%s-%s-%d", kind, o.Name, w.serial))
	}
	if o.CreationTimestamp.IsZero() {
		o.CreationTimestamp = metav1.NewTime(w.Now)
	}
	o.ResourceVersion = fmt.Sprint(w.serial)
}

// notify calls the handler of the Cache. old is nil for a new object.
func notify[T any](h cache.ResourceEventHandler, old, o *T) {
	if old == nil {
		h.OnAdd(o, false)
	} else {
		h.OnUpdate(old, o)
	}
}

// PutQueue creates or replaces a queue.
func (w *World) PutQueue(q *queuev2.Queue) {
	old := w.queues[q.Name]
	if old != nil {
		q.UID, q.CreationTimestamp = old.UID, old.CreationTimestamp
	}
	w.setMetadata(&q.ObjectMeta, "queue")
	w.queues[q.Name] = q
	notify(w.cache.Queues(), old, q)
}

// DeleteQueue deletes a queue.
func (w *World) DeleteQueue(name string) error {
	q := w.queues[name]
	if q == nil {
		return fmt.Errorf("delete queue %s: not found", name)
	}
	delete(w.queues, name)
	w.cache.Queues().OnDelete(q)
	return nil
}

// PutNode creates or replaces a node.
func (w *World) PutNode(n *corev1.Node) {
	old := w.nodes[n.Name]
	if old != nil {
		n.UID, n.CreationTimestamp = old.UID, old.CreationTimestamp
	}
	w.setMetadata(&n.ObjectMeta, "node")
	w.nodes[n.Name] = n
	notify(w.cache.Nodes(), old, n)
}

// ChangeNode updates a node.
func (w *World) ChangeNode(name string, change func(*corev1.Node)) error {
	n := w.nodes[name]
	if n == nil {
		return fmt.Errorf("change node %s: not found", name)
	}
	n = n.DeepCopy()
	change(n)
	w.PutNode(n)
	return nil
}

// DeleteNode deletes a node, its pods and its instance.
func (w *World) DeleteNode(name string) error {
	n := w.nodes[name]
	if n == nil {
		return fmt.Errorf("delete node %s: not found", name)
	}
	delete(w.nodes, name)
	w.removeDevices(name)
	w.cache.Nodes().OnDelete(n)
	if report := w.gpuNodes[name]; report != nil {
		delete(w.gpuNodes, name)
		w.cache.GPUNodes().OnDelete(report)
	}
	for _, p := range w.Pods() {
		if p.Spec.NodeName == name {
			w.removePod(p)
		}
	}
	for _, g := range w.Groups {
		g.removeInstance(n.Spec.ProviderID)
	}
	w.refreshGroups()
	w.Reconcile()
	return nil
}

// ReportGPUs replaces what capmgr-agent reports about the GPUs of a node.
func (w *World) ReportGPUs(node string, report v1alpha1.GPUNodeReport) error {
	if w.nodes[node] == nil {
		return fmt.Errorf("report the GPUs of node %s: not found", node)
	}
	old, n := w.gpuNodes[node], &v1alpha1.GPUNode{ObjectMeta: metav1.ObjectMeta{Name: node}, GPUNodeReport: report}
	w.setMetadata(&n.ObjectMeta, "gpunode")
	w.gpuNodes[node] = n
	notify(w.cache.GPUNodes(), old, n)
	return nil
}

// PutPodGroup creates or replaces a PodGroup.
func (w *World) PutPodGroup(g *schedulingv1beta1.PodGroup) {
	old := w.podGroups[keyOf(g)]
	if old != nil {
		g.UID, g.CreationTimestamp = old.UID, old.CreationTimestamp
	}
	w.setMetadata(&g.ObjectMeta, "podgroup")
	w.podGroups[keyOf(g)] = g
	notify(w.cache.PodGroups(), old, g)
}

// PutPodTemplate creates or replaces a PodTemplate.
func (w *World) PutPodTemplate(t *corev1.PodTemplate) {
	w.setMetadata(&t.ObjectMeta, "podtemplate")
	w.templates[keyOf(t)] = t
	w.cache.PodTemplates().OnAdd(t, false)
}

// PutBuffer creates a CapacityBuffer.
func (w *World) PutBuffer(u *unstructured.Unstructured) {
	u.SetUID(types.UID("buffer-" + u.GetName()))
	w.buffers[keyOf(u)] = u
	w.cache.CapacityBuffers().OnAdd(u, false)
}

// PutPod creates or replaces a pod. A pod with a node runs.
func (w *World) PutPod(p *corev1.Pod) {
	key := keyOf(p)
	old := w.pods[key]
	if old != nil {
		p.UID, p.CreationTimestamp, p.Generation = old.UID, old.CreationTimestamp, old.Generation
		if old.Spec.NodeName != "" && !equality.Semantic.DeepEqual(old.Spec, p.Spec) {
			p.Generation = max(old.Generation, 1) + 1 // The API server counts the changes of a spec.
		}
	}
	w.setMetadata(&p.ObjectMeta, "pod")
	if old == nil {
		w.admitSharing(p)
		snapshot.SetDefaultRequests(&p.Spec)
	}
	if p.Spec.NodeName != "" &&
		(p.Status.Phase == "" || p.Status.Phase == corev1.PodPending && old != nil && old.Spec.NodeName == "") {
		p.Status.Phase = corev1.PodRunning
		p.Status.Conditions = []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(w.Now)},
			{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	}
	w.indexPod(p)
	notify(w.cache.Pods(), old, p)
}

func (w *World) indexPod(p *corev1.Pod) {
	key := keyOf(p)
	w.pods[key] = p
	if p.DeletionTimestamp != nil {
		w.terminating[key] = p
	}
	if owner := metav1.GetControllerOf(p); owner != nil {
		if w.podsOf[owner.UID] == nil {
			w.podsOf[owner.UID] = map[types.NamespacedName]*corev1.Pod{}
		}
		w.podsOf[owner.UID][key] = p
	}
}

// dropPod removes a pod from the API server.
func (w *World) dropPod(p *corev1.Pod) {
	delete(w.pods, keyOf(p))
	delete(w.terminating, keyOf(p))
	if owner := metav1.GetControllerOf(p); owner != nil {
		delete(w.podsOf[owner.UID], keyOf(p))
		if len(w.podsOf[owner.UID]) == 0 {
			delete(w.podsOf, owner.UID)
		}
	}
	w.cache.Pods().OnDelete(p)
}

// DeletePod deletes a pod with the grace period of its spec. Its controller creates another one.
func (w *World) DeletePod(namespace, name string) error {
	p := w.pods[types.NamespacedName{Namespace: namespace, Name: name}]
	if p == nil {
		return fmt.Errorf("delete pod %s/%s: not found", namespace, name)
	}
	return w.DeletePodWithin(namespace, name, gracePeriodOf(p))
}

// DeletePodWithin deletes a pod with a grace period that differs from its spec, as kubectl delete --grace-period does.
func (w *World) DeletePodWithin(namespace, name string, gracePeriod time.Duration) error {
	p := w.pods[types.NamespacedName{Namespace: namespace, Name: name}]
	if p == nil {
		return fmt.Errorf("delete pod %s/%s: not found", namespace, name)
	}
	w.terminatePod(p, w.Now, gracePeriod)
	w.Reconcile()
	return nil
}

// HangPod keeps the kubelet from stopping a pod, as a process does that waits for a disk or a driver.
func (w *World) HangPod(namespace, name string) error {
	p := w.pods[types.NamespacedName{Namespace: namespace, Name: name}]
	if p == nil {
		return fmt.Errorf("hang pod %s/%s: not found", namespace, name)
	}
	w.hanging[p.UID] = true
	return nil
}

func gracePeriodOf(p *corev1.Pod) time.Duration {
	if s := p.Spec.TerminationGracePeriodSeconds; s != nil {
		return time.Duration(*s) * time.Second
	}
	return terminationGracePeriod
}

func (w *World) deletePod(p *corev1.Pod, at time.Time) { w.terminatePod(p, at, gracePeriodOf(p)) }

// terminatePod deletes a pod as the API server does. A pod on a node exists until its kubelet has stopped it.
func (w *World) terminatePod(p *corev1.Pod, at time.Time, gracePeriod time.Duration) {
	switch {
	case p.Spec.NodeName == "" || terminated(p):
		w.removePod(p)
	case p.DeletionTimestamp == nil:
		p = p.DeepCopy()
		p.DeletionTimestamp = &metav1.Time{Time: at.Add(gracePeriod)}
		p.DeletionGracePeriodSeconds = ptr.To(int64(gracePeriod / time.Second))
		w.PutPod(p)
		w.replacePod(p)
	}
}

func (w *World) removePod(p *corev1.Pod) {
	w.deleted[p.UID] = w.Now
	delete(w.hanging, p.UID)
	w.dropPod(p)
	w.releaseClaims(p.UID)
	if p.DeletionTimestamp == nil && !terminated(p) {
		w.replacePod(p)
	}
}

// putRequest creates or updates a CapacityRequest.
func (w *World) putRequest(r *v1alpha1.CapacityRequest) {
	key := types.NamespacedName{Namespace: r.Namespace, Name: r.Name}
	old := w.requests[key]
	w.setMetadata(&r.ObjectMeta, "request")
	w.requests[key] = r
	notify(w.cache.CapacityRequests(), old, r)
}

// collectGarbage deletes the pods and CapacityRequests whose owner was deleted, as the garbage collector does.
func (w *World) collectGarbage() {
	gone := map[types.UID]bool{}
	for _, owner := range slices.Sorted(maps.Keys(w.deleted)) {
		if at := w.deleted[owner].Add(gcDelay); !w.Now.Before(at) {
			gone[owner] = true
			delete(w.deleted, owner)
			for _, p := range values(w.podsOf[owner]) {
				w.deletePod(p, at)
			}
		}
	}
	if len(gone) > 0 {
		w.deleteRequests(selected(w.requests, func(r *v1alpha1.CapacityRequest) bool { return gone[r.Spec.Gang.UID] }))
	}
}

func (w *World) deleteRequests(requests []*v1alpha1.CapacityRequest) {
	for _, r := range requests {
		delete(w.requests, keyOf(r))
		w.cache.CapacityRequests().OnDelete(r)
	}
}

// podsOn returns the pods of a node.
func (w *World) podsOn(node string) []*corev1.Pod {
	return selected(w.pods, func(p *corev1.Pod) bool { return node != "" && p.Spec.NodeName == node })
}

func keyOf(o metav1.Object) types.NamespacedName {
	return types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()}
}

func sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func sortedNames[V any](m map[types.NamespacedName]V) []types.NamespacedName {
	return slices.SortedFunc(maps.Keys(m), func(a, b types.NamespacedName) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
}

// selected returns some values by namespace and name.
func selected[V any](m map[types.NamespacedName]V, is func(V) bool) []V {
	some := map[types.NamespacedName]V{}
	for k, v := range m {
		if is(v) {
			some[k] = v
		}
	}
	return values(some)
}

func values[V any](m map[types.NamespacedName]V) []V {
	out := make([]V, 0, len(m))
	for _, k := range sortedNames(m) {
		out = append(out, m[k])
	}
	return out
}

// OpenRequests returns the CapacityRequests that are neither Failed nor Released.
func (w *World) OpenRequests() []*v1alpha1.CapacityRequest {
	return slices.DeleteFunc(w.Requests(), func(r *v1alpha1.CapacityRequest) bool {
		return meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionFailed) ||
			meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionReleased)
	})
}

// BelongsToNode reports whether a pod is part of its node.
func (w *World) BelongsToNode(p *corev1.Pod) bool { return w.cache.BelongsToNode(p) }
