package reference

import (
	"slices"
	"strings"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// usedAmount matches how much of a limit is used, and by whom. Only CPUs have a unit there.
const usedAmount = `(\d+(?:\.\d+)?m?)(?: CPUs?)?<users>`

// queuePhrases are the phrases that say what a queue may use, which gangs use it, and which gang comes first.
var queuePhrases = []phrase{
	newPhrase("a limit", `queue <name> is limited to <amount>`, func(s statement) {
		isOneOf(s, 2, s.allowed(s.words[1], limitOf, s.words[3]))
	}),
	newPhrase("a quota", `at most the quota of queue <name>, which is <amount>`, func(s statement) {
		isOneOf(s, 2, s.allowed(s.words[1], quotaOf, s.words[3]))
	}),
	newPhrase("the use of a limit", `queue <name> is limited to <amount> and already uses `+usedAmount, func(s statement) {
		s.checkUse(4, s.words[3], s.words[5], func(g *gang) bool { return s.isBelow(g, s.words[1]) })
	}),
	newPhrase("the use of a quota", `the quota of queue <name>, which is <amount>, and already use `+usedAmount, func(s statement) {
		s.checkUse(4, s.words[3], s.words[5], func(g *gang) bool { return !g.preemptible && s.isBelow(g, s.words[1]) })
	}),
	newPhrase("the place in the queue", "("+strings.Join(places, "|")+") in queue", checkPlace),
}

// allowed returns the limit or the quota of a queue in GPUs or CPUs.
func (c *cluster) allowed(queue string, bound func(queuev2.QueueResource) float64, unit string) float64 {
	path := c.path(queue)
	switch {
	case len(path) == 0 || path[0].Spec.Resources == nil:
		return 0
	case unit == "GPU":
		return bound(path[0].Spec.Resources.GPU)
	}
	return bound(path[0].Spec.Resources.CPU) / 1000
}

func (c *cluster) isBelow(g *gang, queue string) bool {
	return slices.ContainsFunc(c.path(g.queue), func(q *queuev2.Queue) bool { return q.Name == queue })
}

var userOfLimit = newPhrase("", `<amount> for (this workload|[\w/-]+)`, nil).pattern

// checkUse checks submatch k, which states the total usage of some gangs. It also checks the list that names the largest of these gangs.
func (s statement) checkUse(k int, unit, users string, counts func(*gang) bool) {
	least, most := 0.0, s.terminating.in(unit)
	for _, g := range s.gangs {
		if counts(g) {
			low, high := s.useOf(g)
			least, most = least+low.in(unit), most+high.in(unit)
		}
	}
	isBetween(s, k, least, most)
	for _, s.words = range userOfLimit.FindAllStringSubmatch(users, -1) {
		for _, g := range s.gangs {
			if s.words[3] == "this workload" && g == s.gang || s.words[3] == strings.ToLower(g.kind)+"/"+g.namespace+"/"+g.name {
				low, high := s.useOf(g)
				isBetween(s, 1, low.in(unit), high.in(unit)+s.terminating.in(unit))
			}
		}
	}
}

// useOf returns a lower and an upper bound for a gang's usage, which changes during the decision.
func (d *decision) useOf(g *gang) (least, most amount) {
	least, most = sum(without(g.running(), d.leaving)), sum(d.scheduled(g.roles))
	// A gang that is only waiting for terminating pods to free up the limit already counts against that limit.
	status := g.statusIn(d.plan)
	awaitsLimit := status != nil && status.Reason == plan.WaitingForQuota && d.terminating != amount{}
	if slices.Contains(d.restarting, g) {
		return least, sum(g.running()).plus(sum(g.wanted())) // The pods that will replace it are counted.
	}
	if !d.isHolding(g) && !awaitsLimit {
		return least, most
	}
	isComing := slices.ContainsFunc(d.nodes, func(n *node) bool { return n.booting || !n.usable }) || d.terminating != amount{} ||
		len(d.plan.Steps) > 0 || slices.ContainsFunc(g.roles, func(r *role) bool { return len(r.absent) > 0 })
	if isComing || len(g.missing()) > 0 {
		most = sum(g.running()).plus(sum(g.wanted()))
	}
	return least, most
}

var places = []string{"second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth", "tenth"}

// checkPlace checks that a gang's position is consistent with the priorities of the gangs that wait in its queue, and that no other gang is
// told the same position.
func checkPlace(s statement) {
	place := 2 + slices.Index(places, s.words[1])
	ahead, mayBeAhead := 0, 0
	for _, g := range s.gangs {
		status := g.statusIn(s.plan)
		if g == s.gang || g.queue != s.gang.queue || status == nil || status.Reason == plan.Running {
			continue
		}
		text := status.NextAction.String()
		if strings.Contains(text, s.words[0]) {
			s.isWrong("%s has the same place", g)
		}
		if g.priority > s.gang.priority && s.phrase.pattern.MatchString(text) {
			ahead++
		}
		if g.priority >= s.gang.priority {
			mayBeAhead++
		}
	}
	if place <= ahead || place > mayBeAhead+1 {
		s.isWrong("between %d and %d gangs are ahead of it", ahead, mayBeAhead)
	}
}
