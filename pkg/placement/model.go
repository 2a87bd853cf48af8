// Package placement models the capacity of the cluster, so that a decision can try out placements and evictions.
package placement

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Fitter runs kube-scheduler's predicates. The model accounts for resources itself, and leaves everything else that Kubernetes
// considers to the Fitter.
type Fitter interface {
	// Fits returns why a pod cannot run on a node, or "" if it can. If soon is true, terminating pods are treated as already gone.
	// changes lists the pods that the decision has placed and evicted so far. An error means that the question could not be answered.
	Fits(pod *snapshot.Pod, node *snapshot.Node, changes []snapshot.PlannedChange, soon bool) (reason string, err error)
	// FitsClass returns why no node of this node's class can run a pod of this pod's class, or "" if one may. Provided that this node
	// has enough memory for the pod, the answer is valid for every node of the class that also has enough.
	FitsClass(pod *snapshot.Pod, node *snapshot.Node) (reason string)
}

// LabelReader is implemented by a Fitter that knows the anti-affinity of other pods. That reads a pod's labels, which are not part of its
// class.
type LabelReader interface {
	// IsAvoided reports whether the required anti-affinity of a bound or placed pod may select a pod.
	IsAvoided(pod *snapshot.Pod, changes []snapshot.PlannedChange) bool
	// Rivalry returns a function that gives the node labels in whose domains a required anti-affinity may keep another pod and this one
	// apart. It returns nil if there is no such anti-affinity.
	Rivalry(pod *snapshot.Pod, changes []snapshot.PlannedChange) func(other *snapshot.Pod) (labels []string)
}

// Availability says how soon capacity can be used. A gang first uses the capacity that is available soonest.
type Availability int

// These are the availabilities, from the soonest to the latest.
const (
	Free        Availability = iota // The capacity can be used now.
	Terminating                     // It becomes free when pods that are being deleted or evicted are gone.
	Booting                         // It belongs to a node that is already on its way.
	Purchased                       // It belongs to a node that this decision buys.
)

// Model holds the nodes that pods can be placed on, indexed by their free capacity. It lives as long as the scheduler does. Update
// reindexes only the nodes that have changed, and every change that a decision makes is recorded in the journal, so that it can be
// rolled back.
type Model struct {
	// ByName holds the usable nodes.
	ByName map[string]*Node
	// Notable holds the nodes for which JustWorks is false, sorted by name. Reading only these saves each decision several passes over
	// all nodes.
	Notable []*snapshot.Node
	// Upcoming holds the nodes that are booting or that this decision buys.
	Upcoming []*Node
	// Total is the capacity of the usable and the booting nodes, before the decision buys any.
	Total snapshot.Resources
	// Changes lists what the decision has placed and evicted so far.
	Changes []snapshot.PlannedChange

	// Drained holds the usable nodes that have terminating pods, ranked by the GPUs that will be free when those pods are gone.
	Drained ranking
	// GPUsFreeSoon is the amount of GPUs, in thousandths, that will be free on all usable nodes when the terminating pods are gone.
	GPUsFreeSoon int64

	journal *journal.Journal
	fit     Fitter
	chooser Chooser // This is fit if fit implements Chooser, and nil otherwise.

	snapshot *snapshot.Snapshot
	buckets  map[bucketKey]*bucket
	sorted   []*bucket // The buckets are in the order in which they were created.
	sharing  ranking   // This ranks the usable nodes with shared GPUs by the largest free part of one GPU.

	byImage map[string]*ranking // See indexImages.

	version uint64 // This identifies the last change together with all changes before it.
	latest  uint64 // This is the highest version ever assigned. A rollback does not lower it.

	placements map[snapshot.GangID][]int // These are the indices in Changes for each gang, without evictions.
	refusals   int                       // This counts the answers of the Fitter that a pod does not fit.
	conflicts  int                       // This counts the refusals that the classes of the pod and the node do not explain.
	repairWork int64                     // This is the part of Evaluated that failed searches have spent on backtracking.

	answers   answers
	diagnoses map[diagnosisKey]*Diagnosis
	surveys   map[diagnosisKey][]NodeSet
	unusable  []*snapshot.Node // These nodes currently accept no pods.
	// isUnusableDrained is true if one of the unusable nodes has terminating pods.
	isUnusableDrained bool

	// Reservations is the number of reserved nodes. Their capacity is open to some gangs but not to others.
	Reservations int

	// Starts is the policy of the current decision. If it is nil, all pods may use all nodes.
	Starts          StartPolicy
	hasWithheld     bool // This is true once the policy has refused a node.
	limitedArrivals int  // This counts the arrivals that have used up a part of a limit. A rollback does not lower it.

	// GPUModels has the sorted models of the nodes that exist or can be bought. "" stands for all unknown ones.
	GPUModels []string
	// ModelQuotas is nil unless a queue names a model.
	ModelQuotas ModelQuotas
	// Unmixed is the gang whose minimum gets only one model for each subgroup, although nothing ties it to one yet. It may be nil.
	Unmixed  *snapshot.Gang
	kinds    []*snapshot.Node     // This has a node of each kind that has GPUs.
	accepted map[podKind][]string // This caches ModelsFor.

	// Ending holds the nodes that have a DrainAt time.
	Ending []*snapshot.Node

	// Shuns keeps pods off nodes that they fit, because they can get a kind of node that suits them better. It may be nil.
	Shuns      func(*snapshot.Pod, *Node) bool
	hasShunned bool
	withZones  map[*snapshot.Pod]*snapshot.Pod // See CountZones.

	// Spent is the cost, in dollars, of keeping nodes running for longer because of the decision's placements.
	Spent   float64
	updates uint64 // This counts the calls of Update.

	// Evaluated counts the nodes that were considered for pods, as a measure of work.
	Evaluated int64
	// CutShort is true if a search of this decision has used up its budget for backtracking.
	CutShort bool
}

