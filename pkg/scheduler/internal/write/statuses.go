package write

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// writeStatuses adds the status of every gang to the plan. A gang that this decision has not considered keeps its previous status.
func (wr *Writer) writeStatuses() {
	for k, e := range wr.Evictions() {
		wr.Outcome(e.Gang).Eviction = &wr.Evictions()[k]
	}
	for _, n := range wr.UnhealthyNodes {
		for _, p := range n.Pods {
			if g := wr.Gangs[p.Gang]; g != nil {
				wr.Outcome(g) // The gang needs a new status because its node has changed.
			}
		}
	}
	for _, o := range wr.SortedOutcomes() { // Statuses share cached findings, so their order matters.
		wr.Current = o.Gang
		wr.Explainer.SetStatus(o)
	}
	for _, e := range wr.turns.Skipped {
		wr.Current = e.To.Gang
		wr.Explainer.SetEquivalent(wr.Outcomes[e.To], e.Items)
	}
	wr.Plan.Statuses = make([]*plan.Status, len(wr.Ordered))
	for k, g := range wr.Ordered {
		// A warning about an unhealthy GPU has to go when the GPU recovers. Unless that is possible, the old status is not read at all,
		// because most statuses are not in the processor's cache.
		if g.Status == nil || (wr.HadUnhealthyGPUs && !g.Status.Warning.IsZero() && wr.Outcomes[g] == nil) {
			wr.Current = g.Gang
			wr.Explainer.SetStatus(wr.Outcome(g))
		}
		wr.Plan.Statuses[k] = g.Status
	}
	wr.HadUnhealthyGPUs = len(wr.UnhealthyNodes) > 0
	for _, e := range wr.Evictions() {
		e.Gang.Status = nil // The next decision writes a new status, when the result of the eviction is known.
	}
}

// reportOrders adds the order of each queue to the plan.
func (wr *Writer) reportOrders() {
	for _, q := range wr.Queues.All {
		if len(wr.Queues.Waiting(q.Name)) > 0 {
			wr.Plan.Orders = append(wr.Plan.Orders, q.InTurn())
		}
	}
}

// warnOwners makes sure that a gang gets a new status when a warning about its idleness or runtime becomes due. Such a gang has not
// changed, so the decision would not consider it otherwise.
func (wr *Writer) warnOwners() {
	for _, g := range wr.Idle {
		for _, at := range []time.Time{wr.IdlePolicyOf(g).ReportAt(g.Idleness()), g.SuspensionPreventedAt()} {
			if !at.IsZero() && wr.HasPassed(at) {
				wr.Outcome(g)
			}
		}
	}
	for _, q := range wr.Queues.All {
		if q.IdlePolicy.MaxRuntime == 0 {
			continue
		}
		for g := range q.Gangs {
			if until := q.IdlePolicy.RunsUntil(g.Gang); !until.IsZero() && wr.HasPassed(until.Add(-snapshot.ReclaimNotice)) {
				wr.Outcome(g)
			}
		}
	}
}

// reportQueues adds the status of each queue to the plan.
func (wr *Writer) reportQueues() {
	for _, q := range wr.Queues.All {
		status := plan.QueueStatus{
			Name:           q.Name,
			Children:       q.ChildNames,
			Allocated:      q.Allocated(),
			NonPreemptible: q.NonPreemptible(),
			Requested:      q.Requested,
			FairShare:      q.FairShare,
			Invalid:        q.Invalid,
		}
		status.InvalidIdlePolicy, status.InvalidGPUModels = q.IdlePolicy.Invalid, q.InvalidGPUModels
		for _, model := range wr.Queues.Models {
			part := model.ByName[q.Name]
			status.GPUModels = append(status.GPUModels, plan.ModelStatus{
				Model: model.Model, Quota: part.Quota.MilliGPU, Limit: part.Limit.MilliGPU,
				Allocated: part.Allocated().MilliGPU, NonPreemptible: part.NonPreemptible().MilliGPU,
			})
		}
		if over := q.Limit.Exceeded(q.Allocated(), q.Allocated()); over != snapshot.NumDimensions && q.Invalid == "" {
			status.OverLimit = explain.AboveLimit(q, over)
		}
		if over := q.Quota.Exceeded(q.Allocated(), q.Allocated()); over != snapshot.NumDimensions {
			status.OverQuota = over.String()
		}
		wr.Plan.Queues = append(wr.Plan.Queues, status)
	}
}

