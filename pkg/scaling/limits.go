package scaling

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Limits checks purchases against the limits of queues, node groups and the cluster, and counts what a decision buys.
type Limits struct {
	// RetryAt is the earliest time at which a limit that has stopped Take lifts by itself. It is zero if there is no such limit.
	RetryAt time.Time

	snapshot  *snapshot.Snapshot
	journal   *journal.Journal
	occupancy *Occupancy
	budgets   *Budgets
	// pathOf returns a queue and its ancestors, starting with the queue itself.
	pathOf func(queue string) []string

	// queues has the usage of each queue, including its descendants.
	queues map[string]*usage
	// paths caches the results of along.
	paths   map[string][]*usage
	cluster usage

	// requested maps the instances of open requests to the queues that are charged for the whole node.
	requested map[string][]string
	// hasNodes is true once the existing nodes have been added to the queues' usage. See used.
	hasNodes bool
}

// usage is what a queue or the cluster uses of the nodes in node groups, including nodes that are still on their way.
type usage struct {
	queue    string
	milliGPU int64
	// unused is the part of milliGPU that is on nodes without any work.
	unused int64
	cost   snapshot.Dollars
	// nodes counts the nodes in each node group.
	nodes map[string]int
	total int
	// recent counts the nodes that were bought within snapshot.PurchaseWindow.
	recent int
	// limits is nil until Limits.limitsAlong needs it.
	limits []QueueLimits
}

// LimitKind identifies the limit that a purchase would exceed.
type LimitKind int

// These are the kinds of limits on purchases.
const (
	MaxNodesOfGroup LimitKind = iota
	MaxNodesOfCluster
	MaxNewNodesPerHour
	MaxHourlyCost
	MaxGPUsOfQueue
	MaxNodesOfQueue
	MaxMonthlyCost
	NotConfigured // The queue has no valid scaling limits, so nothing may be bought for it.
)

// ExceededLimit is a limit that a purchase would exceed.
type ExceededLimit struct {
	Kind LimitKind
	// Queue is empty for the limits of the cluster and of node groups.
	Queue  string
	Source Source
	Group  *snapshot.NodeGroup
	// Count is the number of nodes that would be bought.
	Count int
	// Used and Allowed are in nodes, thousandths of GPUs or millionths of dollars, depending on Kind.
	Used    int64
	Allowed int64
	// OtherNodes is the number of nodes that the same gang needs from other groups, if the limit is exceeded only together with them.
	// OfOthers is how much of the limit they would use, in the unit of Used.
	OtherNodes int
	OfOthers   int64
	// Until is when the limit stops blocking the purchase by itself, or zero if it never does.
	Until time.Time

	// ProviderLimit is set if a MaxNodesOfGroup limit results from a snapshot.ProviderLimit. It is the name of that limit.
	ProviderLimit string
}

// NewLimits counts what each queue uses of the nodes in node groups, including the nodes of open requests. An unused node is charged to the
// queue that it was bought for until it is terminated. Otherwise, a user could buy any number of nodes by creating and deleting workloads.
func NewLimits(s *snapshot.Snapshot, j *journal.Journal, pathOf func(queue string) []string, o *Occupancy) *Limits {
	l := &Limits{
		snapshot:  s,
		journal:   j,
		pathOf:    pathOf,
		occupancy: o,
		budgets:   NewBudgets(s),
		requested: map[string][]string{},
		queues:    map[string]*usage{},
		paths:     map[string][]*usage{},
		cluster:   usage{nodes: map[string]int{}},
	}
	for _, g := range s.NodeGroups {
		l.cluster.add(g, memberCount(s, g))
		listed := g.Cost() // Instances that the cloud does not list yet count with their full price.
		l.cluster.cost -= listed.Billed - listed.Limited
	}
	l.addRecentPurchases()
	for _, b := range s.CapacityRequests {
		for _, part := range b.Nodes {
			g := s.NodeGroup(part.Group)
			if g == nil {
				continue
			}
			for _, q := range pathOf(chargedQueue(s, b)) {
				l.of(q).add(g, part.Count)
				l.of(q).cost -= g.Price * snapshot.Dollars(reservedOf(g, part))
			}
			for _, id := range part.Instances {
				l.requested[id] = pathOf(chargedQueue(s, b))
			}
		}
	}
	return l
}

