package judge

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// This file objects if work waits for long although its nodes are on sale, would work, and are within all limits.

const (
	// detour is how long it may take to get nodes if the first two zones fail.
	detour = 45 * time.Minute
	// awaitsCheaper is how long work may wait for sold-out nodes that cost much less, and awaitsCanary how long for the test of a repair.
	awaitsCheaper = time.Hour
	awaitsCanary  = 75 * time.Minute
	// refusedTurn is how long a refused workload keeps its room. Room is held for it again after firstPause, which doubles up to a day.
	refusedTurn = 30 * time.Minute
	firstPause  = time.Hour
)

// Sale is what a launch in a node group would yield now, which an administrator could find out by trying.
type Sale struct {
	// Nodes is how many more instances the cloud would launch that join the cluster.
	Nodes int
	// MilliCPU and Memory are what each of them offers to pods.
	MilliCPU, Memory int64
}

// wait is what the judge remembers about a workload that lacks GPUs of its minimum.
type wait struct {
	since time.Time
	// onSaleSince is zero unless it could get nodes now.
	onSaleSince time.Time
	// hasWasted is true if instances were launched for it in vain, hasSeenOutage if instances have not joined during the wait, and
	// hasSeenShortage if only nodes that cost much more have been on sale.
	hasWasted, hasSeenOutage, hasSeenShortage bool
	// turns counts how often the cloud has refused it while room may have been held for it, the last time at turnAt.
	turns  int
	turnAt time.Time
}

func (j *Guarantees) checkWaits() {
	if j.OnSale == nil {
		return
	}
	before := j.waits
	j.waits = map[types.UID]*wait{}
	for _, w := range j.workloads {
		if len(w.waitingForGPUs()) == 0 || w.hasEnded() || w.isResting || w.missing() <= 0 {
			continue
		}
		x := before[w.GetUID()]
		if x == nil {
			x = &wait{since: j.now.Now}
		}
		j.waits[w.GetUID()] = x
		j.noteFailedRequests(w, x)
	}
	for _, w := range j.workloads {
		if x := j.waits[w.GetUID()]; x != nil {
			j.checkWait(w, x)
		}
	}
}

func (w *workload) waitingForGPUs() []*pod {
	return only(w.pods, func(p *pod) bool { return p.waits() && p.MilliGPU > 0 })
}

func (j *Guarantees) noteFailedRequests(w *workload, x *wait) {
	x.hasSeenOutage = x.hasSeenOutage || !j.money.failingSince.IsZero()
	for _, r := range j.now.requests {
		if r.workload != w.GetUID() {
			continue
		}
		for _, launch := range r.Status.Nodes {
			x.hasWasted = x.hasWasted || len(launch.Instances) > 0
		}
		if hasFailed(r.CapacityRequest) && !j.now.Now.Before(x.nextTurn()) {
			x.turns, x.turnAt = x.turns+1, j.now.Now
		}
	}
}

func (x *wait) nextTurn() time.Time {
	if x.turns == 0 {
		return time.Time{}
	}
	return x.turnAt.Add(refusedTurn + min(day, firstPause<<min(x.turns-1, 5)))
}

func (j *Guarantees) checkWait(w *workload, x *wait) {
	g, cheapest := j.groupOnSale(w)
	isFree := g != nil && !j.health.hasSlip && !w.mayBeBroken() && !j.leavesPlace(w) && !j.withoutRefused(w).mayWaitForItsTurn(w)
	if j.track(&x.onSaleSince, isFree); !isFree {
		return
	}
	x.hasSeenShortage = x.hasSeenShortage || !cheapest
	allowed := detour
	if x.hasSeenShortage {
		allowed += awaitsCheaper
	}
	if x.hasSeenOutage {
		allowed += awaitsCanary
	}
	if x.hasWasted { // The pause doubles, so it is no longer than the wait before it.
		allowed += min(day, x.onSaleSince.Sub(x.since))
	}
	if waited := j.since(x.onSaleSince); waited > allowed {
		j.violated(DoesNoHarm, "work waits although its nodes are on sale", "%s has waited for %s, although nodes of %s would work and are within all limits",
			w.GetName(), formatDuration(waited), g.Name)
	}
}

