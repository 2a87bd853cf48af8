package team

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// The functions in this file are the changes of which obstacles consist.

const dollar = v1alpha1.Dollars(1_000_000)

// liftLimits gives the queues and the cluster limits that no backlog reaches.
func liftLimits(_ *Team, c *v1alpha1.Config) {
	replaceLimits(c, v1alpha1.Scaling{MaxGPUs: new(int32(1_000_000))})
	c.Limits.MaxHourlyCost = new(1_000_000 * dollar)
}

// limitHourlyCost sets a budget that the queues have used up, even if they happen to have cheap nodes.
func limitHourlyCost(_ *Team, c *v1alpha1.Config) {
	replaceLimits(c, v1alpha1.Scaling{MaxHourlyCost: new(25 * dollar / 2)})
}

func spendMonthlyBudget(_ *Team, c *v1alpha1.Config) {
	replaceLimits(c, v1alpha1.Scaling{MaxMonthlyCost: new(dollar)})
}

func replaceLimits(c *v1alpha1.Config, s v1alpha1.Scaling) {
	for _, q := range c.Queues {
		*q.Scaling = s
	}
}

func limitNodes(t *Team, c *v1alpha1.Config) {
	c.Limits.MaxNodes = new(int32(0))
	for _, g := range t.world.Groups {
		*c.Limits.MaxNodes += int32(len(g.Instances)) //nolint:gosec // a few thousand at most
	}
}

func limitNodePool(t *Team, _ *v1alpha1.Config) {
	for _, g := range t.world.Groups {
		g.Limits = []cloud.Limit{{Name: "limits.nvidia.com/gpu of NodePool gpu", Max: int64(t.gpus), PerNode: g.Shape.GPUs}}
	}
}

func sellOut(t *Team, _ *v1alpha1.Config) {
	for _, g := range t.world.Groups {
		g.OutOfCapacity = func(string, time.Time) bool { return true }
	}
}

func rejectLaunches(t *Team, _ *v1alpha1.Config) {
	for _, g := range t.world.Groups {
		g.LaunchError = cloud.ErrRejected
	}
}

// fixNodes keeps the nodes, and takes away every way to add others.
func fixNodes(t *Team, c *v1alpha1.Config) {
	c.NodeGroups, c.Queues, c.ExternalAutoscaler = nil, nil, v1alpha1.AutoscalerDisabled
	clear(t.world.Groups)
}

func limitQueues(t *Team, _ *v1alpha1.Config) {
	t.changeQueues(func(_ int, q *queuev2.QueueSpec) { q.Resources.GPU.Limit = float64(t.share()) })
}

// limitParent puts all queues below one whose limit they have reached.
func limitParent(t *Team, _ *v1alpha1.Config) {
	free := queuev2.QueueResource{Quota: unlimited, Limit: unlimited, OverQuotaWeight: 1}
	gpu := queuev2.QueueResource{Quota: float64(t.gpus), Limit: float64(t.gpus), OverQuotaWeight: 1}
	t.world.PutQueue(&queuev2.Queue{
		ObjectMeta: metav1.ObjectMeta{Name: "department"},
		Spec:       queuev2.QueueSpec{Resources: &queuev2.QueueResources{GPU: gpu, CPU: free, Memory: free}},
	})
	t.changeQueues(func(_ int, q *queuev2.QueueSpec) { q.ParentQueue = "department" })
}

// borrow gives the quota of the odd queues to the even ones, which may then reclaim from them.
func borrow(t *Team, _ *v1alpha1.Config) {
	t.changeQueues(func(queue int, q *queuev2.QueueSpec) { q.Resources.GPU.Quota = float64(2 * t.share() * (1 - queue%2)) })
}

// shareByWeight removes all quotas, and leaves the odd queues below their fair share.
func shareByWeight(t *Team, _ *v1alpha1.Config) {
	t.changeQueues(func(queue int, q *queuev2.QueueSpec) {
		q.Resources.GPU.Quota, q.Resources.GPU.OverQuotaWeight = 0, float64(1+3*(queue%2))
	})
}

// protect keeps running jobs from being reclaimed for longer than the benchmark lasts.
func protect(t *Team, _ *v1alpha1.Config) {
	t.changeQueues(func(_ int, q *queuev2.QueueSpec) { q.ReclaimMinRuntime = &metav1.Duration{Duration: time.Hour} })
}

func (t *Team) changeQueues(change func(queue int, q *queuev2.QueueSpec)) {
	for queue := range t.queues {
		q := store.Get[*queuev2.Queue](t.world.Objects, "", queueName(queue)).DeepCopy()
		change(queue, &q.Spec)
		t.world.PutQueue(q)
	}
}