// used returns the usage of a queue. Few decisions buy anything, so the existing nodes are only counted when a limit first needs them.
func (l *Limits) used(queue string) *usage {
	if !l.hasNodes {
		l.hasNodes = true
		l.addNodes()
	}
	return l.of(queue)
}

func (l *Limits) addNodes() {
	idle := map[string]bool{} // Only idle instances are listed, because a map of all would take too long to build.
	for _, all := range l.occupancy.of(l.snapshot) {
		n := all.node
		g := l.snapshot.NodeGroup(n.Group)
		if g == nil {
			continue
		}
		l.addPods(all.gangs, chargedAs(g, n.InstanceID), l.requested[n.InstanceID], 1)
		// A node with GPU pods of other schedulers is not charged as idle, because these pods have taken it from the queue that bought it.
		// The metric capmgr_unmanaged_gpus shows such GPUs.
		if len(all.gangs) == 0 && !all.unmanaged {
			idle[n.InstanceID] = true
		}
	}
	l.addUnused(idle)
}

// addUnused charges each instance that has no work and no open request to the queue that it was bought for.
func (l *Limits) addUnused(idle map[string]bool) {
	for _, g := range l.snapshot.NodeGroups {
		for _, i := range g.Instances {
			if _, isRequested := l.requested[i.ID]; isRequested || i.Node != "" && !idle[i.ID] || i.Reserved ||
				i.State == snapshot.InstanceTerminating {
				continue
			}
			for _, q := range l.pathOf(i.Queue) {
				u := l.of(q)
				before := u.milliGPU
				u.add(g, 1)
				u.unused += u.milliGPU - before
			}
		}
	}
}

// addRecentPurchases counts the nodes that were bought within the last hour.
func (l *Limits) addRecentPurchases() {
	for _, p := range l.snapshot.RecentPurchases {
		if l.snapshot.Now.Sub(p.At) >= snapshot.PurchaseWindow {
			continue
		}
		l.cluster.recent += p.Nodes
		for _, q := range l.pathOf(p.Queue) {
			l.of(q).recent += p.Nodes
		}
	}
}

// chargedQueue returns the queue that pays for a request, or "" if no queue pays for it.
func chargedQueue(s *snapshot.Snapshot, b *snapshot.CapacityRequest) string {
	if g := s.Gang(b.Gang); g != nil && !b.Warm {
		return g.Queue
	}
	return b.Queue
}

// addPods charges the pods on a node to their queues. Each queue is charged for its GPUs and for its share of the node's price, and the
// node counts as one whole node for every queue that uses it. charged has the queues that already pay for the whole node, which are
// skipped. A count of -1 takes the pods out again.
func (l *Limits) addPods(gangs []occupant, g *snapshot.NodeGroup, charged []string, count int) {
	counted := make([]*usage, 0, 8)
	for _, o := range gangs {
		for _, u := range l.along(o.queue) {
			if slices.Contains(charged, u.queue) {
				continue
			}
			u.milliGPU += o.milliGPU * int64(count)
			u.cost += snapshot.Dollars(int64(g.Price) * o.share / 1000 * int64(count))
			if !slices.Contains(counted, u) {
				u.nodes[g.Name] += count
				counted = append(counted, u)
			}
		}
	}
}

// along returns the usage of a queue and its ancestors.
func (l *Limits) along(queue string) []*usage {
	path, known := l.paths[queue]
	if !known {
		for _, q := range l.pathOf(queue) {
			path = append(path, l.of(q))
		}
		l.paths[queue] = path
	}
	return path
}

func (l *Limits) of(queue string) *usage {
	u := l.queues[queue]
	if u == nil {
		u = &usage{queue: queue, nodes: map[string]int{}}
		l.queues[queue] = u
	}
	return u
}

