package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Monthly budgets decide which work may start, but they never stop running work. This file covers starting work. Package scaling keeps
// purchases within the budgets.

// commitments is what a decision has allowed within the budgets so far.
type commitments struct {
	// costs is nil until an item with a declared runtime needs it.
	costs *scaling.Commitments
	// placed lets an item that is placed a second time replace its first commitment.
	placed map[itemKey][]snapshot.PlannedChange
	// successors has the items that replace lost pods, and replaced counts their pods with the keys of Snapshot.LostPods.
	successors map[itemKey]bool
	replaced   map[string]int
}

type itemKey struct {
	gang *gang.Info
	unit *gang.Unit
}

// budgetSpent returns the result for an item that may not start because one of its budgets is used up. It returns nil if the item may
// start.
func (d *decision) budgetSpent(g *gang.Info, unit *gang.Unit) *facts.Result {
	spent := d.budgets.Spent(g.Queue)
	if spent == nil || g.NonPreemptible || d.continuesWork(g, unit) {
		return nil
	}
	return d.overBudget(facts.OverBudget{Budget: *spent})
}

// continuesWork reports whether an item is needed to keep work going that has already started. This applies to pods that replace lost
// ones, to pods that capmgr has moved, and to the pod that submits a RayJob.
func (d *decision) continuesWork(g *gang.Info, unit *gang.Unit) bool {
	isNeeded := unit == nil || (g.Group(unit.Group).NotElastic && gang.Sum(unit.Pods).MilliGPU == 0)
	return (len(g.Running) > 0 && isNeeded) || d.replacesLostPods(g, unit) || d.claimOf(g) == relocated
}

// replacesLostPods reports whether an item takes the place of pods that its workload has lost with their nodes.
func (d *decision) replacesLostPods(g *gang.Info, unit *gang.Unit) bool {
	lost := d.snapshot.LostPods[g.ReplacedBy()]
	return lost > 0 && (d.committed().successors[itemKey{g, unit}] || d.committed().replaced[g.ReplacedBy()] < lost)
}

func (d *decision) overBudget(over facts.OverBudget) *facts.Result {
	if over.EndsWithMonth() {
		d.requeueAt(over.Resets)
	}
	return &facts.Result{Reason: plan.BudgetExceeded, OverBudget: &over}
}

// commitCost checks an item that has been placed against its budgets, and sets aside what it will cost until its declared end. If a
// budget does not allow that, it returns why the item has to wait, and the caller has to roll back the journal.
func (d *decision) commitCost(item *queue.Item, found *facts.Result) *facts.Result {
	g := item.Gang
	if len(d.budgets.Of(g.Queue)) == 0 {
		return nil
	}
	if spent := d.budgets.Spent(g.Queue); spent != nil && !d.continuesWork(g, item.Unit) {
		if !g.NonPreemptible || found.Purchase != nil || d.makesOthersBuy(g, found) {
			return d.overBudget(facts.OverBudget{Budget: *spent})
		}
	}
	d.countSuccessors(item)
	if g.ExpectedRuntime == 0 {
		return nil
	}
	return d.setAside(item, found)
}

// makesOthersBuy reports whether a result evicts unfinished work of another queue from billed nodes. That queue would buy other nodes.
func (d *decision) makesOthersBuy(g *gang.Info, found *facts.Result) bool {
	isOnBilledNode := func(p *snapshot.Pod) bool {
		n := d.snapshot.Node(p.Node)
		return n != nil && (n.Group != "" || n.Price > 0)
	}
	for _, v := range slices.Concat(found.Victims, found.LaterVictims) {
		if v.Gang.Queue != g.Queue && v.Gang.End == nil && slices.ContainsFunc(v.Pods, isOnBilledNode) {
			return true
		}
	}
	return false
}

