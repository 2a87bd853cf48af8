package scaling

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// User is a gang that uses up a limit on purchases.
type User struct {
	Gang string // as snapshot.ObjectRef.String prints it; "" for nodes that no gang uses
	Used int64  // in the unit of ExceededLimit.Used
}

// Users returns who uses a limit, the largest users first. It is for statuses, and reads all nodes. What the decision
// itself buys is not included.
func (l *Limits) Users(e *ExceededLimit) []User {
	u := limitUsers{Limits: l, limit: e, used: map[*snapshot.Gang]int64{}}
	byName := map[string]int64{}
	if e.Kind == MaxNewNodesPerHour {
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
		case used*10 >= e.Used: // a status does not name smaller users, because there may be thousands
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

// limitUsers sums up what gangs use of one limit, by the rules of NewLimits.
type limitUsers struct {
	*Limits
	limit *ExceededLimit
	used  map[*snapshot.Gang]int64
}

// concerns reports whether the limit is for a queue: every one is for the cluster.
func (u *limitUsers) concerns(queue string) bool {
	return u.limit.Queue == "" || slices.Contains(u.pathOf(queue), u.limit.Queue)
}

// addNodes adds requested nodes to the gang that they are for, others to the gangs that run there, and idle ones to
// none.
func (u *limitUsers) addNodes() {
	requested, idle := map[string]bool{}, map[string]bool{} // by instance
	for _, b := range u.snapshot.CapacityRequests {
		for _, part := range b.Nodes {
			for _, id := range part.Instances {
				requested[id] = true
			}
			if g := u.snapshot.NodeGroup(part.Group); g != nil && u.concerns(chargedQueue(u.snapshot, b)) {
				reserved := reservedOf(g, part)
				u.add(u.snapshot.Gang(b.Owner()), g, part.Count-reserved)
				u.add(u.snapshot.Gang(b.Owner()), withoutPrice(g), reserved)
			}
		}
	}
	// A gang on one node is no large user of a limit of twenty nodes, unless it has also requested some.
	skipsWhole := len(u.used) == 0 && !slices.ContainsFunc(u.snapshot.NodeGroups, func(g *snapshot.NodeGroup) bool {
		return g.Template == nil || u.amount(g, 1)*20 >= u.limit.Used
	})
	for _, all := range u.occupancy.of(u.snapshot) {
		if all.whole && skipsWhole {
			continue
		}
		switch n, g := all.node, u.snapshot.NodeGroup(all.node.Group); {
		case g == nil, requested[n.InstanceID]:
		case len(all.gangs) == 0:
			idle[n.InstanceID] = true
		default:
			u.addPods(all.gangs, chargedAs(g, n.InstanceID))
		}
	}
	for _, g := range u.snapshot.NodeGroups {
		for _, i := range g.Instances {
			unused := !requested[i.ID] && (i.Node == "" || idle[i.ID])
			if unused && i.State != snapshot.InstanceTerminating && u.concerns(i.Queue) {
				u.add(nil, chargedAs(g, i.ID), 1)
			}
		}
	}
}

// addPods adds the pods of a node, and the node once to every gang.
func (u *limitUsers) addPods(gangs []occupant, g *snapshot.NodeGroup) {
	for _, o := range gangs {
		used := u.amount(g, 1)
		switch u.limit.Kind {
		case MaxGPUsOfQueue:
			used = o.milliGPU
		case MaxHourlyCost:
			used = int64(g.Price) * o.share / 1000
		default:
		}
		small := o.whole && used*10 < u.limit.Used && u.used[o.gang] == 0 // Users leaves it out
		if !small && u.concerns(o.queue) {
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
	switch u.limit.Kind {
	case MaxNodesOfGroup, MaxNodesOfQueue:
		if g.Name != u.limit.Group.Name {
			return 0
		}
	case MaxHourlyCost:
		return int64(g.Price) * int64(count)
	case MaxGPUsOfQueue:
		if g.Template == nil {
			return 0
		}
		return g.Template.Allocatable.MilliGPU * int64(count)
	default:
	}
	return int64(count)
}
