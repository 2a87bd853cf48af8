package write

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/workers"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/choose"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/turns"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Writer turns the results of the decision into the plan.
type Writer struct {
	*decision.Decision
	rules    *rules.Rules
	promises *choose.Promises
	turns    *turns.Turns
	grants   *grants
}

// New returns the writer of a decision. It reports the queues and budgets at once, because the turns change them.
func New(ch *choose.Chooser, tu *turns.Turns) *Writer {
	d := ch.Decision
	wr := &Writer{d, ch.Rules, ch.Promises, tu, &grants{Decision: d, rules: ch.Rules, promises: ch.Promises, chooser: ch}}
	wr.reportQueues()
	ch.Rules.Accounts.ReportBudgets()
	d.Explainer = explain.New(explain.Decision{
		Snapshot:       d.Snapshot,
		Queues:         d.Queues,
		Quotas:         d.Quotas,
		Nodes:          d.Nodes,
		Victims:        d.Victims,
		Market:         d.Market,
		Phrases:        &d.Phrases,
		Gangs:          d.Gangs,
		Ordered:        d.Ordered,
		Outcomes:       d.Outcomes,
		NotReadmitted:  d.NotReadmitted,
		UnhealthyNodes: d.UnhealthyNodes,
		OutcomeOfEqual: tu.OutcomeOfEqual,
		EndingGangs:    tu.EndingGangs,

		PreemptionDelay: ch.Rules.PreemptionDelay,
	})
	return wr
}

// WriteGangs adds the promises, evictions, purchases, binds and resizes to the plan. It returns the replicas that Ray's autoscaler is
// about to create.
func (wr *Writer) WriteGangs() (coming []*queue.Item) {
	tried := wr.SortedOutcomes()
	wr.writePromises(tried)
	wr.reportPromises(tried)
	wr.reportInheritedStarts(tried)
	resizes, removed := wr.grants.resizeSteps()
	wr.writeSteps(tried, resizes, removed)
	return wr.grants.coming
}

// writeSteps adds the steps for the gangs to the plan. removed has the UIDs of the workers that the resizes remove.
func (wr *Writer) writeSteps(tried []*facts.Outcome, resizes []plan.Step, removed map[string]bool) {
	wr.writeForAutoscaler(tried)
	wr.Plan.Steps = append(wr.Plan.Steps, wr.evictionSteps(removed)...)
	requests := wr.requestSteps(tried)
	// In a shortage, the cloud serves the launch that comes first.
	inOrder := slices.SortedStableFunc(slices.Values(tried), func(a, b *facts.Outcome) int { return gang.ReplacementsFirst(a.Info, b.Info) })
	for _, o := range inOrder {
		wr.Plan.Steps = append(append(wr.Plan.Steps, stepsOf(o)...), requests[o]...)
	}
	wr.Plan.Steps = append(wr.Plan.Steps, resizes...)
	wr.stopDeadlines()
	wr.hurryDrains(tried)
}

// Finish completes the plan, and gives each gang its status.
func (wr *Writer) Finish() *plan.Plan {
	wr.Plan.TakenLosses = wr.TakenLosses
	wr.holdExternalNodes()
	wr.suspendClusters()
	wr.writeGuesses()
	explain.SetReasons(wr.Snapshot, wr.Plan.Steps)
	wr.warnOwners()
	wr.unblockDrains()
	wr.reportDisplacements()
	wr.noteBorrowers()
	wr.writeStatuses()
	wr.reportOrders()
	wr.Plan.Evaluated, wr.Plan.CutShort = wr.Nodes.Evaluated, wr.Nodes.CutShort
	wr.Nodes.Shuns = nil // This function would keep the whole decision in memory.
	return wr.Plan
}

// requestSteps returns the steps that create the CapacityRequest of each gang. It leaves out the purchases for which only a later decision
// will know whether they have to be made.
func (wr *Writer) requestSteps(tried []*facts.Outcome) map[*facts.Outcome][]plan.Step {
	var purchases []*scaling.Purchase
	var buyers []*facts.Outcome
	for _, o := range tried {
		if o.Purchase != nil && !wr.autoscalerGoesFirst(o) {
			purchases = append(purchases, o.Purchase)
		}
		if o.Result.Progress != nil {
			buyers = append(buyers, o)
		}
	}
	requests, postponed := map[*facts.Outcome][]plan.Step{}, wr.Market.Postponed(purchases)
	for _, o := range tried {
		if o.Purchase == nil || wr.autoscalerGoesFirst(o) {
			continue
		}
		steps := o.Purchase.Steps()
		// Two gangs with a spread can both fail because of each other's nodes. They then take turns, instead of repeating that forever.
		upsetsOthers := len(steps) > 0 && wr.rules.HasFailedPurchase(o.Info, wr.Now) && wr.UpsetsSpread(steps[0], buyers)
		if postponed[o.Purchase] || upsetsOthers {
			o.Result.Provisional = true
		} else if len(steps) > 0 {
			requests[o], buyers = steps, append(buyers, o)
		}
	}
	return requests
}

