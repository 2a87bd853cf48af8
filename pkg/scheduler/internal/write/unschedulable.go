package write

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// writeForAutoscaler adds to the plan which pods the cluster's autoscaler gets to see, and since when they have been waiting for it.
func (wr *Writer) writeForAutoscaler(tried []*facts.Outcome) {
	if !wr.Snapshot.Autoscaler.Exists() {
		return
	}
	var waits []snapshot.AutoscalerWait
	for _, o := range tried {
		for _, r := range append([]*facts.Result{&o.Result}, o.UnitsAwaitingNodes...) {
			if !r.Holds || r.Reason != plan.WaitingForNodes || o.AwaitsRestart {
				continue
			}
			wr.markUnschedulable(r)
			if a := r.Autoscaler; a != nil {
				waits = append(waits, a.AutoscalerWait)
				wr.RequeueAt(a.Deadline)
				wr.RequeueAt(a.Since.Add(wr.rules.PreemptionDelay(o.Info)))
			}
		}
	}
	for _, w := range wr.AutoscalerWaits.Failed() { // These come last, so that a new wait replaces them.
		waits = append(waits, w.AutoscalerWait)
		wr.RequeueAt(w.RetryAt)
	}
	compare := func(a, b snapshot.AutoscalerWait) int {
		return cmp.Or(cmp.Compare(a.Gang, b.Gang), cmp.Compare(a.Group, b.Group))
	}
	slices.SortStableFunc(waits, compare)
	wr.Plan.AutoscalerWaits = slices.CompactFunc(waits, func(a, b snapshot.AutoscalerWait) bool { return compare(a, b) == 0 })
}

// markUnschedulable shows the autoscaler the pods of an item that waits for nodes. That includes the pods for which capacity is held on
// existing nodes. The autoscaler would otherwise take that capacity for free, and either add too few nodes or remove the existing ones.
func (wr *Writer) markUnschedulable(r *facts.Result) {
	mark := func(p *snapshot.Pod, heldOn string) {
		if p.Exists() {
			wr.Plan.Unschedulable = append(wr.Plan.Unschedulable, plan.UnschedulablePod{PodRef: plan.RefOfPod(p), ExistingNode: heldOn})
		}
	}
	for _, c := range r.Placed {
		n := wr.Nodes.Find(c.Node)
		hasRoomNow := n != nil && n.Availability == placement.Free && !n.Free().IsNegative()
		if hasRoomNow && (r.Autoscaler != nil || n.Group == "") && wr.IsForAutoscaler(c.Pod) {
			mark(c.Pod, n.Name)
		}
	}
	if r.Autoscaler != nil {
		for _, p := range r.Autoscaler.Unplaced {
			mark(p, "")
		}
	}
}
