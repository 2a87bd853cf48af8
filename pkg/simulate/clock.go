package simulate

import (
	"fmt"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// Clock moves a World from one event to the next, and runs scheduling cycles as the manager does: after each event, and
// when a plan asks for it.
type Clock struct {
	World *World

	// BootTime returns how long an instance takes from its launch until the GPUs of its node are allocatable.
	BootTime func(g *Group, i *Instance) time.Duration

	// Cycle decides and applies one plan, for callers that check each of them. If it is nil, the World does both.
	Cycle func() (*plan.Plan, error)

	// Applied is called with each plan that has been applied. It may be nil.
	Applied func(*plan.Plan)
	// Booted is called with each instance that has become a node. It may be nil.
	Booted func(*Group, *Instance)

	// Events is what has been scheduled with At.
	Events timeline.Events

	requeueAt time.Time // requeueAt is the time for which the last plan requested another cycle.
}

// At schedules a function for the given time. Functions for the same time run in the order in which they were scheduled.
func (c *Clock) At(at time.Time, do func() error) { c.Events.Add(at, do) }

// Next returns the time of the next event, or zero if nothing more will happen.
func (c *Clock) Next() time.Time {
	next := timeline.Earliest(c.requeueAt, c.World.NextChange(), c.nextBoot(), c.World.Autoscaler.nextArrival(), c.Events.Next())
	if !next.IsZero() && next.Before(c.World.Now) {
		return c.World.Now
	}
	return next
}

// Step moves the clock to the next event, and runs scheduling cycles until a plan has no steps. It returns false if there are no more
// events.
func (c *Clock) Step() (bool, error) {
	next := c.Next()
	if next.IsZero() {
		return false, nil
	}
	return true, c.StepTo(next)
}

// StepTo is like Step, for a caller that has already obtained the time from Next.
func (c *Clock) StepTo(next time.Time) error {
	if err := c.advance(next); err != nil {
		return err
	}
	return c.Schedule()
}

// RunUntil handles all events from now until a time, and leaves the clock there. Unlike Step, it returns an error if
// the cluster does not come to rest at some instant.
func (c *Clock) RunUntil(end time.Time) error {
	for now, repeats := c.World.Now, 0; repeats < maxCycles; {
		if err := c.advance(now); err != nil {
			return err
		}
		settled, err := c.settle()
		if err != nil {
			return err
		}
		if !settled {
			break
		}
		switch next := c.Next(); {
		case next.Equal(now):
			repeats++
		case now.Before(end):
			now, repeats = timeline.Earliest(next, end), 0
		default:
			return nil
		}
	}
	return fmt.Errorf("the cluster does not come to rest at %s: it still changes after %d scheduling cycles",
		c.World.Now.Format(time.RFC3339), maxCycles)
}

// advance moves the clock, and carries out everything that is due by then, except for scheduling cycles.
func (c *Clock) advance(to time.Time) error {
	c.requeueAt = time.Time{}
	c.World.Advance(to)
	c.boot()
	c.World.addAutoscalerNodes()
	return c.Events.Run(to)
}

// maxCycles limits the scheduling cycles after one event, so that time passes even if the plans never settle. In a shortage, each
// refusal of a node group in a zone takes a cycle.
const maxCycles = 100

// Schedule runs scheduling cycles until a plan has no steps. If the plans do not settle, it continues a second later.
func (c *Clock) Schedule() error {
	settled, err := c.settle()
	if err == nil && !settled {
		c.requeueAt = c.World.Now.Add(time.Second)
	}
	return err
}

// settle runs scheduling cycles, and reports whether they have ended with a plan without steps.
func (c *Clock) settle() (bool, error) {
	for range maxCycles {
		if err := c.World.Overload(); err != nil {
			return false, err
		}
		p, err := c.cycle()
		if err != nil {
			return false, fmt.Errorf("apply a plan at %s: %w", c.World.Now.Format(time.RFC3339), err)
		}
		if c.Applied != nil {
			c.Applied(p)
		}
		if len(p.Steps) == 0 {
			if !p.RequeueAt.IsZero() {
				c.requeueAt = timeline.Latest(p.RequeueAt, c.World.Now).Add(time.Millisecond)
			}
			return true, nil
		}
	}
	return false, nil
}

func (c *Clock) cycle() (*plan.Plan, error) {
	if c.Cycle != nil {
		return c.Cycle()
	}
	p := c.World.Decide()
	return p, c.World.Apply(p)
}

// nextBoot returns when the next instance becomes a node, or zero if none is booting.
func (c *Clock) nextBoot() (next time.Time) {
	for _, g := range c.World.Groups {
		for _, i := range g.Instances {
			if g.isBooting(i) {
				next = timeline.Earliest(next, i.Launched.Add(c.BootTime(g, i)))
			}
		}
	}
	for _, r := range c.World.requested() {
		next = timeline.Earliest(next, c.arrival(r))
	}
	return next
}

// arrival returns when another autoscaler will have added the nodes of a request.
func (c *Clock) arrival(r requestedNodes) time.Time {
	return r.at.Add(c.BootTime(r.group, &Instance{ID: r.request, Launched: r.at}))
}

// boot registers the nodes that have booted by now, and advertises their GPUs.
func (c *Clock) boot() {
	w, booted := c.World, false
	for _, name := range sorted(w.Groups) {
		g := w.Groups[name]
		for _, i := range g.Instances {
			if g.isBooting(i) && !w.Now.Before(i.Launched.Add(c.BootTime(g, i))) {
				w.advertise(g, w.register(g, i, nil))
				booted = true
				if c.Booted != nil {
					c.Booted(g, i)
				}
			}
		}
	}
	for _, r := range w.requested() {
		if w.Now.Before(c.arrival(r)) {
			continue
		}
		r.group.addExternalNodes(w.Now, r.count)
		for _, i := range r.group.Instances[len(r.group.Instances)-r.count:] {
			w.advertise(r.group, w.register(r.group, i, nil))
		}
		booted = true
	}
	if booted {
		w.manager.pollCloud()
	}
}