// reportPromises adds to the status of each queue what belongs to its workloads once the turns are over, but is not bound now.
func (wr *Writer) reportPromises(tried []*facts.Outcome) {
	starting := map[*queue.Queue]snapshot.Resources{}
	start := func(leaf *queue.Queue, request snapshot.Resources) {
		for q := leaf; q != nil; q = q.Parent {
			starting[q] = starting[q].Add(request)
		}
	}
	for _, o := range tried {
		for _, c := range o.Bind {
			start(wr.Queues.ByName[o.Queue], c.Pod.Request)
			for _, model := range wr.Queues.Models {
				if snapshot.IsModel(c.Node.GPUModel, model.Model) {
					start(model.ByName[o.Queue], c.Pod.RequestOn(c.Node))
				}
			}
		}
	}
	promised := func(q *queue.Queue) snapshot.Resources {
		return q.Unstarted().Sub(starting[q]).Max(snapshot.Resources{})
	}
	for k, q := range wr.Queues.All {
		status := &wr.Plan.Queues[k]
		status.Promised = promised(q)
		for m, model := range wr.Queues.Models {
			status.GPUModels[m].Promised = promised(model.ByName[q.Name]).MilliGPU
		}
	}
}

// reportInheritedStarts passes the age of work that its own queue preempts on to all gangs of that queue that get capacity until the
// preemptor has started. Several small gangs may share the room of one victim.
func (wr *Writer) reportInheritedStarts(tried []*facts.Outcome) {
	if !wr.Queues.HasMinRuntimes {
		return
	}
	oldest := map[string]time.Time{}
	for _, e := range wr.Evictions() {
		if e.Beneficiary != nil && e.Gang.Queue == e.Beneficiary.Queue && !e.Relocates && !e.IsUnused() {
			oldest[e.Gang.Queue] = times.Earliest(oldest[e.Gang.Queue], e.StartOfRoom())
		}
	}
	starting := slices.DeleteFunc(slices.Clone(tried), func(o *facts.Outcome) bool { return len(o.Running) > 0 || !o.Result.Holds })
	for _, o := range starting {
		if !o.VictimsEvictedAt.IsZero() {
			oldest[o.Queue] = times.Earliest(oldest[o.Queue], o.InheritedStart)
		}
	}
	wr.Plan.Remedies.InheritedStarts = map[snapshot.GangID]time.Time{}
	for _, o := range starting {
		if start := oldest[o.Queue]; !start.IsZero() && o.InheritedStart.IsZero() {
			wr.Plan.Remedies.InheritedStarts[o.ID] = start
		}
	}
}

// reportDisplacements adds to the plan who makes room for whom, so that later statuses can say so.
func (wr *Writer) reportDisplacements() {
	for k, e := range wr.Evictions() {
		if e.Beneficiary == nil {
			continue
		}
		displacement := snapshot.Displacement{Victim: e.Gang.Ref(), Beneficiary: e.Beneficiary.Ref(), At: wr.Now, Ground: e.Ground}
		for _, p := range e.Pods {
			displacement.Pods = append(displacement.Pods, p.UID)
		}
		wr.Plan.Remedies.Displacements = append(slices.Grow(wr.Plan.Remedies.Displacements, len(wr.Evictions())-k), displacement)
	}
}

// noteBorrowers discards the statuses of running gangs whose queue has begun or ceased to borrow GPUs. These gangs have
// not changed, so their statuses would otherwise be kept.
func (wr *Writer) noteBorrowers() {
	before := wr.ExceededQuotas
	wr.ExceededQuotas = make(map[string]int64, len(before))
	for _, q := range wr.Queues.All {
		oldQuota, didBorrow := before[q.Name]
		quota, borrows := wr.Explainer.ExceededQuota(q)
		if borrows {
			wr.ExceededQuotas[q.Name] = quota
		}
		if borrows == didBorrow && quota == oldQuota {
			continue
		}
		for g := range q.Gangs {
			if g.Settled {
				g.Status = nil
			}
		}
	}
}
