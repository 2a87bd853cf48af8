package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/plan"
	"github.com/capmgr/capmgr/pkg/ray"
	"github.com/capmgr/capmgr/pkg/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// Apply carries out a plan at once, in the order of the executor: requests and launches, evictions, binds,
// terminations, statuses. It skips steps whose objects have changed since the decision. The error lists the violated
// invariants.
func (w *World) Apply(p *plan.Plan) error {
	at, known := w.planChanges[p.Rev]
	fresh := known && at == w.changes
	w.skipped, w.refusedEvictions = nil, nil
	w.cache.RecordReservations(p.ReservedFor())
	w.cache.RecordReadmitted(p.Readmitted)
	errs := []error{w.deviceError}
	if fresh {
		errs = append(errs, w.check(func() error { return w.checkQueueUsage(p) }))
	}
	for _, step := range p.Steps {
		switch s := step.(type) {
		case plan.CreateCapacityRequest:
			w.createRequest(s)
			errs = append(errs, w.launchNodes(s))
		case plan.UpdateCapacityRequest:
			w.updateRequest(s)
		case plan.Suspend:
			errs = append(errs, w.setSuspend(s, s.Object, true, string(s.Mode)))
			w.recordPreemption(s.Beneficiary)
		case plan.Resume:
			errs = append(errs, w.setSuspend(s, s.Object, false, ""))
		case plan.ResizeWorkerGroup:
			errs = append(errs, w.resizeWorkerGroup(s))
			if len(s.Beneficiaries) > 0 {
				w.Evictions[s.Gang.String()]++
			}
			w.recordPreemption(s.Beneficiaries...)
		case plan.SetMaxReplicas:
			errs = append(errs, w.setMaxReplicas(s))
		case plan.Evict, plan.Bind, plan.TerminateNode:
		default:
			errs = append(errs, fmt.Errorf("unknown step %s", s.Kind()))
		}
	}
	for _, step := range p.Steps {
		if s, ok := step.(plan.Evict); ok {
			errs = append(errs, w.evict(s))
		}
	}
	for _, step := range p.Steps {
		if s, ok := step.(plan.Bind); ok {
			errs = append(errs, w.bind(p, s))
		}
	}
	for _, step := range p.Steps {
		if s, ok := step.(plan.TerminateNode); ok {
			errs = append(errs, w.terminate(s))
		}
	}
	if fresh && len(w.skipped) > 0 {
		errs = append(errs, fmt.Errorf("steps of a current plan were skipped: %v", w.skipped))
	}
	w.skipped = append(w.skipped, w.refusedEvictions...)
	w.writeStatuses(p.Statuses)
	errs = append(errs, w.check(w.Check))
	return errors.Join(errs...)
}

func (w *World) skip(step plan.Step, format string, args ...any) {
	w.skipped = append(w.skipped, fmt.Sprintf("skipped: %s: %s", step, fmt.Sprintf(format, args...)))
}

// createRequest creates a CapacityRequest, unless this attempt already has one.
func (w *World) createRequest(b plan.CreateCapacityRequest) {
	if w.requests[types.NamespacedName{Namespace: b.Gang.Namespace, Name: b.Request}] != nil {
		return
	}
	if !w.exists(b.Gang) {
		w.skip(b, "the gang no longer exists")
		return
	}
	r := &v1alpha1.CapacityRequest{
		ObjectMeta: metav1.ObjectMeta{Namespace: b.Gang.Namespace, Name: b.Request,
			Labels: map[string]string{v1alpha1.PodSetLabel: b.PodSetHash},
			OwnerReferences: []metav1.OwnerReference{{
				APIVersion: b.Gang.APIVersion, Kind: b.Gang.Kind, Name: b.Gang.Name, UID: types.UID(b.Gang.UID)}}},
		Spec: v1alpha1.CapacityRequestSpec{
			Gang:  v1alpha1.GangReference{APIVersion: b.Gang.APIVersion, Kind: b.Gang.Kind, Name: b.Gang.Name, UID: types.UID(b.Gang.UID)},
			Queue: b.Queue, Attempt: b.Attempt, HourlyCost: v1alpha1.Dollars(b.HourlyCost).String(),
		},
	}
	for _, p := range b.Purchases {
		r.Spec.Nodes = append(r.Spec.Nodes, v1alpha1.NodeRequest{
			NodeGroup: p.Group, Count: int32(p.Count), Zone: p.Zone, ClientToken: p.Token, Pods: podReferences(p.Pods)}) //nolint:gosec // at most the maximum of the group
	}
	w.putRequest(r)
}

