// Package cluster has the model of the cluster's capacity on which a decision tries out placements and evictions.
package cluster

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Fitter runs kube-scheduler's predicates. Resources are the model's to account; everything else that Kubernetes
// considers is the Fitter's.
type Fitter interface {
	// Fits returns why a pod cannot run on a node, "" if it can: now, beside the pods that are terminating, or soon,
	// when they have gone. changes are the pods that the decision has placed and evicted so far. An error says that the
	// question could not be answered.
	Fits(pod *snapshot.Pod, node *snapshot.Node, changes []snapshot.PlannedChange, soon bool) (reason string, err error)
	// FitsClass returns why no node of the node's class can run a pod of the pod's class, "" if one may. The
	// answer holds for all of them that have enough memory for the pod, if this node has.
	FitsClass(pod *snapshot.Pod, node *snapshot.Node) (reason string)
}

// Availability is how soon capacity can be used. A gang uses the most available capacity first.
type Availability int

// Availabilities, the soonest first.
const (
	Free        Availability = iota // now
	Terminating                     // when pods have terminated that are being deleted or evicted
	Booting                         // when a node has booted that is on its way
	Purchased                       // when a node has booted that this decision buys
)

// Model has the nodes that pods can be placed on, indexed by free capacity. It lives as long as the scheduler: Update
// indexes only nodes that have changed, and what a decision changes goes into the journal.
type Model struct {
	ByName   map[string]*Node         // usable nodes
	Upcoming []*Node                  // booting or purchased ones
	Total    snapshot.Resources       // of both, before the decision buys any
	Changes  []snapshot.PlannedChange // what the decision has placed and evicted so far

	// Drained has the usable nodes with terminating pods, by the GPUs that are free when these are gone.
	Drained ranking
	// GPUsFreeSoon is how many thousandths of GPUs are free then on all usable nodes.
	GPUsFreeSoon int64

	journal *journal.Journal
	fit     Fitter
	chooser Chooser // fit, if it is one

	snapshot *snapshot.Snapshot
	buckets  map[bucketKey]*bucket
	sorted   []*bucket // in the order in which they were made
	sharing  ranking   // usable nodes with shared GPUs, by the largest free part of one

	version uint64 // of the last change, and of all before it
	latest  uint64 // the highest version that was ever given

	placements map[snapshot.GangID][]int // These are the indices in Changes for each gang, without evictions.
	refusals   int                       // This counts the answers of the Fitter that a pod does not fit.
	conflicts  int                       // This counts the refusals that the classes of the pod and the node do not explain.
	repairWork int64                     // This is the part of Evaluated that failed searches have spent on backtracking.

	answers   answers
	diagnoses map[diagnosisKey]*Diagnosis
	surveys   map[diagnosisKey][]NodeSet
	unusable  []*snapshot.Node // that take no pods now

	// Reservations is how many nodes are reserved: their capacity is open to some gangs and not to others.
	Reservations int

	// Ending are the nodes with a DrainAt.
	Ending []*snapshot.Node

	// Spent is what the placements of the decision cost because nodes are needed for longer, in dollars.
	Spent   float64
	updates uint64 // counts the calls of Update

	// Evaluated counts the nodes that were considered for pods, as a measure of work.
	Evaluated int64
}

// Node is a node with its free capacity in the course of a decision.
type Node struct {
	*snapshot.Node
	Availability Availability // Free, Booting or Purchased
	ReadyAt      time.Time    // when a booting node is expected to be usable
	Reservation  *Reservation // nil: none

	capacity
	bucket *bucket
	path   *domainPath // in the Topology that was used last; nil: none was

	bill     bill
	billedIn uint64 // the update for which bill is valid
}

// capacity is what changes of a node in the course of a decision.
type capacity struct {
	free            snapshot.Resources // negative where more was placed than is free before pods have terminated
	freePods        int
	shared          []sharedGPU // never changed
	terminating     snapshot.Resources
	terminatingPods int
	placedHours     float64 // the longest likely runtime of the pods that were placed
}

