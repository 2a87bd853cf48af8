package gcs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"golang.org/x/net/proxy"

	"github.com/capmgr/capmgr/pkg/util/guard"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

// Options configures a Poller. Fields with a zero value get the default.
type Options struct {
	// Dial opens connections. By default, it uses TCP, through the proxy in ALL_PROXY if that is set.
	Dial Dialer
	// Now returns the current time. The default is time.Now.
	Now func() time.Time
	// Interval is the time between two polls of a head. The default is 3 seconds.
	Interval time.Duration
	// Timeout limits one poll. The default is 2 seconds.
	Timeout time.Duration
	// Workers is the number of parallel polls. The default is 8.
	Workers int
	// Jitter varies the interval. By default, it adds up to a tenth.
	Jitter func(time.Duration) time.Duration
	// Changed is called after each answer, and after the first of a series of failures. It must not block.
	Changed func(uid string)
	// Polled is called after each poll. It must not block.
	Polled func(err error)
}

// Poller polls the heads of RayClusters and keeps their last answers.
type Poller struct {
	opts Options
	wake chan struct{}

	mu          sync.Mutex
	heads       map[string]*head // The key is the UID of the RayCluster.
	idleWorkers int
	suspects    int // This counts the workers that are polling a head whose last poll failed.
	stopped     bool
}

// head is the poller's state for one Ray head, including its single connection.
type head struct {
	target  Target
	client  *Client // It is nil while there is no connection.
	breaker breaker
	nextAt  time.Time // This is when the next poll is due.
	polling bool
	status  HeadStatus
	// These are the last answers of the previous connection.
	actors *actorsAnswer
	serve  *serveAnswer
}

// ErrUnknown means that a cluster is not among the targets.
var ErrUnknown = errors.New("unknown cluster")

// ErrUnavailable means that a head did not answer, and is not called for a while.
var ErrUnavailable = errors.New("the Ray head does not answer")

// NewPoller returns a poller that does nothing until Start is called.
func NewPoller(o Options) *Poller {
	if o.Dial == nil {
		o.Dial = func(ctx context.Context, address string) (net.Conn, error) { return proxy.Dial(ctx, "tcp", address) }
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Jitter == nil {
		o.Jitter = func(d time.Duration) time.Duration {
			return d + rand.N(max(1, d/10)) //nolint:gosec // not used for security
		}
	}
	if o.Changed == nil {
		o.Changed = func(string) {}
	}
	if o.Polled == nil {
		o.Polled = func(error) {}
	}
	o.Interval = cmp.Or(o.Interval, 3*time.Second)
	o.Timeout = cmp.Or(o.Timeout, 2*time.Second)
	o.Workers = cmp.Or(o.Workers, 8)
	return &Poller{opts: o, wake: make(chan struct{}, 1), heads: map[string]*head{}, idleWorkers: o.Workers}
}

// Watch replaces the targets. A head whose address or credentials have changed keeps its status and is polled at once.
func (p *Poller) Watch(targets []Target) {
	p.mu.Lock()
	defer p.mu.Unlock()
	watched := map[string]bool{}
	for _, t := range targets {
		watched[t.UID] = true
		h := p.heads[t.UID]
		switch {
		case h == nil:
			p.heads[t.UID] = &head{target: t}
		case h.target != t:
			h.close()
			p.heads[t.UID] = &head{target: t, status: h.status, actors: h.actors, serve: h.serve}
		}
	}
	for uid, h := range p.heads {
		if !watched[uid] {
			delete(p.heads, uid)
			h.close()
		}
	}
	p.wakeUp()
}

// Last returns the latest status of a head without polling it. It returns false if the head is not a target.
func (p *Poller) Last(uid string) (HeadStatus, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.heads[uid]
	if h == nil {
		return HeadStatus{}, false
	}
	return h.status, true
}

// Drain asks a Ray node to accept no more work. It fails at once if the head has not answered lately.
func (p *Poller) Drain(ctx context.Context, uid string, r DrainRequest) (Drained, error) {
	c, err := p.client(uid)
	if err != nil {
		return Drained{}, fmt.Errorf("drain node %s of cluster %s: %w", r.Node, uid, err)
	}
	return c.Drain(ctx, r)
}

func (p *Poller) client(uid string) (*Client, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.heads[uid]
	switch {
	case h == nil || p.stopped:
		return nil, ErrUnknown
	case h.breaker.open(p.opts.Now()):
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, h.status.Err)
	}
	return h.connect(p.opts)
}

