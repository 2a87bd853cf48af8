package decision

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/cluster"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

// Decision holds the state that the other packages share during one call of Decide.
type Decision struct {
	*cluster.State
	Now  time.Time
	Plan *plan.Plan

	// Outcomes has an entry for each gang that this decision has considered.
	Outcomes map[*gang.Info]*facts.Outcome
	// Purchases has the progress of the open requests that are still worth waiting for.
	Purchases map[snapshot.GangID]*scaling.Progress

	// Buyers has the gangs that have a CapacityRequest in the snapshot, unless they have ceded its nodes.
	Buyers map[snapshot.GangID]bool

	// Replacements has the gangs that take the place of pods which an earlier decision has moved.
	Replacements map[*gang.Info]bool

	// Failed has the gangs whose new nodes have failed in this decision. They do not buy again until the next one.
	Failed map[snapshot.GangID]bool

	// TakenLosses becomes the field of the plan, which the final rollback must not change.
	TakenLosses map[string]snapshot.Loss
	// AwaitedNodes has the nodes that are kept for pods which will move there, both by name and by instance ID.
	AwaitedNodes []string

	// Market is nil if there are no node groups.
	Market *scaling.Market
	Starts *limits.Starts

	AutoscalerWaits *scaling.AutoscalerWaits

	Budgets *limits.Budgets

	Preemption preempt.Cluster
	evictions  []facts.Eviction
	// Reclaimable has the idle gangs that may lose their GPUs to any other gang, sorted by ID.
	Reclaimable []*gang.Info
	// Scheduled has the gangs that get free capacity in this decision, that get their minimum once other pods have terminated, or for
	// which other pods are evicted.
	Scheduled map[snapshot.GangID]bool

	// UnhealthyNodes has the nodes with unhealthy GPUs.
	UnhealthyNodes []*snapshot.Node

	Explainer *explain.Explainer
}

// New begins a decision on a model that is up to date.
func New(s *cluster.State) *Decision {
	d := &Decision{
		State: s,
		Now:   s.Snapshot.Now,
		Plan: &plan.Plan{
			Now:       s.Snapshot.Now,
			Rev:       s.Snapshot.Rev,
			RequeueAt: s.Snapshot.NextOverdue,
			Remedies:  s.Snapshot.Remedies,
			Queues:    make([]plan.QueueStatus, 0, len(s.Queues.All)),
		},
		Budgets:   limits.NewBudgets(s.Snapshot),
		Outcomes:  make(map[*gang.Info]*facts.Outcome, len(s.Queues.All)),
		Scheduled: map[snapshot.GangID]bool{},
		Purchases: map[snapshot.GangID]*scaling.Progress{},
		Buyers:    map[snapshot.GangID]bool{},
		Failed:    map[snapshot.GangID]bool{},
	}
	d.Preemption = preempt.Cluster{
		Now:       d.Now,
		Journal:   s.Journal,
		Queues:    s.Queues,
		Quotas:    s.Quotas,
		Nodes:     s.Nodes,
		Victims:   s.Victims,
		Scheduled: d.Scheduled,
		RequeueAt: d.RequeueAt,

		IsAdmitted: func(g *gang.Info) bool { return s.NotAdmitted(g) == nil && s.NotReadmitted[g.ID] == nil },
		Grown:      d.grown,
	}
	d.Plan.Readmitted, d.Preemption.MissingQueues = s.Readmitted, s.Snapshot.MissingQueues
	for _, since := range s.Snapshot.MissingQueues {
		d.RequeueAt(since.Add(preempt.MissingQueueGrace))
	}
	d.Replacements = d.findReplacements()
	d.AutoscalerWaits = scaling.NewAutoscalerWaits(s.Snapshot, s.Gangs)
	if len(s.Snapshot.NodeGroups) > 0 {
		d.Market = scaling.NewMarket(s.Snapshot, s.Journal, s.Nodes, s.Queues.Path, &s.Occupancy)
	}
	for _, n := range s.Nodes.Notable {
		if len(n.UnhealthyGPUs) > 0 {
			d.UnhealthyNodes = append(d.UnhealthyNodes, n)
		}
		d.RequeueAt(n.AwaitedUntil)
		if n.DriverError != "" {
			d.RequeueAt(n.DriverErrorSince.Add(scaling.DriverGrace))
		}
	}
	return d
}

// Outcome returns the outcome of a gang, and creates it on first use. Every gang with an outcome gets a new status in this decision.
func (d *Decision) Outcome(g *gang.Info) *facts.Outcome {
	o := d.Outcomes[g]
	if o == nil {
		o = new(d.NewOutcome(g))
		d.Outcomes[g] = o
	}
	return o
}

