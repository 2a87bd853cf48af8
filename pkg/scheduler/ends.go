package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// spareCapacity has the nodes on which an item will run, with the capacity that it leaves there.
type spareCapacity = map[*cluster.Node]snapshot.Resources

// plannedStart returns the gang after whose end an item is expected to fit, and where. It returns nil if the known ends
// are not enough.
//
// It doubles the number of gangs that have ended until the item fits, and then bisects. Its time depends on how many
// gangs have to end, and not on how many run.
func (d *decision) plannedStart(item *queue.Item) (after *gang.Info, placed spareCapacity) {
	defer d.journal.Rollback(d.journal.Checkpoint())
	ending := d.endingGangs()
	for tooFew, enough := 0, len(ending)+1; tooFew+1 < enough; {
		n, checkpoint := min(2*tooFew+1, (tooFew+enough)/2), d.journal.Checkpoint()
		for _, g := range ending[tooFew:n] {
			for _, p := range g.Running {
				d.nodes.Evict(p, 1)
			}
		}
		spare := d.placedSoon(item)
		if spare == nil {
			tooFew = n // these gangs stay evicted
			continue
		}
		enough, after, placed = n, ending[n-1], spare
		d.journal.Rollback(checkpoint)
	}
	return after, placed
}

// placedSoon returns where an item would run when the terminating pods are gone, nil if it does not fit.
func (d *decision) placedSoon(item *queue.Item) spareCapacity {
	defer d.journal.Rollback(d.journal.Checkpoint())
	changes := len(d.nodes.Changes)
	if !d.place(item, cluster.Search{UpTo: cluster.Terminating}, plan.WaitingForPreemption).Holds {
		return nil
	}
	return d.spare(changes, (*cluster.Node).FreeSoon)
}

// Runtimes are estimates, so a gang still counts as ending for a while after its expected end. Otherwise, a small delay
// would hand the capacity that has been reserved for hours to the next long job. The wait is limited because the
// reserved capacity is idle meanwhile.
const (
	minOverdue      = 15 * time.Minute
	maxOverdue      = 2 * time.Hour
	overdueFraction = 4 // Between these limits, a gang may be late by a quarter of its expected runtime.
)

// awaitedUntil returns until when others count on the end of a gang.
func awaitedUntil(g *gang.Info) time.Time {
	return g.ExpectedEnd.Add(min(max(g.ExpectedRuntime/overdueFraction, minOverdue), maxOverdue))
}

// endingGangs returns the running gangs with a known end, in the order in which they end. It leaves out gangs that are
// long overdue, and gangs that lose pods in this decision. The result must not be changed.
func (d *decision) endingGangs() []*gang.Info {
	if d.byEnd == nil {
		d.byEnd = slices.SortedFunc(maps.Values(d.ending), compareEnds)
	}
	if d.toEnd == nil || d.toEndEvicted != d.victims.Evicted {
		gangs := d.byEnd
		if d.victims.Evicted > 0 || len(gangs) > 0 && !gangs[0].ExpectedEnd.After(d.now) {
			gangs = slices.DeleteFunc(slices.Clone(gangs), func(g *gang.Info) bool {
				return d.victims.OfGang[g.ID] > 0 || !g.ExpectedEnd.After(d.now) && d.hasPassed(awaitedUntil(g))
			})
		}
		d.toEnd, d.toEndEvicted = gangs, d.victims.Evicted
	}
	return d.toEnd
}

// addEnding adds a running gang of which it is known when it ends.
func (s *Scheduler) addEnding(g *gang.Info) {
	s.ending[g.ID] = g
	if s.byEnd != nil {
		at, _ := slices.BinarySearchFunc(s.byEnd, g, compareEnds)
		s.byEnd = slices.Insert(s.byEnd, at, g)
	}
}

func (s *Scheduler) removeEnding(g *gang.Info) {
	delete(s.ending, g.ID)
	if at, found := slices.BinarySearchFunc(s.byEnd, g, compareEnds); found {
		s.byEnd = slices.Delete(s.byEnd, at, at+1)
	}
}

func compareEnds(a, b *gang.Info) int {
	return cmp.Or(a.ExpectedEnd.Compare(b.ExpectedEnd), cmp.Compare(a.ID, b.ID))
}
