package preempt

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// cost orders victims, and sets of victims. Its terms are compared in order, and the first difference decides.
type cost [numTerms]int64

// The ranks come first. Among victims of equal ranks, the lost work decides.
const (
	brokenBudgets = iota // This counts the victims that a PodDisruptionBudget would protect.
	withinQuota          // This counts the victims whose own team borrows nothing.
	state                // This is finished, released or active.
	priority             // See search.priorityOf.
	damage               // This is 0, outage or fails.
	belowQuota           // See search.queuesBelowQuota.
	harm                 // This is shrinks, stops or lastResort.
	activity             // This is runsNothing, usesNoGPU or works.
	queuePriority
	gpuWork // This and cpuWork are the time lost in seconds, multiplied by the victim's request.
	cpuWork
	stoppedGangs
	restarts
	numTerms
)

// These are the values of the term state.
const (
	finished = iota
	released // The idle policy of its queue has released the victim.
	active
)

// These are the values of the term harm.
const (
	shrinks = iota
	stops
	lastResort // The gang would be non-preemptible if its queue had a quota.
)

// These are the values of the term damage.
const (
	outage = iota + 1 // A service stops answering.
	fails             // A RayJob fails for good.
)

// These are the values of the term activity.
const (
	runsNothing = iota // The Ray head reports this.
	usesNoGPU          // The measurements of its GPUs show this.
	works
)

// noCost is the cost of an empty set.
var noCost = cost{priority: math.MinInt64, queuePriority: math.MinInt64}

func (c *cost) compare(o *cost) int { return slices.Compare(c[:], o[:]) }

// add adds a victim to a set. A set has the worst rank among its victims, so that one large gang does not count for less than a few small
// ones.
func (c *cost) add(o cost) {
	for term := range c {
		if term >= state && term < gpuWork {
			c[term] = max(c[term], o[term])
		} else {
			c[term] += o[term]
		}
	}
}

// ranksOf returns the terms of a victim's cost that depend neither on the time nor on the preemptor.
func ranksOf(v *Victim) cost {
	g := v.Gang
	c := cost{state: active, priority: int64(g.Priority), activity: activityOf(v)}
	if v.stopsProgram() {
		c[harm], c[stoppedGangs], c[restarts] = stops, 1, int64(g.Restarts)
	} else {
		c[restarts] = int64(v.Pods[0].RayWork.EarlierLosses)
	}
	isUnsafeGuess := !g.AllowsGuesses() && c[activity] != runsNothing
	switch {
	case g.IsAbandoned(), g.GivesWay():
		c[state], c[priority] = finished, math.MinInt64
	case (v.stopsProgram() || isUnsafeGuess) && g.FailsIfStopped():
		c[damage] = fails
	case v.stopsProgram() && g.LacksQuota:
		c[harm] = lastResort
	}
	return c
}

func activityOf(v *Victim) int64 {
	isIdle, isUnused := v.Gang.Ray.Status != nil && v.Gang.Ray.Status.Fresh, true
	for _, p := range v.Pods {
		isIdle = isIdle && p.IsIdleRayNode()
		isUnused = isUnused && p.GPUUse() == snapshot.NotInUse
	}
	switch {
	case isIdle, v.Gang.CannotStart() && !v.Gang.Failure.IsIrreplaceable:
		return runsNothing
	case isUnused:
		return usesNoGPU
	}
	return works
}

// setWork fills in the work that a victim loses at some time. Victims that lose no time count with one second, so that the smaller one
// goes first.
func (c *cost) setWork(v *Victim, now time.Time) {
	lost := v.timeLostAt(now) + v.hardship
	seconds := max(1, int64(lost/time.Second))
	c[gpuWork], c[cpuWork] = seconds*v.AtStake.MilliGPU, seconds*v.AtStake.MilliCPU
}

// costOf returns what a victim costs the preemptor.
func (s *search) costOf(v *Victim) cost {
	c := v.cost
	c.setWork(v, s.Now)
	c[priority] = s.priorityOf(v, s.index.byQueue[v.Gang.Queue])
	if s.index.IsEvicted(v.Pods[0]) {
		c[belowQuota] = s.queuesBelowQuota(v, 0)
	} else {
		c[belowQuota] = s.queuesBelowQuota(v, v.Request.MilliGPU)
	}
	if !s.keepsBudgets && s.index.breaksBudget(v) {
		c[brokenBudgets] = 1
	}
	return c
}

// TakesQuota reports whether the victims of a gang leave another queue with less than its GPU quota.
func (c Cluster) TakesQuota(g *gang.Info, victims []*Victim) bool {
	defer c.Journal.Rollback(c.Journal.Checkpoint())
	for _, v := range victims {
		if !c.Victims.IsEvicted(v.Pods[0]) {
			c.countEviction(v, 1)
			c.assumeModelsEvicted(v, 1)
		}
	}
	s := c.newSearch(Preemptor{Gang: g})
	return slices.ContainsFunc(victims, func(v *Victim) bool { return s.queuesBelowQuota(v, 0) > 0 })
}