// grown returns the request of a gang's elastic units that have got capacity in this decision.
func (d *Decision) grown(g *gang.Info) snapshot.Resources {
	if o := d.Outcomes[g]; o != nil {
		return o.Grown
	}
	return snapshot.Resources{}
}

// NewOutcome returns the outcome of a gang that has not had a turn.
func (d *Decision) NewOutcome(g *gang.Info) facts.Outcome {
	o := facts.Outcome{Info: g, Open: g.FirstUnits}
	if g.HasMinimum {
		o.Result = facts.Result{Reason: plan.Running}
	}
	if r := d.NotAdmitted(g); r != nil && (len(g.Running) == 0 || !g.HasMinimum || g.End != nil) {
		o.Result = *r
	} else if d.HasNoTurn(g) && !g.HasMinimum {
		o.Result = *d.Slips[g.ID].Refusal
	}
	return o
}

// RequeueAt asks for another decision at the given time. The earliest time wins, and times that are zero or have passed are ignored.
func (d *Decision) RequeueAt(at time.Time) {
	if at.After(d.Now) && (d.Plan.RequeueAt.IsZero() || at.Before(d.Plan.RequeueAt)) {
		d.Plan.RequeueAt = at
	}
}

// HasPassed reports whether a time has been reached. If it has not, HasPassed asks for another decision at that time.
func (d *Decision) HasPassed(at time.Time) bool {
	d.RequeueAt(at)
	return !d.Now.Before(at)
}

// IsTruncated reports whether the decision has used up its work budget. From then on, the remaining gangs are placed on free capacity only.
func (d *Decision) IsTruncated() bool {
	if d.Snapshot.WorkBudget > 0 && d.Nodes.Evaluated >= d.Snapshot.WorkBudget {
		d.Plan.Truncated = true
	}
	return d.Plan.Truncated
}

// SortedOutcomes returns the outcomes of all gangs that the decision has considered so far, sorted by ID.
func (d *Decision) SortedOutcomes() []*facts.Outcome {
	return slices.SortedFunc(maps.Values(d.Outcomes), func(a, b *facts.Outcome) int { return cmp.Compare(a.ID, b.ID) })
}

// UsedNodes returns the nodes that the decision has placed pods on or reserved so far, both by name and by instance ID.
func (d *Decision) UsedNodes() map[string]bool {
	used := map[string]bool{}
	for _, c := range d.Nodes.Changes {
		if c.Node != nil {
			used[c.Node.Name], used[c.Node.InstanceID] = true, true
		}
	}
	for _, r := range d.Plan.Reservations {
		for _, name := range r.Nodes {
			used[name] = true
			if n := d.Snapshot.Node(name); n != nil {
				used[n.InstanceID] = true
			}
		}
	}
	for _, name := range d.AwaitedNodes {
		used[name] = true
	}
	delete(used, "") // Some nodes have no instance.
	return used
}

// Unplace takes back placements that cannot be rolled back, because the decision has made other changes since then.
func (d *Decision) Unplace(placed []snapshot.PlannedChange) {
	for _, c := range placed {
		if n := d.Nodes.Find(c.Node); n != nil {
			d.Nodes.Unplace(c.Pod, n)
		}
	}
}

// IdlePolicyOf returns the idle policy of a gang's queue.
func (d *Decision) IdlePolicyOf(g *gang.Info) snapshot.IdlePolicy {
	return d.Queues.Of(g.Queue).IdlePolicy
}

// FindReclaimable finds the idle gangs whose notice period has passed, so that other gangs may take their GPUs.
func (d *Decision) FindReclaimable() {
	for _, id := range slices.Sorted(maps.Keys(d.Idle)) {
		g := d.Idle[id]
		if at := d.IdlePolicyOf(g).ReclaimAt(g.Idleness()); !at.IsZero() && d.HasPassed(at) {
			d.Reclaimable = append(d.Reclaimable, g)
			suspendable := d.IdlePolicyOf(g).SuspendableAt(g.Idleness())
			d.Preemption.ReleaseIdle(g, !suspendable.IsZero() && d.HasPassed(suspendable))
		}
	}
}

// StartOf returns when the oldest pod of a gang started, or the present time if none has.
func (d *Decision) StartOf(g *gang.Info) time.Time {
	start := d.Now
	for _, p := range g.Running {
		if p.Started.Before(start) {
			start = p.Started
		}
	}
	return start
}
