package scheduler

import (
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// The successors of lost pods may start beyond the scaling limits. If other work took their room in the meantime, the queue would pay for
// both. That room is therefore kept for a while, and a workload whose room is taken all the same loses its exemption.

// maxVacancyHold is how long room is kept for successors that find no capacity.
const maxVacancyHold = 30 * time.Minute

// vacancy is the room of a workload's lost pods.
type vacancy struct {
	snapshot.Vacancy
	workload string
	gangs    []*gang.Info
	// awaited is a gang that will use the room. It is nil if there is none yet.
	awaited *gang.Info
	// isNew is true if this decision stops the pods. Nothing remembers the vacancy yet, so it cannot be taken.
	isNew bool
}

// findVacancies must be called after the evictions from interrupted nodes, and before any gang has its turn.
func (ch *chooser) findVacancies() {
	if ch.starts == nil {
		return
	}
	for _, e := range ch.evictions {
		if g := e.Gang; e.Interrupted && g.End == nil {
			ch.vacancies = append(ch.vacancies, vacancy{Vacancy: ch.starts.VacancyOf(g, e.Pods), workload: g.ReplacedBy(), awaited: g, isNew: true})
		}
	}
	if len(ch.snapshot.Vacancies) == 0 {
		return
	}
	gangs := map[string][]*gang.Info{}
	for _, g := range ch.ordered {
		if ch.snapshot.Vacancies[g.ReplacedBy()].Pods > 0 {
			gangs[g.ReplacedBy()] = append(gangs[g.ReplacedBy()], g)
		}
	}
	for _, workload := range slices.Sorted(maps.Keys(ch.snapshot.Vacancies)) {
		v := vacancy{Vacancy: ch.snapshot.Vacancies[workload], workload: workload, gangs: gangs[workload]}
		if k := slices.IndexFunc(v.gangs, awaitsPods); k >= 0 {
			v.awaited = v.gangs[k]
		}
		ch.vacancies = append(ch.vacancies, v)
	}
}

// awaitsPods reports whether a gang is going to start pods, or has a pod that is replaced only when it has terminated.
func awaitsPods(g *gang.Info) bool {
	if g.AwaitsRestart() || (g.RootOwner.Kind == "StatefulSet" && !g.Terminating.IsZero()) {
		return true
	}
	return g.End == nil && !g.Deleted && !g.Suspended && len(g.Missing)+len(g.NotCreated)+len(g.Elastic) > 0
}

// yieldToVacancies returns why an item that has been placed has to wait for the successors of lost pods, in which case the caller has to
// roll back. Otherwise, it records the vacancies whose room the item takes.
func (ch *chooser) yieldToVacancies(item *queue.Item, found *facts.Result) *facts.Result {
	if len(ch.vacancies) == 0 || ch.accounts.isExempt(item.Gang, item.Unit, limits.PlaceHolds) || ch.usesPurchase(found) {
		return nil
	}
	var counted []snapshot.Vacancy
	for _, kept := range []bool{true, false} {
		for k := range ch.vacancies {
			v := &ch.vacancies[k]
			open := v.Without(ch.successorsIn(v))
			if open.Pods == 0 || v.NodeGroup == "" || ch.isTaken(v.workload) || ch.now.Before(v.keptUntil(item.Gang)) != kept {
				continue
			}
			with := append(slices.Clip(counted), open)
			switch displaces := ch.starts.Displaces(item.Gang, found.Placed, with); {
			case kept && (displaces || ch.blocksRestart(item, v, with)):
				ch.requeueAt(v.keptUntil(item.Gang))
				return new(heldBack(item, v.awaited))
			case displaces:
				before := ch.takenVacancies
				ch.takenVacancies = append(slices.Clip(before), v.workload)
				ch.journal.Record(func() { ch.takenVacancies = before })
			default:
				counted = with
			}
		}
	}
	return nil
}

// keptUntil returns from when a gang may take the room. Without a gang that needs it, the workload may just as well have shrunk or ended.
func (v *vacancy) keptUntil(g *gang.Info) time.Time {
	switch {
	case !v.isNew && !v.Admission.NonPreemptible && g.Priority > v.Admission.Priority:
		return time.Time{}
	case v.awaited == nil:
		return v.LostAt.Add(snapshot.PodCreationTimeout)
	}
	return v.LostAt.Add(maxVacancyHold)
}

// blocksRestart reports whether an item leaves too little of its Queue's GPU limit for a gang that capmgr has stopped in order to restart
// it. The item is not charged to its queue yet.
func (ch *chooser) blocksRestart(item *queue.Item, v *vacancy, open []snapshot.Vacancy) bool {
	g, needed := item.Gang, item.Request.MilliGPU
	if needed == 0 || v.awaited == nil || v.awaited.Queue != g.Queue || !v.awaited.AwaitsRestart() {
		return false
	}
	for _, other := range open {
		if other.Admission.Queue == g.Queue {
			needed += other.MilliGPU
		}
	}
	return ch.queues.Exceeded(v.awaited, snapshot.Resources{MilliGPU: needed}, queue.Allocated) != nil
}

// successorsIn counts the pods that the decision has placed in a vacancy.
func (ch *chooser) successorsIn(v *vacancy) (pods int) {
	for _, g := range v.gangs {
		for _, c := range ch.nodes.PlacedSince(0, g.ID) {
			if (c.Pod.Request.MilliGPU > 0) == (v.MilliGPU > 0) {
				pods++
			}
		}
	}
	return pods
}

func (d *decision) isTaken(workload string) bool {
	return slices.Contains(d.takenVacancies, workload)
}
