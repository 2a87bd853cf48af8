package doctor

import (
	"context"
	"fmt"
	"math"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// CheckCapacity says where the limits cannot pay for the quotas, or leave a RayService no room for its upgrade. It is for commands that
// propose limits or queues, so it also counts the given queues, and leaves out what it cannot read.
func (d *Doctor) CheckCapacity(ctx context.Context, added ...*queuev2.Queue) []Finding {
	queues, _ := d.readQueues(ctx)
	for _, q := range added {
		queues[q.Name] = q
	}
	s := d.limitsOf(queues)
	services, _ := d.runningServices(ctx)
	return slices.Concat(d.unaffordableQuotas(ctx, s), d.quotasBeyondCluster(ctx, s), d.upgradesWithoutRoom(ctx, services, queues))
}

// CheckOwnLimits says if the limits in a Queue cannot pay for its quota. It needs no cluster, and uses list prices where the
// configuration has none.
func CheckOwnLimits(config *v1alpha1.Config, q *queuev2.Queue) []Finding {
	d := &Doctor{Config: &v1alpha1.Config{NodeGroups: config.NodeGroups, Pricing: config.Pricing}}
	return quotasBeyondLimits(d.limitsOf(map[string]*queuev2.Queue{q.Name: q}), d.nodeKindsOf(nil))
}

// readQueues returns an empty map after an error, and before the installation.
func (d *Doctor) readQueues(ctx context.Context) (map[string]*queuev2.Queue, error) {
	list := &queuev2.QueueList{}
	if err := d.API.List(ctx, list); err != nil && !meta.IsNoMatchError(err) {
		return map[string]*queuev2.Queue{}, fmt.Errorf("list Queues: %w", err)
	}
	return lint.ByName(list), nil
}

// quotasBeyondCluster reports that the teams cannot all have their quotas at once. That may be intended.
func (d *Doctor) quotasBeyondCluster(ctx context.Context, s *snapshot.Snapshot) []Finding {
	var quotas int64
	for _, q := range s.Queues {
		if !hasChildren(s, q) {
			quotas += max(0, q.Quota.MilliGPU)
		}
	}
	most := gpusOfCluster(s, d.gpuNodeKinds(ctx))
	if quotas <= most*1000 {
		return nil
	}
	return []Finding{{
		Severity: Info,
		Object:   "limits",
		Message:  fmt.Sprintf("pay for nodes with only %s, but the quotas of the queues add up to %s", snapshot.FormatGPUs(most*1000), snapshot.FormatMilli(quotas)),
		Remedy:   "Unless other nodes provide the rest, raise limits.maxHourlyCost and limits.maxNodes in the configuration, or lower the quotas",
	}}
}

// gpusOfCluster returns the most GPUs that the limits of the whole cluster pay for. It is very large if nothing is known to limit them.
func gpusOfCluster(s *snapshot.Snapshot, kinds []nodeKind) int64 {
	if len(kinds) == 0 {
		return math.MaxInt32
	}
	most := affordableGPUs([]limits.Settings{{PurchaseLimits: snapshot.PurchaseLimits{MaxHourlyCost: s.Limits.MaxHourlyCost}}}, kinds)
	if s.Limits.MaxNodes == nil {
		return most
	}
	var largest int64
	for _, kind := range kinds {
		largest = max(largest, kind.gpus)
	}
	return min(most, largest*int64(*s.Limits.MaxNodes))
}
