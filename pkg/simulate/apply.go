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
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// Apply carries out a plan at once. It skips steps whose objects have changed since the decision. Functions of the
// executor say what a step writes; the World stands in for the API server and the cloud that it writes to.
func (w *World) Apply(p *plan.Plan) error { return w.ApplyWith(p, w.ApplyStep) }

// ApplyWith is Apply with a function that wraps ApplyStep.
func (w *World) ApplyWith(p *plan.Plan, apply func(*plan.Plan, plan.Step) error) error {
	w.skipped = nil
	w.cache.RecordReservations(p.ReservedFor())
	w.cache.RecordReadmitted(p.Readmitted)
	w.cache.RecordRemedies(p.Remedies)
	var errs []error
	byPhase := func(a, b plan.Step) int { return cmp.Compare(phaseOf(a), phaseOf(b)) }
	for _, step := range slices.SortedStableFunc(slices.Values(p.Steps), byPhase) {
		errs = append(errs, apply(p, step))
	}
	w.writeStatuses(p.Statuses)
	return errors.Join(errs...)
}

// phaseOf orders steps as the executor starts them.
func phaseOf(step plan.Step) int {
	switch step.(type) {
	case plan.Evict:
		return 1
	case plan.Bind:
		return 2
	case plan.TerminateNode:
		return 3
	}
	return 0
}

// ApplyStep carries out one step of a plan.
func (w *World) ApplyStep(p *plan.Plan, step plan.Step) error {
	switch s := step.(type) {
	case plan.CreateCapacityRequest:
		w.createRequest(s)
		w.launchNodes(s)
	case plan.UpdateCapacityRequest:
		w.updateRequest(s)
	case plan.Suspend:
		w.recordPreemption(s.Beneficiary)
		return w.setSuspend(s, s.Object, true, string(s.Mode))
	case plan.Resume:
		return w.setSuspend(s, s.Object, false, "")
	case plan.ResizeWorkerGroup:
		w.recordPreemption(s.Beneficiaries...)
		return w.resizeWorkerGroup(s)
	case plan.SetMaxReplicas:
		return w.setMaxReplicas(s)
	case plan.Evict:
		w.evict(s)
	case plan.Bind:
		return w.bind(p, s)
	case plan.TerminateNode:
		return w.terminate(s)
	default:
		return fmt.Errorf("unknown step %s", s.Kind())
	}
	return nil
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
	w.putRequest(execute.NewCapacityRequest(b))
	w.deleteRequests(w.cache.ExpiredRequests(w.Now))
}

// exists reports whether the owner of a gang still has the same UID.
func (w *World) exists(o snapshot.ObjectRef) bool {
	if w.owners[types.UID(o.UID)] != nil {
		return true
	}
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

// launchNodes launches all nodes of a CapacityRequest. If a launch fails, it terminates the nodes of the other
// launches.
func (w *World) launchNodes(s plan.CreateCapacityRequest) {
	r := w.requests[types.NamespacedName{Namespace: s.Gang.Namespace, Name: s.Request}]
	switch {
	case r == nil:
		return
	case meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionProvisioned),
		meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionFailed):
		return // launched by an earlier plan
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
	conditions := execute.LaunchConditions(r, failure)
	if failure != nil {
		for _, st := range nodes {
			g := w.Groups[st.NodeGroup]
			g.Instances = slices.DeleteFunc(g.Instances, func(i *Instance) bool {
				return slices.Contains(st.Instances, i.ID)
			})
		}
		conditions = append(conditions, execute.NodesReturned())
	} else if slices.ContainsFunc(nodes,
		func(n v1alpha1.NodeStatus) bool { return w.Groups[n.NodeGroup].external != nil }) {
		conditions = nil // see updateExternalRequests
	}
	w.refreshGroups()
	w.updateRequestStatus(r, nodes, conditions...)
}

func (w *World) updateRequest(s plan.UpdateCapacityRequest) {
	r := w.requests[types.NamespacedName{Namespace: s.Namespace, Name: s.Request}]
	if r == nil || meta.IsStatusConditionTrue(r.Status.Conditions, string(s.State)) {
		return
	}
	r = r.DeepCopy()
	change, conditions := execute.RequestUpdate(r, s)
	execute.SetRequestStatus(r, w.Now, change, conditions...)
	w.putRequest(r)
}

func (w *World) updateRequestStatus(
	r *v1alpha1.CapacityRequest, nodes []v1alpha1.NodeStatus, conditions ...metav1.Condition,
) {
	r = r.DeepCopy()
	r.Status.Nodes = nodes
	execute.SetRequestStatus(r, w.Now, nil, conditions...)
	w.putRequest(r)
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
		if rights := state.RightsOf(w.cache.Gang(b.Gang.GangID())); rights != "" {
			metav1.SetMetaDataAnnotation(&p.ObjectMeta, v1alpha1.RightsWhenBoundAnnotation, rights)
		}
		w.shareGPUs(a, p)
		errs = append(errs, w.allocateClaims(a, p))
		w.PutPod(p)
	}
	if !p.EvictsFor(b.Gang) {
		w.cache.ForgetPreemption(b.Gang.GangID())
	}
	return errors.Join(errs...)
}

// evict deletes pods through the eviction API.
func (w *World) evict(e plan.Evict) {
	execute.RecordEvictions(w.cache, w.Now, e)
	for _, ref := range e.Pods {
		p := w.pods[types.NamespacedName{Namespace: ref.Namespace, Name: ref.Name}]
		if p == nil || string(p.UID) != ref.UID {
			w.skip(e, "pod %s no longer exists", ref.Name)
			continue
		}
		if name := w.blockingBudget(p); name != "" && !e.IgnoresBudgets {
			w.skipped = append(w.skipped,
				fmt.Sprintf("evict pod %s: the PodDisruptionBudget %s allows no disruption", ref.Name, name))
			w.cache.AssumeEvictionWithdrawn([]types.UID{p.UID})
			continue
		}
		w.deletePod(p, w.Now)
		w.cache.AssumeEvicted([]types.UID{p.UID})
	}
}

// recordPreemption records the gangs for which others were evicted.
func (w *World) recordPreemption(owners ...snapshot.ObjectRef) {
	for _, o := range owners {
		if o.UID != "" {
			w.cache.RecordPreemption(o.GangID(), w.Now)
		}
	}
}

// terminate terminates an instance. The cloud controller manager deletes its node. Nodes with pods that were bound
// since the decision are skipped.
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
	pods := w.podsOn(i.Node)
	for _, p := range pods {
		if !terminated(p) && !w.cache.BelongsToNode(p) {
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
		for _, p := range pods {
			w.dropPod(p)
		}
	}
	w.refreshGroups()
	return nil
}

// writeStatuses writes changed statuses into the annotations of the gangs' owners.
func (w *World) writeStatuses(statuses []*plan.Status) {
	for _, v := range statuses {
		key := types.NamespacedName{Namespace: v.Gang.Namespace, Name: v.Gang.Name}
		if v.Gang.Kind != "RayJob" && v.Gang.Kind != "RayCluster" {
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