// Node is a node together with its free capacity, which changes in the course of a decision.
type Node struct {
	*snapshot.Node
	Availability Availability // It is Free, Booting or Purchased, but never Terminating.
	ReadyAt      time.Time    // This is when a booting node is expected to become usable.
	Reservation  *Reservation // It is nil if the node is not reserved.

	capacity
	bucket *bucket
	images []string    // The node is in Model.byImage for these images.
	path   *domainPath // This caches the node's domains in the Topology that was used last, if any.

	bill     bill
	billedIn uint64 // bill is valid while this equals Model.updates.
}

// capacity is the part of a node's state that changes in the course of a decision.
type capacity struct {
	free            snapshot.Resources // It is negative if placed pods have to wait for terminating ones.
	freePods        int
	shared          []sharedGPU // The slice is replaced and never modified, because copies of the capacity share it.
	terminating     snapshot.Resources
	terminatingPods int
	placedPods      int
	placedHours     float64 // This is the longest likely runtime of the pods that the decision has placed here.
}

// capacityOf returns the capacity that the pods on a node leave free.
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
	for k := range c.shared {
		c.shared[k].exists, c.shared[k].isUnheld = true, slices.Contains(n.UnheldGPUs, c.shared[k].group)
	}
	return c
}

// HasCapacity reports whether a node has enough free resources for a pod.
func HasCapacity(n *snapshot.Node, p *snapshot.Pod) bool {
	c := capacityOf(n)
	return c.suffices(p, p.RequestOn(n), false)
}

// suffices reports whether the free capacity is enough for a pod. If soon is true, terminating pods are treated as already gone.
func (c *capacity) suffices(p *snapshot.Pod, request snapshot.Resources, soon bool) bool {
	free, freePods := c.free, c.freePods
	if soon {
		free, freePods = free.Add(c.terminating), freePods+c.terminatingPods
	}
	if freePods <= 0 || !request.FitsIn(free) {
		return false
	}
	return (p.Sharing.Count == 0 && len(c.shared) == 0) ||
		(c.hasGPUs(p, request.MilliGPU, soon) && freePods > c.newHolders(p, request.MilliGPU, soon))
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
		byImage:    map[string]*ranking{},
		placements: map[snapshot.GangID][]int{},
		buckets:    map[bucketKey]*bucket{},
		accepted:   map[podKind][]string{},
		diagnoses:  map[diagnosisKey]*Diagnosis{},
		surveys:    map[diagnosisKey][]NodeSet{},
	}
}

