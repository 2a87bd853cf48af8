package replay

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// The baselines run the same jobs on the same node groups, in a simpler model: a scheduler without queues, beside an
// autoscaler with the rules of Cluster Autoscaler. Where these depend on settings, the baseline gets those that cost it
// least:
//
//   - It buys the node group that is cheapest per GPU (expander priority), and removes nodes that are idle for
//     scaleDownAfterIdle.
//   - A scale-up does not delay the scale-down, and running jobs are not moved.
//   - It uses reserved instances first and keeps them, and its back-off after refusals does not grow.
const (
	// scanInterval is the time between two looks of Cluster Autoscaler at the unschedulable pods: --scan-interval.
	scanInterval = 10 * time.Second
	// groupBackoff follows a refused launch: --initial-node-group-backoff-duration.
	groupBackoff = 5 * time.Minute
)

// PodByPod runs the jobs with a scheduler that binds each pod alone, the oldest job first. A job makes progress when
// all of its pods run, and its pods keep their GPUs until then.
func (r *Replay) PodByPod() *Result { return r.baseline("kube-scheduler + Cluster Autoscaler", false) }

// GangsOnly runs the jobs with a scheduler that binds all pods of a job or none, and does not know for whom nodes are
// bought: each new node goes to the first job that fits.
func (r *Replay) GangsOnly() *Result { return r.baseline("gang scheduler + Cluster Autoscaler", true) }

// baseline is one run of a baseline.
type baseline struct {
	*Replay
	*ledger

	gangs      bool
	now        time.Time
	events     timeline.Events
	pools      []*pool
	nodes      []*machine
	pending    []*placement // the oldest first
	running    []*placement
	scanned    bool      // since something happened
	wasPending bool      // pods were pending after the last event
	calm       time.Time // when that was last so
}

// pool is a node group.
type pool struct {
	*simulate.Group

	config  *v1alpha1.NodeGroup
	slots   int       // pods of jobs that fit on a node
	retryAt time.Time // the end of its back-off
}

func (p *pool) pricePerSlot() float64 { return p.price() / float64(p.slots) }

func (p *pool) price() float64 {
	if p.config.HourlyPrice != nil {
		return float64(p.config.HourlyPrice.Micros()) / 1e6
	}
	return p.PricePerHour
}

// machine is a node, or an instance that boots.
type machine struct {
	*simulate.Instance

	pool      *pool
	price     float64
	reserved  bool
	held      int // slots of pods whose job does not run
	ready     bool
	used      int // slots
	idleSince time.Time
}

func (m *machine) free() int {
	if !m.ready {
		return 0
	}
	return m.pool.slots - m.used
}

// placement is a job with the nodes of its pods.
type placement struct {
	*run

	pods []*machine
}

func (r *Replay) baseline(name string, gangs bool) *Result {
	b := &baseline{Replay: r, gangs: gangs, now: traceStart}
	b.ledger = r.newLedger(&b.events, func(job *run) { b.pending = append(b.pending, &placement{run: job}) })
	groups := r.groups()
	for k := range r.Config.NodeGroups {
		p := &pool{Group: groups[r.Config.NodeGroups[k].Name], config: &r.Config.NodeGroups[k]}
		for _, reservation := range p.Reservations {
			b.at(timeline.Latest(b.now, reservation.Start), func() {})
		}
		p.slots = int(min(p.Shape.GPUs, p.Shape.MilliCPU/podMilliCPU, p.Shape.Memory/(podMemoryMiB<<20), p.Shape.Pods))
		if p.slots > 0 {
			b.pools = append(b.pools, p)
		}
	}
	slices.SortStableFunc(b.pools, func(x, y *pool) int { return cmp.Compare(x.pricePerSlot(), y.pricePerSlot()) })
	for more := true; more; {
		more = b.step()
	}
	return b.result(name)
}

func (b *baseline) at(at time.Time, do func()) {
	b.events.Add(at, func() error { do(); return nil })
}

