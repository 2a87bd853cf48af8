package ledger

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// fleet follows the machines of a cluster from one snapshot to the next, so that only the ones that have changed are divided again.
type fleet struct {
	prices []v1alpha1.NodePrice
	// idleAfter is the time in the idle policy for workloads without a Queue.
	idleAfter time.Duration
	snapshot  *snapshot.Snapshot
	tariff    *billing.Tariff

	machines map[string]*machine
	// groups has each node group as the cloud last listed it without an error.
	groups map[string]*snapshot.NodeGroup
	// groupPrices has the prices of these groups.
	groupPrices map[string]price
	// notes has the few machines about which the cloud or a purchase says more than their node does.
	notes map[string]note
	// due has the times at which machines change their category although nothing happens.
	due map[string]time.Time
	// evicted has when a plan last evicted each pod, by its UID.
	evicted map[string]time.Time
	// keptFor has the queue for which the last plan kept a node.
	keptFor map[string]string
	// rayClusters has the owner of each RayCluster, by its UID.
	rayClusters map[string]owner
}

// machine is a node, or an instance that has not registered as one.
type machine struct {
	name string
	// node is nil for an instance without a node.
	node     *snapshot.Node
	price    price
	gpuModel string
	// mayGo is true if the machine is charged to those who keep it running.
	mayGo   bool
	charges []charge

	// users has the use until countedUntil.
	users        []user
	countedUntil time.Time
	// lastUser is the buyer, or the account that has last paid for the machine.
	lastUser Account
}

// note is what the cloud and the open purchases say about an instance.
type note struct {
	group, zone   string
	isTerminating bool
	// isReleased is true for the instances of a failed purchase, and for those that are removed without having a node.
	isReleased bool
	// isAwaited is true until the gang for which the instance was bought has started.
	isAwaited bool
	buyer     owner
	gang      snapshot.GangID
	// keptFor is the queue that wants the node to stay, even if it is empty.
	keptFor string
	// isFixed is true for the nodes in billing.Tariff.FixedNodes.
	isFixed bool
}

func newFleet(prices []v1alpha1.NodePrice) *fleet {
	return &fleet{
		prices:      prices,
		idleAfter:   v1alpha1.DefaultIdlePolicyAfter,
		snapshot:    &snapshot.Snapshot{},
		machines:    map[string]*machine{},
		due:         map[string]time.Time{},
		evicted:     map[string]time.Time{},
		rayClusters: map[string]owner{},
	}
}

// update moves to another snapshot, and returns the names of the machines whose shares may have changed.
func (f *fleet) update(s *snapshot.Snapshot) map[string]bool {
	changed, before := map[string]bool{}, f.snapshot
	f.snapshot, f.tariff = s, billing.NewTariff(s)

	markNode := func(n *snapshot.Node) { changed[n.Name] = true }
	snapshot.Diff(before.Nodes, s.Nodes, func(n *snapshot.Node) string { return n.Name }, markNode, markNode)
	snapshot.Diff(before.Gangs, s.Gangs, gangID, func(g *snapshot.Gang) { delete(f.rayClusters, g.Ray.Cluster.UID) }, func(g *snapshot.Gang) {
		if g.Ray.Cluster.UID != "" {
			f.rayClusters[g.Ray.Cluster.UID] = ownerOfGang(g)
		}
		for _, p := range g.Members {
			if p.Node != "" {
				changed[p.Node] = true
			}
		}
	})

	if f.updateGroups() || !slices.EqualFunc(before.Queues, s.Queues, chargeAlike) {
		for name := range f.machines {
			changed[name] = true
		}
	}
	old := f.notes
	f.notes = f.takeNotes()
	for _, notes := range []map[string]note{old, f.notes} {
		for name := range notes {
			if old[name] != f.notes[name] {
				changed[name] = true
			}
		}
	}
	for name, due := range f.due {
		if changed[name] || !s.Now.Before(due) {
			changed[name] = true
			delete(f.due, name)
		}
	}
	return changed
}

// chargeAlike reports whether two versions of a queue lead to the same shares. A queue says which namespaces may be charged to it and
// its descendants, and how long their GPUs may be idle. Other changes, such as a new quota, are not worth dividing all machines again.
func chargeAlike(a, b *snapshot.Queue) bool {
	return a == b || a.Name == b.Name && a.Parent == b.Parent && a.IdlePolicy == b.IdlePolicy &&
		(a.Namespaces == nil) == (b.Namespaces == nil) && slices.Equal(a.Namespaces, b.Namespaces)
}

