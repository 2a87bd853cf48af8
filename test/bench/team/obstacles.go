package team

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// Obstacle is a reason for which the team's further jobs have to wait.
type Obstacle struct {
	Name string
	// Reason is what the waiting jobs report.
	Reason plan.Reason
	// MaxAllocations and MaxEvaluated limit what a waiting job may add to a cycle.
	MaxAllocations, MaxEvaluated int64

	changes changes
}

// changes are applied to a team that uses all of its GPUs. The configuration is a copy, which the manager reads afterwards.
type changes []func(t *Team, c *v1alpha1.Config)

// Obstacles has one obstacle of each kind. Where other work is in the way as well, the waiting jobs also search for victims.
var Obstacles = []Obstacle{
	{"maxGPUs", plan.ScalingLimitReached, 300, 20, nil},
	{"maxGPUs, while other queues borrow", plan.ScalingLimitReached, 700, 190, changes{borrow}},
	{"hourly budget", plan.BudgetExceeded, 700, 120, changes{limitHourlyCost}},
	{"hourly budget, with unequal weights", plan.BudgetExceeded, 1300, 180, changes{limitHourlyCost, shareByWeight}},
	{"monthly budget", plan.BudgetExceeded, 60, 5, changes{spendMonthlyBudget}},
	{"limit of the Queue", plan.WaitingForQuota, 180, 5, changes{liftLimits, limitQueues}},
	{"maxNodes of the cluster", plan.ScalingLimitReached, 400, 20, changes{liftLimits, limitNodes}},
	{"maxNodes, with unequal weights", plan.ScalingLimitReached, 500, 160, changes{liftLimits, limitNodes, shareByWeight}},
	{"limit of the NodePool", plan.ScalingLimitReached, 1600, 190, changes{liftLimits, limitNodePool}},
	{"shortage", plan.CapacityUnavailable, 3600, 90, changes{liftLimits, sellOut}},
	{"pause after failed launches", plan.CapacityUnavailable, 1200, 190, changes{liftLimits, rejectLaunches}},
	{"pause, with protected borrowers", plan.CapacityUnavailable, 4000, 620, changes{liftLimits, rejectLaunches, borrow, protect}},
	{"maxNodes, with protected borrowers", plan.ScalingLimitReached, 800, 340, changes{liftLimits, limitNodes, borrow, protect}},
	{"parent, with protected borrowers", plan.WaitingForQuota, 1200, 400, changes{liftLimits, limitParent, borrow, protect}},
	{"fixed nodes, with protected borrowers", plan.NoNodeFits, 290, 130, changes{fixNodes, borrow, protect}},
}

// ObstacleNamed returns the obstacle with a name, which must exist.
func ObstacleNamed(name string) Obstacle {
	return Obstacles[slices.IndexFunc(Obstacles, func(o Obstacle) bool { return o.Name == name })]
}

// Backlog describes the jobs that wait.
type Backlog struct {
	Jobs int
	// Users is the number of users in each queue. If it is 0, no job has a user label.
	Users int
	// IsSweep is true if the jobs are equal, and arrive in one queue within a few minutes.
	IsSweep bool
	// NamesModels is true if all queues have quotas for the three GPU models, and limits for two of them.
	NamesModels bool
}

// submitTo submits the kth job of a backlog.
func (b Backlog) submitTo(t *Team, k int) error {
	if !b.IsSweep {
		_, err := t.submit(k % t.queues)
		return err
	}
	t.random = rand.New(rand.NewPCG(1, 1)) //nolint:gosec // repeatable
	t.world.Now = t.world.Now.Add(time.Second / 5)
	_, err := t.submit(0)
	return err
}

// firstJobs is how many jobs come ahead of the others. They find out what the cloud refuses, which takes many cycles.
const firstJobs = 10

// Waiting returns a team whose first jobs run, and for which a number of further jobs wait at an obstacle. idle is a cycle from before these
// jobs were submitted.
func Waiting(gpus int, b Backlog, o Obstacle) (t *Team, idle Cycle, err error) {
	jobs := b.Jobs
	if t, err = newFor(gpus, b); err != nil {
		return nil, idle, err
	}
	if err := t.run(5 * time.Minute); err != nil {
		return nil, idle, err
	}
	c := t.world.Config.DeepCopy()
	for _, change := range o.changes {
		change(t, c)
	}
	t.world.Reconfigure(c, t.world.Groups)
	if err := t.run(time.Second); err != nil {
		return nil, idle, err
	}
	idle = t.Measure()
	for k := range jobs {
		if err := b.submitTo(t, k); err != nil {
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
