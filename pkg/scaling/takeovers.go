package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// A takeover is the start of work on a vacant node of a node group. The node would otherwise be terminated, or would save its next user a
// purchase, so a takeover costs as much as buying the node. If it did not count against the scaling limits, a queue could get any number
// of nodes by taking the ones that other queues have bought.

// Standing tells Takeovers what the scheduler knows about a gang.
type Standing interface {
	// IsWithinGPUQuota reports whether the gang's queue stays within its quota with some more thousandths of GPUs.
	IsWithinGPUQuota(g *gang.Info, milliGPU int64) bool
	// IsEvicted reports whether the decision evicts a pod.
	IsEvicted(p *snapshot.Pod) bool
}

// Takeovers checks and counts the takeovers of one decision. It implements placement.VacancyPolicy. A nil value counts nothing.
type Takeovers struct {
	*Market
	standing Standing

	taken map[*snapshot.Node]*takeover
	// granted has the pods that were within the quota when they got their nodes. They must not count twice if the decision moves them.
	granted map[*snapshot.Pod]bool
	// minimums caches isWithinMinimum for each node group.
	minimums map[string]cachedAnswer
}

type takeover struct {
	path      []string
	isCharged bool
}

// cachedAnswer is valid for one version of the model.
type cachedAnswer struct {
	version uint64
	answer  bool
}

// LimitTakeovers applies the scaling limits to all further placements on vacant nodes, unless the configuration turns that off.
func (m *Market) LimitTakeovers(standing Standing) *Takeovers {
	if m.Snapshot.Limits.IgnoresEmptyNodes {
		return nil
	}
	t := &Takeovers{
		Market: m, standing: standing,
		taken: map[*snapshot.Node]*takeover{}, granted: map[*snapshot.Pod]bool{}, minimums: map[string]cachedAnswer{},
	}
	m.Nodes.Vacancies = t
	return t
}

// Allows implements placement.VacancyPolicy.
func (t *Takeovers) Allows(a placement.Arrival) bool {
	if t.limitedQueue(a) == "" || t.isExempt(a) {
		return true
	}
	exceeded := t.exceeded(a)
	if t.wasWithinLimits(a) { // This node completes or replaces the ones that the gang has counted on.
		exceeded = slices.DeleteFunc(exceeded, func(e ExceededLimit) bool { return !e.IsExceededAlone() })
	}
	if len(exceeded) > 0 {
		t.Limits.withheld[queueAndGroup{a.Gang.Queue, a.Node.Group}] = true
	}
	return len(exceeded) == 0
}

// Occupy implements placement.VacancyPolicy.
func (t *Takeovers) Occupy(a placement.Arrival) bool {
	queue := t.limitedQueue(a)
	if queue == "" {
		return false
	}
	isCharged := a.Gang == nil || !t.isExempt(a)
	t.set(a.Node.Node, &takeover{t.Limits.pathOf(queue), isCharged})
	return isCharged
}

// Vacate implements placement.VacancyPolicy.
func (t *Takeovers) Vacate(n *placement.Node) {
	if t.taken[n.Node] != nil {
		t.set(n.Node, nil)
	}
}

// Commit is called when some pods have got their capacity and count for their queue. From then on, even their exempt takeovers count, as
// all running work does. Otherwise, a queue could start more in one decision than in several.
func (t *Takeovers) Commit(g *gang.Info, placed []snapshot.PlannedChange) {
	if t == nil {
		return
	}
	isExempt := func(c snapshot.PlannedChange) bool { return t.taken[c.Node] != nil && !t.taken[c.Node].isCharged }
	if !slices.ContainsFunc(placed, isExempt) {
		return
	}
	hasGPUs := func(c snapshot.PlannedChange) bool { return c.Pod.Request.MilliGPU > 0 }
	isWithinQuota := slices.ContainsFunc(placed, hasGPUs) && t.standing.IsWithinGPUQuota(g, 0)
	for _, c := range placed {
		if isExempt(c) {
			t.set(c.Node, &takeover{t.taken[c.Node].path, true})
		}
		if isWithinQuota && !t.granted[c.Pod] {
			t.granted[c.Pod] = true
			t.Journal.Record(func() { delete(t.granted, c.Pod) })
		}
	}
}

// limitedQueue returns the queue whose limits apply to an arrival, or "" if there is none. The pods of a CapacityBuffer are no workload,
// and work that is moved or restarted is already running.
func (t *Takeovers) limitedQueue(a placement.Arrival) string {
	g := t.Snapshot.Gang(a.Pod.Gang)
	isRunning := a.Pod.Node != "" || (a.Gang != nil && a.Gang.RestartOf != nil)
	if g == nil || isRunning || t.Snapshot.NodeGroup(a.Node.Group) == nil {
		return ""
	}
	if !t.Limits.isLimited(g.Queue, a.Node.Group) {
		return ""
	}
	return g.Queue
}

