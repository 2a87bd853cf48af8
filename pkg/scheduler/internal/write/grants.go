package write

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/workers"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/choose"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// grants sizes the worker groups of RayClusters.
type grants struct {
	*decision.Decision
	rules    *rules.Rules
	promises *choose.Promises
	chooser  *choose.Chooser

	// coming has the replicas that Ray's autoscaler wants and is about to create, and for which nodes will then be bought.
	coming []*queue.Item
}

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
	// urgent is true if a beneficiary is non-preemptible, and therefore waits no longer than the grace period of the workers.
	urgent bool
}

// removals returns, for each worker group, the evicted pods that can be removed by resizing the group. Workers that move are not among
// them, because their group keeps its size, and only an eviction keeps their new places. Neither are those without which the
// group would have fewer running workers than its minimum.
func (gr *grants) removals() map[workerGroup]*removal {
	removals := map[workerGroup]*removal{}
	for _, e := range gr.Evictions() {
		g := e.Gang
		if e.Whole || e.Relocates || g.Ray.ReplicasOwner != snapshot.ReplicasOwnerCapmgr || gr.Now.Before(g.Ray.FieldConflictUntil) {
			continue
		}
		if e.OfMinimum && !leavesMinimum(e, removals) {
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

// leavesMinimum reports whether the groups of a victim keep their minimum of running workers without it, and without some other removals.
func leavesMinimum(e facts.Eviction, removals map[workerGroup]*removal) bool {
	left := map[string]int{}
	for _, p := range e.Gang.Running {
		r := removals[workerGroup{e.Gang.ID, p.Group}]
		if !slices.Contains(e.Pods, p) && (r == nil || !slices.Contains(r.pods, p.UID)) {
			left[p.Group]++
		}
	}
	return !slices.ContainsFunc(e.Pods, func(p *snapshot.Pod) bool { return left[p.Group] < e.Gang.Group(p.Group).Min })
}

// resizeSteps returns the steps that change worker groups, and the UIDs of the pods that these steps remove.
func (gr *grants) resizeSteps() (steps []plan.Step, removed map[string]bool) {
	removals := gr.removals()
	for g := range gr.Outcomes {
		if g.Ray.ReplicasOwner != snapshot.ReplicasOwnerNone {
			gr.Resizable[g.ID] = g
		}
	}
	for _, e := range gr.Evictions() {
		if e.Gang.Ray.ReplicasOwner != snapshot.ReplicasOwnerNone {
			gr.Resizable[e.Gang.ID] = e.Gang
		}
	}
	for _, g := range gr.Reclaimable {
		gr.Resizable[g.ID] = g
	}
	var all []plan.Step
	for _, id := range slices.Sorted(maps.Keys(gr.Resizable)) {
		all = append(all, gr.workerStepsOf(gr.Resizable[id], removals)...)
	}
	removed = map[string]bool{}
	for _, step := range all {
		r, ok := step.(plan.ResizeWorkerGroup)
		if !ok {
			steps = append(steps, step)
			continue
		}
		if slices.ContainsFunc(gr.Evictions(), func(e facts.Eviction) bool { return e.Whole && e.Gang.Ref() == r.Gang }) {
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
func (gr *grants) workerStepsOf(g *gang.Info, removals map[workerGroup]*removal) []plan.Step {
	gr.Current = g.Gang
	var grants []workers.Grant
	for k := range g.Groups {
		if g.Groups[k].Workers == nil {
			continue
		}
		grant := gr.grantFor(g, &g.Groups[k], removals[workerGroup{g.ID, g.Groups[k].Name}])
		if grant = gr.withoutIdleWorkers(g, &g.Groups[k], grant); grant != nil {
			grants = append(grants, *grant)
		}
	}
	alone := *gr.Snapshot
	alone.Gangs = []*snapshot.Gang{g.Gang}
	steps, next := workers.Steps(&alone, grants)
	gr.RequeueAt(next)
	untouched := g.Settled && gr.Outcomes[g] == nil && gr.Victims.OfGang[g.ID] == 0
	fixedSize := g.Ray.ReplicasOwner == snapshot.ReplicasOwnerCapmgr && !g.Ray.Opportunistic && g.Ray.IdleTimeout == 0
	if len(steps) == 0 && next.IsZero() && untouched && fixedSize {
		delete(gr.Resizable, g.ID)
	}
	return steps
}

// grantFor returns how many replicas a worker group may have, which is the replicas that run plus the replicas that got capacity. It
// returns nil if the group should stay as it is, for example because the gang is not running.
func (gr *grants) grantFor(g *gang.Info, grp *snapshot.Subgroup, r *removal) *workers.Grant {
	o := gr.Outcomes[g]
	if o == nil {
		o = &facts.Outcome{Info: g, Open: g.FirstUnits, Result: facts.Result{Reason: plan.Running}}
	}
	runs := o.Result.Reason == plan.Running && g.End == nil && (g.HasMinimum || len(o.Bind) > 0)
	if !runs || gr.Now.Before(g.Ray.FieldConflictUntil) {
		return nil
	}
	if gr.Failed[g.ID] && r == nil && !g.Ray.NeedsAllPodsToStart {
		return nil // Keep the workers, so that the next decision can buy other nodes or evict for them.
	}
	if r == nil && (gr.Queues.ByName[g.Queue] == nil || gr.rules.KeepsPurchase(g) || o.AwaitsRoom) {
		return nil // Without its pending workers, the gang would no longer need the nodes that were bought or emptied for them.
	}
	losesNode := func(e facts.Eviction) bool { return e.Gang == g && e.Interrupted }
	if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay && slices.ContainsFunc(gr.Evictions(), losesNode) {
		return nil // Only the next decision plans the successors, and a lower maxReplicas would delay them.
	}
	grant := workers.Grant{Gang: g.ID, Group: grp.Name, Replicas: grp.Workers.Replicas}
	if decision.IsDecided(o, grp.Name) {
		remaining := gr.remainingReplicas(o, grp)
		grant.Replicas = remaining + o.Replicas[grp.Name]
		grant.Reason = gr.Explainer.Replicas(o, grp.Name, grant.Replicas > grp.Workers.Replicas)
		switch {
		case g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay:
			// Capacity is held for workers that are moved, but KubeRay replaces them only if the limit still allows it.
			grant.Replicas = max(grant.Replicas, remaining+grp.Workers.ReplicasFor(gr.promises.MovingPods(g, grp.Name)))
			gr.addPossibleReplicas(o, grp, &grant)
		case gr.IsStalled(grp.Workers): // Lowering the replicas would remove the existing pods, and not the missing ones.
			grant.Replicas += grp.Workers.Missing / grp.Workers.Hosts
		default:
			grant.Replicas -= gr.BlockedReplicas(o, grp)
			if moving := gr.promises.MovingPods(g, grp.Name); moving > 0 && r == nil {
				grant.Replicas = max(grant.Replicas, min(grp.Workers.Replicas, remaining+grp.Workers.ReplicasFor(moving)))
			}
		}
	} else if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay {
		return nil
	}
	for _, c := range o.Bind {
		grant.Bound = append(grant.Bound, c.Pod.UID)
	}
	if r != nil {
		grant.Evicted, grant.Reason, grant.Urgent = r.pods, r.reason, r.urgent
	}
	return &grant
}

// remainingReplicas counts the replicas of a group that are running or being bound, and are not being evicted.
func (gr *grants) remainingReplicas(o *facts.Outcome, grp *snapshot.Subgroup) int {
	pods := 0
	for _, list := range [...][]*snapshot.Pod{o.Running, o.Missing} {
		for _, p := range list {
			if p.Group == grp.Name && !gr.Victims.IsEvicted(p) {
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
func (gr *grants) addPossibleReplicas(o *facts.Outcome, grp *snapshot.Subgroup, grant *workers.Grant) {
	defer gr.Journal.Rollback(gr.Journal.Checkpoint())
	possible := *o // Work on a copy, so that a trial purchase does not become the gang's real one.
	if gr.Market != nil {
		possible.Purchase = gr.TrialPurchase(o.Info)
		possible.Purchase.AnyCost = true
	}
	gr.Outcomes[o.Info] = &possible
	defer func() { gr.Outcomes[o.Info] = o }()
	for n, most := 0, workers.WantedReplicas(o.Gang, grp, gr.Now); grant.Replicas < most && n < maxPossibleReplicas; n++ {
		batch := grp.Workers.NextBatch(grant.Replicas)
		pods := gang.PlannedReplicas(grp, batch)
		item := &queue.Item{
			Gang:    o.Info,
			Pods:    pods,
			Request: gang.Sum(pods),
			Unit:    &gang.Unit{Group: grp.Name, Pods: pods},
		}
		wanted := grp.Workers.AutoscalerWants()
		result := gr.tryPossibleReplica(item, wanted > grant.Replicas)
		if !result.Holds {
			why := gr.Explainer.Text(&result)
			if n > 0 {
				why = gr.Explainer.CeilingText(&result)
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
			gr.coming = append(gr.coming, item)
		}
		grant.Replicas += batch
		if n == maxPossibleReplicas-1 && result.AwaitsAutoscaler() { // No limit is in sight, so the user's value can stay as it is.
			grant.Replicas = grp.Workers.UserMaxReplicas
		}
	}
}

// tryPossibleReplica finds capacity for a replica that Ray's autoscaler has not created. A replica that the Ray program
// wants may also preempt others or exchange their nodes, as its pod will. The search for victims is too expensive to run for the other replicas.
func (gr *grants) tryPossibleReplica(item *queue.Item, isWanted bool) facts.Result {
	if r := gr.rules.Paused(item.Gang, item.Unit); r != nil {
		return *r
	}
	return gr.chooser.Take(item, func(w rules.Way) bool { return (rules.Simple(w) || w.Exchanges) && (isWanted || !w.StopsWork()) })
}

// withoutIdleWorkers lowers a worker group's grant to its minimum if the queue's policy reclaims idle GPUs even when nobody is waiting for
// them. The grant may be nil. Groups that Ray's autoscaler manages are left alone, because it removes idle workers by itself.
func (gr *grants) withoutIdleWorkers(g *gang.Info, grp *snapshot.Subgroup, grant *workers.Grant) *workers.Grant {
	policy := gr.IdlePolicyOf(g)
	if policy.Action != snapshot.ReclaimAlways || g.Ray.ReplicasOwner != snapshot.ReplicasOwnerCapmgr ||
		!slices.Contains(gr.Reclaimable, g) || g.HasDeadHead() {
		return grant
	}
	if grant == nil {
		grant = &workers.Grant{Gang: g.ID, Group: grp.Name}
	}
	grant.Replicas, grant.Reason = workers.IdleReplicas(g.Gang, grp), explain.IdleTooLong(g.Gang, policy)
	return grant
}
