package scaling

import (
	"math"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// CostOfOwnNodes estimates the cost in dollars of running the GPU pods among the given pods on new nodes until they end. This includes the
// cost of waiting for the nodes to boot. The result is infinite if no suitable nodes can be bought.
func (p *Purchase) CostOfOwnNodes(pods []*snapshot.Pod) float64 {
	request, least := snapshot.Resources{MilliGPU: gang.Sum(pods).MilliGPU}, math.Inf(1)
	for _, o := range p.offers {
		if o.Unavailable != Available || o.Group.HidesInstances ||
			o.Group.PriceUnknown || !p.Nodes.Suits(pods[0], o.Template) {
			continue
		}
		nodes := leastNodes(request, o)
		if more := nodes - p.requested(o); nodes == 0 || (more > 0 && p.Limits.Refusal(p.queues, o.Group, more) != nil) {
			continue
		}
		waiting := float64(request.MilliGPU) / float64(o.Template.Allocatable.MilliGPU)
		hours := float64(nodes)*(p.gang.ExpectedRuntime+o.BootTime).Hours() + WaitWeight*waiting*o.BootTime.Hours()
		least = min(least, hours*float64(o.Group.Price)/1e6)
	}
	return least
}

// requested returns how many of an offer's nodes were already bought for the gang. The limits have counted them.
func (p *Purchase) requested(o Offer) (nodes int) {
	for _, r := range p.Snapshot.CapacityRequests {
		for _, part := range r.Nodes {
			if r.Gang == p.gang.ID && part.Group == o.Group.Name {
				nodes += part.Count
			}
		}
	}
	return nodes
}

// WaitWeight converts waiting into money. An hour of waiting for a GPU costs this many times the GPU's hourly price.
const WaitWeight = 4
