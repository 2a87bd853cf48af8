package turns

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// leftOverCapacity maps the nodes on which an item will run to the capacity that the item leaves unused there.
type leftOverCapacity = map[*placement.Node]snapshot.Resources

// plannedStart returns the running gang after whose end an item is expected to fit, and the nodes that the item will then use. It returns
// nil if the item does not fit even after all gangs with a known end have ended.
//
// It doubles the number of ended gangs until the item fits, and then bisects. The running time therefore depends on how many gangs have to
// end, and not on how many are running.
func (rs *reserver) plannedStart(item *queue.Item) (after *gang.Info, placed leftOverCapacity) {
	defer rs.Journal.Rollback(rs.Journal.Checkpoint())
	rs.promises.Swap(item)
	ending := rs.endingGangs()
	for tooFew, enough := 0, len(ending)+1; tooFew+1 < enough; {
		n, checkpoint := min(2*tooFew+1, (tooFew+enough)/2), rs.Journal.Checkpoint()
		for _, g := range ending[tooFew:n] {
			for _, p := range g.Running {
				rs.Nodes.Evict(p, 1)
			}
			rs.Queues.Release(g, g.Allocated)
		}
		leftOver := rs.placedSoon(item)
		if leftOver == nil {
			tooFew = n // These gangs stay evicted for the next attempt.
			continue
		}
		enough, after, placed = n, ending[n-1], leftOver
		rs.Journal.Rollback(checkpoint)
	}
	return after, placed
}

// placedSoon returns where an item would run once the terminating pods are gone, or nil if it would not fit.
func (rs *reserver) placedSoon(item *queue.Item) leftOverCapacity {
	defer rs.Journal.Rollback(rs.Journal.Checkpoint())
	changes := len(rs.Nodes.Changes)
	fits := func(accept func(*placement.Node) bool) bool {
		return rs.finder.Place(item, placement.Search{UpTo: placement.Terminating, Accept: accept}).Holds
	}
	if rs.Quotas.Exceeded(item, queue.Allocated) != nil {
		return nil
	}
	// An empty node would be billed until then, so it is reserved only if the ending gangs leave too little.
	costsNothing := func(n *placement.Node) bool { return n.RunsWork() || !rs.Market.WouldTerminate(n) }
	if (rs.Market == nil || !fits(costsNothing)) && !fits(nil) {
		return nil
	}
	return rs.leftOver(changes, (*placement.Node).FreeSoon)
}

// Runtimes are estimates, so a gang still counts as ending for a while after its expected end. Otherwise, a small delay
// would hand the capacity that has been reserved for hours to the next long job. The wait is limited because the
// reserved capacity is idle meanwhile.
const (
	minOverdue      = 15 * time.Minute
	maxOverdue      = 2 * time.Hour
	overdueFraction = 4 // Between these limits, a gang may be late by a quarter of its expected runtime.
)

// awaitedUntil returns the time until which other gangs count on a gang to end.
func awaitedUntil(g *gang.Info) time.Time {
	return g.ExpectedEnd.Add(min(max(g.ExpectedRuntime/overdueFraction, minOverdue), maxOverdue))
}

// endingGangs returns the running gangs with a known end, in the order in which they end. It leaves out gangs that are long overdue, and
// gangs that lose pods in this decision. The caller must not modify the result.
func (rs *reserver) endingGangs() []*gang.Info {
	if rs.toEnd == nil || rs.toEndEvicted != rs.Victims.Evicted {
		gangs := rs.ByEnd()
		if rs.Victims.Evicted > 0 || (len(gangs) > 0 && !gangs[0].ExpectedEnd.After(rs.Now)) {
			gangs = slices.DeleteFunc(slices.Clone(gangs), func(g *gang.Info) bool {
				return rs.Victims.OfGang[g.ID] > 0 || (!g.ExpectedEnd.After(rs.Now) && rs.HasPassed(awaitedUntil(g)))
			})
		}
		rs.toEnd, rs.toEndEvicted = gangs, rs.Victims.Evicted
	}
	return rs.toEnd
}

// EndingGangs returns the running gangs with a known end, in the order in which they end. The caller must not modify the result.
func (tu *Turns) EndingGangs() []*gang.Info { return tu.reserver.endingGangs() }