func podReferences(pods []plan.PlannedPod) (out []v1alpha1.PodReference) {
	for _, p := range pods {
		out = append(out, v1alpha1.PodReference{Name: p.Name, UID: types.UID(p.UID), Node: int32(p.Node), ExistingNode: p.ExistingNode}) //nolint:gosec // below the count
	}
	return out
}

// exists reports whether the owner of a gang still has the same UID.
func (w *World) exists(o snapshot.ObjectRef) bool {
	key := types.NamespacedName{Namespace: o.Namespace, Name: o.Name}
	switch o.Kind {
	case v1alpha1.NodeGroupKind, v1alpha1.QueueKind, v1alpha1.BufferKind:
		return true
	case "Pod":
		return w.pods[key] != nil && string(w.pods[key].UID) == o.UID
	case "PodGroup":
		return w.podGroups[key] != nil && string(w.podGroups[key].UID) == o.UID
	case "Job":
		return w.jobs[key] != nil && string(w.jobs[key].UID) == o.UID
	case "RayJob":
		return w.rayJobs[key] != nil && string(w.rayJobs[key].UID) == o.UID
	}
	return w.rayClusters[key] != nil && string(w.rayClusters[key].UID) == o.UID
}

// launchNodes launches all nodes of a CapacityRequest. If a launch fails, it terminates the nodes of the other launches.
func (w *World) launchNodes(s plan.CreateCapacityRequest) error {
	r := w.requests[types.NamespacedName{Namespace: s.Gang.Namespace, Name: s.Request}]
	switch {
	case r == nil:
		return nil
	case meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionProvisioned), meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionFailed):
		return nil // launched by an earlier plan
	}
	var failure error
	var nodes []v1alpha1.NodeStatus
	for _, n := range r.Spec.Nodes {
		g := w.Groups[n.NodeGroup]
		ids, err := g.launchIn(cmp.Or(g.Zone, n.Zone), w.Now, int(n.Count), n.ClientToken, r.Namespace+"/"+r.Name)
		st := v1alpha1.NodeStatus{NodeGroup: n.NodeGroup, Instances: slices.Sorted(slices.Values(ids))}
		if err != nil {
			st.Message = err.Error()
			failure = errors.Join(failure, err)
			st.LaunchFailure = execute.LaunchFailure(w.cache, n.NodeGroup, n.Zone, err, w.Now)
		}
		nodes = append(nodes, st)
	}
	violation := w.check(w.checkPurchaseLimits)
	w.refreshGroups()
	if failure == nil && slices.ContainsFunc(r.Spec.Nodes, func(n v1alpha1.NodeRequest) bool { return w.Groups[n.NodeGroup].external != nil }) {
		w.updateRequestStatus(r, nodes) // see updateExternalRequests
		return violation
	}
	if failure == nil {
		w.updateRequestStatus(r, nodes, condition(v1alpha1.ConditionProvisioned, true, v1alpha1.ReasonLaunched, fmt.Sprintf("%d instances launched", r.Spec.TotalNodes())),
			condition(v1alpha1.ConditionReady, false, v1alpha1.ReasonLaunched, "nodes are starting"))
		return violation
	}
	for _, st := range nodes {
		g := w.Groups[st.NodeGroup]
		for _, id := range st.Instances {
			g.removeInstance(g.Instance(id).ProviderID)
		}
	}
	w.refreshGroups()
	w.updateRequestStatus(r, nodes, condition(v1alpha1.ConditionFailed, true, execute.FailureReason(failure), failure.Error()),
		condition(v1alpha1.ConditionReleased, true, v1alpha1.ReasonNodesReturned, "launched nodes are terminated"))
	return violation
}