// countSuccessors keeps a workload from starting more pods than it has lost.
func (d *decision) countSuccessors(item *queue.Item) {
	c, key, workload := d.committed(), itemKey{item.Gang, item.Unit}, item.Gang.ReplacedBy()
	if c.successors[key] || !d.replacesLostPods(item.Gang, item.Unit) {
		return
	}
	before := c.replaced[workload]
	c.successors[key], c.replaced[workload] = true, before+len(item.Pods)
	d.journal.Record(func() { c.successors[key], c.replaced[workload] = false, before })
}

// setAside is the part of commitCost for an item with a declared runtime.
func (d *decision) setAside(item *queue.Item, found *facts.Result) *facts.Result {
	g, c, key := item.Gang, d.committed(), itemKey{item.Gang, item.Unit}
	if c.costs == nil {
		c.costs = scaling.NewCommitments(d.snapshot, d.journal)
	}
	budgets := d.budgets.Of(g.Queue)
	totals := func() (amounts []snapshot.Dollars) {
		for _, b := range budgets {
			amounts = append(amounts, c.costs.Of(b))
		}
		return amounts
	}
	for _, v := range found.Victims {
		for _, p := range v.Pods {
			if n := d.snapshot.Node(p.Node); n != nil {
				c.costs.Remove(p, n)
			}
		}
	}
	before, previous := totals(), c.placed[key]
	for _, p := range previous {
		c.costs.Remove(p.Pod, p.Node)
	}
	others, rest := totals(), scaling.DeclaredRest(g.Gang, d.now)
	if found.Reason == plan.WaitingForNodes { // Nodes are billed while they boot.
		rest += max(0, found.ETA.Sub(d.now))
	}
	for _, p := range found.Placed {
		c.costs.Add(p.Pod, p.Node, g.Queue, rest)
	}
	c.placed[key] = found.Placed
	d.journal.Record(func() { c.placed[key] = previous })

	const roundingError = 1000 // Dividing a node among more pods can change their total by some millionths of a dollar.
	for k, b := range budgets {
		if total := c.costs.Of(b); total > max(before[k]+roundingError, b.Allowed-b.Spent) && !d.isUnderWay(item, found) {
			return d.overBudget(facts.OverBudget{Budget: b, Cost: total - others[k], Committed: others[k]})
		}
	}
	return nil
}

// isUnderWay reports whether an earlier decision has already allowed an item to start. Such an item is not refused later over a few cents,
// because that would waste the nodes that were bought for it and the work that was evicted for it.
func (d *decision) isUnderWay(item *queue.Item, found *facts.Result) bool {
	g := item.Gang
	if d.continuesWork(g, item.Unit) || item.Unit == nil && d.claimOf(g) <= resumed {
		return true
	}
	return found.Purchase == nil && (found.Progress != nil || slices.ContainsFunc(found.Placed, func(c snapshot.PlannedChange) bool {
		n := d.nodes.Find(c.Node)
		return n != nil && d.boughtFor(g, n.Node)
	}))
}

func (d *decision) committed() *commitments {
	if d.commitments == nil {
		d.commitments = &commitments{
			placed: map[itemKey][]snapshot.PlannedChange{}, successors: map[itemKey]bool{}, replaced: map[string]int{},
		}
	}
	return d.commitments
}

// reportBudgets adds the budgets of the cluster and of the queues to the plan.
func (d *decision) reportBudgets() {
	if d.budgets == nil {
		return
	}
	d.plan.Budget = d.budgetStatus("", false)
	for k, q := range d.queues.All {
		d.plan.Queues[k].Budget = d.budgetStatus(q.Name, len(q.Children) == 0)
	}
}

// budgetStatus returns the status of the lowest budget that is set for the queue itself, or nil if there is none. The default budget
// applies only to leaf queues.
func (d *decision) budgetStatus(name string, isLeaf bool) *plan.BudgetStatus {
	var lowest *scaling.Budget
	for _, b := range d.budgets.Of(name) {
		if b.Queue == name && (isLeaf || b.Source != scaling.InDefaults) && (lowest == nil || b.Allowed < lowest.Allowed) {
			lowest = &b
		}
	}
	if lowest == nil {
		return nil
	}
	return explain.BudgetStatus(*lowest, d.budgets.Forecast(*lowest))
}
