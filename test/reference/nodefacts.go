package reference

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// nodePhrases are the phrases about nodes, purchases and scaling limits.
var nodePhrases = []phrase{
	newPhrase("the size of a node group", `node group <name> may have at most <n> nodes?(?: and already has <n><users>)?`, func(s statement) {
		g := s.world.Groups[s.words[1]]
		least, most := s.total(oneNode, g)
		isOneOf(s, 2, s.maxNodes(g), s.configuredMax(g))
		isUseBetween(s, 3, least, most)
		for _, s.words = range userOfNodes.FindAllStringSubmatch(s.words[4], -1) {
			isBetween(s, 1, 1, most)
		}
	}),
	newPhrase("the size of the cluster", `the cluster may have at most <n> purchased nodes?(?: and already has <n>)?`, func(s statement) {
		least, most := s.total(oneNode, s.groups()...)
		isOneOf(s, 1, *s.world.Config.Limits.MaxNodes)
		isUseBetween(s, 2, least, most)
	}),
	newPhrase("the cost of the cluster", `the cluster may spend at most \$<n>/h(?: and already spends \$<n>/h)?`, func(s statement) {
		least, most := s.total(priceOf, s.groups()...)
		for _, g := range s.groups() {
			for _, i := range g.Instances {
				if i.Reservation != "" && !i.Terminating { // It is paid for anyway.
					least -= priceOf(g)
				}
			}
		}
		isOneOf(s, 1, float64(s.world.Config.Limits.MaxHourlyCost.Micros())/1e6)
		isUseBetween(s, 2, least, most)
	}),
	newPhrase("the purchased GPUs", `queue <name> may use at most <n> GPUs? of purchased nodes(?: and already uses <n>)?`, func(s statement) {
		_, most := s.total(gpusOf, s.groups()...)
		isUseBetween(s, 3, s.purchasedGPUs(s.words[1]), most)
		var limits []int32
		for _, l := range s.scalingLimits(s.gang) {
			if l.MaxGPUs != nil {
				limits = append(limits, *l.MaxGPUs)
			}
		}
		isOneOf(s, 2, limits...)
	}),
	newPhrase("the GPUs of a node group", `<name> \(<n> GPUs?\)(?:,| cannot help)`, func(s statement) {
		if g := s.world.Groups[s.words[1]]; g != nil {
			isOneOf(s, 2, gpusOf(g))
		}
	}),
	newPhrase("the GPUs of a node", `the largest node, <name>, has only <n> GPU`, func(s statement) {
		isOneOf(s, 2, s.node(s.words[1]).capacity.in("GPU"))
	}),
	newPhrase("the nodes that are needed", `needs <n> more nodes?(?: with <n> GPUs?)?`, func(s statement) {
		isBetween(s, 1, 1, max(len(s.gang.wanted()), len(s.gang.minimum())))
		var gpus []float64
		for _, g := range s.groups() {
			gpus = append(gpus, gpusOf(g))
		}
		isOneOf(s, 2, gpus...)
	}),
	newPhrase("the free GPUs of a node", `the best node, <name>, has only <n> GPUs? (free|left)`, checkFree),
	newPhrase("the nodes with an obstacle", `<n> nodes? (?:has|have|cannot|is ruled|are ruled) `, func(s statement) {
		isBetween(s, 1, 1, len(s.nodes))
	}),
	newPhrase("the GPUs that may exist", `all nodes that may exist have only <n>`, checkMostGPUs),
	newPhrase("the usable nodes", `<n> of <n> nodes are usable`, checkUsable),
	newPhrase("a purchase", `is buying (.*?) for \$<n>/h`, checkBuying),
}

var userOfNodes = newPhrase("", `<n> nodes? for `, nil).pattern

// isUseBetween is like isBetween for the use of a limit, which a status may leave out.
func isUseBetween(s statement, k int, least, most float64) {
	if s.words[k] != "" {
		isBetween(s, k, least, most)
	}
}

func oneNode(*simulate.Group) float64   { return 1 }
func gpusOf(g *simulate.Group) float64  { return float64(g.Shape.GPUs) }
func priceOf(g *simulate.Group) float64 { return g.PricePerHour }

// total adds up a value over the nodes of some groups. The sum changes during the decision, so it returns a lower and an upper bound.
func (d *decision) total(of func(*simulate.Group) float64, groups ...*simulate.Group) (least, most float64) {
	for _, g := range groups {
		for _, i := range g.Instances {
			if most += of(g); !i.Terminating {
				least += of(g)
			}
		}
		most += float64(d.ordered(g)) * of(g)
	}
	return least, most
}

