package team

import (
	"fmt"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

const dollar = v1alpha1.Dollars(1_000_000)

// Obstacle is a reason for which the team's further jobs have to wait.
type Obstacle struct {
	Name string
	// Reason is what the waiting jobs report.
	Reason plan.Reason
	// MaxAllocations and MaxEvaluated limit what a waiting job may add to a cycle.
	MaxAllocations, MaxEvaluated int64

	// raise changes a team that uses all of its GPUs. The configuration is a copy, which the manager reads afterwards.
	raise func(t *Team, c *v1alpha1.Config)
}

// Obstacles has one obstacle of each kind.
var Obstacles = []Obstacle{
	{"maxGPUs", plan.ScalingLimitReached, 750, 30, func(*Team, *v1alpha1.Config) {}},
	{"maxGPUs, while other queues borrow", plan.ScalingLimitReached, 1150, 200, func(t *Team, _ *v1alpha1.Config) {
		for queue := range t.queues { // The even queues may reclaim from the odd ones, but could not pay for their nodes.
			t.putQueue(queue, 2*t.share()*(1-queue%2), unlimited)
		}
	}},
	{"hourly budget", plan.BudgetExceeded, 1150, 130, func(t *Team, c *v1alpha1.Config) {
		replaceLimits(c, v1alpha1.Scaling{MaxHourlyCost: new(dollar * v1alpha1.Dollars(t.share()) / 2)})
	}},
	{"monthly budget", plan.BudgetExceeded, 60, 5, func(_ *Team, c *v1alpha1.Config) {
		replaceLimits(c, v1alpha1.Scaling{MaxMonthlyCost: new(dollar)})
	}},
	{"limit of the Queue", plan.WaitingForQuota, 180, 5, func(t *Team, c *v1alpha1.Config) {
		t.liftLimits(c)
		for queue := range t.queues {
			t.putQueue(queue, t.share(), t.share())
		}
	}},
	{"maxNodes of the cluster", plan.ScalingLimitReached, 850, 35, func(t *Team, c *v1alpha1.Config) {
		t.liftLimits(c)
		c.Limits.MaxNodes = new(int32(0))
		for _, g := range t.world.Groups {
			*c.Limits.MaxNodes += int32(len(g.Instances)) //nolint:gosec // a few thousand at most
		}
	}},
	{"limit of the NodePool", plan.ScalingLimitReached, 3400, 200, func(t *Team, c *v1alpha1.Config) {
		t.liftLimits(c)
		for _, g := range t.world.Groups {
			g.Limits = []cloud.Limit{{Name: "limits.nvidia.com/gpu of NodePool gpu", Max: int64(t.gpus), PerNode: g.Shape.GPUs}}
		}
	}},
	{"shortage", plan.CapacityUnavailable, 4900, 95, func(t *Team, c *v1alpha1.Config) {
		t.liftLimits(c)
		for _, g := range t.world.Groups {
			g.OutOfCapacity = func(string, time.Time) bool { return true }
		}
	}},
	{"pause after failed launches", plan.CapacityUnavailable, 3600, 200, func(t *Team, c *v1alpha1.Config) {
		t.liftLimits(c)
		for _, g := range t.world.Groups {
			g.LaunchError = cloud.ErrRejected
		}
	}},
}

// firstJobs is how many jobs come ahead of the others. They find out what the cloud refuses, which takes many cycles.
const firstJobs = 10

// Waiting returns a team whose first jobs run, and for which a number of further jobs wait at an obstacle. idle is a cycle from before these
// jobs were submitted.
func Waiting(gpus, jobs int, o Obstacle) (t *Team, idle Cycle, err error) {
	if t, err = New(gpus); err != nil {
		return nil, idle, err
	}
	if err := t.run(5 * time.Minute); err != nil {
		return nil, idle, err
	}
	c := t.world.Config.DeepCopy()
	o.raise(t, c)
	t.world.Reconfigure(c, t.world.Groups)
	if err := t.run(time.Second); err != nil {
		return nil, idle, err
	}
	idle = t.Measure()
	for k := range jobs {
		if _, err := t.submit(k % t.queues); err != nil {
			return nil, idle, err
		}
		if k == firstJobs-1 {
			t.world.Reconcile()
			if err := t.run(time.Second); err != nil {
				return nil, idle, err
			}
		}
	}
	t.world.Reconcile()
	if err := t.run(150 * time.Second); err != nil { // That is long enough for a boot, and shorter than any pause.
		return nil, idle, err
	}
	if reasons := t.Measure().Reasons; reasons[o.Reason] < jobs*9/10 { // A few jobs may find room.
		return nil, idle, fmt.Errorf("too few of the %d jobs have the reason %s: %v", jobs, o.Reason, reasons)
	}
	return t, idle, nil
}

// liftLimits gives the queues and the cluster limits that no backlog reaches.
func (t *Team) liftLimits(c *v1alpha1.Config) {
	replaceLimits(c, v1alpha1.Scaling{MaxGPUs: new(int32(1_000_000))})
	c.Limits.MaxHourlyCost = new(1_000_000 * dollar)
}

func replaceLimits(c *v1alpha1.Config, s v1alpha1.Scaling) {
	for _, q := range c.Queues {
		*q.Scaling = s
	}
}
