package replay

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// The baselines run the same jobs on the same node groups as capmgr, but in a simpler model: a scheduler without queues, and an
// autoscaler that knows nothing about gangs. Where an autoscaler's behavior depends on its settings, the baseline uses the
// settings that give it the lowest cost.

// PodByPod runs the jobs with Cluster Autoscaler and a scheduler that binds pods individually, oldest job first. A job only
// makes progress once all its pods are running, and its earlier pods hold their GPUs until then.
func (r *Replay) PodByPod() *Result {
	b := r.newBaseline(false, AutoscalerIdleTime)
	return b.runWith(&clusterAutoscaler{baseline: b}, "kube-scheduler + Cluster Autoscaler")
}

// GangsOnly runs the jobs with Cluster Autoscaler and a scheduler that binds either all pods of a job or none. The scheduler
// does not know which job a node was bought for, so each new node goes to the first job that fits.
func (r *Replay) GangsOnly() *Result {
	b := r.newBaseline(true, AutoscalerIdleTime)
	return b.runWith(&clusterAutoscaler{baseline: b}, "gang scheduler + Cluster Autoscaler")
}

// Consolidating runs the jobs with the scheduler of GangsOnly and with Karpenter, which moves jobs that can save a checkpoint in
// order to empty nodes or to replace them with cheaper ones.
func (r *Replay) Consolidating() *Result {
	b := r.newBaseline(true, KarpenterIdleTime)
	return b.runWith(&karpenter{baseline: b}, "gang scheduler + Karpenter")
}

// autoscaler adds and removes the nodes of a baseline.
type autoscaler interface {
	// notice tells the autoscaler that jobs or nodes have changed.
	notice()
	// next returns when the autoscaler will act next, or zero if it has nothing to do until the next change.
	next() time.Time
	act()
}

// baseline is one run of a baseline.
type baseline struct {
	*Replay
	*ledger

	gangs  bool
	now    time.Time
	events timeline.Events

	// pools are sorted by their price per GPU, and nodes by their launch time.
	pools []*pool
	nodes []*machine
	// pending is sorted by submission.
	pending  []*placement
	deferred backlog
}

// placement is a job together with the node of each of its bound pods.
type placement struct {
	*run
	kind  podKind
	nodes []*machine
}

func (r *Replay) newBaseline(gangs bool, defaultIdleTime time.Duration) *baseline {
	b := &baseline{Replay: r, gangs: gangs, now: traceStart, pools: r.pools()}
	b.ledger = r.newLedger(&b.events, b.submit)
	for _, p := range b.pools {
		p.idleTime = r.Baselines.idleTimeOf(p.config, defaultIdleTime)
		b.patience = max(b.patience, p.idleTime)
		for _, reservation := range p.Reservations {
			b.wakeAt(timeline.Latest(b.now, reservation.Start))
		}
	}
	return b
}

func (b *baseline) at(at time.Time, do func()) {
	b.events.Add(at, func() error { do(); return nil })
}

// wakeAt adds an empty event, so that the autoscaler notices a change that is caused only by the passing of time.
func (b *baseline) wakeAt(at time.Time) { b.at(at, func() {}) }

// runWith simulates until nothing more happens, or until the comparison is canceled.
func (b *baseline) runWith(a autoscaler, name string) *Result {
	for {
		action, event := a.next(), b.events.Next()
		next := timeline.Earliest(action, event)
		if b.isOver(next) || b.isCanceled != nil && b.isCanceled() {
			result := b.result(name)
			for _, p := range b.pools {
				b.noteSpot(result, p.Group)
			}
			return result
		}
		b.now = next
		if next.Equal(event) {
			_ = b.events.Run(next) // No event of a baseline fails.
			b.admitDeferred()
			b.schedule()
			a.notice()
		}
		if next.Equal(action) {
			a.act()
		}
		b.advance(b.now, b.level())
	}
}