// add counts whole nodes of a group. A negative count removes them again.
func (u *usage) add(g *snapshot.NodeGroup, count int) {
	u.nodes[g.Name] += count
	u.total += count
	u.cost += g.Price * snapshot.Dollars(count)
	if g.Template != nil {
		u.milliGPU += g.Template.Allocatable.MilliGPU * int64(count)
	}
}

// UsedMilliGPUs returns how many thousandths of GPUs a queue and its descendants use or have requested in node groups.
func (l *Limits) UsedMilliGPUs(queue string) int64 {
	return l.used(queue).milliGPU - l.used(queue).unused
}

// Nodes returns how many nodes a group has, or is about to have.
func (l *Limits) Nodes(group string) int { return l.cluster.nodes[group] }

// Take counts some new nodes against the limits of a queue, its ancestors and the cluster. If the nodes would exceed a limit, it counts
// nothing and returns that limit.
func (l *Limits) Take(queues []string, g *snapshot.NodeGroup, count int) *ExceededLimit {
	if e := l.exceeded(queues, g, count); e != nil {
		l.RetryAt = earliest(l.RetryAt, e.Until)
		return e
	}
	l.add(queues, g, count)
	l.journal.Record(func() { l.add(queues, g, -count) })
	return nil
}

func (l *Limits) add(queues []string, g *snapshot.NodeGroup, count int) {
	l.cluster.add(g, count)
	l.cluster.recent += count
	for _, q := range queues {
		l.of(q).add(g, count)
		l.of(q).recent += count
	}
}

// maxNodesOf returns how many nodes a group may have, given the nodes that the other groups have. If that number results from a limit of
// the provider, it also returns the name of that limit.
func (l *Limits) maxNodesOf(g *snapshot.NodeGroup) (most int64, providerLimit string) {
	most = int64(g.Max)
	for _, limit := range g.ProviderLimits {
		left := limit.Max
		for _, other := range l.snapshot.NodeGroups {
			for _, shared := range other.ProviderLimits {
				if shared.Name == limit.Name && other.Name != g.Name {
					left -= shared.PerNode * int64(l.cluster.nodes[other.Name])
				}
			}
		}
		if n := max(0, left) / limit.PerNode; n < most {
			most, providerLimit = n, limit.Name
		}
	}
	return most, providerLimit
}

// exceededOfCluster returns a limit of the node group or the cluster that a purchase would exceed.
func (l *Limits) exceededOfCluster(g *snapshot.NodeGroup, count int) *ExceededLimit {
	limits, price := l.snapshot.Limits, g.Price*snapshot.Dollars(count)
	e := &ExceededLimit{Group: g, Count: count}
	switch most, by := l.maxNodesOf(g); {
	case int64(l.cluster.nodes[g.Name]+count) > most:
		e.Kind, e.Used, e.Allowed, e.ProviderLimit = MaxNodesOfGroup, int64(l.cluster.nodes[g.Name]), most, by
		return e
	case limits.MaxNodes != nil && l.cluster.total+count > *limits.MaxNodes:
		e.Kind, e.Used, e.Allowed = MaxNodesOfCluster, int64(l.cluster.total), int64(*limits.MaxNodes)
		return e
	case limits.MaxHourlyCost != nil && l.cluster.cost+price > *limits.MaxHourlyCost:
		e.Kind, e.Used, e.Allowed = MaxHourlyCost, int64(l.cluster.cost), int64(*limits.MaxHourlyCost)
		return e
	case limits.MaxNewNodesPerHour != nil && l.cluster.recent+count > *limits.MaxNewNodesPerHour:
		e.Kind = MaxNewNodesPerHour
		e.Used = int64(l.cluster.recent)
		e.Allowed = int64(*limits.MaxNewNodesPerHour)
		e.Until = l.windowEnd("", *limits.MaxNewNodesPerHour-count)
		return e
	}
	return nil
}

