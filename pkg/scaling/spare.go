package scaling

import (
	"math"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// spareInterval is how often spare capacity shrinks when nothing else happens.
const spareInterval = 5 * time.Minute

// demandMemory is the time constant of the moving average of demand. Jobs arrive in bursts.
const demandMemory = 20 * time.Minute

// maxCoveredGPUs is the largest gang that spare GPUs are meant for. Larger ones are so rare that they may wait for a boot.
const maxCoveredGPUs = 16

// BufferSize returns for how many pods a CapacityBuffer keeps capacity, and when to ask again (zero: it is constant).
//
// With a spare factor, that is a multiple of the square root of the GPUs that are requested while a node boots: ending
// work frees the mean demand, so only its deviation needs spare capacity (square-root staffing).
func (m *Market) BufferSize(b snapshot.Buffer) (pods int, next time.Time) {
	group, now := b.Groups[0], m.Snapshot.Now
	if b.SpareFactor == 0 {
		return group.Desired, next
	}
	var boot time.Duration
	for _, o := range m.Offers {
		if o.Template != nil && m.Nodes.Suits(group.Template, o.Template) {
			boot = max(boot, o.BootTime)
		}
	}
	variance := 0.0
	for _, s := range m.Snapshot.RecentStarts {
		gpus, together := float64(s.MilliGPU)/1000, 1.0
		if b.IsDefault() { // The variance of arrivals in batches grows with the square of their size.
			together = min(gpus, maxCoveredGPUs)
		}
		variance += gpus * together * math.Exp(-float64(max(0, now.Sub(s.At)))/float64(demandMemory))
	}
	spare := b.SpareFactor * math.Sqrt(variance*float64(boot)/float64(demandMemory))
	pods = min(b.MaxPods, int(math.Round(spare*1000/float64(group.Request.MilliGPU))))
	if pods <= group.Desired {
		return group.Desired, next
	}
	return pods, now.Truncate(spareInterval).Add(spareInterval)
}

// HourlyCostSince returns the price of the nodes that only the placements from an index of Changes on keep alive.
func (m *Market) HourlyCostSince(first int) (price snapshot.Dollars) {
	counted := map[*snapshot.Node]bool{nil: true}
	for k, c := range m.Nodes.Changes {
		if k >= first && !counted[c.Node] && isRemovable(c.Node) {
			if g := m.Snapshot.NodeGroup(c.Node.Group); g != nil {
				price += chargedAs(g, c.Node.InstanceID).Price
			}
		}
		counted[c.Node] = true
	}
	return price
}

// MayCost reports whether a buffer stays within its share of the bill with nodes that have some price.
func (m *Market) MayCost(b snapshot.Buffer, price snapshot.Dollars) bool {
	return !b.IsDefault() || int64(price)*100 <= int64(m.Limits.cluster.cost)*b.MaxPercent
}