// schedule binds pending pods, and starts the jobs whose pods are all bound.
func (b *baseline) schedule() {
	// room caches how many pods of each kind fit, until the next bind. A long backlog then needs one count per kind instead
	// of one per job.
	room := map[podKind]int{}
	b.pending = slices.DeleteFunc(b.pending, func(p *placement) bool {
		missing := p.pods() - len(p.nodes)
		if _, known := room[p.kind]; !known {
			room[p.kind] = b.roomFor(p.kind)
		}
		bound := min(missing, room[p.kind])
		if bound == 0 && missing > 0 || b.gangs && bound < missing {
			return false
		}
		clear(room)
		for range bound {
			b.bind(p, b.choose(p.kind))
		}
		if bound < missing {
			return false
		}
		p.hold(-1)
		b.start(p.run, b.now, &b.events, func() error { b.release(p); return nil })
		return true
	})
}

// roomFor returns how many pods of a kind fit on the free capacity.
func (b *baseline) roomFor(kind podKind) (pods int) {
	for _, m := range b.nodes {
		if free := m.free(); free > 0 && kind.selects(m.pool) {
			pods += free / kind.size
		}
	}
	return pods
}

// choose returns the node for a pod. kube-scheduler prefers the emptiest node, and gang schedulers prefer the fullest.
func (b *baseline) choose(kind podKind) (best *machine) {
	for _, m := range b.nodes {
		switch {
		case m.free() < kind.size, !kind.selects(m.pool):
		case best == nil, b.gangs && m.free() < best.free(), !b.gangs && m.free() > best.free():
			best = m
		}
	}
	return best
}

// bind puts a pod on a node, where it holds its GPUs until the job starts.
func (b *baseline) bind(p *placement, m *machine) {
	p.nodes, m.pods = append(p.nodes, m), append(m.pods, p)
	m.used += p.podSize()
	m.held += p.podSize()
	b.pull(p.run, m.ID, b.now)
	m.lastPodEvent = b.now
}

// hold marks the GPUs of a job as held without making progress if sign is 1, and removes that mark if sign is -1.
func (p *placement) hold(sign int) {
	for _, m := range p.nodes {
		m.held += sign * p.podSize()
	}
}

// release frees the GPUs of a job that no longer runs.
func (b *baseline) release(p *placement) {
	for _, m := range p.nodes {
		m.pods = slices.DeleteFunc(m.pods, func(o *placement) bool { return o == p })
		m.used -= p.podSize()
		m.lastPodEvent = b.now
	}
	p.nodes = nil
}

// requeue puts a stopped job back among the pending jobs, at the position that its submission time gives it.
func (b *baseline) requeue(p *placement) {
	b.release(p)
	b.pending = append(b.pending, p)
	slices.SortStableFunc(b.pending, func(x, y *placement) int { return cmp.Compare(x.Submit, y.Submit) })
}

// drain evicts the jobs of a node. All pods of such a job keep their GPUs until it has saved its checkpoint.
func (b *baseline) drain(m *machine) {
	for _, p := range m.pods {
		if p.started.IsZero() {
			continue
		}
		b.stop(p.run, b.now, moved)
		p.hold(1)
		saved := b.now.Add(p.CheckpointTime)
		b.busyUntil = timeline.Latest(b.busyUntil, saved)
		b.at(saved, func() {
			p.hold(-1)
			b.requeue(p)
		})
	}
}

// interrupt removes a node that the cloud takes back. Its jobs wait again.
func (b *baseline) interrupt(m *machine) {
	b.terminate(m)
	for _, p := range b.pending {
		p.nodes = slices.DeleteFunc(p.nodes, func(o *machine) bool { return o == m })
	}
	for _, p := range slices.Clone(m.pods) {
		if !p.started.IsZero() && slices.Contains(p.nodes, m) {
			b.stop(p.run, b.now, interrupted)
			b.requeue(p)
		}
	}
}

func (b *baseline) level() level {
	l := level{waiting: b.waiting}
	for _, m := range b.nodes {
		price := m.pool.price
		if m.reserved {
			price = 0
		}
		l.addNode(m.pool.slots, m.used-m.held, m.held, !m.ready, price)
	}
	return l
}
