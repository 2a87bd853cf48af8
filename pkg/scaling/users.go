package scaling

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/snapshot"
)

// User is a gang that uses up a limit on purchases.
type User struct {
	Gang string // as snapshot.ObjectRef.String prints it; "" for nodes that no gang uses
	Used int64  // in the unit of ExceededLimit.Used
}

// Users returns who uses a limit, the largest users first. It is for statuses, and reads all nodes. What the decision itself
// buys is not included.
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
		if g == nil {
			byName[""] += used
		} else if used*10 >= e.Used { // a status does not name smaller users, of which there may be thousands
			byName[g.Ref().String()] += used
		}
	}
	users := make([]User, 0, len(byName))
	for gang, used := range byName {
		users = append(users, User{gang, used})
	}
	slices.SortFunc(users, func(a, b User) int { return cmp.Or(cmp.Compare(b.Used, a.Used), cmp.Compare(a.Gang, b.Gang)) })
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

// addNodes adds requested nodes to the gang that they are for, others to the gangs that run there, and idle ones to none.
func (u *limitUsers) addNodes() {
	counted := make(map[string]bool, len(u.snapshot.Nodes)) // by instance
	for _, b := range u.snapshot.CapacityRequests {
		for _, part := range b.Nodes {
			for _, id := range part.Instances {
				counted[id] = true
			}
			if g := u.snapshot.NodeGroup(part.Group); g != nil && u.concerns(chargedQueue(u.snapshot, b)) {
				reserved := reservedOf(g, part)
				u.add(u.snapshot.Gang(b.Owner()), g, part.Count-reserved)
				u.add(u.snapshot.Gang(b.Owner()), withoutPrice(g), reserved)
			}
		}
	}
	for _, n := range u.snapshot.Nodes {
		if g := u.snapshot.NodeGroup(n.Group); g != nil && !counted[n.InstanceID] {
			counted[n.InstanceID] = u.addPods(n, chargedAs(g, n.InstanceID))
		}
	}
	for _, g := range u.snapshot.NodeGroups {
		for _, i := range g.Instances {
			if !counted[i.ID] && i.State != snapshot.InstanceTerminating && u.concerns(i.Queue) {
				u.add(nil, chargedAs(g, i.ID), 1)
			}
		}
	}
}

// addPods adds the pods of a node, and the node once to every gang. It returns whether any gang uses the node.
func (u *limitUsers) addPods(n *snapshot.Node, g *snapshot.NodeGroup) (used bool) {
	gangs := u.occupancy.of(u.snapshot, n).gangs
	for _, o := range gangs {
		switch {
		case !u.concerns(o.queue):
		case u.limit.Kind == MaxGPUsOfQueue:
			u.used[o.gang] += o.milliGPU
		case u.limit.Kind == MaxHourlyCost:
			u.used[o.gang] += int64(g.Price) * o.share / 1000
		default:
			u.add(o.gang, g, 1)
		}
	}
	return len(gangs) > 0
}

// add adds whole nodes of a group to a gang.
func (u *limitUsers) add(gang *snapshot.Gang, g *snapshot.NodeGroup, count int) {
	switch u.limit.Kind {
	case MaxNodesOfGroup, MaxNodesOfQueue:
		if g.Name == u.limit.Group.Name {
			u.used[gang] += int64(count)
		}
	case MaxHourlyCost:
		u.used[gang] += int64(g.Price) * int64(count)
	case MaxGPUsOfQueue:
		if g.Template != nil {
			u.used[gang] += g.Template.Allocatable.MilliGPU * int64(count)
		}
	default:
		u.used[gang] += int64(count)
	}
}
