package explain

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/gang"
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
	for k := range o.Units {
		used = used.Add(gang.Sum(g.Elastic[k].Pods))
	}
	return used
}

// usersText names the largest users of a limit: " (raycluster/ml/train: 3, pod/ml/test: 1; same priority)". Small ones
// are left out: they come and go, and the text would change each time.
func (x *Explainer) usersText(l *queue.Exceeded, g *gang.Info) string {
	var names, protections []string
	for _, u := range x.usersOf(l.Queue)[l.Resource] {
		if u.used*10 < l.Used || l.Quota && !u.gang.NonPreemptible { // the quota limits non-preemptible work only
			continue
		}
		name := "itself"
		if u.gang != g {
			name = x.name(u.gang)
		}
		names = append(names, name+": "+l.Resource.FormatAmount(u.used))
		p := ""
		if u.gang.Queue == g.Queue || u.gang.NonPreemptible {
			p = x.protectionFrom(u.gang, g, l.Resource)
		}
		if !l.Quota && !slices.Contains(protections, p) {
			protections = append(protections, p)
		}
	}
	if len(names) == 0 {
		return ""
	}
	text := strings.Join(names, ", ")
	if len(protections) == 1 && protections[0] != "" {
		text += "; " + protections[0]
	}
	return " (" + text + ")"
}

// limitKey identifies a limit on purchases.
type limitKey struct {
	kind  scaling.LimitKind
	queue string
	group string // "" if the limit is not for a node group
}

// purchaseUsersText names who uses up a limit on purchases: " (raycluster/ml/train: 3, unused: 1)".
func (x *Explainer) purchaseUsersText(l *scaling.ExceededLimit) string {
	if l.Used == 0 || l.Kind == scaling.NotConfigured {
		return ""
	}
	key := limitKey{kind: l.Kind, queue: l.Queue}
	if l.Kind == scaling.MaxNodesOfGroup || l.Kind == scaling.MaxNodesOfQueue {
		key.group = l.Group.Name
	}
	if _, known := x.limitUsers[key]; !known {
		x.limitUsers[key] = x.Market.Limits.Users(l)
	}
	var names []string
	withoutGang := "unused"
	if l.Kind == scaling.MaxNewNodesPerHour {
		withoutGang = "kept free"
	}
	for _, u := range x.limitUsers[key] {
		if len(names) == maxUsers || u.Used*10 < l.Used { // see usersText
			break
		}
		names = append(names, cmp.Or(x.refer(u.Gang), withoutGang)+": "+usedText(l.Kind, u.Used))
	}
	if len(names) == 0 {
		return ""
	}
	return " (" + strings.Join(names, ", ") + ")"
}

func usedText(kind scaling.LimitKind, used int64) string {
	switch kind {
	case scaling.MaxHourlyCost:
		return snapshot.Dollars(used).String() + "/h"
	case scaling.MaxGPUsOfQueue:
		return snapshot.FormatMilli(used)
	}
	return strconv.FormatInt(used, 10)
}
