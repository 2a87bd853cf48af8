package limits

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// User is a gang that uses part of a limit on purchases.
type User struct {
	// Gang is formatted by snapshot.ObjectRef.String. It is empty for nodes that no gang uses.
	Gang string
	// Used is in the same unit as Exceeded.Used.
	Used int64
}

// Users returns the gangs that use a limit, starting with the largest user. It reads all nodes, and is only meant for statuses. The
// purchases of the current decision are not included.
func (l *Account) Users(e *Exceeded) []User {
	u := limitUsers{Account: l, limit: e, used: map[*snapshot.Gang]int64{}}
	byName := map[string]int64{}
	if e.Kind.Unit() == NodesPerHour {
		for _, p := range l.snapshot.RecentPurchases {
			if l.snapshot.Now.Sub(p.At) < snapshot.PurchaseWindow && u.concerns(p.Queue) {
				byName[p.Gang] += int64(p.Nodes)
			}
		}
	} else {
		u.addNodes()
	}
	for g, used := range u.used {
		switch {
		case used == 0:
		case g == nil:
			byName[""] += used
		case used*10 >= e.Used: // A status does not name smaller users, because there may be thousands of them.
			byName[g.Ref().String()] += used
		}
	}
	users := make([]User, 0, len(byName))
	for gang, used := range byName {
		users = append(users, User{gang, used})
	}
	slices.SortFunc(users, func(a, b User) int {
		return cmp.Or(cmp.Compare(b.Used, a.Used), cmp.Compare(a.Gang, b.Gang))
	})
	return users
}

// limitUsers adds up how much of one limit each gang uses. It has to follow the rules of NewAccount.
type limitUsers struct {
	*Account
	limit *Exceeded
	used  map[*snapshot.Gang]int64
}

// concerns reports whether a queue's usage counts against the limit. All queues count against a limit of the cluster.
func (u *limitUsers) concerns(queue string) bool {
	return u.limit.Queue == "" || slices.Contains(u.pathOf(queue), u.limit.Queue)
}

// addNodes attributes all nodes to their users. A requested node counts for the gang that requested it, and any other node counts for the
// gangs that run on it. An idle node counts for no gang. As in addUnused, it does not count for a queue if it is reserved, or if
// pods of other schedulers have taken it.
func (u *limitUsers) addNodes() {
	requested, idle := map[string]bool{}, map[string]bool{} // The keys are instance IDs.
	for _, b := range u.snapshot.CapacityRequests {
		for _, part := range b.Nodes {
			for _, id := range part.Instances {
				requested[id] = true
			}
			if g := u.snapshot.NodeGroup(part.Group); g != nil && u.concerns(chargedQueue(u.snapshot, b)) {
				reserved := reservedOf(g, part)
				u.add(u.snapshot.Gang(b.Owner()), g, part.Count-reserved)
				u.add(u.snapshot.Gang(b.Owner()), WithoutPrice(g), reserved)
			}
		}
	}
	// If one node is less than a twentieth of the usage, a gang on a single node is too small to be named, unless it has also requested
	// nodes. Skipping such gangs saves time in large clusters.
	skipsWhole := len(u.used) == 0 && !slices.ContainsFunc(u.snapshot.NodeGroups, func(g *snapshot.NodeGroup) bool {
		return g.Template == nil || u.amount(g, 1)*20 >= u.limit.Used
	})
	for _, all := range u.allOccupants() {
		if all.whole && skipsWhole {
			continue
		}
		switch n, g := all.node, u.snapshot.NodeGroup(all.node.Group); {
		case g == nil, requested[n.InstanceID]:
		case len(all.gangs) == 0:
			idle[n.InstanceID] = !all.unmanaged || u.limit.Queue == ""
		default:
			u.addPods(all.gangs, g)
		}
	}
	for _, g := range u.snapshot.NodeGroups {
		for _, i := range g.Instances {
			unused := !requested[i.ID] && (i.Node == "" || idle[i.ID]) && (!i.Reserved || u.limit.Queue == "")
			if unused && i.State != snapshot.InstanceTerminating && u.concerns(i.Queue) {
				u.add(nil, ChargedAs(g, i.ID), 1)
			}
		}
	}
}

// addPods attributes a node to the gangs that run on it. For limits on the number of nodes, each gang counts with the whole node.
func (u *limitUsers) addPods(gangs []occupant, g *snapshot.NodeGroup) {
	for _, o := range gangs {
		used := u.measure(g, o.pays.withNode())
		small := o.whole && used*10 < u.limit.Used && u.used[o.gang] == 0 // Users would leave it out.
		if !small && u.concerns(o.gang.Queue) {
			u.used[o.gang] += used
		}
	}
}

// add adds whole nodes of a group to a gang.
func (u *limitUsers) add(gang *snapshot.Gang, g *snapshot.NodeGroup, count int) {
	u.used[gang] += u.amount(g, count)
}

// amount returns what whole nodes of a group use of the limit.
func (u *limitUsers) amount(g *snapshot.NodeGroup, count int) int64 {
	return u.measure(g, amountOfNodes(g, count))
}

// measure returns how much of the limit an amount in a node group uses.
func (u *limitUsers) measure(g *snapshot.NodeGroup, a amount) int64 {
	if u.limit.Kind.IsPerGroup() && g.Name != u.limit.Group.Name {
		return 0
	}
	return u.limit.Kind.measure(a)
}
