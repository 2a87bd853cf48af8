package scheduler

import (
	"cmp"
	"slices"
	"time"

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

// commitments tracks the future cost of work with a declared runtime that is running or starts in this decision. That money is not spent
// yet, but it is no longer available to other work.
type commitments struct {
	// byQueue has the total for each queue, including its descendants. The total for the cluster is stored under the empty name.
	byQueue map[string]snapshot.Dollars
	// byNode has how long each of the pods on a node will run.
	byNode map[*snapshot.Node][]time.Duration
	// byItem lets an item that is placed a second time replace its first commitment.
	byItem map[itemKey]commitment
}

// commitment is the use of some nodes until the declared end of a gang.
type commitment struct {
	pods     []snapshot.PlannedChange
	duration time.Duration
}

// charge is what a commitment counts against the budgets. A queue pays for the share of its pods, but the cluster pays for whole nodes.
type charge struct{ queue, cluster snapshot.Dollars }

func (c charge) against(b scaling.Budget) snapshot.Dollars {
	if b.Queue == "" {
		return c.cluster
	}
	return c.queue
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

// continuesWork reports whether an item is needed to keep work going that has already started. This applies to pods that the minimum has
// lost, to pods that capmgr has moved, and to the pod that submits a RayJob.
func (d *decision) continuesWork(g *gang.Info, unit *gang.Unit) bool {
	isNeeded := unit == nil || g.Group(unit.Group).NotElastic && gang.Sum(unit.Pods).MilliGPU == 0
	return len(g.Running) > 0 && isNeeded || d.claimOf(g) == relocated
}

func (d *decision) overBudget(over facts.OverBudget) *facts.Result {
	if over.EndsWithMonth() {
		d.requeueAt(over.Resets)
	}
	return &facts.Result{Reason: plan.BudgetExceeded, OverBudget: &over}
}

// commitCost sets aside what an item that has been placed will cost until its declared end. If a budget does not cover
// that, it returns why the item has to wait, and the caller has to roll back the journal.
func (d *decision) commitCost(item *queue.Item, found *facts.Result) *facts.Result {
	g := item.Gang
	if r := d.budgetSpent(g, item.Unit); r != nil || g.ExpectedRuntime == 0 || len(d.budgets.Of(g.Queue)) == 0 {
		return r
	}
	next := commitment{found.Placed, d.declaredRest(g)}
	if found.Reason == plan.WaitingForNodes { // Nodes are billed while they boot.
		next.duration += max(0, found.ETA.Sub(d.now))
	}
	committed, key := d.committed(), itemKey{g, item.Unit}
	replace := func(with commitment) (freed, added charge) {
		freed, added = d.removeCommitment(g, committed.byItem[key]), d.addCommitment(g, with)
		committed.byItem[key] = with
		return freed, added
	}
	previous := committed.byItem[key]
	freed, added := replace(next)
	d.journal.Record(func() { replace(previous) })
	for _, b := range d.budgets.Of(g.Queue) {
		cost := added.against(b)
		others := committed.byQueue[b.Queue] - cost
		if cost > max(freed.against(b), b.Allowed-b.Spent-others) && !d.isUnderWay(item, found) {
			return d.overBudget(facts.OverBudget{Budget: b, Cost: cost, Committed: others})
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

// declaredRest returns how much longer a gang will run according to its declared runtime.
func (d *decision) declaredRest(g *gang.Info) time.Duration {
	if g.ExpectedEnd.IsZero() {
		return g.ExpectedRuntime
	}
	return max(0, g.ExpectedEnd.Sub(d.now))
}

// committed returns the commitments. It adds up the running gangs on first use, because few decisions need them.
func (d *decision) committed() *commitments {
	if d.commitments != nil {
		return d.commitments
	}
	d.commitments = &commitments{
		byQueue: map[string]snapshot.Dollars{},
		byNode:  map[*snapshot.Node][]time.Duration{},
		byItem:  map[itemKey]commitment{},
	}
	for _, g := range d.ordered {
		if g.ExpectedRuntime == 0 || g.End != nil {
			continue
		}
		running := commitment{duration: d.declaredRest(g)}
		for _, p := range g.Running {
			if n := d.snapshot.Node(p.Node); n != nil {
				running.pods = append(running.pods, snapshot.PlannedChange{Pod: p, Node: n})
			}
		}
		d.addCommitment(g, running)
	}
	return d.commitments
}

// addCommitment sets aside what a commitment adds to the others, and returns that amount.
func (d *decision) addCommitment(g *gang.Info, c commitment) charge {
	var added charge
	for _, p := range c.pods {
		n := d.commitmentKey(p.Node)
		added.queue += scaling.HourlyCharge(d.snapshot, p.Pod, n).For(c.duration)
		added.cluster += d.extraCostOf(n, c.duration)
		d.commitments.byNode[n] = append(d.commitments.byNode[n], c.duration)
	}
	d.setAside(g, added)
	return added
}

// removeCommitment is the inverse of addCommitment.
func (d *decision) removeCommitment(g *gang.Info, c commitment) charge {
	var freed charge
	for _, p := range c.pods {
		n := d.commitmentKey(p.Node)
		k := slices.Index(d.commitments.byNode[n], c.duration)
		d.commitments.byNode[n] = slices.Delete(d.commitments.byNode[n], k, k+1)
		freed.queue += scaling.HourlyCharge(d.snapshot, p.Pod, n).For(c.duration)
		freed.cluster += d.extraCostOf(n, c.duration)
	}
	d.setAside(g, charge{-freed.queue, -freed.cluster})
	return freed
}

// commitmentKey returns the same pointer for all copies of a node. A node that does not exist yet has no copies.
func (d *decision) commitmentKey(n *snapshot.Node) *snapshot.Node {
	return cmp.Or(d.snapshot.Node(n.Name), n)
}

// extraCostOf returns what it costs to keep a node for some time, beyond the time for which the commitments keep it anyway.
func (d *decision) extraCostOf(n *snapshot.Node, duration time.Duration) snapshot.Dollars {
	var kept time.Duration
	for _, other := range d.commitments.byNode[n] {
		kept = max(kept, other)
	}
	price := scaling.HourlyPrice(d.snapshot, n)
	return price.For(max(duration, kept)) - price.For(kept)
}

func (d *decision) setAside(g *gang.Info, amount charge) {
	d.commitments.byQueue[""] += amount.cluster
	for _, name := range d.queues.Path(g.Queue) {
		d.commitments.byQueue[name] += amount.queue
	}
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
