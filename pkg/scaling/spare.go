package scaling

import (
	"math"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// spareInterval is how often spare capacity shrinks when nothing else happens.
const spareInterval = 5 * time.Minute

// demandMemory is the time constant of the moving average of demand. It is long enough to smooth out bursts of jobs.
const demandMemory = 20 * time.Minute

// maxCoveredGPUs is the largest gang that spare GPUs are meant for. Larger ones are so rare that they may wait for a boot.
const maxCoveredGPUs = 16

// BufferSize returns the number of pods for which a CapacityBuffer keeps capacity. It also returns when to ask again, or zero if the size
// does not shrink over time.
//
// With a spare factor, the buffer grows with demand. Work that ends frees enough GPUs for the average demand, so spare capacity only has to
// cover the fluctuations. These grow with the square root of the GPUs that are requested during one boot, and the buffer is that square
// root times the factor. Queueing theory calls this square-root staffing.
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

// HourlyCostSince returns the hourly price of the nodes that are kept running only by the latest placements. first is the index of the
// first such placement in the model's Changes.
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

// MayCost reports whether a buffer may keep nodes with the given hourly price. Only the default buffer is limited, to a percentage of the
// cluster's hourly cost.
func (m *Market) MayCost(b snapshot.Buffer, price snapshot.Dollars) bool {
	return !b.IsDefault() || int64(price)*100 <= int64(m.Limits.cluster.cost)*b.MaxPercent
}