// ordered returns how many nodes of a group the plan may be buying, plus the nodes that were requested earlier but not launched yet.
func (d *decision) ordered(g *simulate.Group) (nodes int) {
	for _, status := range d.plan.Statuses {
		isMade := slices.ContainsFunc(d.plan.Steps, func(step plan.Step) bool {
			r, _ := step.(plan.CreateCapacityRequest)
			return r.Gang == status.Gang
		})
		for _, words := range purchasePart.FindAllStringSubmatch(status.Paragraph().String(), -1) {
			if words[2] == g.Name && !isMade { // The purchase waits for the result of another one.
				nodes += number(words[1], 0)
			}
		}
	}
	for _, step := range d.plan.Steps {
		if r, is := step.(plan.CreateCapacityRequest); is {
			for _, part := range r.Purchases {
				if part.Group == g.Name {
					nodes += part.Count
				}
			}
		}
	}
	for _, r := range d.world.OpenRequests() {
		for _, part := range r.Spec.Nodes {
			if part.NodeGroup == g.Name {
				nodes += int(part.Count)
			}
		}
		for _, i := range g.Instances {
			if i.CapacityRequest == r.Namespace+"/"+r.Name {
				nodes--
			}
		}
	}
	return nodes
}

// purchasedGPUs returns how many GPUs a queue's pods use on the nodes of node groups, not counting pods that are being evicted.
func (d *decision) purchasedGPUs(queue string) (gpus float64) {
	for _, p := range without(d.running, d.leaving) {
		if p.role != nil && p.node.group != nil && d.isBelow(p.role.gang, queue) {
			gpus += p.needs.in("GPU")
		}
	}
	return gpus
}

func checkFree(s statement) {
	n := s.node(s.words[1])
	most := n.capacity.in("GPU") - sum(slices.DeleteFunc(without(s.running, s.leaving), func(p *pod) bool { return p.node != n })).in("GPU")
	least := most - s.terminating.in("GPU")
	for _, g := range s.gangs {
		low, high := s.useOf(g)
		least -= high.in("GPU") - low.in("GPU")
	}
	if s.words[3] == "left" { // The gang's pods that do fit have taken some of the GPUs.
		least = 0
	}
	isBetween(s, 2, least, most)
}

func checkMostGPUs(s statement) {
	var gpus float64
	for _, g := range s.groups() {
		gpus += gpusOf(g) * float64(max(s.configuredMax(g), len(g.Instances)))
	}
	for _, n := range s.nodes {
		if n.group == nil {
			gpus += n.capacity.in("GPU")
		}
	}
	isOneOf(s, 1, gpus)
}

// checkUsable checks the numbers of usable and requested nodes against a gang's open requests. The status of a running gang may leave out
// requests that are complete, because its next pod is waiting for the other requests.
func checkUsable(s statement) {
	usable, requested, complete := 0, 0, 0
	for _, r := range s.world.OpenRequests() {
		if r.Namespace != s.gang.namespace || r.Spec.Gang.Kind != s.gang.kind || r.Spec.Gang.Name != s.gang.name || s.fails(r.Name) {
			continue
		}
		wants, has := 0, 0
		for _, part := range r.Spec.Nodes {
			wants += int(part.Count)
		}
		for _, n := range s.nodes {
			if n.instance != nil && n.instance.CapacityRequest == r.Namespace+"/"+r.Name && n.usable && !n.booting {
				has++
			}
		}
		if usable, requested = usable+has, requested+wants; has == wants && s.status.Reason == plan.Running {
			complete += has
		}
	}
	isBetween(s, 1, usable-complete, usable)
	isOneOf(s, 2, requested-usable+int(s.number(1)))
}

// fails reports whether the plan gives up a request, whose nodes the gang then no longer waits for.
func (d *decision) fails(request string) bool {
	return slices.ContainsFunc(d.plan.Steps, func(step plan.Step) bool {
		update, is := step.(plan.UpdateCapacityRequest)
		return is && update.Request == request && update.State == plan.RequestFailed
	})
}

var purchasePart = newPhrase("", `<n> x <name>`, nil).pattern

// checkBuying compares the nodes in a status with the nodes that the plan requests. They may differ if the purchase is waiting for the
// result of another purchase.
func checkBuying(s statement) {
	stated, price, reserved := map[string]int{}, 0.0, 0.0
	for _, words := range purchasePart.FindAllStringSubmatch(s.words[1], -1) {
		g, nodes := s.world.Groups[words[2]], number(words[1], 0)
		stated[g.Name] += nodes
		if price += float64(nodes) * g.PricePerHour; len(g.Reservations) > 0 {
			reserved += float64(nodes) * g.PricePerHour
		}
	}
	isBetween(s, 2, price-reserved, price)
	requested := map[string]int{}
	for _, step := range s.plan.Steps {
		if r, _ := step.(plan.CreateCapacityRequest); s.gang.is(r.Gang) {
			for _, part := range r.Purchases {
				requested[part.Group] += part.Count
			}
		}
	}
	if !maps.Equal(stated, requested) && !s.status.Provisional {
		s.isWrong("the plan buys %v", requested)
	}
}