// step moves the clock to the next event or scan. It returns false if nothing happens any more.
func (b *baseline) step() bool {
	scan, event := b.nextScan(), b.events.Next()
	next := timeline.Earliest(scan, event)
	if b.isOver(next) {
		return false
	}
	b.now = next
	if next.Equal(event) {
		_ = b.events.Run(next) // see at
		b.scanned = false
		b.schedule()
	}
	if next.Equal(scan) {
		b.scan()
	}
	b.advance(b.now, b.level())
	return true
}

// nextScan returns when Cluster Autoscaler does something next; zero: not before something happens.
func (b *baseline) nextScan() (next time.Time) {
	if len(b.pending) > 0 && !b.scanned {
		next = b.now
	}
	for _, m := range b.nodes {
		if due := b.removedAt(m); !due.IsZero() {
			next = timeline.Earliest(next, timeline.Latest(b.now, due))
		}
	}
	if next.IsZero() {
		return next
	}
	return next.Truncate(scanInterval).Add(scanInterval)
}

// removedAt returns when Cluster Autoscaler may terminate a node; zero: not as it is used now. Free nodes on which
// pending pods fit count as used. If any pods are pending, that is all of them: the pods would run otherwise.
func (b *baseline) removedAt(m *machine) (due time.Time) {
	if m.ready && m.used == 0 && !m.reserved &&
		len(m.pool.Instances) > int(m.pool.config.MinNodes) && len(b.pending) == 0 {
		return timeline.Latest(m.idleSince, b.calm).Add(idleTime(m.pool.config))
	}
	return due
}

// schedule binds pending pods, and starts the jobs that have all of theirs.
func (b *baseline) schedule() {
	b.pending = slices.DeleteFunc(b.pending, func(p *placement) bool {
		if b.gangs && b.free() < p.GPUs {
			return false
		}
		for len(p.pods) < p.GPUs {
			m := b.choose()
			if m == nil {
				return false
			}
			m.used++
			m.held++
			p.pods = append(p.pods, m)
		}
		for _, m := range p.pods {
			m.held--
		}
		b.running = append(b.running, p)
		b.start(p.run, b.now, &b.events, func() error { b.release(p); return nil })
		return true
	})
	if b.wasPending {
		b.calm = b.now
	}
	b.wasPending = len(b.pending) > 0
}

// release frees the slots of a job that no longer runs.
func (b *baseline) release(p *placement) {
	b.running = slices.DeleteFunc(b.running, func(o *placement) bool { return o == p })
	for _, m := range p.pods {
		m.used--
		m.idleSince = b.now
	}
	p.pods = nil
}

// interrupt removes a node that the cloud takes back. Its jobs wait again.
func (b *baseline) interrupt(m *machine) {
	isLost := func(o *machine) bool { return o == m }
	m.pool.RemoveInstance(m.ProviderID)
	b.nodes = slices.DeleteFunc(b.nodes, isLost)
	for _, p := range b.pending {
		p.pods = slices.DeleteFunc(p.pods, isLost)
	}
	for _, p := range slices.Clone(b.running) {
		if slices.Contains(p.pods, m) {
			b.stop(p.run, b.now, true)
			b.release(p)
			b.pending = append(b.pending, p)
		}
	}
	slices.SortStableFunc(b.pending, func(x, y *placement) int { return x.submitted.Compare(y.submitted) })
}

func (b *baseline) free() (n int) {
	for _, m := range b.nodes {
		n += m.free()
	}
	return n
}

// choose returns the node for the next pod, nil if none is free: kube-scheduler prefers the emptiest one, and gang
// schedulers the fullest.
func (b *baseline) choose() (best *machine) {
	for _, m := range b.nodes {
		switch {
		case m.free() == 0:
		case best == nil, b.gangs && m.free() < best.free(), !b.gangs && m.free() > best.free():
			best = m
		}
	}
	return best
}