func (w *World) updateRequest(s plan.UpdateCapacityRequest) {
	r := w.requests[types.NamespacedName{Namespace: s.Namespace, Name: s.Request}]
	if r == nil || meta.IsStatusConditionTrue(r.Status.Conditions, string(s.State)) {
		return
	}
	conditions := []metav1.Condition{condition(string(s.State), true, s.Reason, s.Message)}
	switch s.State {
	case plan.RequestFailed:
		conditions = append(conditions, condition(v1alpha1.ConditionReleased, true, s.Reason, "request has ended"),
			condition(v1alpha1.ConditionReady, false, s.Reason, s.Message))
	case plan.RequestReleased:
		ready := meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionReady)
		conditions = append(conditions, condition(v1alpha1.ConditionReady, ready, s.Reason, s.Message))
	case plan.RequestReady:
	}
	nodes := slices.Clone(r.Status.Nodes)
	for k := range nodes {
		for _, b := range s.Boots {
			if b.Group == nodes[k].NodeGroup {
				nodes[k].BootTime = &metav1.Duration{Duration: b.Duration}
			}
		}
	}
	w.updateRequestStatus(r, nodes, conditions...)
}

func (w *World) updateRequestStatus(r *v1alpha1.CapacityRequest, nodes []v1alpha1.NodeStatus, conditions ...metav1.Condition) {
	r = r.DeepCopy()
	r.Status.Nodes = nodes
	r.Status.Summary, r.Status.TotalNodes = r.Spec.GroupNames(), r.Spec.TotalNodes()
	for _, c := range append([]metav1.Condition{condition(v1alpha1.ConditionAccepted, true, v1alpha1.ReasonRequested, "request created")}, conditions...) {
		c.LastTransitionTime = metav1.NewTime(w.Now)
		meta.SetStatusCondition(&r.Status.Conditions, c)
	}
	w.putRequest(r)
}

func condition(kind string, is bool, reason, message string) metav1.Condition {
	status := metav1.ConditionFalse
	if is {
		status = metav1.ConditionTrue
	}
	return metav1.Condition{Type: kind, Status: status, Reason: reason, Message: message}
}

// bind binds all pods of the step or none.
func (w *World) bind(p *plan.Plan, b plan.Bind) error {
	for _, a := range b.Assignments {
		p := w.pods[types.NamespacedName{Namespace: a.Namespace, Name: a.Pod}]
		if p == nil || string(p.UID) != a.UID {
			w.skip(b, "pod %s no longer exists", a.Pod)
			return nil
		}
		if why := w.cache.BindObstacle(p.UID, a.Node); why != "" {
			w.skip(b, "pod %s: %s", a.Pod, why)
			return nil
		}
	}
	var errs []error
	for _, a := range b.Assignments {
		p := w.pods[types.NamespacedName{Namespace: a.Namespace, Name: a.Pod}].DeepCopy()
		p.Spec.NodeName = a.Node
		if minimum := ray.FormatMinimum(w.cache.Gang(b.Gang.GangID())); minimum != "" {
			metav1.SetMetaDataAnnotation(&p.ObjectMeta, v1alpha1.MinimumWhenBoundAnnotation, minimum)
		}
		w.shareGPUs(a, p)
		errs = append(errs, w.check(func() error { return w.checkBind(p) }), w.allocateClaims(a, p))
		w.putPod(p)
	}
	if !p.EvictsFor(b.Gang) {
		w.cache.ForgetPreemption(b.Gang.GangID())
	}
	return errors.Join(append(errs, w.check(func() error { return errors.Join(w.checkGang(b), w.checkLimits(b)) }))...)
}

