package scheduler

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

type workerGroup struct {
	gang  snapshot.GangID
	group string
}

// removal describes the workers that are evicted from one group, and the gangs that they are evicted for.
type removal struct {
	// pods has the UIDs of the workers.
	pods          []string
	beneficiaries []snapshot.ObjectRef
	reason        message.Text
	// urgent is true if a beneficiary is non-preemptible, and therefore does not wait for the workers to finish.
	urgent bool
}

// removals returns, for each worker group, the evicted pods that can be removed by resizing the group.
func (d *decision) removals() map[workerGroup]*removal {
	removals := map[workerGroup]*removal{}
	for _, e := range d.evictions {
		g := e.Gang
		if e.Whole || g.Ray.ReplicasOwner != snapshot.ReplicasOwnerCapmgr || d.now.Before(g.Ray.FieldConflictUntil) {
			continue
		}
		for _, p := range e.Pods {
			key := workerGroup{g.ID, p.Group}
			if g.Group(key.group).Workers == nil {
				continue
			}
			r := removals[key]
			if r == nil {
				r = &removal{reason: e.Reason}
				removals[key] = r
			}
			r.pods = append(r.pods, p.UID)
			if e.Beneficiary != nil && !slices.Contains(r.beneficiaries, e.Beneficiary.Ref()) {
				r.beneficiaries = append(r.beneficiaries, e.Beneficiary.Ref())
				r.urgent = r.urgent || e.Beneficiary.NonPreemptible
			}
		}
	}
	return removals
}

// resizeSteps returns the steps that change worker groups, and the UIDs of the pods that these steps remove.
func (d *decision) resizeSteps() (steps []plan.Step, removed map[string]bool) {
	removals := d.removals()
	for g := range d.outcomes {
		if g.Ray.ReplicasOwner != snapshot.ReplicasOwnerNone {
			d.resizable[g.ID] = g
		}
	}
	for _, e := range d.evictions {
		if e.Gang.Ray.ReplicasOwner != snapshot.ReplicasOwnerNone {
			d.resizable[e.Gang.ID] = e.Gang
		}
	}
	for _, g := range d.reclaimable {
		d.resizable[g.ID] = g
	}
	var all []plan.Step
	for _, id := range slices.Sorted(maps.Keys(d.resizable)) {
		all = append(all, d.workerStepsOf(d.resizable[id], removals)...)
	}
	removed = map[string]bool{}
	for _, step := range all {
		r, ok := step.(plan.ResizeWorkerGroup)
		if !ok {
			steps = append(steps, step)
			continue
		}
		if slices.ContainsFunc(d.evictions, func(e facts.Eviction) bool { return e.Whole && e.Gang.Ref() == r.Gang }) {
			continue // The whole gang is being evicted.
		}
		if removal := removals[workerGroup{r.Gang.GangID(), r.Name}]; removal != nil {
			r.Beneficiaries = removal.beneficiaries
		}
		for _, w := range r.RemovedWorkers {
			removed[w.UID] = true
		}
		steps = append(steps, r)
	}
	return steps, removed
}

// workerStepsOf returns the steps that change a gang's worker groups. If there are none, and neither time nor free capacity can change
// that, later decisions skip the gang until something happens to it.
func (d *decision) workerStepsOf(g *gang.Info, removals map[workerGroup]*removal) []plan.Step {
	d.current = g.Gang
	var grants []scaling.Grant
	for k := range g.Groups {
		if g.Groups[k].Workers == nil {
			continue
		}
		grant := d.grantFor(g, &g.Groups[k], removals[workerGroup{g.ID, g.Groups[k].Name}])
		if grant = d.withoutIdleWorkers(g, &g.Groups[k], grant); grant != nil {
			grants = append(grants, *grant)
		}
	}
	alone := *d.snapshot
	alone.Gangs = []*snapshot.Gang{g.Gang}
	steps, next := scaling.WorkerSteps(&alone, grants)
	d.requeueAt(next)
	untouched := g.Settled && d.outcomes[g] == nil && d.victims.OfGang[g.ID] == 0
	fixedSize := g.Ray.ReplicasOwner == snapshot.ReplicasOwnerCapmgr && !g.Ray.Opportunistic && g.Ray.IdleTimeout == 0
	if len(steps) == 0 && next.IsZero() && untouched && fixedSize {
		delete(d.resizable, g.ID)
	}
	return steps
}

