// Package gang derives from one gang what a decision needs to know of it: which of its pods run, which ones are missing
// for its minimum, and which ones it may have beyond that.
package gang

import (
	"cmp"
	"slices"
	"time"
	"unique"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxPreemptions is how often pods are evicted for a gang that still does not start. Others took the capacity, and
// would take it again.
const maxPreemptions = 2

// Info is derived from one snapshot.Gang. Apart from Status it is never changed: it is valid for as long as the
// gang is the same value.
type Info struct {
	*snapshot.Gang
	Status *plan.Status          // of the last decision; nil if the next one has to write it anew
	PodSet unique.Handle[PodSet] // zero if no other gang is equivalent

	Running []*snapshot.Pod // bound and not terminating
	Missing []*snapshot.Pod // needed for the minimum, the largest first; some may not have been created
	Elastic []Unit          // beyond the minimum, in the order in which they are scheduled

	// FirstUnits has the first elastic unit of each group, in the order of Elastic.
	FirstUnits []*Unit

	// NotCreated counts by group the pods of the minimum that do not exist, and that KubeRay or a controller is
	// expected to create by itself.
	NotCreated map[string]int

	Runtime time.Duration // see LikelyRuntime

	HasMinimum   bool // the whole minimum runs
	Settled      bool // there is nothing to schedule
	Started      bool // there is, and some pods run already, or capacity was vacated or reserved for the gang
	MayPreempt   bool // its priority class allows it, and it has not tried too often
	AwaitsResume bool // it waits suspended, without pods, until capmgr resumes it

	Allocated      snapshot.Resources // by Running
	Leaving        snapshot.Resources // by pods that were asked to leave and have not begun to
	Terminating    snapshot.Resources // by those that have
	Lingering      snapshot.Resources // by those that are slow to terminate
	Requested      snapshot.Resources // by pods that are pending, or that the desired replicas lack
	MissingRequest snapshot.Resources // by Missing
	Minimum        snapshot.Resources // by the whole minimum, according to the owner's spec
}

// PodSet is the same for equivalent pending gangs of a queue: if one cannot be scheduled, none can.
type PodSet struct {
	Hash            string // It covers the pods and the names of their roles, because equivalent gangs share a status.
	Priority        int32
	NonPreemptible  bool
	NeverPreempts   bool
	SingleZone      bool
	ExpectedRuntime time.Duration
	CheckpointTime  time.Duration
}

// Unit is pods beyond the minimum that are scheduled together.
type Unit struct {
	Group string
	Pods  []*snapshot.Pod

	Replicas      int  // of the worker group; 0 if the unit adds none
	First         int  // the index of the first of them among the group's replicas
	Opportunistic bool // beyond the desired replicas: it uses only capacity that is free anyway
	Incomplete    bool // hosts of its replica have not been created yet

	Order int   // Order is the index of the unit in Info.Elastic.
	Next  *Unit // Next is the following unit of the same group, or nil.
}

// Exists reports whether the unit's pods have been created.
func (u *Unit) Exists() bool { return u.Pods[0].Exists() }

// New derives the Info of a gang.
func New(g *snapshot.Gang) *Info {
	i := &Info{Gang: g, AwaitsResume: g.Suspended && g.Ray.SuspendedByCapmgr && len(g.Members) == 0}
	for k := range g.Groups {
		i.classify(&g.Groups[k])
		i.Minimum = i.Minimum.Add(g.Groups[k].Request.Times(int64(g.Groups[k].Min)))
	}
	for k := range g.Groups {
		if g.Groups[k].Workers != nil {
			i.planReplicas(&g.Groups[k])
		}
	}
	i.linkUnits()
	slices.SortStableFunc(i.Missing, func(a, b *snapshot.Pod) int { return b.Request.Compare(a.Request) })
	if g.ExpectedRuntime > 0 || g.EarlierRuntimes[0] > 0 {
		i.Runtime = LikelyRuntime(g)
	}
	i.MayPreempt = !g.NeverPreempts && g.Preemptions < maxPreemptions
	i.MissingRequest = Sum(i.Missing)
	i.HasMinimum = len(i.Missing) == 0 && len(i.NotCreated) == 0
	i.Settled = i.HasMinimum && len(i.Elastic) == 0 && len(i.Running) > 0 && i.Invalid == ""
	i.Started = !i.Settled && (i.HasMinimum || len(i.Running) > 0 || len(i.Elastic) > 0 ||
		i.HasReservation || !i.VictimsEvictedAt.IsZero() || !i.Ray.ResumedAt.IsZero())
	if i.Invalid == "" && !i.Deleted && i.End == nil && !i.EqualNodes && (!i.Suspended || i.AwaitsResume) &&
		len(i.Running) == 0 && len(i.NotCreated) == 0 &&
		i.StartBackoffUntil.IsZero() && i.Preemptions == 0 && i.VictimsEvictedAt.IsZero() &&
		i.Ray.ResumedAt.IsZero() && !i.HasReservation && i.PreemptedFor == "" && i.PodSetHash != "" &&
		i.PreemptionDelay == 0 && !i.HasPreemptionDelay && !slices.ContainsFunc(i.Missing, (*snapshot.Pod).LacksClaim) {
		hash := i.PodSetHash
		for k := range g.Groups {
			hash += " " + g.Groups[k].Name
		}
		i.PodSet = unique.Make(PodSet{hash, i.Priority, i.NonPreemptible, i.NeverPreempts, i.SingleZone,
			i.ExpectedRuntime, i.CheckpointTime})
	}
	for _, p := range i.Members {
		switch {
		case p.Overdue == snapshot.Slow:
			i.Lingering = i.Lingering.Add(p.Request)
		case p.EvictionRequested:
			i.Leaving = i.Leaving.Add(p.Request)
		case p.GoesSoon() && p.Node != "":
			i.Terminating = i.Terminating.Add(p.Request)
		case p.Terminating:
		case p.Node != "":
			i.Allocated = i.Allocated.Add(p.Request)
		case !i.Suspended:
			i.Requested = i.Requested.Add(p.Request)
		}
	}
	for _, p := range i.Missing {
		if !p.Exists() {
			i.Requested = i.Requested.Add(p.Request)
		}
	}
	for _, u := range i.Elastic {
		if !u.Exists() && !u.Opportunistic {
			i.Requested = i.Requested.Add(Sum(u.Pods))
		}
	}
	if i.End != nil { // Pods that will never be scheduled must not raise the fair share of their queue.
		i.Requested = snapshot.Resources{}
	}
	return i
}

// classify divides the pods of one group into running, missing and elastic ones.
func (i *Info) classify(grp *snapshot.Subgroup) {
	missing := grp.Min
	for _, p := range i.Members {
		if p.Group == grp.Name && p.Node != "" && !p.Terminating {
			i.Running = append(i.Running, p)
			missing--
		}
	}
	pending := Replicas(i.Gang, grp.Name, func(p *snapshot.Pod) bool { return p.Node == "" && !p.Terminating })
	if len(pending) > 0 && pending[0][0].Replica != "" { // partly running multi-host replicas are completed first
		slices.SortStableFunc(pending, func(a, b []*snapshot.Pod) int {
			return cmp.Compare(i.runningPeers(b), i.runningPeers(a))
		})
	}
	for _, replica := range pending {
		if missing > 0 {
			i.Missing = append(i.Missing, replica...)
			missing -= len(replica)
		} else {
			i.Elastic = append(i.Elastic, i.unitOf(grp, replica))
		}
	}
	expected := grp.Expected[:max(0, min(missing, len(grp.Expected)))]
	i.Missing, missing = append(i.Missing, expected...), missing-len(expected)

	switch {
	case missing <= 0:
	case grp.Template != nil && !grp.Gated && (i.AwaitsResume || !i.Suspended && !i.Ray.ResumedAt.IsZero()):
		// scheduled before they are created
		i.Missing = append(i.Missing, planned(grp, missing)...)
	default:
		if i.NotCreated == nil {
			i.NotCreated = map[string]int{}
		}
		i.NotCreated[grp.Name] = missing
	}
}

// Replicas divides the selected pods of a group into replicas, by task priority and in the order of their first pods.
func Replicas(g *snapshot.Gang, group string, selected func(*snapshot.Pod) bool) (replicas [][]*snapshot.Pod) {
	index := map[string]int{} // of multi-host replicas
	for k, p := range g.Members {
		if p.Group != group || !selected(p) {
			continue
		}
		if p.Replica == "" { // a replica of one host
			replicas = append(replicas, g.Members[k:k+1:k+1])
			continue
		}
		at, known := index[p.Replica]
		if !known {
			at = len(replicas)
			index[p.Replica], replicas = at, append(replicas, nil)
		}
		replicas[at] = append(replicas[at], p)
	}
	slices.SortStableFunc(replicas, func(a, b []*snapshot.Pod) int { return b[0].TaskPriority - a[0].TaskPriority })
	return replicas
}

// runningPeers counts the running hosts of the replica that some pods belong to.
func (i *Info) runningPeers(pods []*snapshot.Pod) (n int) {
	for _, p := range i.Running {
		if pods[0].Replica != "" && p.Group == pods[0].Group && p.Replica == pods[0].Replica {
			n++
		}
	}
	return n
}

// Sum returns what pods request together.
func Sum(pods []*snapshot.Pod) (sum snapshot.Resources) {
	for _, p := range pods {
		sum = sum.Add(p.Request)
	}
	return sum
}
