package scaling

import (
	"math"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// CostOfOwnNodes estimates what new nodes cost for the GPU pods among some pods until they end, in dollars. Their wait
// counts, too. The cost is infinite if no such nodes can be bought.
func (p *Purchase) CostOfOwnNodes(pods []*snapshot.Pod) float64 {
	request, least := snapshot.Resources{MilliGPU: gang.Sum(pods).MilliGPU}, math.Inf(1)
	for _, o := range p.offers {
		if o.Unavailable != Available || o.Group.HidesInstances ||
			o.Group.PriceUnknown || !p.Nodes.Suits(pods[0], o.Template) {
			continue
		}
		nodes := leastNodes(request, o)
		if nodes == 0 || p.Limits.exceeded(p.queues, o.Group, nodes) != nil {
			continue
		}
		waiting := float64(request.MilliGPU) / float64(o.Template.Allocatable.MilliGPU)
		hours := float64(nodes)*(p.gang.Runtime+o.BootTime).Hours() + WaitWeight*waiting*o.BootTime.Hours()
		least = min(least, hours*float64(o.Group.Price)/1e6)
	}
	return least
}

// WaitWeight is how many times its price a GPU costs while a gang waits for it.
const WaitWeight = 4
