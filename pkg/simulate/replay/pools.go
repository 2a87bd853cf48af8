package replay

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// Both baseline autoscalers buy nodes in the same way. They use reserved instances first and never remove them. Otherwise they
// buy from the node group that is cheapest per GPU. Cluster Autoscaler can do this with its priority expander, and Karpenter
// with one weighted NodePool for each node group.

// groupBackoff is how long a node group is skipped after a refused launch. It is the default of Cluster Autoscaler's
// --initial-node-group-backoff-duration, and does not grow after repeated refusals.
const groupBackoff = 5 * time.Minute

// pool is a node group in a baseline.
type pool struct {
	*simulate.Group
	config *v1alpha1.NodeGroup

	// price is what a node costs per hour.
	price float64
	// slots is how many GPUs of a node the jobs can use, given the CPU and memory that they request for each GPU.
	slots int
	// gpuModel is empty if it is unknown.
	gpuModel string
	// idleTime is how long its nodes may stay empty.
	idleTime time.Duration
	// retryAt is the end of its back-off.
	retryAt time.Time
}

// pools returns the node groups on which jobs can run, the cheapest per GPU first.
func (r *Replay) pools() (pools []*pool) {
	groups := r.groups()
	for k := range r.Config.NodeGroups {
		config := &r.Config.NodeGroups[k]
		g := groups[config.Name]
		slots := int(min(g.Shape.GPUs, g.Shape.MilliCPU/milliCPUPerGPU, g.Shape.Memory/(memoryMiBPerGPU<<20), g.Shape.Pods))
		if slots > 0 {
			pools = append(pools, &pool{Group: g, config: config, price: r.hourlyPrice(g, config), slots: slots, gpuModel: modelOf(g, config)})
		}
	}
	slices.SortStableFunc(pools, func(x, y *pool) int { return cmp.Compare(x.pricePerSlot(), y.pricePerSlot()) })
	return pools
}

// hourlyPrice returns the price of a node as capmgr counts it, so that all systems get the same discount.
func (r *Replay) hourlyPrice(g *simulate.Group, config *v1alpha1.NodeGroup) float64 {
	if config.HourlyPrice != nil {
		return float64(config.HourlyPrice.Micros()) / 1e6
	}
	return g.PricePerHour * *r.Config.Pricing.DiscountFactor
}

func (p *pool) pricePerSlot() float64 { return p.price / float64(p.slots) }

func modelOf(g *simulate.Group, config *v1alpha1.NodeGroup) string {
	return models.OfNode(labels.Merge(config.Labels, labels.Set{corev1.LabelInstanceTypeStable: g.InstanceType}))
}

// hasModel reports whether the nodes suit a job that needs a model, which may be empty. As in capmgr, an unknown model rules nothing out.
func (p *pool) hasModel(needed string) bool { return isOrMayBe(p.gpuModel, needed) }

func isOrMayBe(has, needed string) bool {
	return needed == "" || has == "" || snapshot.IsModel(has, needed)
}

func (p *pool) isSpot() bool { return p.CapacityType == v1alpha1.CapacityTypeSpot }

func (p *pool) maxNodes() int { return min(int(*p.config.MaxNodes), p.Max) }

// machine is a node, or an instance that is still booting.
type machine struct {
	*simulate.Instance
	pool     *pool
	reserved bool
	readyAt  time.Time
	ready    bool
	// cordoned is set if the node gets no more pods because it is about to be removed.
	cordoned bool

	// pods has the job of each pod on the node.
	pods []*placement
	// used counts the slots of all pods on the node. held counts only the slots of pods whose job is not running.
	used, held int
	// lastPodEvent is when a pod was last bound to the node or ended on it. Initially, it is when the node became ready.
	lastPodEvent time.Time
	// hasPlaceholder is set while a placeholder pod runs on the node, or waits for it to boot.
	hasPlaceholder bool
}

// free returns the slots that the scheduler can use now.
func (m *machine) free() int {
	if !m.ready || m.cordoned {
		return 0
	}
	return m.pool.slots - m.used
}

// pendingPods returns the pods that have no node.
func (b *baseline) pendingPods() (d demand) {
	for _, p := range b.pending {
		d.add(p.kind, p.pods()-len(p.nodes))
	}
	return d
}