// capacityOf returns the capacity of a node beside the pods that run there.
func capacityOf(n *snapshot.Node) capacity {
	c := capacity{free: n.Free(), freePods: n.FreePods()}
	for _, p := range n.Pods {
		if p.GoesSoon() {
			c.terminating = c.terminating.Add(p.Request)
			c.terminatingPods++
		}
		if len(p.Sharing.Groups) > 0 {
			c.shared = withPod(c.shared, p, p.Sharing.Groups, p.Request, 1)
		}
	}
	return c
}

// HasCapacity reports whether a node has enough free resources for a pod.
func HasCapacity(n *snapshot.Node, p *snapshot.Pod) bool {
	c := capacityOf(n)
	return c.suffices(p, p.RequestOn(n), false)
}

// suffices reports whether the free capacity is enough for a pod; soon: when the terminating pods are gone.
func (c *capacity) suffices(p *snapshot.Pod, request snapshot.Resources, soon bool) bool {
	free, freePods := c.free, c.freePods
	if soon {
		free, freePods = free.Add(c.terminating), freePods+c.terminatingPods
	}
	if freePods <= 0 || !request.FitsIn(free) {
		return false
	}
	return p.Sharing.Count == 0 && len(c.shared) == 0 ||
		c.hasGPUs(p, request.MilliGPU, soon) && freePods > c.newHolders(p, request.MilliGPU, soon)
}

// New returns the model of an empty cluster.
func New(fit Fitter, j *journal.Journal) *Model {
	chooser, _ := fit.(Chooser)
	return &Model{
		journal:    j,
		fit:        fit,
		chooser:    chooser,
		snapshot:   &snapshot.Snapshot{},
		ByName:     map[string]*Node{},
		placements: map[snapshot.GangID][]int{},
		buckets:    map[bucketKey]*bucket{},
		diagnoses:  map[diagnosisKey]*Diagnosis{},
		surveys:    map[diagnosisKey][]NodeSet{},
	}
}

// Upcoming is a node that is on its way.
type Upcoming struct {
	Node    *snapshot.Node // as it will be
	ReadyAt time.Time
}

// Update brings the model to a snapshot. Nodes that are the same value as before stay as they are.
func (m *Model) Update(s *snapshot.Snapshot, upcoming []Upcoming) {
	before := m.snapshot
	m.snapshot, m.Evaluated, m.repairWork, m.answers = s, 0, 0, answers{}
	snapshot.Diff(before.Nodes, s.Nodes, func(n *snapshot.Node) string { return n.Name }, m.remove, func(
		n *snapshot.Node,
	) {
		defer n.BlamePanic()
		if n.Usable && !n.Draining {
			m.ByName[n.Name] = m.add(&Node{Node: n})
		}
	})
	m.updateReserved(before)
	for _, n := range m.Upcoming {
		n.bucket.remove(n)
	}
	m.Upcoming = m.Upcoming[:0]
	for _, u := range upcoming {
		m.Upcoming = append(m.Upcoming, m.add(&Node{Node: u.Node, Availability: Booting, ReadyAt: u.ReadyAt}))
	}
	maps.DeleteFunc(m.buckets, func(_ bucketKey, b *bucket) bool { return b.nodes.Len() == 0 })
	m.sorted = slices.DeleteFunc(m.sorted, func(b *bucket) bool { return b.nodes.Len() == 0 })
	m.Total = snapshot.Resources{}
	for _, b := range m.sorted {
		m.Total, b.isBilled = m.Total.Add(b.total), m.isBilled(b)
	}
	m.version, m.latest = m.latest+1, m.latest+1
	m.updates++
	clear(m.diagnoses)
	clear(m.surveys)
	m.unusable, m.Ending = m.unusable[:0], m.Ending[:0]
	for _, n := range s.Nodes {
		if !n.DrainAt.IsZero() {
			m.Ending = append(m.Ending, n)
		}
		if !n.Usable || n.Draining {
			m.unusable = append(m.unusable, n)
		}
	}
}

func (m *Model) remove(n *snapshot.Node) {
	if node := m.ByName[n.Name]; node != nil {
		node.bucket.remove(node)
		delete(m.ByName, n.Name)
		m.rank(node, -1, false)
	}
}

