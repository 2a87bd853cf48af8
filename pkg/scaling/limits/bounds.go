package limits

import (
	"math"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// Ceiling is an upper bound for how many equal pods of one gang some nodes can hold within the scaling limits.
//
// It judges each limit by itself, and pretends that all of the limit's room can be spent at the best rate of pods per GPU, dollar or node
// that any of the nodes has. Real placements have to keep all limits at once and cannot divide nodes, so they never hold more pods. The
// gang's other pods do not make the bound wrong either, because they can only use up room.
type Ceiling struct {
	account *Account
	queues  []string
	rooms   []room
	// existing and bought are the pods that the nodes of each kind hold if no limit is shared among them.
	existing, bought float64
	// hasCredit is true if the limits of the queues may not apply to a purchase, and isClosed if the queue may buy nothing at all.
	hasCredit, isClosed bool
}

// room is what is left of a limit that several node groups share.
type room struct {
	kind Kind
	// queue is empty for a limit of the cluster or of a provider, and provider is set only for the latter.
	queue    string
	provider *snapshot.ProviderLimit
	// toBuy is the room for purchases. toStart is the room for starts on existing nodes, which only some limits restrict.
	toBuy, toStart   int64
	restrictsStarts  bool
	existing, bought rate
}

// rate says how many pods some nodes hold for their use of a limit.
type rate struct {
	// exempt is the number of pods on the nodes that use none of the limit, and best is the highest number per unit among the others.
	exempt, best float64
}

func (r *rate) add(pods float64, units int64) {
	if units > 0 {
		r.best = max(r.best, pods/float64(units))
	} else {
		r.exempt += pods
	}
}

func (r rate) podsWithin(units int64) float64 {
	const tolerance = 1e-6 // A rounding error must not lose a whole pod.
	return r.exempt + math.Floor(r.best*float64(max(0, units))+tolerance)
}

// NewCeiling returns the ceiling for a queue and its ancestors, without any nodes. hasCredit is the result of Starts.MayHaveCredit.
func (l *Account) NewCeiling(queues []string, hasCredit bool) *Ceiling {
	c := &Ceiling{account: l, queues: queues, hasCredit: hasCredit, rooms: make([]room, 0, 4)}
	for kind := range NumKinds {
		if allowed, isSet := kind.OfCluster(&l.snapshot.Limits); isSet && kind.isMeasured() {
			c.rooms = append(c.rooms, room{kind: kind, toBuy: allowed - kind.measure(l.cluster.amount)})
		}
	}
	if hasCredit {
		return c
	}
	settings := l.SettingsAlong(queues)
	c.isClosed = l.spentBudget(queues) != nil || (len(settings) == 0 && len(queues) > 0)
	for k := range settings {
		if settings[k].Invalid != "" {
			c.isClosed = true
		} else {
			c.addRoomsOf(&settings[k])
		}
	}
	return c
}

func (c *Ceiling) addRoomsOf(s *Settings) {
	for kind := range NumKinds {
		allowed, isSet := kind.OfQueue(&s.PurchaseLimits, "")
		if !isSet || !kind.isMeasured() || kind.IsPerGroup() {
			continue
		}
		c.rooms = append(c.rooms, room{
			kind: kind, queue: s.Queue, restrictsStarts: kind.CountsExistingNodes(),
			toBuy: allowed - c.account.usedForPurchase(kind, s.Queue, ""), toStart: allowed - c.account.usedLater(kind, s.Queue, ""),
		})
	}
}

// AllowForStarts must be called first if some pods may be placed on existing nodes before the purchase. A queue pays for the whole of its
// unused nodes, but may pay less for some of them once they have pods.
func (c *Ceiling) AllowForStarts() {
	for k := range c.rooms {
		if r := &c.rooms[k]; r.restrictsStarts && !c.account.looksAhead {
			r.toBuy += r.kind.measure(c.account.used(r.queue).mayFall)
		}
	}
}

// NewNode says how much one new node of a group counts against each kind of limit. It is worked out once, because every waiting gang adds
// every offer to a Ceiling.
type NewNode struct {
	group *snapshot.NodeGroup
	uses  [NumKinds]int64
}

// NewNodeOf returns the NewNode of a group.
func NewNodeOf(g *snapshot.NodeGroup) NewNode {
	n := NewNode{group: g}
	for kind := range NumKinds {
		n.uses[kind] = kind.measure(amountOfPurchase(g, 1))
	}
	return n
}

// MayBuy reports whether the shared limits that are known so far leave room for one new node.
func (c *Ceiling) MayBuy(n *NewNode) bool {
	for k := range c.rooms {
		if units := c.rooms[k].usedBy(n); units > 0 && units > c.rooms[k].toBuy {
			return false
		}
	}
	return !c.isClosed
}

// AddNew adds as many new nodes as could be bought, each of which holds the given number of pods. It reports whether there are any.
func (c *Ceiling) AddNew(n *NewNode, pods int) bool {
	for k := range n.group.ProviderLimits {
		c.addRoomOf(&n.group.ProviderLimits[k])
	}
	if !c.MayBuy(n) {
		return false
	}
	nodes := c.nodesLeftIn(n.group)
	for k := range c.rooms {
		if units := c.rooms[k].usedBy(n); units > 0 {
			nodes = min(nodes, c.rooms[k].toBuy/units)
		}
	}
	if nodes <= 0 {
		return false
	}
	all := float64(nodes) * float64(pods)
	c.bought += all
	for k := range c.rooms {
		r := &c.rooms[k]
		r.bought.add(all, nodes*r.usedBy(n))
	}
	return true
}

// addRoomOf adds the room of a provider's limit, unless it is known. The nodes that have been added so far do not count against it.
func (c *Ceiling) addRoomOf(limit *snapshot.ProviderLimit) {
	if !slices.ContainsFunc(c.rooms, func(r room) bool { return r.provider != nil && r.provider.Name == limit.Name }) {
		left := limit.Max - c.account.usedOfProvider(limit.Name)
		c.rooms = append(c.rooms, room{kind: MaxNodesOfGroup, provider: limit, toBuy: left, bought: rate{exempt: c.bought}})
	}
}

// usedBy returns how much of the room one new node takes.
func (r *room) usedBy(n *NewNode) int64 {
	if r.provider == nil {
		return n.uses[r.kind]
	}
	for _, limit := range n.group.ProviderLimits {
		if limit.Name == r.provider.Name && limit.Max <= r.provider.Max {
			return limit.PerNode
		}
	}
	return 0
}

// nodesLeftIn returns how many more nodes the limits for a single group allow.
func (c *Ceiling) nodesLeftIn(g *snapshot.NodeGroup) int64 {
	l := c.account
	nodes := int64(g.Max - l.Nodes(g.Name))
	if c.hasCredit {
		return nodes
	}
	settings := l.SettingsAlong(c.queues)
	for k := range settings {
		if allowed, isSet := MaxNodesOfQueue.OfQueue(&settings[k].PurchaseLimits, g.Name); isSet {
			nodes = min(nodes, allowed-l.usedForPurchase(MaxNodesOfQueue, settings[k].Queue, g.Name))
		}
	}
	return nodes
}

// AddExisting adds vacancies for the pod of an arrival, until the ceiling has reached the wanted number of pods. It reports whether it has.
// The starts are nil if the limits restrict only purchases.
func (c *Ceiling) AddExisting(s *Starts, a placement.Arrival, vacancies placement.Vacancies, wanted int) bool {
	isExempt := s.MayGoBeyond(a)
	if isExempt {
		for k := range c.rooms {
			c.rooms[k].restrictsStarts = false
		}
	}
	for n, pods := range vacancies {
		a.Node = n
		switch {
		case isExempt || n.Group == "" || !s.IsLimited(a) || s.evictsOwnWork(a, anyWork) || s.outranksOwnWork(a):
			c.addVacancy(pods, func(*room) int64 { return 0 })
		case s.refusesForGood(a):
			continue
		default: // Further pods on the node can only add to what the first one costs.
			c.addVacancy(pods, func(r *room) int64 { return r.kind.measure(s.increase(a, r.queue, false)) - r.kind.roundingError() })
		}
		if c.Reaches(wanted) {
			return true
		}
	}
	return false
}

func (c *Ceiling) addVacancy(pods int, unitsOf func(*room) int64) {
	c.existing += float64(pods)
	for k := range c.rooms {
		if r := &c.rooms[k]; r.restrictsStarts {
			r.existing.add(float64(pods), unitsOf(r))
		}
	}
}

// Reaches reports whether the nodes that have been added may hold a number of pods.
func (c *Ceiling) Reaches(pods int) bool {
	// A purchase is checked against what the queue pays now. That includes all that a start is checked against, unless the queue's share
	// of some node is about to grow because other pods leave it. A purchase for a later time is checked like a start.
	sharesRoom := c.existing > 0 && (c.account.looksAhead || !c.account.nodes.HasTerminatingPods())
	existing, bought, together := c.existing, c.bought, math.Inf(1)
	for k := range c.rooms {
		r := &c.rooms[k]
		bought = min(bought, r.bought.podsWithin(r.toBuy))
		if !r.restrictsStarts {
			continue
		}
		existing = min(existing, r.existing.podsWithin(r.toStart))
		if sharesRoom {
			both := rate{r.existing.exempt + r.bought.exempt, max(r.existing.best, r.bought.best)}
			together = min(together, both.podsWithin(max(r.toStart, r.toBuy)))
		}
	}
	return min(existing+bought, together) >= float64(pods)
}

// refusedDespite returns a quick test for whether a queue cannot buy a node of a group, even if it stops paying for what freedOf returns. The
// test is true only if a shared limit refuses the node, and none of the limits that refuse it now would allow it afterwards.
func (l *Account) refusedDespite(queues []string, freedOf func(queue string) amount) func(*snapshot.NodeGroup) bool {
	if slices.ContainsFunc(l.SettingsAlong(queues), func(s Settings) bool { return len(s.MaxNodes) > 0 || s.MaxGPUs != nil && *s.MaxGPUs == 0 }) {
		return func(*snapshot.NodeGroup) bool { return false } // These limits are no room that all nodes share.
	}
	rooms := l.NewCeiling(queues, false).rooms
	later := make([]int64, len(rooms))
	for k := range rooms {
		if later[k] = rooms[k].toBuy; rooms[k].restrictsStarts {
			later[k] += rooms[k].kind.measure(freedOf(rooms[k].queue))
		}
	}
	return func(g *snapshot.NodeGroup) (isRefused bool) {
		needed := amountOfPurchase(g, 1)
		for k := range rooms {
			if units := rooms[k].kind.measure(needed); units > rooms[k].toBuy {
				if units <= later[k] {
					return false
				}
				isRefused = isRefused || units > 0
			}
		}
		return isRefused
	}
}

// MayAllow implements placement.StartPolicy.
func (s *Starts) MayAllow(a placement.Arrival, vacancies placement.Vacancies, pods int) bool {
	return s.NewCeiling(s.pathOf(a.Gang.Queue), false).AddExisting(s, a, vacancies, pods)
}

// MayHaveCredit reports whether a waiting pod may have a credit for some node. See creditsOf.
func (s *Starts) MayHaveCredit(g *gang.Info, pod *snapshot.Pod) bool {
	mayBeHead := pod.Request.MilliGPU == 0 && g.Allocated.MilliGPU > 0
	return s != nil && (mayBeHead || len(s.decision.Loss(g).Pods) > 0 || len(s.predecessorsOf(g)) > 0)
}

// MayGoBeyond reports whether an arrival may be allowed beyond the limits for a reason that does not depend on its node.
func (s *Starts) MayGoBeyond(a placement.Arrival) bool {
	if s == nil {
		return true
	}
	isOwn := func(r *snapshot.Relocation) bool { return r.BelongsTo(a.Gang.Gang) }
	isMoved := a.Pod.Node != "" || slices.ContainsFunc(s.snapshot.Relocations, isOwn)
	return isMoved || s.MayHaveCredit(a.Gang, a.Pod) || s.decision.IsExempt(a.Gang, firstPod(a), SecondCheck)
}

// refusesForGood reports whether the limits refuse an arrival, and would still do so after the gang's other pods have been placed. These
// only add to the usage, but they may make a node available to a queue without settings, which is refused only vacant ones.
func (s *Starts) refusesForGood(a placement.Arrival) bool {
	isOfLimit := func(e Exceeded) bool { return e.Kind != NotConfigured }
	return !s.mayUse(a.Gang.Queue, a.Node.Group) || slices.ContainsFunc(s.exceeded(a, a.Node.IsVacant()), isOfLimit)
}

// MayLift reports whether a limit that refuses a purchase for a queue may end by itself.
func (l *Account) MayLift(queues []string) bool {
	isHourly := func(s Settings) bool { return s.MaxNewNodesPerHour != nil }
	return l.snapshot.Limits.MaxNewNodesPerHour != nil || l.spentBudget(queues) != nil || slices.ContainsFunc(l.SettingsAlong(queues), isHourly)
}