// Start polls until ctx is done, and returns when all connections are closed.
func (p *Poller) Start(ctx context.Context) error {
	var workers sync.WaitGroup
	timer := time.NewTimer(0)
	defer timer.Stop()
	for ctx.Err() == nil {
		timer.Reset(p.pollDue(ctx, &workers))
		select {
		case <-ctx.Done():
		case <-p.wake:
		case <-timer.C:
		}
	}
	workers.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	for _, h := range p.heads {
		h.close()
	}
	return nil
}

// pollDue starts a worker for each head that is due, and returns the time until the next head is due. Heads whose last poll failed get
// at most half of the workers, so that they do not delay the others.
func (p *Poller) pollDue(ctx context.Context, workers *sync.WaitGroup) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.opts.Now()
	next := p.opts.Interval
	for _, h := range p.byDueTime() {
		if wait := h.nextAt.Sub(now); wait > 0 {
			next = min(next, wait)
			break
		}
		suspect := h.breaker.suspect()
		if p.idleWorkers == 0 || suspect && p.suspects >= max(1, p.opts.Workers/2) {
			continue // The next worker that finishes wakes up the poller.
		}
		p.idleWorkers--
		if suspect {
			p.suspects++
		}
		h.polling = true
		c, err := h.connect(p.opts)
		workers.Go(func() {
			var s demand.State
			if err == nil {
				s, err = guard.Get("poll Ray head of "+h.target.Name, func() (demand.State, error) {
					return c.Status(ctx)
				})
			}
			p.finish(ctx, h, suspect, s, err)
		})
	}
	return next
}

// byDueTime returns the heads that are not being polled, in the order in which they are due.
func (p *Poller) byDueTime() []*head {
	var heads []*head
	for _, h := range p.heads {
		if !h.polling {
			heads = append(heads, h)
		}
	}
	slices.SortFunc(heads, func(a, b *head) int {
		return cmp.Or(a.nextAt.Compare(b.nextAt), cmp.Compare(a.target.UID, b.target.UID))
	})
	return heads
}

// finish records the result of a poll and releases its worker.
func (p *Poller) finish(ctx context.Context, h *head, suspect bool, s demand.State, err error) {
	p.mu.Lock()
	p.idleWorkers++
	if suspect {
		p.suspects--
	}
	h.polling = false
	changed := false
	// Discard the result if ctx is done, because an error is then not the head's fault, or if the target has been replaced.
	if current := p.heads[h.target.UID] == h; current && ctx.Err() == nil {
		now := p.opts.Now()
		changed = h.record(now, s, err)
		p.opts.Polled(err)
		h.nextAt = now.Add(p.opts.Jitter(p.opts.Interval))
		if h.breaker.open(now) {
			h.nextAt = h.breaker.openUntil
			h.close() // Otherwise, gRPC would keep dialing.
		}
	}
	p.wakeUp()
	p.mu.Unlock()
	if changed {
		guard.Do("record the status of Ray head of "+h.target.Name, func() { p.opts.Changed(h.target.UID) })
	}
}

// record updates the status, and reports whether that is worth a notification.
func (h *head) record(now time.Time, s demand.State, err error) bool {
	if err == nil {
		h.breaker.succeeded()
		h.status = HeadStatus{State: s, At: now}
		return true
	}
	h.breaker.failed(now, Denied(err) || Unsupported(err))
	h.status.Err = err
	if !h.status.Failed.IsZero() {
		return false
	}
	h.status.Failed = now
	return true
}

// connect returns the connection to the head. Nothing is sent before the first call.
func (h *head) connect(o Options) (*Client, error) {
	if h.client == nil {
		c, err := NewClient(h.target, o.Dial, o.Timeout)
		if err != nil {
			return nil, err
		}
		c.lastActors.Store(h.actors)
		c.lastServe.Store(h.serve)
		h.client = c
	}
	return h.client, nil
}

func (h *head) close() {
	if h.client != nil {
		_ = h.client.Close() // Close fails only if the client is already closed.
		h.client, h.actors, h.serve = nil, h.client.lastActors.Load(), h.client.lastServe.Load()
	}
}

// wakeUp makes Start look for heads that are due.
func (p *Poller) wakeUp() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}