// add puts a node into its bucket.
func (m *Model) add(n *Node) *Node {
	n.capacity = capacityOf(n.Node)
	key := bucketKey{
		class:        n.Class,
		zone:         n.Zone,
		group:        n.Group,
		instanceType: n.InstanceType(),
		isReserved:   m.isReserved(n.Node),
		milliGPU:     n.Allocatable.MilliGPU,
		milliCPU:     n.Allocatable.MilliCPU,
		gpuMemory:    n.GPUMemory,
		availability: n.Availability,
		refusedBind:  n.RefusedBind,
	}
	if key.class == "" {
		key.name = n.Name
	}
	n.bucket = m.buckets[key]
	if n.bucket == nil {
		n.bucket = &bucket{bucketKey: key, runs: map[int64]*nodeRun{}}
		m.buckets[key], n.bucket.isBilled = n.bucket, m.isBilled(n.bucket)
		m.sorted = append(m.sorted, n.bucket)
	}
	n.bucket.insert(n)
	m.rank(n, 1, false)
	return n
}

// rank adds a usable node to the rankings that it belongs in, or removes it for sign -1. It stays in its run if its
// free GPUs do not change.
func (m *Model) rank(n *Node, sign int64, sameRun bool) {
	if n.Availability != Free {
		return
	}
	m.GPUsFreeSoon += sign * max(0, n.FreeSoon().MilliGPU)
	switch run := n.bucket.runs[n.free.MilliGPU]; {
	case run == nil || sameRun:
	case sign > 0:
		run.add(n)
	case n.Name == run.firstName || n == run.largest:
		delete(n.bucket.runs, n.free.MilliGPU)
	default:
		run.nodes--
	}
	if n.terminatingPods > 0 {
		m.Drained.update(n, max(0, n.FreeSoon().MilliGPU), sign)
	}
	if len(n.shared) > 0 {
		m.sharing.update(n, n.largestPart(), sign)
	}
}

// AddPurchased adds a node that the decision buys.
func (m *Model) AddPurchased(n *snapshot.Node) {
	node := m.add(&Node{Node: n, Availability: Purchased})
	m.Upcoming = append(m.Upcoming, node)
	m.journal.Record(func() {
		node.bucket.remove(node)
		m.Upcoming = m.Upcoming[:len(m.Upcoming)-1]
	})
}

// RemoveUpcoming removes the nodes whose names have a prefix: they are no longer on their way. Nothing may have been
// placed on them.
func (m *Model) RemoveUpcoming(prefix string) {
	m.Upcoming = slices.DeleteFunc(m.Upcoming, func(n *Node) bool {
		gone := strings.HasPrefix(n.Name, prefix)
		if gone {
			n.bucket.remove(n)
		}
		return gone
	})
}

// Find returns the model's node for one of the snapshot or of Upcoming; nil if there is none.
func (m *Model) Find(n *snapshot.Node) *Node {
	if node := m.ByName[n.Name]; node != nil {
		return node
	}
	for _, node := range m.Upcoming {
		if node.Node == n {
			return node
		}
	}
	return nil
}

// NodeOf returns the node that the decision has placed a pod on, nil if there is none.
func (m *Model) NodeOf(p *snapshot.Pod) *Node {
	if node := m.placementOf(p).Node; node != nil {
		return m.Find(node)
	}
	return nil
}

// Version returns a number that is equal for two moments only if the same pods were placed and evicted at both.
func (m *Model) Version() uint64 { return m.version }

// PlacedSince returns where the pods of a gang are that were placed after the model had some number of changes.
func (m *Model) PlacedSince(changes int, id snapshot.GangID) (placed []snapshot.PlannedChange) {
	for _, c := range m.Changes[changes:] {
		switch {
		case c.Pod.Gang != id:
		case c.Node != nil:
			placed = append(placed, c)
		default: // The pod was taken off its node again.
			placed = slices.DeleteFunc(placed, func(o snapshot.PlannedChange) bool { return o.Pod == c.Pod })
		}
	}
	return placed
}

// placementOf returns the last change of a pod, a zero one if there is none.
func (m *Model) placementOf(p *snapshot.Pod) (last snapshot.PlannedChange) {
	for _, k := range slices.Backward(m.placements[p.Gang]) {
		if m.Changes[k].Pod == p {
			return m.Changes[k]
		}
	}
	return last
}

