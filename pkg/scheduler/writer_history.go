package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file keeps the statuses of running gangs up to date with what happens around them.

// reportDisplacements adds to the plan who makes room for whom, so that later statuses can say so.
func (wr *writer) reportDisplacements() {
	for k, e := range wr.evictions {
		if e.Beneficiary == nil {
			continue
		}
		displacement := snapshot.Displacement{Victim: e.Gang.Ref(), Beneficiary: e.Beneficiary.Ref(), At: wr.now, Ground: e.Ground}
		for _, p := range e.Pods {
			displacement.Pods = append(displacement.Pods, p.UID)
		}
		wr.plan.Remedies.Displacements = append(slices.Grow(wr.plan.Remedies.Displacements, len(wr.evictions)-k), displacement)
	}
}

// noteBorrowers discards the statuses of running gangs whose queue has begun or ceased to borrow GPUs. These gangs have
// not changed, so their statuses would otherwise be kept.
func (wr *writer) noteBorrowers() {
	before := wr.exceededQuotas
	wr.exceededQuotas = make(map[string]int64, len(before))
	for _, q := range wr.queues.All {
		oldQuota, didBorrow := before[q.Name]
		quota, borrows := wr.explainer.ExceededQuota(q)
		if borrows {
			wr.exceededQuotas[q.Name] = quota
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