// project predicts where the pods that need a node will be placed, as an autoscaler would: first on ready nodes, and then on
// booting nodes. It returns the slots that they take on each node, and the pods that fit nowhere. It also moves
// the placeholder pods out of their way.
func (b *baseline) project() (taken map[*machine]int, left demand) {
	taken, left = map[*machine]int{}, b.pendingPods()
	for _, m := range b.nodes {
		if m.cordoned {
			left.addPodsOf(m)
		}
	}
	for _, ready := range []bool{true, false} {
		for _, m := range b.nodes {
			if m.ready != ready || m.cordoned {
				continue
			}
			if slots := left.fill(m.pool, m.pool.slots-m.used); slots > 0 {
				taken[m] = slots
			}
		}
	}
	b.projectPlaceholders(taken, &left)
	return taken, left
}

// scaleUp launches nodes for the pods that fit neither on free capacity nor on booting nodes.
func (b *baseline) scaleUp() {
	_, pods := b.project()
	for _, reserved := range []bool{true, false} {
		for _, g := range b.pools {
			for pods.fits(g) && b.launch(g, reserved) != nil {
				pods.fill(g, g.slots)
			}
		}
	}
}

// mayLaunch reports whether the limits and the back-off of a node group allow another node.
func (b *baseline) mayLaunch(g *pool, reserved bool) bool {
	most := b.Config.Limits.MaxNodes
	return len(g.Instances) < g.maxNodes() && (most == nil || len(b.nodes) < int(*most)) && (reserved || !b.now.Before(g.retryAt))
}

// launch adds an instance, which has to be a reserved one if reserved is set. It returns nil if that is not possible.
func (b *baseline) launch(g *pool, reserved bool) *machine {
	if !b.mayLaunch(g, reserved) {
		return nil
	}
	zones := g.Zones
	if len(zones) == 0 {
		zones = []string{g.Zone}
	}
	for _, zone := range zones {
		if g.ReservationFor(zone, b.now) != "" || !reserved && g.CapacityType != cloud.Reserved && !g.Refuses(zone, b.now) {
			return b.launchIn(g, zone)
		}
	}
	if !reserved {
		g.retryAt = b.now.Add(groupBackoff)
		b.wakeAt(g.retryAt)
	}
	return nil
}

// launchIn adds an instance in a zone that has capacity.
func (b *baseline) launchIn(g *pool, zone string) *machine {
	i := &simulate.Instance{ID: g.NewID(), Launched: b.now, Reservation: g.ReservationFor(zone, b.now)}
	i.ProviderID = i.ID
	m := &machine{Instance: i, pool: g, reserved: i.Reservation != "", readyAt: b.now.Add(b.BootTime(g.Group, i))}
	g.Instances, b.nodes = append(g.Instances, i), append(b.nodes, m)
	b.at(m.readyAt, func() { m.ready, m.lastPodEvent = true, b.now })
	end := b.interruptedAt(g.Group, i)
	for _, r := range g.Reservations {
		if r.ID == i.Reservation && !r.End.IsZero() {
			end = r.ReclaimAt
			b.at(r.End, func() { m.reserved = false })
		}
	}
	if !end.IsZero() {
		b.at(timeline.Latest(b.now, end), func() { b.interrupt(m) })
	}
	return m
}

func (b *baseline) terminate(m *machine) {
	b.terminateIf(func(o *machine) bool { return o == m })
}

// terminateIf terminates the nodes that meet a condition, one after the other, and reports whether there were any.
func (b *baseline) terminateIf(condition func(*machine) bool) bool {
	before := len(b.nodes)
	b.nodes = slices.DeleteFunc(b.nodes, func(m *machine) bool {
		if !condition(m) {
			return false
		}
		m.pool.RemoveInstance(m.ProviderID)
		return true
	})
	return len(b.nodes) < before
}

// mostGPUs returns an upper bound for the GPUs that jobs can use at once.
func (r *Replay) mostGPUs(pools []*pool) (gpus int) {
	largest := 0
	for _, p := range pools {
		gpus, largest = gpus+p.maxNodes()*p.slots, max(largest, p.slots)
	}
	if most := r.Config.Limits.MaxNodes; most != nil {
		return min(gpus, int(*most)*largest)
	}
	return gpus
}
