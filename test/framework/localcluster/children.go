package localcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// startLimit is the maximum time until a process is ready, on a busy machine.
const startLimit = 5 * time.Minute

// children are the processes of one cluster in the order they were started.
type children struct {
	dir      string
	detached bool

	mu       sync.Mutex
	launcher *launcher
	list     []*Process
	stopped  bool
}

func newChildren(dir string, detached bool) *children {
	return &children{dir: dir, detached: detached, launcher: newLauncher()}
}

// start starts a process. If it replaces an exited process of the same name, it takes over that one's position in the shutdown order.
func (c *children) start(spec ProcessSpec) (*Process, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped {
		return nil, fmt.Errorf("start %s: the cluster is stopped", spec.Name)
	}
	at := c.index(spec.Name)
	if at >= 0 && running(c.list[at]) {
		return nil, fmt.Errorf("start %s: it is already running", spec.Name)
	}
	p, err := newProcess(spec, c.dir, c.detached)
	if err != nil {
		return nil, err
	}
	if err := p.launch(c.launcher); err != nil {
		return nil, err
	}
	if at >= 0 {
		c.list[at] = p
	} else {
		c.list = append(c.list, p)
	}
	return p, c.record()
}

// record writes the list of running processes for StopDetached.
func (c *children) record() error {
	if !c.detached {
		return nil
	}
	return writePids(c.dir, slices.DeleteFunc(slices.Clone(c.list), func(p *Process) bool { return !running(p) }))
}

func (c *children) index(name string) int {
	return slices.IndexFunc(c.list, func(p *Process) bool { return p.Name == name })
}

func (c *children) named(name string) *Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at := c.index(name); at >= 0 {
		return c.list[at]
	}
	return nil
}

// stopAll stops all processes in reverse order.
func (c *children) stopAll() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped {
		return nil
	}
	c.stopped = true
	var errs []error
	for _, p := range slices.Backward(c.list) {
		// This does not use the caller's context. If that had already ended, the processes would be killed instead of being stopped in an
		// orderly way.
		errs = append(errs, p.Stop(context.Background()))
	}
	c.launcher.close()
	return errors.Join(append(errs, c.record())...)
}

func running(p *Process) bool {
	select {
	case <-p.Done():
		return false
	default:
		return true
	}
}

// await polls until ready returns nil. It fails at once if a needed process exits.
func await(ctx context.Context, what string, ready func(context.Context) error, needed ...*Process) error {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	limit := startLimit
	if len(needed) > 0 {
		limit = 2 * time.Second // Each attempt is kept short, so that an exited process is noticed.
	}
	again := time.NewTicker(50 * time.Millisecond)
	defer again.Stop()
	for {
		for _, p := range needed {
			if !running(p) {
				return fmt.Errorf("wait for %s: %w", what, p.Ended())
			}
		}
		answer := ask(ctx, limit, ready)
		if answer == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w; last error: %w", what, ctx.Err(), answer)
		case <-again.C:
		}
	}
}

func ask(ctx context.Context, limit time.Duration, ready func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return ready(ctx)
}