// scan is what Cluster Autoscaler does every scanInterval: it launches nodes for the unschedulable pods that fit
// neither on free capacity nor on nodes that boot, and terminates idle nodes.
func (b *baseline) scan() {
	b.scanned = true
	missing := 0
	for _, p := range b.pending {
		missing += p.GPUs - len(p.pods)
	}
	for _, m := range b.nodes {
		missing -= m.free()
		if !m.ready {
			missing -= m.pool.slots
		}
	}
	for _, reserved := range []bool{true, false} {
		for _, g := range b.pools {
			missing = b.scaleUp(g, missing, reserved)
		}
	}
	b.nodes = slices.DeleteFunc(b.nodes, func(m *machine) bool {
		due := b.removedAt(m)
		idle := !due.IsZero() && !b.now.Before(due)
		if idle {
			m.pool.RemoveInstance(m.ProviderID)
		}
		return idle
	})
}

// scaleUp launches nodes of a group for some pods, either reserved ones or others. It returns how many pods are left.
func (b *baseline) scaleUp(g *pool, pods int, reserved bool) int {
	zones := g.Zones
	if len(zones) == 0 {
		zones = []string{g.Zone}
	}
	for ; pods > 0 && b.hasRoom(g) && (reserved || !b.now.Before(g.retryAt)); pods -= g.slots {
		k := slices.IndexFunc(zones, func(zone string) bool {
			return g.ReservationFor(zone, b.now) != "" ||
				!reserved && g.CapacityType != cloud.Reserved && !g.Refuses(zone, b.now)
		})
		if k >= 0 {
			b.launch(g, zones[k])
			continue
		}
		if !reserved {
			g.retryAt = b.now.Add(groupBackoff)
			b.at(g.retryAt, func() {})
		}
		break
	}
	return pods
}

func (b *baseline) hasRoom(g *pool) bool {
	most := b.Config.Limits.MaxNodes
	return len(g.Instances) < min(int(*g.config.MaxNodes), g.Max) && (most == nil || len(b.nodes) < int(*most))
}

// launch adds an instance in a zone that has capacity.
func (b *baseline) launch(g *pool, zone string) {
	i := &simulate.Instance{ID: g.NewID(), Launched: b.now, Reservation: g.ReservationFor(zone, b.now)}
	i.ProviderID = i.ID
	m := &machine{Instance: i, pool: g, price: g.price(), reserved: i.Reservation != ""}
	g.Instances, b.nodes = append(g.Instances, i), append(b.nodes, m)
	b.at(b.now.Add(b.BootTime(g.Group, i)), func() { m.ready, m.idleSince = true, b.now })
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
}

// idleTime returns how long nodes of a group stay idle. Groups of external autoscalers have no setting of their own:
// --scale-down-unneeded-time is 10 minutes by default.
func idleTime(g *v1alpha1.NodeGroup) time.Duration {
	if g.ScaleDownAfterIdle != nil {
		return g.ScaleDownAfterIdle.Duration
	}
	return 10 * time.Minute
}

func (b *baseline) level() level {
	l := level{waiting: b.waiting}
	for _, m := range b.nodes {
		price := m.price
		if m.reserved {
			price = 0
		}
		l.addNode(m.pool.slots, m.used-m.held, m.held, !m.ready, price)
	}
	return l
}

// GPUPrice returns the price of a GPU-hour on the node group that is cheapest per GPU.
func (r *Replay) GPUPrice() float64 {
	cheapest := 0.0
	for name, g := range r.Groups() {
		k := slices.IndexFunc(r.Config.NodeGroups, func(c v1alpha1.NodeGroup) bool { return c.Name == name })
		if g.Shape.GPUs == 0 || k < 0 {
			continue
		}
		p := pool{Group: g, config: &r.Config.NodeGroups[k]}
		if price := p.price() / float64(g.Shape.GPUs); cheapest == 0 || price < cheapest {
			cheapest = price
		}
	}
	return cheapest
}

// LowerBound returns what the GPU time of the jobs costs at the GPUPrice, without any waste.
func (r *Replay) LowerBound() float64 {
	hours := 0.0
	for _, j := range r.Jobs {
		hours += float64(j.GPUs) * j.Duration.Hours()
	}
	return hours * r.GPUPrice()
}