// Upcoming is a node that is on its way.
type Upcoming struct {
	Node    *snapshot.Node // This is the node as it will be once it has booted.
	ReadyAt time.Time
}

// Update brings the model up to date with a snapshot. Nodes that are the same value as in the previous snapshot are not reindexed.
func (m *Model) Update(s *snapshot.Snapshot, upcoming []Upcoming) {
	before := m.snapshot
	m.snapshot, m.Evaluated, m.CutShort, m.repairWork, m.answers = s, 0, false, 0, answers{}
	snapshot.Diff(before.Nodes, s.Nodes, func(n *snapshot.Node) string { return n.Name }, func(n *snapshot.Node) {
		m.remove(n)
		if at, found := m.notableIndex(n); found {
			m.Notable = slices.Delete(m.Notable, at, at+1)
		}
	}, func(n *snapshot.Node) {
		defer n.BlamePanic()
		if n.Usable && !n.Draining {
			m.ByName[n.Name] = m.add(&Node{Node: n})
		}
		if !n.JustWorks() {
			at, _ := m.notableIndex(n)
			m.Notable = slices.Insert(m.Notable, at, n)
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
	m.Starts, m.hasWithheld = nil, false
	clear(m.diagnoses)
	clear(m.surveys)
	m.Shuns, m.hasShunned, m.withZones = nil, false, nil
	m.unusable, m.Ending = m.unusable[:0], m.Ending[:0]
	for _, n := range m.Notable {
		if !n.DrainAt.IsZero() {
			m.Ending = append(m.Ending, n)
		}
		if !n.Usable || n.Draining {
			m.unusable = append(m.unusable, n)
		}
	}
	m.isUnusableDrained = slices.ContainsFunc(m.unusable, func(n *snapshot.Node) bool { return capacityOf(n).terminatingPods > 0 })
	m.findGPUModels()
}

func (m *Model) notableIndex(n *snapshot.Node) (at int, found bool) {
	return slices.BinarySearchFunc(m.Notable, n.Name, func(o *snapshot.Node, name string) int { return strings.Compare(o.Name, name) })
}

// HasTerminatingPods reports whether waiting for pods to terminate may help another pod. The pods of an unusable node free no capacity,
// but their anti-affinity may exclude other nodes.
func (m *Model) HasTerminatingPods() bool { return m.Drained.Len() > 0 || m.isUnusableDrained }

// DrainedByName returns the usable nodes that have terminating or evicted pods.
func (m *Model) DrainedByName() map[string]*Node {
	nodes := make(map[string]*Node, m.Drained.Len())
	for r := range m.Drained.From(0) {
		nodes[r.node.Name] = r.node
	}
	return nodes
}

func (m *Model) remove(n *snapshot.Node) {
	if node := m.ByName[n.Name]; node != nil {
		node.bucket.remove(node)
		delete(m.ByName, n.Name)
		m.rank(node, -1, false)
		m.indexImages(node, -1)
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
		gpuModel:     n.GPUModel,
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
	m.indexImages(n, 1)
	return n
}

// rank adds a usable node to the rankings and the run that it belongs to, or removes it if sign is -1. sameRun says that the node's
// free GPUs do not change, so that it can stay in its run.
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

// Purchased returns the capacity of the nodes that the decision buys.
func (m *Model) Purchased() (total snapshot.Resources) {
	for _, b := range m.sorted {
		if b.availability == Purchased {
			total = total.Add(b.total)
		}
	}
	return total
}

// RemoveUpcoming removes the upcoming nodes whose names have a prefix, because they are no longer on their way. The caller must not
// have placed any pods on them.
func (m *Model) RemoveUpcoming(prefix string) {
	m.Upcoming = slices.DeleteFunc(m.Upcoming, func(n *Node) bool {
		gone := strings.HasPrefix(n.Name, prefix)
		if gone {
			n.bucket.remove(n)
		}
		return gone
	})
}

// Find returns the model's Node for a usable or upcoming node, or nil if the model does not have it.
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

// NodeOf returns the node on which the decision has placed a pod, or nil if the pod has not been placed.
func (m *Model) NodeOf(p *snapshot.Pod) *Node {
	if node := m.placementOf(p).Node; node != nil {
		return m.Find(node)
	}
	return nil
}

// Version identifies the state of the model. Two calls return the same number only if the same pods are placed and evicted.
func (m *Model) Version() uint64 { return m.version }

// PlacedSince returns the placements of a gang's pods that were made after the given number of changes and are still in effect.
func (m *Model) PlacedSince(changes int, id snapshot.GangID) (placed []snapshot.PlannedChange) {
	first, _ := slices.BinarySearch(m.placements[id], changes)
	for _, k := range m.placements[id][first:] {
		if c := m.Changes[k]; c.Node != nil {
			placed = append(placed, c)
		} else { // The pod was taken off its node again.
			placed = slices.DeleteFunc(placed, func(o snapshot.PlannedChange) bool { return o.Pod == c.Pod })
		}
	}
	return placed
}

// placementOf returns the last change that placed a pod or took it off its node, or the zero value if there is none.
func (m *Model) placementOf(p *snapshot.Pod) (last snapshot.PlannedChange) {
	for _, k := range slices.Backward(m.placements[p.Gang]) {
		if m.Changes[k].Pod == p {
			return m.Changes[k]
		}
	}
	return last
}

// Unplace takes a pod off the node that Place put it on.
func (m *Model) Unplace(p *snapshot.Pod, n *Node) { m.unplace(p, n, n.Availability == Purchased) }

// unplace is like Unplace. If mayDrop is true and the node is left empty, the filters forget the node. Otherwise, it still counts as a
// domain over which pods are spread.
func (m *Model) unplace(p *snapshot.Pod, n *Node, mayDrop bool) {
	c, request := n.capacity, p.RequestOn(n.Node)
	c.free, c.freePods = c.free.Add(request), c.freePods+1
	c.placedPods--
	if p.Sharing.Count > 0 {
		holders := len(c.shared)
		c.shared = withPod(c.shared, p, m.placementOf(p).GPUGroups, request, -1)
		c.freePods += holders - len(c.shared)
	}
	m.countPlacement(p, n, -1)
	m.changePlacement(snapshot.PlannedChange{Pod: p, DropsNode: mayDrop && c.freePods == n.FreePods()}, n, c)
}

// Fill uses up all free capacity of a node.
func (m *Model) Fill(n *Node) {
	before := n.capacity
	m.setCapacity(n, capacity{})
	m.journal.Record(func() { m.setCapacity(n, before) })
}

// Evict marks the capacity of a bound pod as Terminating. If sign is -1, it takes the eviction back.
func (m *Model) Evict(p *snapshot.Pod, sign int) {
	if m.ModelQuotas != nil {
		m.ModelQuotas.CountEviction(p, int64(sign))
	}
	n := m.ByName[p.Node]
	if n == nil { // The node accepts no pods, so the freed capacity cannot be used.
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

// changePlacement calls change for a pod that is placed or taken off its node again. It also indexes the change by the pod's gang.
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

// change sets the capacity of a node and appends to Changes, from which the Fitter learns where the pod is now.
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

// isShortOfTime reports whether the decision has spent more than half of its work budget. From then on, it skips refinements.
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

// FreeSoon returns the capacity that will be free when the terminating pods are gone.
func (n *Node) FreeSoon() snapshot.Resources { return n.free.Add(n.terminating) }

// IsOvercommitted reports whether a node will not have enough capacity for its pods when the terminating ones are gone.
func (n *Node) IsOvercommitted() bool {
	return n.FreeSoon().IsNegative() || n.freePods+n.terminatingPods < 0 || n.wholeGPUs(true) < 0 ||
		slices.ContainsFunc(n.shared, func(g sharedGPU) bool { return g.usedAt(true) > 1000 })
}
