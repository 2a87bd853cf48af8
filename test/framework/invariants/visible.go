package invariants

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/test/judge"
)

// visible returns what an administrator can see of the cluster.
func (w *World) visible() judge.Cluster {
	c := judge.Cluster{
		Now: w.Now, Config: w.Config, Queues: store.List[*queuev2.Queue](w.Objects), Requests: w.Requests(),
		Nodes:  store.List[*corev1.Node](w.Objects),
		Object: func(uid types.UID) metav1.Object { return store.ByUID[store.Object](w.Objects, uid) },
	}
	c.Pods = make([]judge.Pod, 0, store.Count[*corev1.Pod](w.Objects))
	for _, p := range w.Pods() {
		if !terminated(p) && !w.BelongsToNode(p) && sharing.HeldGroup(p, w.Config.LeaderElection.Namespace) == "" {
			used := w.usageOf(p)
			c.Pods = append(c.Pods, judge.Pod{Pod: p, MilliGPU: used.MilliGPU, MilliCPU: used.MilliCPU, Memory: used.Memory})
		}
	}
	for k := range w.Config.NodeGroups {
		c.Groups = append(c.Groups, w.visibleGroup(&w.Config.NodeGroups[k]))
	}
	return c
}

func (w *World) visibleGroup(configured *v1alpha1.NodeGroup) judge.Group {
	g := w.Groups[configured.Name]
	out := judge.Group{
		Name: g.Name, GPUs: g.Shape.GPUs, GPUModel: g.Shape.GPUModel, Price: g.PricePerHour, IsSpot: g.CapacityType == v1alpha1.CapacityTypeSpot,
		Min: max(g.Min, int(configured.MinNodes)), Max: min(g.Max, int(*configured.MaxNodes)), HasReservations: len(g.Reservations) > 0,
	}
	if configured.HourlyPrice != nil {
		out.Price = float64(configured.HourlyPrice.Micros()) / 1e6
	}
	out.Instances = make([]judge.Instance, 0, len(g.Instances))
	for _, i := range g.Instances {
		out.Instances = append(out.Instances, judge.Instance{
			ID: i.ID, Request: i.CapacityRequest, Launched: i.Launched, Node: w.Node(i.Node),
			IsReserved: i.Reservation != "", IsOutdated: !i.OutdatedAt.IsZero(),
		})
	}
	return out
}
