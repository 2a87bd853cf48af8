package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/configured"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// checkTeams looks for queues whose limits or namespaces do not separate the teams as intended.
func (d *Doctor) checkTeams(ctx context.Context) ([]Finding, error) {
	list := &queuev2.QueueList{}
	if err := d.API.List(ctx, list); meta.IsNoMatchError(err) {
		return nil, nil // checkCustomResources reports the missing CustomResourceDefinition.
	} else if err != nil {
		return nil, fmt.Errorf("list Queues: %w", err)
	}
	queues := lint.ByName(list)
	s := d.limitsOf(queues)
	open, err := d.openQueues(ctx, s)
	withoutModel, modelErr := d.queuesWithoutModel(ctx, s)
	return slices.Concat(d.unaffordableQuotas(ctx, s), d.quotasBeyondCluster(ctx, s), withoutModel, contestedNamespaces(queues), open,
		d.unscheduledNamespaces(queues), d.missingNamespaces(ctx), d.workloadsAtRisk(ctx)), cmp.Or(err, modelErr)
}

// limitsOf returns a snapshot that has only the GPU quotas and the scaling limits.
func (d *Doctor) limitsOf(queues map[string]*queuev2.Queue) *snapshot.Snapshot {
	s := &snapshot.Snapshot{}
	configured.AddLimits(s, d.Config)
	for _, name := range slices.Sorted(maps.Keys(queues)) {
		q := queues[name]
		gpuModels, _ := models.ParseQuotas(q.Annotations[v1alpha1.GPUModelsAnnotation]) // MistakesInQueues reports the error.
		s.Queues = append(s.Queues, &snapshot.Queue{
			Name: name, Parent: q.Spec.ParentQueue, Namespaces: lint.AllowedNamespaces(q), GPUModels: gpuModels,
			Scaling: configured.AnnotatedLimits(q.Annotations, d.Config),
			Quota:   snapshot.ResourceLimit{MilliGPU: int64(1000 * ptr.Deref(q.Spec.Resources, queuev2.QueueResources{}).GPU.Quota)},
		})
	}
	return s
}

// unaffordableQuotas names the queues whose scaling limits cannot pay for their GPU quota, even on the cheapest nodes.
func (d *Doctor) unaffordableQuotas(ctx context.Context, s *snapshot.Snapshot) []Finding {
	return quotasBeyondLimits(s, d.gpuNodeKinds(ctx))
}

func quotasBeyondLimits(s *snapshot.Snapshot, kinds []nodeKind) (findings []Finding) {
	if len(kinds) == 0 {
		return nil
	}
	for _, q := range s.Queues {
		settings := slices.Collect(limits.SettingsOf(s, s.Path(q.Name)))
		if hasChildren(s, q) { // The defaults apply to each leaf queue.
			settings = slices.DeleteFunc(settings, func(l limits.Settings) bool { return l.Source == limits.InDefaults })
		}
		if most := affordableGPUs(settings, kinds); most*1000 < q.Quota.MilliGPU {
			findings = append(findings, Finding{
				Severity: Warning,
				Object:   "queue/" + q.Name,
				Message: fmt.Sprintf("has a quota of %s, but its scaling limits pay for nodes with only %d. "+
					"It can count on the rest only where nodes are paid for anyway", snapshot.FormatGPUs(q.Quota.MilliGPU), most),
				Remedy: "Raise the limits or lower the quota. To see them: capmgr explain queue/" + q.Name,
			})
		}
	}
	return findings
}

func hasChildren(s *snapshot.Snapshot, q *snapshot.Queue) bool {
	return slices.ContainsFunc(s.Queues, func(other *snapshot.Queue) bool { return other.Parent == q.Name })
}

// nodeKind describes the nodes of a group. The price is in millionths of dollars, and 0 if it is unknown or counts against no limit.
type nodeKind struct {
	group       string
	gpus, price int64
	model       string
}

// gpuNodeKinds returns the node groups with GPUs, starting with the cheapest GPUs.
func (d *Doctor) gpuNodeKinds(ctx context.Context) []nodeKind {
	observed, _ := d.observedGroups(ctx) // The checks of the providers report the error.
	return d.nodeKindsOf(observed)
}

func (d *Doctor) nodeKindsOf(observed []observedGroup) (kinds []nodeKind) {
	for k := range d.Config.NodeGroups {
		g, seen := &d.Config.NodeGroups[k], cloud.NodeGroup{}
		if at := slices.IndexFunc(observed, func(o observedGroup) bool { return o.config.Name == g.Name }); at >= 0 {
			seen = observed[at].NodeGroup
		}
		listed, _ := catalog.Lookup(cmp.Or(seen.InstanceType, g.InstanceType))
		price := cmp.Or(seen.PricePerHour, listed.PricePerHour) * *d.Config.Pricing.DiscountFactor
		kind := nodeKind{g.Name, cmp.Or(seen.Template.GPUs, listed.GPUs), int64(math.Round(price * 1e6)), ""}
		kind.model = models.OfNode(labels.Merge(g.Labels, labels.Set{corev1.LabelInstanceTypeStable: listed.Name}))
		if g.Capacity != nil {
			kind.gpus = g.Capacity.GPUs
		}
		if seen.CapacityType == cloud.Reserved {
			kind.price = 0
		} else if g.HourlyPrice != nil {
			kind.price = g.HourlyPrice.Micros()
		}
		if kind.gpus > 0 {
			kinds = append(kinds, kind)
		}
	}
	slices.SortStableFunc(kinds, func(a, b nodeKind) int { return cmp.Compare(a.price*b.gpus, b.price*a.gpus) })
	return kinds
}

// affordableGPUs returns the GPUs of the whole nodes that some limits allow, if the kinds are bought in their order.
func affordableGPUs(settings []limits.Settings, kinds []nodeKind) int64 {
	groups := make([]*snapshot.NodeGroup, len(kinds))
	for k, kind := range kinds {
		node := &snapshot.Node{Allocatable: snapshot.Resources{MilliGPU: 1000 * kind.gpus}}
		groups[k] = &snapshot.NodeGroup{Name: kind.group, Price: snapshot.Dollars(kind.price), Template: node}
	}
	return limits.AffordableGPUs(settings, groups)
}