// Unplace takes a pod off the node that Place put it on.
func (m *Model) Unplace(p *snapshot.Pod, n *Node) {
	c, request := n.capacity, p.RequestOn(n.Node)
	c.free, c.freePods = c.free.Add(request), c.freePods+1
	if p.Sharing.Count > 0 {
		holders := len(c.shared)
		c.shared = withPod(c.shared, p, m.placementOf(p).GPUGroups, request, -1)
		c.freePods += holders - len(c.shared)
	}
	m.changePlacement(snapshot.PlannedChange{Pod: p}, n, c)
}

// Fill uses all free capacity of a node.
func (m *Model) Fill(n *Node) {
	before := n.capacity
	m.setCapacity(n, capacity{})
	m.journal.Record(func() { m.setCapacity(n, before) })
}

// Evict makes the capacity of a bound pod Terminating. Sign -1 takes the eviction back.
func (m *Model) Evict(p *snapshot.Pod, sign int) {
	n := m.ByName[p.Node]
	if n == nil { // on a node that takes no pods: its capacity cannot be used
		return
	}
	c := n.capacity
	c.terminating, c.terminatingPods = c.terminating.Add(p.Request.Times(int64(sign))), c.terminatingPods+sign
	if len(p.Sharing.Groups) > 0 {
		c.shared = leaving(c.shared, p, sign)
	}
	change := snapshot.PlannedChange{Pod: p}
	if sign < 0 {
		change.Node, change.GPUGroups = n.Node, p.Sharing.Groups
	}
	m.change(change, n, c)
}

// changePlacement is change for a pod that is placed or taken off its node again, so that its gang can find it.
func (m *Model) changePlacement(planned snapshot.PlannedChange, n *Node, c capacity) {
	id := planned.Pod.Gang
	earlier := m.placements[id]
	m.placements[id] = append(earlier, len(m.Changes))
	m.journal.Record(func() {
		if len(earlier) == 0 {
			delete(m.placements, id)
		} else {
			m.placements[id] = earlier
		}
	})
	m.change(planned, n, c)
}

// isEvicted reports whether the decision evicts a bound pod.
func (m *Model) isEvicted(p *snapshot.Pod) bool {
	if n := m.ByName[p.Node]; n == nil || n.terminatingPods == 0 {
		return false
	}
	for _, c := range slices.Backward(m.Changes) {
		if c.Pod == p {
			return c.Node == nil
		}
	}
	return false
}

// change sets the capacity of a node, and tells the Fitter where a pod is now.
func (m *Model) change(planned snapshot.PlannedChange, n *Node, c capacity) {
	before, changes, version := n.capacity, len(m.Changes), m.version
	m.setCapacity(n, c)
	m.latest++
	m.version = m.latest
	planned.Version = m.version
	m.Changes = append(m.Changes, planned)
	m.journal.Record(func() {
		m.setCapacity(n, before)
		m.Changes, m.version = m.Changes[:changes], version
	})
}

// isShortOfTime reports whether the decision has spent half of its work budget, so that it does without refinements.
func (m *Model) isShortOfTime() bool {
	return m.snapshot.WorkBudget > 0 && m.Evaluated > m.snapshot.WorkBudget/2
}

// IsOverBudget reports whether the decision has evaluated as many nodes as it may.
func (m *Model) IsOverBudget() bool {
	return m.snapshot.WorkBudget > 0 && m.Evaluated >= m.snapshot.WorkBudget
}

// Free returns the capacity of a node that no pod uses. It is negative where pods were placed that wait for others to
// terminate.
func (n *Node) Free() snapshot.Resources { return n.free }

// FreeSoon returns Free and what terminating pods still use.
func (n *Node) FreeSoon() snapshot.Resources { return n.free.Add(n.terminating) }

// IsOvercommitted reports whether a node will not have enough capacity for its pods when the terminating ones are gone.
func (n *Node) IsOvercommitted() bool {
	return n.FreeSoon().IsNegative() || n.freePods+n.terminatingPods < 0 || n.wholeGPUs(true) < 0 ||
		slices.ContainsFunc(n.shared, func(g sharedGPU) bool { return g.usedAt(true) > 1000 })
}
