package explain

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// maxUsers is how many users of a queue a status names.
const maxUsers = 3

// user is a gang with what it uses of one resource.
type user struct {
	gang *gang.Info
	used int64
}

// largestUsers has the gangs that use most of each resource of a queue and its descendants, the largest first.
type largestUsers [snapshot.NumDimensions][]user

func (l *largestUsers) add(g *gang.Info, used snapshot.Resources) {
	for d := range snapshot.NumDimensions {
		u := user{g, d.Of(used)}
		if u.used <= 0 || len(l[d]) == maxUsers && u.used < l[d][maxUsers-1].used {
			continue
		}
		at, _ := slices.BinarySearchFunc(l[d], u, func(a, b user) int {
			return cmp.Or(cmp.Compare(b.used, a.used), cmp.Compare(a.gang.ID, b.gang.ID))
		})
		if at < maxUsers {
			l[d] = slices.Insert(l[d][:min(len(l[d]), maxUsers-1)], at, u)
		}
	}
}

// usersOf returns the largest users of a queue. They are determined when the first status needs them.
func (x *Explainer) usersOf(q *queue.Queue) *largestUsers {
	if known := x.users[q]; known != nil {
		return known
	}
	users := &largestUsers{}
	for below := []*queue.Queue{q}; len(below) > 0; below = append(below[1:], below[0].Children...) {
		for g := range below[0].Gangs {
			users.add(g, x.usedBy(g))
		}
	}
	if x.users == nil {
		x.users = map[*queue.Queue]*largestUsers{}
	}
	x.users[q] = users
	return users
}

// usedBy returns what a gang uses of its queue's limit when the decision is carried out, with capacity that is held for
// it.
func (x *Explainer) usedBy(g *gang.Info) snapshot.Resources {
	used := g.Allocated
	if g.Settled && x.Victims.Evicted == 0 {
		return used
	}
	if x.Victims.OfGang[g.ID] > 0 {
		for _, p := range g.Running {
			if x.Victims.IsEvicted(p) {
				used = used.Sub(p.Request)
			}
		}
	}
	o := x.Outcomes[g]
	if o == nil {
		return used
	}
	if o.Result.Holds {
		used = used.Add(g.MissingRequest)
	}
	return used.Add(o.Grown)
}

// usersText names the largest users of a limit: " (raycluster/ml/train: 3, pod/ml/test: 1; same priority)". Small ones
// are left out: they come and go, and the text would change each time.
func (x *Explainer) usersText(l *queue.Exceeded, g *gang.Info) message.Text {
	var uses, protections []message.Text
	for _, u := range x.usersOf(l.Queue)[l.Resource] {
		if u.used*10 < l.Used || l.Quota && !u.gang.NonPreemptible { // the quota limits non-preemptible work only
			continue
		}
		name := message.Plain("itself")
		if u.gang != g {
			name = u.gang.Ref().Mention()
		}
		uses = append(uses, useText(name, l.Resource, u.used))
		var p message.Text
		if u.gang.Queue == g.Queue || u.gang.NonPreemptible {
			p = x.protectionFrom(u.gang, g, l.Resource)
		}
		if !l.Quota && !slices.ContainsFunc(protections, p.Equal) {
			protections = append(protections, p)
		}
	}
	switch {
	case len(uses) == 0:
		return message.Text{}
	case len(protections) == 1 && !protections[0].IsZero():
		return message.Format(" (%s; %s)", message.Join(", ", uses...), protections[0])
	}
	return message.Format(" (%s)", message.Join(", ", uses...))
}

// useText says how much of a resource a workload uses. After a placeholder, a bare number would read like a count of
// workloads, so it gets its unit.
func useText(name message.Text, d snapshot.Dimension, used int64) message.Text {
	return message.Format("%s: %s", name, d.FormatAmount(used)).Or(message.Format("%s: %s", name, d.Format(used)))
}

// limitKey identifies a limit on purchases.
type limitKey struct {
	kind  scaling.LimitKind
	queue string
	group string // "" if the limit is not for a node group
}

func limitKeyOf(l *scaling.ExceededLimit) limitKey {
	key := limitKey{kind: l.Kind, queue: l.Queue}
	if l.Kind == scaling.MaxNodesOfGroup || l.Kind == scaling.MaxNodesOfQueue {
		key.group = l.Group.Name
	}
	return key
}

// purchaseUsersText names who uses up a limit on purchases: " (raycluster/ml/train: 3, unused: 1)".
func (x *Explainer) purchaseUsersText(l *scaling.ExceededLimit) message.Text {
	if l.Used == 0 || l.Kind == scaling.NotConfigured {
		return message.Text{}
	}
	key := limitKeyOf(l)
	if _, known := x.limitUsers[key]; !known {
		x.limitUsers[key] = x.Market.Limits.Users(l)
	}
	var uses []message.Text
	for _, u := range x.limitUsers[key] {
		if len(uses) == maxUsers || u.Used*10 < l.Used { // see usersText
			break
		}
		switch name := x.buyerName(u.Gang, l.Kind); l.Kind {
		case scaling.MaxHourlyCost: // What another team pays is hidden with its name.
			uses = append(uses, message.Format("%s: %s/h", name, snapshot.Dollars(u.Used)).Or(name))
		case scaling.MaxGPUsOfQueue:
			uses = append(uses, useText(name, snapshot.GPU, u.Used))
		default:
			uses = append(uses, message.Format("%s: %d", name, u.Used).Or(message.Format("%s: %s", name, plan.Count(int(u.Used), "node"))))
		}
	}
	if len(uses) == 0 {
		return message.Text{}
	}
	return message.Format(" (%s)", message.Join(", ", uses...))
}

// buyerName names what nodes were bought for.
func (x *Explainer) buyerName(key string, kind scaling.LimitKind) message.Text {
	o, _ := snapshot.ParseObjectRef(key)
	switch owner := x.Snapshot.WarmOwner(o); {
	case key == "" && kind == scaling.MaxNewNodesPerHour:
		return message.Plain("kept free")
	case key == "":
		return message.Plain("unused")
	case !owner.IsZero():
		return owner
	}
	return snapshot.Mention(key)
}