// exceedsQueue reports whether the purchase in e would exceed one of a queue's limits. If so, it fills in the rest of e.
func (l *Limits) exceedsQueue(e *ExceededLimit, queue string, limits snapshot.PurchaseLimits) bool {
	used, price, gpus := l.of(queue), e.Group.Price*snapshot.Dollars(e.Count), int64(0)
	if limits.MaxGPUs != nil || len(limits.MaxNodes) > 0 || limits.MaxHourlyCost != nil {
		used = l.used(queue)
	}
	if e.Group.Template != nil {
		gpus = e.Group.Template.Allocatable.MilliGPU * int64(e.Count)
	}
	e.Queue = queue
	switch most, limited := limits.MaxNodes[e.Group.Name]; {
	case limits.MaxGPUs != nil && (*limits.MaxGPUs == 0 || gpus > 0 && used.milliGPU+gpus > *limits.MaxGPUs*1000):
		e.Kind, e.Used, e.Allowed = MaxGPUsOfQueue, used.milliGPU, *limits.MaxGPUs*1000
	case limited && used.nodes[e.Group.Name]+e.Count > most:
		e.Kind, e.Used, e.Allowed = MaxNodesOfQueue, int64(used.nodes[e.Group.Name]), int64(most)
	case limits.MaxHourlyCost != nil && used.cost+price > *limits.MaxHourlyCost:
		e.Kind, e.Used, e.Allowed = MaxHourlyCost, int64(used.cost), int64(*limits.MaxHourlyCost)
	case limits.MaxNewNodesPerHour != nil && used.recent+e.Count > *limits.MaxNewNodesPerHour:
		e.Kind = MaxNewNodesPerHour
		e.Used = int64(used.recent)
		e.Allowed = int64(*limits.MaxNewNodesPerHour)
		e.Until = l.windowEnd(queue, *limits.MaxNewNodesPerHour-e.Count)
	default:
		e.Queue = ""
		return false
	}
	return true
}

// windowEnd returns the time at which the number of nodes that were bought for a queue in the preceding hour drops to most. The empty name
// stands for the whole cluster. It returns zero if waiting does not help.
func (l *Limits) windowEnd(queue string, most int) time.Time {
	recent := l.cluster.recent
	if queue != "" {
		recent = l.of(queue).recent
	}
	for _, p := range l.snapshot.RecentPurchases {
		if l.snapshot.Now.Sub(p.At) >= snapshot.PurchaseWindow ||
			queue != "" && !slices.Contains(l.pathOf(p.Queue), queue) {
			continue
		}
		recent -= p.Nodes
		if recent <= most {
			return p.At.Add(snapshot.PurchaseWindow)
		}
	}
	return time.Time{}
}

// LimitsOf returns the scaling limits that the configuration sets for a queue. These are the queue's own limits, or else the limits of its
// nearest ancestor that has any, or else the defaults. It returns nil if there are none. The list of node groups and the preemption delay
// are each inherited separately. path has the queue and its ancestors, starting with the queue itself.
//
// Limits in annotations are not included. AllLimitsOf has all limits that a purchase has to respect.
func LimitsOf(s *snapshot.Snapshot, path []string) *snapshot.PurchaseLimits {
	var own *snapshot.PurchaseLimits
	for _, q := range path {
		limits, ok := s.PurchaseLimits[q]
		if !ok {
			continue
		}
		if own == nil {
			own = new(limits)
		}
		if len(own.NodeGroups) == 0 {
			own.NodeGroups = limits.NodeGroups
		}
		if own.PreemptionDelay == 0 && !own.NoPreemptionDelay {
			own.PreemptionDelay, own.NoPreemptionDelay = limits.PreemptionDelay, limits.NoPreemptionDelay
		}
	}
	if defaults := s.DefaultPurchaseLimits; own != nil && defaults != nil &&
		own.PreemptionDelay == 0 && !own.NoPreemptionDelay {
		own.PreemptionDelay, own.NoPreemptionDelay = defaults.PreemptionDelay, defaults.NoPreemptionDelay
	}
	return cmp.Or(own, s.DefaultPurchaseLimits)
}