// leavesPlace reports whether a workload may have to leave room for the lost pods of another.
func (j *Guarantees) leavesPlace(w *workload) bool {
	path := j.now.path(w.queue)
	return len(path) > 0 && slices.ContainsFunc(j.workloads, func(other *workload) bool {
		return other != w && other.place != nil && j.now.isIn(other.queue, path[len(path)-1].Name)
	})
}

// withoutRefused returns a copy of the judge that does not know the other workloads for which no room may be held at present.
func (j *Guarantees) withoutRefused(own *workload) *Guarantees {
	others := *j
	others.workloads = only(j.workloads, func(w *workload) bool {
		x := j.waits[w.GetUID()]
		return w == own || x == nil || j.since(x.turnAt) <= refusedTurn || !j.now.Now.Before(x.nextTurn())
	})
	return &others
}

// groupOnSale returns the cheapest on-demand group that could run the waiting pods of a workload now, or nil. It also reports whether no
// suitable group costs much less.
func (j *Guarantees) groupOnSale(w *workload) (found *Group, isCheapest bool) {
	pods := w.waitingForGPUs()
	if slices.ContainsFunc(pods, (*pod).choosesNodes) || j.limitsNewNodes(w) {
		return nil, false
	}
	var price, usual float64
	for k := range j.now.Groups {
		g := &j.now.Groups[k]
		sale := j.OnSale(g.Name)
		nodes := nodesFor(pods, len(w.fullDemand()), g, sale)
		if nodes == 0 || g.IsSpot || !j.now.isOpenTo(w, g.GPUModel) {
			continue
		}
		cost := float64(nodes) * g.Price
		if usual == 0 || cost < usual {
			usual = cost
		}
		if nodes <= sale.Nodes && (found == nil || cost < price) && j.allows(w, slices.Repeat([]charge{{g, 1, false}}, nodes)) {
			found, price = g, cost
		}
	}
	return found, price < 1.5*usual
}

// nodesFor returns how many nodes of a group are enough for some pods and those that follow them, or 0 if one of the pods does not fit.
func nodesFor(pods []*pod, count int, g *Group, sale Sale) int {
	count = max(count, len(pods))
	each := int64(count)
	for _, p := range pods {
		each = min(each, g.GPUs*1000/p.MilliGPU, sale.MilliCPU/max(1, p.MilliCPU), sale.Memory/max(1, p.Memory))
	}
	if each == 0 {
		return 0
	}
	return (count + int(each) - 1) / int(each)
}

// choosesNodes reports whether a pod may be unable to use a node that is large enough.
func (p *pod) choosesNodes() bool {
	s := &p.Spec
	return len(s.NodeSelector)+len(s.TopologySpreadConstraints)+len(s.SchedulingGates)+len(s.ResourceClaims) > 0 || s.Affinity != nil
}

func (j *Guarantees) limitsNewNodes(w *workload) bool {
	settings := j.now.scalingOf(w.queue)
	return len(settings) == 0 || j.now.Config.Limits.MaxNewNodesPerHour != nil ||
		slices.ContainsFunc(settings, func(s scaling) bool { return s.MaxNewNodesPerHour != nil })
}

// allows reports whether some more nodes for a workload are within the limits of its queues and of the cluster.
func (j *Guarantees) allows(w *workload, added []charge) bool {
	isExceeded := func(l limit, used []charge) bool {
		return l.sum(added) > 0 && l.sum(used)+l.sum(added) > l.most+rounding
	}
	return !slices.ContainsFunc(j.now.limitsOf(w.queue), func(l limit) bool { return isExceeded(l, j.limits.charges(l.queue, nil, nil)) }) &&
		!slices.ContainsFunc(j.now.clusterLimits(), func(l limit) bool { return isExceeded(l, j.now.clusterCharges()) })
}