// evict deletes pods through the eviction API.
func (w *World) evict(e plan.Evict) error {
	violation := w.check(func() error { return w.checkEviction(e) })
	var uids []types.UID
	for _, ref := range e.Pods {
		uids = append(uids, types.UID(ref.UID))
	}
	if e.Relocates {
		w.cache.RecordRelocation(e.Gang.GangID(), uids, w.Now)
	}
	uids = nil
	for _, ref := range e.Pods {
		p := w.pods[types.NamespacedName{Namespace: ref.Namespace, Name: ref.Name}]
		if p == nil || string(p.UID) != ref.UID {
			w.skip(e, "pod %s no longer exists", ref.Name)
			continue
		}
		if name := w.blockingBudget(p); name != "" && !e.IgnoresBudgets {
			w.refusedEvictions = append(w.refusedEvictions, fmt.Sprintf("evict pod %s: the PodDisruptionBudget %s allows no disruption", ref.Name, name))
			continue
		}
		uids = append(uids, p.UID)
		w.deletePod(p, w.Now)
	}
	if len(uids) > 0 {
		w.Evictions[e.Gang.String()]++
	}
	w.cache.AssumeEvicted(uids)
	w.recordPreemption(e.Beneficiary)
	if e.Whole && e.Beneficiary.UID != "" {
		w.cache.RecordPreempted(e.Gang.GangID(), e.Beneficiary, w.Now)
	}
	return violation
}

// recordPreemption records the gangs for which others were evicted.
func (w *World) recordPreemption(owners ...snapshot.ObjectRef) {
	for _, o := range owners {
		if o.UID != "" {
			w.cache.RecordPreemption(o.GangID(), w.Now)
		}
	}
}

// terminate terminates an instance. The cloud controller manager deletes its node. Nodes with pods that were bound since the
// decision are skipped.
func (w *World) terminate(s plan.TerminateNode) error {
	g := w.Groups[s.Group]
	if g.external != nil {
		return fmt.Errorf("terminating %s, which another autoscaler manages", s.Instance)
	}
	i := g.Instance(s.Instance)
	if i == nil {
		w.skip(s, "the instance no longer exists")
		return nil
	}
	violation := w.check(func() error { return w.checkTermination(s, g, i) })
	for _, p := range w.Pods() {
		if i.Node != "" && p.Spec.NodeName == i.Node && !terminated(p) && !w.cache.BelongsToNode(p) {
			w.skip(s, "pod %s/%s runs there", p.Namespace, p.Name)
			return nil
		}
	}
	if n := w.nodes[i.Node]; n != nil && state.ScaleDownDisabledBy(n) != "" {
		w.skip(s, "%s", state.ScaleDownDisabledBy(n))
		return nil
	}
	g.removeInstance(i.ProviderID)
	if n := w.nodes[i.Node]; n != nil {
		delete(w.nodes, n.Name)
		w.removeDevices(n.Name)
		w.cache.Nodes().OnDelete(n)
		for _, p := range w.Pods() {
			if p.Spec.NodeName == n.Name {
				w.dropPod(p)
			}
		}
	}
	w.refreshGroups()
	return violation
}

// writeStatuses writes changed statuses into the annotations of the gangs' owners.
func (w *World) writeStatuses(statuses []*plan.Status) {
	for _, v := range statuses {
		key := types.NamespacedName{Namespace: v.Gang.Namespace, Name: v.Gang.Name}
		switch v.Gang.Kind {
		case "Pod", "PodGroup", "Job":
			continue // no decision depends on it
		}
		if v.Provisional || !w.exists(v.Gang) || v.Text() == v.LastWritten {
			continue
		}
		if v.Gang.Kind == "RayJob" {
			j := w.rayJobs[key].DeepCopy()
			metav1.SetMetaDataAnnotation(&j.ObjectMeta, v1alpha1.StatusAnnotation, v.Text())
			w.putRayJob(j)
			continue
		}
		rc := w.rayClusters[key].DeepCopy()
		metav1.SetMetaDataAnnotation(&rc.ObjectMeta, v1alpha1.StatusAnnotation, v.Text())
		w.putRayCluster(rc)
	}
}

func terminated(p *corev1.Pod) bool {
	return p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
}