// isExempt reports whether a pod may take a node whatever the limits are.
func (t *Takeovers) isExempt(a placement.Arrival) bool {
	if t.isKeptAnyway(a.Node.Node) || t.isWithinQuota(a) {
		return true
	}
	if request := t.requestOf(a.Node.Node); request != nil && request.Owner() == a.Gang.ID {
		return true
	}
	return isOfMinimum(a) && (t.isUnderWay(a) || t.replacesOwnWork(a))
}

// isOfMinimum reports whether the pod belongs to its gang's minimum. A search places either such pods or elastic ones.
func isOfMinimum(a placement.Arrival) bool {
	if len(a.Together) > 0 {
		return slices.Contains(a.Gang.Missing, a.Together[0])
	}
	return slices.Contains(a.Gang.Missing, a.Pod)
}

// isWithinQuota reports whether the GPU quota covers a pod. It covers a pod without GPUs, such as a Ray head, only as a part of a minimum
// with GPUs. Otherwise, it would allow any number of CPU nodes.
func (t *Takeovers) isWithinQuota(a placement.Arrival) bool {
	if t.granted[a.Pod] {
		return true
	}
	gpus := a.Gang.MissingRequest.MilliGPU
	if !isOfMinimum(a) {
		gpus = gang.Sum(a.Together).MilliGPU
	}
	gpus = max(gpus, a.Pod.RequestOn(a.Node.Node).MilliGPU) // A request for GPU memory has a size only on a node.
	return gpus > 0 && t.standing.IsWithinGPUQuota(a.Gang, gpus)
}

// isUnderWay reports whether work would be lost for nothing if a gang did not get its minimum: some of its pods run, others were evicted
// so that it can run here, or capmgr is moving it. Any waiting replica of an owner could pass for the one that is moved, so replicas get
// only the planned destinations.
func (t *Takeovers) isUnderWay(a placement.Arrival) bool {
	g := a.Gang
	isHere := func(at snapshot.Place) bool { return at.Node == a.Node.Ref() }
	isMoved := func(r *snapshot.Relocation) bool {
		if g.Kind == "Pod" {
			return r.Owner == g.ReplacedBy() && slices.ContainsFunc(r.Destinations, isHere)
		}
		return r.Owner == g.UID || r.Owner == g.RootOwner.UID
	}
	isPromised := func(p snapshot.Promise) bool { return p.Gang == g.ID && slices.ContainsFunc(p.Places, isHere) }
	hasVacated := !g.VictimsEvictedAt.IsZero() && slices.ContainsFunc(t.Snapshot.Promises, isPromised)
	return len(g.Running) > 0 || hasVacated || slices.ContainsFunc(t.Snapshot.Relocations, isMoved)
}

// replacesOwnWork reports whether the node is vacant because work of the same queue is evicted. The queue gains no node by that, and its
// priorities must apply even while it is above a limit.
func (t *Takeovers) replacesOwnWork(a placement.Arrival) bool {
	return slices.ContainsFunc(a.Node.Pods, func(p *snapshot.Pod) bool {
		g := t.Snapshot.Gang(p.Gang)
		return g != nil && g.Queue == a.Gang.Queue && t.standing.IsEvicted(p)
	})
}

// wasWithinLimits reports whether nodes were bought or other pods were evicted for the minimum of a gang.
func (t *Takeovers) wasWithinLimits(a placement.Arrival) bool {
	isOwn := func(r *snapshot.CapacityRequest) bool { return r.Owner() == a.Gang.ID }
	return isOfMinimum(a) && (!a.Gang.VictimsEvictedAt.IsZero() || slices.ContainsFunc(t.Snapshot.CapacityRequests, isOwn))
}

// isKeptAnyway reports whether a node costs the same with and without new work. That is not true for the nodes of a CapacityBuffer or of
// minGPUs, because they are replaced as soon as somebody uses them.
func (t *Takeovers) isKeptAnyway(n *snapshot.Node) bool {
	g := t.Snapshot.NodeGroup(n.Group)
	blocksRemoval := func(p *snapshot.Pod) bool { return p.BelongsToNode && p.BlocksNodeRemoval != "" }
	isProtected := n.RemovalBlocked != "" || slices.ContainsFunc(n.Pods, blocksRemoval)
	isReserved := g.OnlyReserved() || g.IsReserved(n.InstanceID)
	return isProtected || isReserved || t.isWithinMinimum(g)
}

// isWithinMinimum reports whether a group has fewer nodes with work than it keeps in any case.
func (t *Takeovers) isWithinMinimum(g *snapshot.NodeGroup) bool {
	if g.Min == 0 || t.Limits.Nodes(g.Name) <= g.Min {
		return g.Min > 0
	}
	if cached := t.minimums[g.Name]; cached.version == t.Nodes.Version() {
		return cached.answer
	}
	busy := 0
	for k := 0; k < len(g.Instances) && busy < g.Min; k++ {
		if n := t.Nodes.ByName[g.Instances[k].Node]; n != nil && !n.IsVacant() {
			busy++
		}
	}
	for _, n := range t.Nodes.Upcoming {
		if n.Group == g.Name && !n.IsVacant() {
			busy++
		}
	}
	t.minimums[g.Name] = cachedAnswer{t.Nodes.Version(), busy < g.Min}
	return busy < g.Min
}
