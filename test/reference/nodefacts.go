package reference

import (
	"maps"
	"math"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// This file checks the facts about nodes, purchases and scaling limits.

func checkNodesOfGroup(s statement) {
	g := s.world.Groups[s.Of]
	least, most := s.total(oneNode, g)
	isOneOf(s, s.Total, s.maxNodes(g), s.configuredMax(g))
	isUseBetween(s, least, most)
}

func checkNodesOfUser(s statement) {
	_, most := s.total(oneNode, s.world.Groups[s.Of])
	isBetween(s, s.Amount, 1, most)
}

func checkNodesOfCluster(s statement) {
	least, most := s.total(oneNode, s.groups()...)
	isOneOf(s, s.Total, *s.world.Config.Limits.MaxNodes)
	isUseBetween(s, least, most)
}

func checkCostOfCluster(s statement) {
	least, most := s.total(priceOf, s.groups()...)
	for _, g := range s.groups() {
		for _, i := range g.Instances {
			if i.Reservation != "" && !i.Terminating { // It is paid for anyway.
				least -= priceOf(g)
			}
		}
	}
	isOneOf(s, s.Total, s.world.Config.Limits.MaxHourlyCost.Micros())
	isUseBetween(s, least, most)
}

func checkPurchasedGPUs(s statement) {
	_, most := s.total(gpusOf, s.groups()...)
	isUseBetween(s, s.purchasedGPUs(s.Of), most)
	var limits []int32
	for _, l := range s.scalingLimits(s.gang) {
		if l.MaxGPUs != nil {
			limits = append(limits, *l.MaxGPUs*wholeGPU)
		}
	}
	isOneOf(s, s.Total, limits...)
}

func checkGPUsOfGroup(s statement)  { isOneOf(s, s.Amount, gpusOf(s.world.Groups[s.Of])) }
func checkBlockedNodes(s statement) { isBetween(s, s.Amount, 1, len(s.nodes)) }

func checkNeededNodes(s statement) {
	isBetween(s, s.Amount, 1, max(len(s.gang.wanted()), len(s.gang.minimum())))
}

// checkSizeOfNode accepts the size with or without what the node's own pods use.
func checkSizeOfNode(s statement) {
	n := s.node(s.Of)
	own := slices.DeleteFunc(slices.Clone(s.running), func(p *pod) bool { return p.node != n || !s.world.BelongsToNode(p.object) })
	size := n.capacity.of(s.Resource)
	isOneOf(s, s.Amount, size, size-sum(own).of(s.Resource))
}

// isUseBetween is like isBetween for the use of a limit, which a status leaves out if it is 0.
func isUseBetween(s statement, least, most int64) {
	if s.Amount != 0 {
		isBetween(s, s.Amount, least, most)
	}
}

func oneNode(*simulate.Group) int64  { return 1 }
func gpusOf(g *simulate.Group) int64 { return g.Shape.GPUs * wholeGPU }

// priceOf returns the hourly price of a node in millionths of a dollar.
func priceOf(g *simulate.Group) int64 { return int64(math.Round(g.PricePerHour * 1e6)) }

// total adds up a value over the nodes of some groups. The sum changes during the decision, so it returns a lower and an upper bound.
func (d *decision) total(of func(*simulate.Group) int64, groups ...*simulate.Group) (least, most int64) {
	for _, g := range groups {
		for _, i := range g.Instances {
			if most += of(g); !i.Terminating {
				least += of(g)
			}
		}
		most += int64(d.ordered(g)) * of(g)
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
		for _, part := range factsOf(status, plan.FactBoughtNodes) {
			if part.Of == g.Name && !isMade { // The purchase waits for the result of another one.
				nodes += int(part.Amount)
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
func (d *decision) purchasedGPUs(queue string) (gpus int64) {
	for _, p := range without(d.running, d.leaving) {
		if p.role != nil && p.node.group != nil && d.isBelow(p.role.gang, queue) {
			gpus += p.needs.gpu
		}
	}
	return gpus
}

func checkFreeOnNode(s statement) {
	n := s.node(s.Of)
	most := n.capacity.of(s.Resource) - sum(slices.DeleteFunc(without(s.running, s.leaving), func(p *pod) bool { return p.node != n })).of(s.Resource)
	least := most - s.terminating.of(s.Resource)
	for _, g := range s.gangs {
		low, high := s.useOf(g)
		least -= high.of(s.Resource) - low.of(s.Resource)
	}
	if s.Kind == plan.FactLeftOnNode { // The gang's pods that do fit have taken some of it.
		least = 0
	}
	isBetween(s, s.Amount, least, most)
}

func checkMostGPUs(s statement) {
	var gpus int64
	for _, g := range s.groups() {
		gpus += gpusOf(g) * int64(max(s.configuredMax(g), len(g.Instances)))
	}
	for _, n := range s.nodes {
		if n.group == nil {
			gpus += n.capacity.gpu
		}
	}
	isOneOf(s, s.Amount, gpus)
}

// checkUsableNodes checks the numbers of usable and requested nodes against a gang's open requests. The status of a running gang may leave out
// requests that are complete, because its next pod is waiting for the other requests.
func checkUsableNodes(s statement) {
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
	isBetween(s, s.Amount, usable-complete, usable)
	isOneOf(s, s.Total, requested-usable+int(s.Amount))
}

// fails reports whether the plan gives up a request, whose nodes the gang then no longer waits for.
func (d *decision) fails(request string) bool {
	return slices.ContainsFunc(d.plan.Steps, func(step plan.Step) bool {
		update, is := step.(plan.UpdateCapacityRequest)
		return is && update.Request == request && update.State == plan.RequestFailed
	})
}

func checkPurchasePrice(s statement) {
	var price, reserved int64
	for _, part := range factsOf(s.status, plan.FactBoughtNodes) {
		g := s.world.Groups[part.Of]
		price += part.Amount * priceOf(g)
		if len(g.Reservations) > 0 {
			reserved += part.Amount * priceOf(g)
		}
	}
	isBetween(s, s.Amount, price-reserved, price)
}

// checkBoughtNodes compares the nodes in a status with the nodes that the plan requests. They may differ if the purchase is waiting for the
// result of another purchase.
func checkBoughtNodes(s statement) {
	stated := map[string]int{}
	for _, part := range factsOf(s.status, plan.FactBoughtNodes) {
		stated[part.Of] += int(part.Amount)
	}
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