// queuesBelowQuota counts the queues of a victim that are left with less than their GPU quota once they have lost some more thousandths of
// GPUs. Only the queues count that compete with the preemptor's, and a move takes nothing from them.
func (s *search) queuesBelowQuota(v *Victim, more int64) int64 {
	if v.Request.MilliGPU == 0 || v.IsUnused() || s.moves() {
		return 0
	}
	totals := countBelowQuota(s.Queues.ByName[v.Gang.Queue], s.own, more)
	if totals > 0 && !s.modelRightsOver(v).isOwed {
		totals *= weightOfTotals
	}
	return totals + weightOfModels*s.modelsBelowQuota(v, more)
}

// A quota for a model is guaranteed only within the total, so the loss of the total counts for more. It counts least for the borrower of a
// model, which has to give way even within its total.
const (
	weightOfModels = 1 << 10
	weightOfTotals = 1 << 20
)

func countBelowQuota(victim, preemptor *queue.Queue, more int64) (n int64) {
	for q := victim; q != nil && !preemptor.IsBelow(q); q = q.Parent {
		if q.Working().MilliGPU-more < q.Quota.Of(snapshot.GPU) {
			n++
		}
	}
	return n
}

// costOfSet returns what some victims cost together. None of them may have been charged.
func (s *search) costOfSet(victims []*Victim) cost {
	c := noCost
	for k, v := range victims {
		var together int64
		for _, earlier := range victims[:k+1] {
			if earlier.Gang.Queue == v.Gang.Queue && !earlier.Gang.IsAbandoned() {
				together += earlier.Request.MilliGPU
			}
		}
		c.add(s.costOf(v))
		c[belowQuota] = max(c[belowQuota], s.queuesBelowQuota(v, together))
	}
	return c
}

// priorityOf returns how far a victim's priority is above the lowest one that its queue has to offer. Priorities thus order the victims
// within a queue, but a team cannot shift evictions to other teams by raising all of its priorities.
func (s *search) priorityOf(v *Victim, q *queueVictims) int64 {
	switch {
	case v.IsUnused():
		return noCost[priority]
	case q == nil || q.priorities[0] == q.priorities[len(q.priorities)-1]:
		return 0
	}
	lowest, isKnown := s.lowestPriorities[q]
	if !isKnown {
		lowest = q.priorities[0]
		q.sort(s.Now)
		if k := slices.IndexFunc(q.victims, s.competesWith); k >= 0 {
			lowest = q.victims[k].cost[priority]
		}
		if s.lowestPriorities == nil {
			s.lowestPriorities = map[*queueVictims]int64{}
		}
		s.lowestPriorities[q] = lowest
	}
	return v.cost[priority] - lowest
}

// competesWith reports whether a victim is in use, and has the kind of capacity that the preemptor's largest pod needs.
func (s *search) competesWith(v *Victim) bool {
	return !v.IsUnused() && v.frees(s.Request) && slices.ContainsFunc(v.nodes, s.suitsLargestPod)
}

func (s *search) suitsLargestPod(node string) bool {
	if s.largest == nil {
		s.largest = slices.MaxFunc(s.Pods, compareRequests)
	}
	n := s.Nodes.ByName[node]
	return n != nil && s.largest.RequestOn(n.Node).FitsIn(n.Allocatable) && s.Nodes.Suits(s.largest, n.Node)
}

// pricedVictim is a victim with its cost for one preemptor.
type pricedVictim struct {
	victim *Victim
	cost   cost
}

// cheapestFirst returns some victims sorted by their cost. It does not change its argument.
func (s *search) cheapestFirst(victims []*Victim) []*Victim {
	if len(victims) < 2 {
		return victims
	}
	priced := s.priced[:0]
	for _, v := range victims {
		priced = append(priced, pricedVictim{v, s.costOf(v)})
	}
	s.priced = priced
	slices.SortFunc(priced, func(a, b pricedVictim) int {
		if order := a.cost.compare(&b.cost); order != 0 {
			return order
		}
		return breakTie(a.victim, b.victim)
	})
	sorted := make([]*Victim, len(priced))
	for k := range priced {
		sorted[k] = priced[k].victim
	}
	return sorted
}

// breakTie orders victims of equal cost. Elastic replicas come before whole gangs, and younger victims before older ones.
func breakTie(a, b *Victim) int {
	if order := cmp.Compare(a.cost[stoppedGangs], b.cost[stoppedGangs]); order != 0 {
		return order
	}
	if a.Whole != b.Whole { // Dependent workers stop a program too, but leave the rest of their gang.
		if a.Whole {
			return 1
		}
		return -1
	}
	if !a.Whole && a.Pods[0].TaskPriority != b.Pods[0].TaskPriority {
		return cmp.Compare(a.Pods[0].TaskPriority, b.Pods[0].TaskPriority)
	}
	if order := b.Started.Compare(a.Started); order != 0 {
		return order
	}
	if a.Gang != b.Gang {
		return cmp.Compare(a.Gang.ID, b.Gang.ID)
	}
	return cmp.Compare(a.Pods[0].UID, b.Pods[0].UID)
}