// stepsOf returns the steps that resume a gang and bind its pods.
func stepsOf(o *facts.Outcome) (steps []plan.Step) {
	if o.AwaitsResume && len(o.Members) == 0 && (o.Result.Reason == plan.Running || o.Result.AwaitsAutoscaler()) {
		steps = append(steps, plan.Resume{Gang: o.Ref(), Object: o.Ray.Suspendable, Reason: explain.ToResume(&o.Result)})
	}
	if len(o.Bind) > 0 {
		bind := plan.Bind{Gang: o.Ref(), Queue: o.Queue}
		for _, p := range o.Members { // Following the order of the members binds the head first.
			k := slices.IndexFunc(o.Bind, func(c snapshot.PlannedChange) bool { return c.Pod == p })
			if k >= 0 {
				a := plan.Assignment{
					Namespace: p.Namespace,
					Pod:       p.Name,
					UID:       p.UID,
					Node:      o.Bind[k].Node.Name,
					GPUGroups: o.Bind[k].GPUGroups,
				}
				if devices := o.Bind[k].Devices; devices != nil {
					a.Claims = devices.Claims
				}
				bind.Assignments = append(bind.Assignments, a)
			}
		}
		steps = append(steps, bind)
	}
	return steps
}

// holdExternalNodes lists the existing nodes that are held for gangs which are still waiting for their other nodes. capmgr itself would not
// terminate these nodes, but to an external autoscaler they look idle, so the executor has to protect them.
func (wr *Writer) holdExternalNodes() {
	for _, b := range wr.Snapshot.CapacityRequests {
		o := wr.Outcomes[wr.Gangs[b.Gang]]
		if o == nil || o.Result.Reason != plan.WaitingForNodes {
			continue
		}
		for _, c := range o.Result.Placed {
			g := wr.Snapshot.NodeGroup(c.Node.Group)
			isOfAutoscaler := g == nil && wr.Snapshot.Autoscaler.Exists() && !c.Node.IdleSince.IsZero()
			if (isOfAutoscaler || (g != nil && g.RemovesNodes)) && wr.Snapshot.Node(c.Node.Name) != nil {
				if wr.Plan.HeldNodes == nil {
					wr.Plan.HeldNodes = map[string]string{}
				}
				wr.Plan.HeldNodes[c.Node.Name] = b.Namespace + "/" + b.Request
			}
		}
	}
}

// autoscalerLead is how long Karpenter needs to see a pod and to create a NodeClaim for it. It collects pods for up to ten seconds.
const autoscalerLead = 15 * time.Second

// autoscalerGoesFirst reports whether the purchase for a gang has to wait, because its minimum also needs a node from the autoscaler.
// The autoscaler gets a lead if its pod could run on the new GPU nodes. Karpenter does not know about the workers that will fill them, so it
// would add no node once it has seen them.
func (wr *Writer) autoscalerGoesFirst(o *facts.Outcome) bool {
	if !o.Result.AwaitsAutoscaler() {
		return false
	}
	a := o.Result.Autoscaler
	orders, _ := o.Purchase.Orders()
	misleads := slices.ContainsFunc(orders, func(order scaling.Order) bool {
		return slices.ContainsFunc(a.Unplaced, func(p *snapshot.Pod) bool { return wr.Nodes.Suits(p, order.Template) })
	})
	return misleads && !wr.HasPassed(a.Since.Add(autoscalerLead))
}

// suspendClusters suspends the Ray workloads that have been idle or have run for too long.
func (wr *Writer) suspendClusters() {
	gangs := slices.SortedFunc(maps.Values(wr.Expiring), func(a, b *snapshot.Gang) int { return cmp.Compare(a.ID, b.ID) })
	steps, next := workers.ClustersToSuspend(wr.Snapshot, gangs)
	wr.RequeueAt(next)
	for _, step := range steps {
		s, _ := step.(plan.Suspend)
		isSuspended := func(e facts.Eviction) bool { return e.Whole && e.Gang.Ref() == s.Gang }
		if !slices.ContainsFunc(wr.Evictions(), isSuspended) {
			wr.Plan.Steps = append(wr.Plan.Steps, step)
		}
	}
}
