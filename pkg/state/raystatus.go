package state

import (
	"math"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// setRayStatus sets what the head reports of a gang, its pods and its worker groups.
func (b *rayGangBuilder) setRayStatus(g *snapshot.Gang, rc *rayv1.RayCluster) {
	head := b.heads.byCluster[rc.UID]
	if head == nil {
		query := b.config.Ray.QueryHeads
		if query != nil && *query && g.Ray.ReplicasOwner != snapshot.ReplicasOwnerNone {
			g.Ray.Status = &snapshot.RayStatus{} // The head has not reported yet.
		}
		return
	}
	fresh := head.status.Fresh(b.snapshot.Now, gcs.FreshWithin)
	if fresh {
		b.timers.Set(headTimer(rc.UID), head.staleAt())
	} else {
		b.timers.Remove(headTimer(rc.UID))
	}
	g.Ray.Status = &snapshot.RayStatus{
		Fresh:            fresh,
		HasPendingDemand: head.status.State.Waiting(),
		HasWork:          head.status.State.HasWork(),
		UnreachableSince: head.status.Failed,
	}
	if head.status.Err != nil {
		g.Ray.Status.Error = gcs.Explain(head.status.Err)
		g.Ray.Status.Obstacle = gcs.Obstacle(head.status.Err, ray.DeniesIngress(rc))
	}
	for _, p := range g.Members {
		if n, reported := head.status.State.Node(p.Name); reported {
			p.RayNode = &snapshot.RayNode{
				ID:        n.ID,
				IdleSince: head.idleSince[n.ID],
				Draining:  n.Status == demand.Draining,
			}
		}
	}
	if fresh {
		setRayDemand(g, rc, head)
	}
}

// setRayDemand sets how many replicas the demand of Ray would use, and which workers its program has asked for.
func setRayDemand(g *snapshot.Gang, rc *rayv1.RayCluster, head *rayHead) {
	nodes := head.status.State.Nodes
	var groups []demand.Group
	for _, grp := range g.Groups {
		w := grp.Workers
		if w == nil {
			continue
		}
		host, labels := ray.HostOf(rc, w.Index)
		// An existing node reports more than the spec says, such as the model of its GPU.
		if k := slices.IndexFunc(nodes, func(n demand.Node) bool { return n.Group == grp.Name }); k >= 0 {
			host = nodes[k].Total
		}
		groups = append(groups, demand.Group{
			Name:     grp.Name,
			Host:     host,
			Labels:   labels,
			Hosts:    w.Hosts,
			Replicas: min(max(w.Replicas, w.MinReplicas), w.MaxReplicas),
			Max:      min(w.UserMaxReplicas, math.MaxInt32),
		})
	}
	demanded := head.desiredReplicas(groups)
	for k := range g.Groups {
		if w := g.Groups[k].Workers; w != nil {
			growth := demanded[g.Groups[k].Name]
			w.RayDemand, w.DemandBatches = &growth.Replicas, growth.Batches
		}
	}
	for _, p := range g.Members {
		if p.RayNode != nil {
			_, p.RayNode.Requested = slices.BinarySearch(demanded[p.Group].Requested, p.Name)
		}
	}
}
