package workers

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// replica holds the pods of one worker replica. A multi-host replica has several.
type replica []*snapshot.Pod

func replicasOf(g *snapshot.Gang, group string) (replicas []replica) {
	for _, pods := range gang.Replicas(g, group, func(*snapshot.Pod) bool { return true }) {
		replicas = append(replicas, pods)
	}
	return replicas
}

func (r replica) name() string { return cmp.Or(r[0].Replica, r[0].Name) }

func (r replica) all(is func(*snapshot.Pod) bool) bool {
	return !slices.ContainsFunc(r, func(p *snapshot.Pod) bool { return !is(p) })
}

// runs reports whether the replica uses a node and is not terminating.
func (r replica) runs() bool { return slices.ContainsFunc(r, isRunning) }

func isRunning(p *snapshot.Pod) bool { return p.Node != "" && !p.Terminating }

// idleSince returns the time since which all hosts of the replica have been idle. It returns zero if any host is working or might be.
func (r replica) idleSince() (since time.Time) {
	for _, p := range r {
		if !p.IsIdleRayNode() {
			return time.Time{}
		}
		since = times.Latest(since, p.RayNode.IdleSince)
	}
	return since
}

// isRequested reports whether the Ray program has asked for the resources of one of the replica's hosts.
func (r replica) isRequested() bool {
	return slices.ContainsFunc(r, func(p *snapshot.Pod) bool { return p.RayNode != nil && p.RayNode.Requested })
}

// started returns when the replica's last pod was bound. For a pending pod, its creation time counts instead.
func (r replica) started() (at time.Time) {
	for _, p := range r {
		if p.Started.IsZero() {
			at = times.Latest(at, p.Created)
		} else {
			at = times.Latest(at, p.Started)
		}
	}
	return at
}

// rank determines the order in which replicas are removed. Lower ranks are removed first.
type rank int

const (
	rankEvicted     rank = iota // The replica's capacity is needed for something else.
	rankTerminating             // The replica is terminating, and KubeRay would replace it.
	rankPending
	rankDraining // The replica accepts no new work.
	rankIdle
	rankRequested // The replica is idle, but the Ray program has asked for its resources.
	rankUnused    // Something runs on the replica, but does not use the GPUs.
	rankBusy      // The replica is working, or its state is unknown.
	rankFragile   // A Ray program ends without the replica.
)

// scaleDownOrder holds the replicas of a worker group in the order in which they are removed.
type scaleDownOrder struct {
	// fresh is true if the head's last report is recent enough to act on.
	fresh    bool
	replicas []replica
	ranks    []rank
}

func newScaleDownOrder(g *snapshot.Gang, grp *snapshot.Subgroup, evicted, bound []string) scaleDownOrder {
	o := scaleDownOrder{fresh: g.Ray.Status != nil && g.Ray.Status.Fresh, replicas: replicasOf(g, grp.Name)}
	slices.SortStableFunc(o.replicas, func(a, b replica) int {
		rankA, rankB := o.rankOf(a, evicted, bound), o.rankOf(b, evicted, bound)
		byTime := b.started().Compare(a.started()) // The youngest replica goes first.
		if rankA == rankIdle || rankA == rankRequested {
			byTime = a.idleSince().Compare(b.idleSince()) // The replica that has been idle longest goes first.
		}
		return cmp.Or(cmp.Compare(rankA, rankB), byTime, cmp.Compare(a.name(), b.name()))
	})
	for _, r := range o.replicas {
		o.ranks = append(o.ranks, o.rankOf(r, evicted, bound))
	}
	return o
}

// takeSpotFirst puts the idle replicas on Spot nodes before the other idle ones, so that the reliable workers remain.
func (o *scaleDownOrder) takeSpotFirst(s *snapshot.Snapshot) {
	from, _ := slices.BinarySearch(o.ranks, rankIdle)
	var spot, others []replica
	for _, r := range o.replicas[from:o.idle()] {
		if n := s.Node(r[0].Node); n != nil && s.IsSpot(n) {
			spot = append(spot, r)
		} else {
			others = append(others, r)
		}
	}
	copy(o.replicas[from:], append(spot, others...))
}

func (o *scaleDownOrder) rankOf(r replica, evicted, bound []string) rank {
	in := func(uids []string) func(*snapshot.Pod) bool {
		return func(p *snapshot.Pod) bool { return slices.Contains(uids, p.UID) }
	}
	switch {
	case slices.ContainsFunc(r, in(evicted)):
		return rankEvicted
	case slices.ContainsFunc(r, in(bound)):
		return rankBusy
	case r.all(func(p *snapshot.Pod) bool { return p.Terminating }):
		return rankTerminating
	case !r.runs():
		return rankPending
	case o.fresh && slices.ContainsFunc(r, func(p *snapshot.Pod) bool {
		return p.RayNode != nil && p.RayNode.Draining
	}):
		return rankDraining
	case o.fresh && !r.idleSince().IsZero() && r.isRequested():
		return rankRequested
	case o.fresh && !r.idleSince().IsZero():
		return rankIdle
	case slices.ContainsFunc(r, (*snapshot.Pod).IsFragile):
		return rankFragile
	case r.all(func(p *snapshot.Pod) bool { return p.GPUUse() == snapshot.NotInUse }):
		return rankUnused
	}
	return rankBusy
}

// first returns how many replicas to remove from the start of the order if the group should shrink by n. replicas is the number in the
// group's spec. If some of these replicas do not exist yet, it is better to do without them, so running replicas are then removed only if
// they are evicted.
func (o *scaleDownOrder) first(n, replicas int) int {
	for k := range min(n, len(o.replicas)) {
		if replicas > len(o.replicas) && o.ranks[k] > rankPending {
			return k
		}
	}
	return min(n, len(o.replicas))
}

// idle returns how many replicas at the start of the order do no work.
func (o *scaleDownOrder) idle() int {
	n, _ := slices.BinarySearch(o.ranks, rankIdle+1)
	return n
}

// removesRunning reports whether a resize stops any running replica. The resize removes the first n replicas, and leaves the given number
// of remaining replicas.
func (o *scaleDownOrder) removesRunning(n, remaining int) bool {
	running := 0
	for _, r := range o.replicas {
		if r.runs() {
			running++
		}
	}
	return running > remaining || slices.Contains(o.ranks[:n], rankEvicted)
}

// removed returns the pods of the first n replicas, and says how each of them is drained.
func (o *scaleDownOrder) removed(n int) (out []plan.RemovedWorker) {
	for k, r := range o.replicas[:n] {
		for _, p := range r {
			w := plan.RemovedWorker{PodRef: plan.RefOfPod(p), Replica: p.Replica, Bound: isRunning(p)}
			if w.Bound && p.RayNode != nil {
				w.RayNode = p.RayNode.ID
				switch {
				case o.ranks[k] == rankIdle, o.ranks[k] == rankRequested,
					o.ranks[k] == rankEvicted && o.fresh && !r.idleSince().IsZero():
					w.Drain = plan.DrainIdle
				default:
					w.Drain = plan.DrainPreempt
				}
			}
			out = append(out, w)
		}
	}
	return out
}
