package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file keeps the statuses of running gangs up to date with what happens around them.

// reportDisplacements adds to the plan who makes room for whom, so that later statuses can say so.
func (d *decision) reportDisplacements() {
	for k, e := range d.evictions {
		if e.Beneficiary == nil {
			continue
		}
		displacement := snapshot.Displacement{Victim: e.Gang.Ref(), Beneficiary: e.Beneficiary.Ref(), At: d.now}
		for _, p := range e.Pods {
			displacement.Pods = append(displacement.Pods, p.UID)
		}
		d.plan.Remedies.Displacements = append(slices.Grow(d.plan.Remedies.Displacements, len(d.evictions)-k), displacement)
	}
}

// noteBorrowers discards the statuses of running gangs whose queue has begun or ceased to borrow GPUs. These gangs have
// not changed, so their statuses would otherwise be kept.
func (d *decision) noteBorrowers() {
	before := d.exceededQuotas
	d.exceededQuotas = make(map[string]int64, len(before))
	for _, q := range d.queues.All {
		oldQuota, didBorrow := before[q.Name]
		quota, borrows := d.explainer.ExceededQuota(q)
		if borrows {
			d.exceededQuotas[q.Name] = quota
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