// grantFor returns how many replicas a worker group may have, which is the replicas that run plus the replicas that got capacity. It
// returns nil if the group should stay as it is, for example because the gang is not running.
func (d *decision) grantFor(g *gang.Info, grp *snapshot.Subgroup, r *removal) *scaling.Grant {
	o := d.outcomes[g]
	if o == nil {
		o = &facts.Outcome{Info: g, Open: g.FirstUnits, Result: facts.Result{Reason: plan.Running}}
	}
	runs := o.Result.Reason == plan.Running && g.End == nil && (g.HasMinimum || len(o.Bind) > 0)
	if !runs || d.now.Before(g.Ray.FieldConflictUntil) {
		return nil
	}
	if d.failed[g.ID] && r == nil && !g.Ray.NeedsAllPodsToStart {
		return nil // Keep the workers, so that the next decision can buy other nodes or evict for them.
	}
	if r == nil && (d.queues.ByName[g.Queue] == nil || d.keepsPurchase(g)) {
		return nil // Without its pending workers, the gang would no longer need the nodes that were bought for them.
	}
	grant := scaling.Grant{Gang: g.ID, Group: grp.Name, Replicas: grp.Workers.Replicas}
	if isDecided(o, grp.Name) {
		remaining := d.remainingReplicas(o, grp)
		grant.Replicas = remaining + o.Replicas[grp.Name]
		grant.Reason = d.explainer.Replicas(o, grp.Name, grant.Replicas > grp.Workers.Replicas)
		switch {
		case g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay:
			// Capacity is held for workers that are moved, but KubeRay replaces them only if the limit still allows it.
			grant.Replicas = max(grant.Replicas, remaining+grp.Workers.ReplicasFor(d.movingPods(g, grp.Name)))
			d.addPossibleReplicas(o, grp, &grant)
		case d.isStalled(grp.Workers): // Lowering the replicas would remove the existing pods, and not the missing ones.
			grant.Replicas += grp.Workers.Missing / grp.Workers.Hosts
		}
	} else if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay {
		return nil
	}
	for _, c := range o.Bind {
		grant.Bound = append(grant.Bound, c.Pod.UID)
	}
	if r != nil {
		grant.Evicted, grant.Reason = r.pods, r.reason
		if !r.urgent {
			grant.Grace = scaling.PreemptGrace
		}
	}
	return &grant
}

// remainingReplicas counts the replicas of a group that are running or being bound, and are not being evicted.
func (d *decision) remainingReplicas(o *facts.Outcome, grp *snapshot.Subgroup) int {
	pods := 0
	for _, list := range [...][]*snapshot.Pod{o.Running, o.Missing} {
		for _, p := range list {
			if p.Group == grp.Name && !d.victims.IsEvicted(p) {
				pods++
			}
		}
	}
	return grp.Workers.ReplicasFor(pods)
}

// maxPossibleReplicas limits how many additional replicas Ray's autoscaler is granted at once.
const maxPossibleReplicas = 64

// addPossibleReplicas raises a grant by the replicas that would find capacity if Ray's autoscaler created them. No capacity is held for
// these replicas, and no nodes are bought until the autoscaler asks for them.
func (d *decision) addPossibleReplicas(o *facts.Outcome, grp *snapshot.Subgroup, grant *scaling.Grant) {
	defer d.journal.Rollback(d.journal.Checkpoint())
	possible := *o // Work on a copy, so that a trial purchase does not become the gang's real one.
	if d.market != nil {
		possible.Purchase = d.trialPurchase(o.Info)
	}
	d.outcomes[o.Info] = &possible
	defer func() { d.outcomes[o.Info] = o }()
	for n := 0; grant.Replicas < grp.Workers.UserMaxReplicas && n < maxPossibleReplicas; n++ {
		pods := gang.PlannedReplica(grp)
		item := &queue.Item{
			Gang:    o.Info,
			Pods:    pods,
			Request: gang.Sum(pods),
			Unit:    &gang.Unit{Group: grp.Name, Pods: pods},
		}
		wanted := grp.Workers.AutoscalerWants()
		result := d.tryPossibleReplica(item, wanted > grant.Replicas)
		if !result.Holds {
			why := d.explainer.Text(&result)
			if n > 0 {
				why = d.explainer.CeilingText(&result)
			}
			grant.Reason = message.Format("%s: %s", result.Reason, why)
			if wanted > grant.Replicas {
				o.Capped = append(o.Capped, facts.Cap{
					WorkerGroup: grp.Name, Wanted: wanted, Granted: grant.Replicas, Why: why, Result: &result,
				})
			}
			return
		}
		if wanted > grant.Replicas && result.Purchase != nil {
			d.coming = append(d.coming, item)
		}
		grant.Replicas++
		if n == maxPossibleReplicas-1 && result.AwaitsAutoscaler() { // No limit is in sight, so the user's value can stay as it is.
			grant.Replicas = grp.Workers.UserMaxReplicas
		}
	}
}

// tryPossibleReplica finds capacity for a replica that Ray's autoscaler has not created. A replica that the Ray program
// wants may also preempt others, as its pod will. The search for victims is too expensive to run for the other replicas.
func (d *decision) tryPossibleReplica(item *queue.Item, isWanted bool) facts.Result {
	return d.take(item, func(w way) bool { return simple(w) && (isWanted || !w.stopsWork()) })
}
