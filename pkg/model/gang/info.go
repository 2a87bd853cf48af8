// Package gang derives what a decision needs to know about one gang: which of its pods run, which ones are missing for its minimum, and
// which ones it may have beyond that.
package gang

import (
	"cmp"
	"slices"
	"time"
	"unique"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxPreemptions limits how often pods are evicted for a gang that still does not start. By then, other pods have taken the freed
// capacity, and they would take it again.
const maxPreemptions = 2

// Info is derived from one snapshot.Gang. Only its Status is ever changed, so it stays valid for as long as the gang is the same value.
type Info struct {
	*snapshot.Gang
	// Status is the status from the last decision. It is nil if the next decision has to write a new one.
	Status *plan.Status
	// PodSet is equal for equivalent gangs. It is zero if this gang has to be considered on its own.
	PodSet unique.Handle[PodSet]

	// Running holds the pods that are bound and not terminating.
	Running []*snapshot.Pod
	// Missing holds the pods that the minimum still needs, with the largest first. Some of them may not have been created yet.
	Missing []*snapshot.Pod
	// Elastic holds the units beyond the minimum, in the order in which they are scheduled.
	Elastic []Unit

	// FirstUnits has the first elastic unit of each group, in the order of Elastic.
	FirstUnits []*Unit

	// NotCreated counts, for each group, the pods of the minimum that do not exist and that KubeRay or another controller is expected
	// to create by itself.
	NotCreated map[string]int

	HasMinimum bool // The whole minimum is running.
	Settled    bool // There is nothing left to schedule.
	// Started is true if the gang is not settled but already under way. For example, some of its pods run, or capacity was vacated or
	// reserved for it.
	Started      bool
	AwaitsResume bool // The gang is suspended, and gets new pods when capmgr resumes it.

	Allocated      snapshot.Resources // The pods in Running use this.
	Leaving        snapshot.Resources // This is used by pods that were asked to leave but are not terminating yet.
	Terminating    snapshot.Resources // This is used by pods that are terminating.
	Lingering      snapshot.Resources // This is used by pods that are slow to terminate.
	Requested      snapshot.Resources // This is requested by pending pods, and by pods that the desired replicas still lack.
	MissingRequest snapshot.Resources // The pods in Missing request this.
	Minimum        snapshot.Resources // The whole minimum requests at least this, including the pods that run.

	// RestartOf is the gang that this one would replace. It is nil unless this is the result of Restarted.
	RestartOf *Info
}

// PodSet is the same for equivalent pending gangs of a queue. If one of them cannot be scheduled, none of them can.
type PodSet struct {
	Hash             string // It covers the pods and the names of their roles, because equivalent gangs share a status.
	Priority         int32
	NonPreemptible   bool
	LacksQuota       bool
	PodsHavePriority bool
	NeverPreempts    bool
	SingleZone       bool
	ExpectedRuntime  time.Duration
	CheckpointTime   time.Duration

	// These decide whether a gang takes Spot nodes, or waits for others.
	SavesRegularly, Serves, MayRunAnyProgram bool
	RestartObstacle                          snapshot.RestartObstacle
}

// Unit is a set of pods beyond the minimum that are scheduled together.
type Unit struct {
	Group string
	Pods  []*snapshot.Pod

	Replicas      int  // This is how many replicas the unit adds to its worker group. It may be 0.
	First         int  // This is the index of the first added replica within the group.
	Opportunistic bool // The unit is beyond the desired replicas, so it uses only capacity that is free anyway.
	Incomplete    bool // Some hosts of the unit's replica have not been created yet.
	Returns       bool // The unit belonged to the minimum until the gang had to go on without it.

	Order int   // Order is the index of the unit in Info.Elastic.
	Next  *Unit // Next is the following unit of the same group, or nil.
}

// Exists reports whether all of the unit's pods have been created.
func (u *Unit) Exists() bool { return u.Pods[0].Exists() }

// New derives the Info of a gang.
func New(g *snapshot.Gang) *Info {
	i := &Info{Gang: g, AwaitsResume: awaitsResume(g)}
	for k := range g.Groups {
		i.classify(&g.Groups[k])
		i.Minimum = i.Minimum.Add(g.Groups[k].Request.Times(int64(g.Groups[k].Min)))
	}
	for k := range g.Groups {
		if g.Groups[k].Workers != nil {
			i.planReplicas(&g.Groups[k])
			i.joinBatches(&g.Groups[k])
			i.markReturning(&g.Groups[k])
		}
	}
	i.linkUnits()
	slices.SortStableFunc(i.Missing, func(a, b *snapshot.Pod) int { return b.Request.Compare(a.Request) })
	i.MissingRequest = Sum(i.Missing)
	// Pods can request more than their template, for example because of a LimitRange or an injected sidecar.
	i.Minimum = i.Minimum.Max(i.MissingRequest)
	i.HasMinimum = len(i.Missing) == 0 && len(i.NotCreated) == 0
	i.Settled = i.HasMinimum && len(i.Elastic) == 0 && len(i.Running) > 0 && i.Invalid == ""
	wasServed := i.Place != snapshot.KeptPlace{} || i.HasReservation || !i.VictimsEvictedAt.IsZero() || !i.Ray.ResumedAt.IsZero()
	isUnderWay := i.HasMinimum || len(i.Running) > 0 || len(i.Elastic) > 0 || wasServed
	i.Started = !i.Settled && isUnderWay
	if !wasServed && i.isLikeAnyOther() {
		hash := i.PodSetHash
		for k := range g.Groups {
			hash += " " + g.Groups[k].Name
		}
		if g.EnoughForUpdate > 0 { // Its other replicas decide whether it may preempt.
			hash += " " + g.RootOwner.UID
		}
		i.PodSet = unique.Make(PodSet{hash, i.Priority, i.NonPreemptible, i.LacksQuota, i.PodsHavePriority, i.NeverPreempts, i.SingleZone,
			i.ExpectedRuntime, i.CheckpointTime, i.CheckpointInterval > 0, i.Serves(), i.MayRunAnyProgram(), i.RestartObstacle})
	}
	for _, p := range i.Members {
		i.count(p)
	}
	for _, p := range i.Missing {
		if !p.Exists() {
			i.Requested = i.Requested.Add(p.Request)
		}
	}
	for _, u := range i.Elastic {
		if !u.Exists() && !u.Opportunistic {
			i.Requested = i.Requested.Add(Sum(slices.DeleteFunc(slices.Clone(u.Pods), (*snapshot.Pod).Exists)))
		}
	}
	if i.End != nil { // Pods that will never be scheduled must not raise the fair share of their queue.
		i.Requested = snapshot.Resources{}
	}
	return i
}

// count adds a member to the amount that its state belongs to.
func (i *Info) count(p *snapshot.Pod) {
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

// OnModel returns an Info that has only the amounts of the members with GPUs of a named model.
func (i *Info) OnModel(named string) Info {
	part := Info{Gang: i.Gang}
	for _, p := range i.Members {
		if snapshot.IsModel(p.GPUModel, named) {
			part.count(p)
		}
	}
	return part
}

// HasEvictedInVain reports whether so many evictions have not made room for the gang that it has to pause.
func (i *Info) HasEvictedInVain() bool { return i.Preemptions >= maxPreemptions }

// IsKeptWaiting reports whether a workload was paused while it waited. It then stays waiting even if it has run before, because that is
// what its user has asked for. A replica is only a part of its workload, which may well be running.
func (i *Info) IsKeptWaiting(s *snapshot.Snapshot) bool {
	return i.Pause != nil && !s.PausedWhileRunning[i.ReplacedBy()] && len(i.Running) == 0 && !i.IsReplica() && i.RestartOf == nil
}

// awaitsResume reports whether the next run of a suspended gang may get capacity. That normally waits until the old pods are gone, but the
// successor of a node that ends should boot during the drain.
func awaitsResume(g *snapshot.Gang) bool {
	return g.Suspended && g.Ray.SuspendedByCapmgr && (len(g.Members) == 0 || g.IsLosingNode())
}

// isLikeAnyOther reports whether nothing but its PodSet decides what happens to a pending gang.
func (i *Info) isLikeAnyOther() bool {
	isActive := !i.Deleted && i.End == nil && (!i.Suspended || i.AwaitsResume)
	isPending := i.Invalid == "" && len(i.Running) == 0 && len(i.NotCreated) == 0 && i.PodSetHash != ""
	hasErrors := i.FailedStarts != nil || i.Failure != nil || i.AutoscalerRefusal != ""
	hasHistory := i.PurchaseAttempts > 0 || !i.StartBackoffUntil.IsZero() || i.Preemptions > 0 || i.PreemptedFor != ""
	hasOwnRules := i.EqualNodes || i.PreemptionDelay != 0 || i.HasPreemptionDelay
	hasOwnRules = hasOwnRules || i.Ray.Program.StartsWithGroup || i.FailsIfStopped() || !i.Ray.Net.IsAvailable()
	hasOwnRules = hasOwnRules || i.Ray.Net.HasDeadline || !i.Ray.Deadline.At.IsZero()
	if !isActive || !isPending || hasHistory || hasErrors || hasOwnRules {
		return false
	}
	return !slices.ContainsFunc(i.Missing, (*snapshot.Pod).LacksClaim)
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
	if len(pending) > 0 && pending[0][0].Replica != "" { // Partly running multi-host replicas are completed first.
		slices.SortStableFunc(pending, func(a, b []*snapshot.Pod) int {
			return cmp.Compare(i.runningPeers(b), i.runningPeers(a))
		})
	}
	for _, replica := range pending {
		// If a replica is larger than the gap in a minimum of whole replicas, the gap belongs to another replica whose pods are still being
		// created. Filling it would make the gang wait for more than it needs.
		if missing >= len(replica) || (missing > 0 && grp.Min%len(replica) != 0) {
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
	case grp.Template != nil && !grp.Gated && (i.AwaitsResume || (!i.Suspended && !i.Ray.ResumedAt.IsZero())):
		// These pods are scheduled before they are created.
		i.Missing = append(i.Missing, planned(grp, missing)...)
	default:
		if i.NotCreated == nil {
			i.NotCreated = map[string]int{}
		}
		i.NotCreated[grp.Name] = missing
	}
}

// Replicas divides the selected pods of a group into replicas. They are sorted by descending task priority, and otherwise keep the
// order of their first pods.
func Replicas(g *snapshot.Gang, group string, selected func(*snapshot.Pod) bool) (replicas [][]*snapshot.Pod) {
	index := map[string]int{} // This maps the name of a multi-host replica to its position in the result.
	for k, p := range g.Members {
		if p.Group != group || !selected(p) {
			continue
		}
		if p.Replica == "" { // The pod is a replica by itself.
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

// Sum returns the total request of some pods.
func Sum(pods []*snapshot.Pod) (sum snapshot.Resources) {
	for _, p := range pods {
		sum = sum.Add(p.Request)
	}
	return sum
}
