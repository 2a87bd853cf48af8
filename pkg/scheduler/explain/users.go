package explain

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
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
		if u.used <= 0 || (len(l[d]) == maxUsers && u.used < l[d][maxUsers-1].used) {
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

// usedBy returns how much of its queue's limit a gang uses once the decision is carried out. That includes capacity that is
// held for it.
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

// usersText names the largest users of a limit, as in "The use includes 3 GPUs for job/ml/a and 1 GPU for pod/ml/b, which have the
// same priority". Small users are left out, because they come and go, and the status would change each time.
func (x *Explainer) usersText(l *queue.Exceeded, g *gang.Info) message.Text {
	var uses []message.Text
	var protections []protection
	for _, u := range x.largestUsersOf(l) {
		if u.used*10 < l.Used || (l.Quota && !u.gang.NonPreemptible) { // The quota limits only non-preemptible work.
			continue
		}
		name, key := message.Plain("this workload"), ""
		if u.gang != g {
			name = u.gang.Ref().Mention()
			key = name.String()
		}
		amount := limitedAmount(l, plan.FactUseOfGang, key, u.used)
		if x.isOnlyPromised(u.gang) {
			uses = append(uses, message.Format("%s promised to %s", amount, name))
		} else {
			uses = append(uses, message.Format("%s for %s", amount, name))
		}
		p := unprotected
		if !l.Quota {
			p = protectionFrom(u.gang, g)
		}
		protections = append(protections, p)
	}
	if protections = slices.Compact(protections); len(protections) != 1 {
		return includesText(uses, "")
	}
	return includesText(uses, protections[0].clause(len(uses)))
}

// isOnlyPromised reports whether none of the capacity that counts for a gang is in use once the decision is carried out.
func (x *Explainer) isOnlyPromised(g *gang.Info) bool {
	o := x.Outcomes[g]
	return len(g.Running) == 0 && o != nil && len(o.Bind) == 0
}

// includesText is a sentence that lists the parts of an amount. It is empty if there are none.
func includesText(parts []message.Text, suffix string) message.Text {
	if len(parts) == 0 {
		return message.Text{}
	}
	return message.Format("The use includes %s%s", message.List(parts...), suffix)
}

// usedLimit identifies a list of users. The amount matters, because the users with a small part of it are left out.
type usedLimit struct {
	plan.ScalingLimit

	used int64
}

// purchaseUsersText names the largest users of a limit on purchases.
func (x *Explainer) purchaseUsersText(l *limits.Exceeded) message.Text {
	if l.Used == 0 || l.Allowed == 0 || l.Kind == limits.NotConfigured || l.Kind == limits.MaxMonthlyCost {
		return message.Text{}
	}
	key := usedLimit{l.ID(), l.Used}
	if _, known := x.limitUsers[key]; !known {
		x.limitUsers[key] = x.Market.Limits.Users(l)
	}
	var uses []message.Text
	for _, u := range x.limitUsers[key] {
		if len(uses) == maxUsers || u.Used*10 < l.Used { // As in usersText, small users are left out.
			break
		}
		switch name := x.buyerName(u.Gang, l.Kind); {
		case l.Kind.Unit() == limits.DollarsPerHour: // What another team pays is hidden with its name.
			if u.Used == l.Used {
				return message.Format("All of the spending is for %s", name)
			}
			uses = append(uses, message.Format("%s/h for %s", snapshot.Dollars(u.Used), name).Or(name))
		case l.Kind == limits.MaxNodesOfGroup:
			uses = append(uses, message.Format("%s for %s", countText(plan.FactNodesOfUser, l.Group.Name, int(u.Used), "node"), name))
		default:
			uses = append(uses, message.Format("%s for %s", l.Kind.Unit().Format(u.Used), name))
		}
	}
	return includesText(uses, "")
}

// buyerName names what nodes were bought for.
func (x *Explainer) buyerName(key string, kind limits.Kind) message.Text {
	o, _ := snapshot.ParseObjectRef(key)
	switch owner := x.Snapshot.WarmOwner(o); {
	case key == "" && kind == limits.MaxNewNodesPerHour:
		return message.Plain("spare capacity")
	case key == "":
		return message.Plain("unused capacity")
	case !owner.IsZero():
		return owner
	}
	return snapshot.Mention(key)
}