// isBefore reports whether a time is still to come. If so, the machine is divided again when it has come.
func (f *fleet) isBefore(m *machine, t time.Time) bool {
	if !f.snapshot.Now.Before(t) {
		return false
	}
	f.due[m.name] = earlier(cmp.Or(f.due[m.name], t), t)
	return true
}

func gangID(g *snapshot.Gang) snapshot.GangID { return g.ID }

// updateGroups reports whether the price or the size of any node group has changed.
func (f *fleet) updateGroups() (changed bool) {
	old, oldPrices := f.groups, f.groupPrices
	f.groupPrices = make(map[string]price, len(old))
	f.groups = make(map[string]*snapshot.NodeGroup, len(old))
	for _, g := range f.snapshot.NodeGroups {
		if g.ObservationError != "" && old[g.Name] != nil {
			g = old[g.Name]
		}
		f.groups[g.Name], f.groupPrices[g.Name] = g, f.priceOfGroup(g)
		changed = changed || old[g.Name] == nil || f.rateOfGroup(g) != f.rateOfGroup(old[g.Name]) || f.groupPrices[g.Name] != oldPrices[g.Name] ||
			!slices.EqualFunc(g.Zones, old[g.Name].Zones, func(a, b snapshot.GroupZone) bool { return a.Price == b.Price })
	}
	return changed
}

func (f *fleet) takeNotes() map[string]note {
	notes, requests := map[string]note{}, f.requestsByInstance()
	for _, listed := range f.snapshot.NodeGroups {
		// While the cloud cannot be read, nodes do not know their group, but they are still billed.
		g := f.groups[listed.Name]
		isOutdated, fixed := g != listed, f.tariff.FixedNodes(g)
		for k := range g.Instances {
			i := &g.Instances[k]
			isOrdinary := i.Node != "" && !i.IsGoing() && requests[i.ID] == nil && f.keptFor[i.Node] == "" && !fixed[i.Node]
			if i.NotLaunched || isOrdinary && !isOutdated || isOutdated && i.Node != "" && f.snapshot.Node(i.Node) == nil {
				continue
			}
			notes[machineName(i)] = f.noteOf(g, i, requests[i.ID])
		}
	}
	return notes
}

func (f *fleet) requestsByInstance() map[string]*snapshot.CapacityRequest {
	requests := map[string]*snapshot.CapacityRequest{}
	for _, r := range f.snapshot.CapacityRequests {
		for _, nodes := range r.Nodes {
			for _, id := range nodes.Instances {
				requests[id] = r
			}
		}
	}
	return requests
}

// noteOf returns the note for an instance. Its open request may be nil.
func (f *fleet) noteOf(g *snapshot.NodeGroup, i *snapshot.Instance, r *snapshot.CapacityRequest) note {
	n := note{group: g.Name, zone: i.Zone, isTerminating: i.State == snapshot.InstanceTerminating, isReleased: i.State == snapshot.InstanceReleasing}
	n.keptFor, n.isFixed = f.keptFor[i.Node], f.tariff.FixedNodes(g)[i.Node]
	n.isReleased = n.isReleased || (i.State == snapshot.InstanceDraining && i.Node == "")
	if i.Node == "" || n.isReleased {
		n.buyer.Queue = i.Queue
	}
	if r != nil {
		n.isAwaited, n.buyer.Queue = true, r.Queue
		if buyer := f.snapshot.Gang(r.Owner()); buyer != nil {
			n.buyer, n.gang = ownerOfGang(buyer), buyer.ID
		}
	}
	return n
}

// machineName returns the name of an instance's node, or else a name that no node can have.
func machineName(i *snapshot.Instance) string {
	if i.Node != "" {
		return i.Node
	}
	return "/" + i.ID
}

// isBilled reports whether a machine exists. The cloud stops billing as soon as an instance begins to terminate.
func (f *fleet) isBilled(name string) bool {
	note, isListed := f.notes[name]
	return !note.isTerminating && (isListed || f.snapshot.Node(name) != nil)
}

// groupOf returns nil for a node that capmgr did not buy.
func (f *fleet) groupOf(m *machine) *snapshot.NodeGroup {
	if note, found := f.notes[m.name]; found {
		return f.groups[note.group]
	}
	return f.groups[m.node.Group]
}

func (f *fleet) billOf(m *machine) billing.Bill {
	bill := f.tariff.BillIn(f.groupOf(m), m.node)
	bill.Hourly = f.priceOf(m).hourly
	return bill
}

func (f *fleet) rateOfGroup(g *snapshot.NodeGroup) rate { return rate(f.tariff.BillIn(g, nil).Rate) }
