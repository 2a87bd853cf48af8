package cluster

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// growth is the pods beyond the minimum that a gang may want in a domain later. The first pods choose the domain for all
// of them, so a Ray head must not go where no worker can ever run.
type growth struct {
	pod     *snapshot.Pod // This is a pod of the largest role that can grow.
	count   int
	isAlike bool // The pod is like the largest one of the demand, so they compete for the same slots.
}

// growthOf returns how the pods of a demand may grow.
func growthOf(g *snapshot.Gang, d demand) (later growth) {
	if g == nil {
		return later
	}
	for k := range g.Groups {
		role := &g.Groups[k]
		count, pod := role.Desired-role.Min, role.Template
		if w := role.Workers; w != nil && w.UserMaxReplicas*w.Hosts > role.Min && count == 0 && g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay {
			count = w.UserMaxReplicas*w.Hosts - role.Min // Ray's autoscaler asks for workers only after the head has started.
		}
		if at := slices.IndexFunc(g.Members, func(p *snapshot.Pod) bool { return count > 0 && p.Group == role.Name }); at >= 0 {
			pod = g.Members[at]
		}
		if count > 0 && pod != nil && d.constraint.Covers(pod) && (later.pod == nil || pod.Request.Compare(later.pod.Request) > 0) {
			later = growth{pod, count, pod.Request == d.pods[0].Request}
		}
	}
	return later
}

// templatesFor returns a node for each zone of each node group that could provide nodes for the later pods.
func (m *Model) templatesFor(later growth) (nodes []*snapshot.Node) {
	for _, g := range m.snapshot.NodeGroups {
		if later.count == 0 || g.Template == nil || len(g.Instances) >= g.Max {
			continue
		}
		if len(g.Zones) == 0 {
			nodes = append(nodes, g.Template)
		}
		for _, zone := range g.Zones {
			nodes = append(nodes, g.In(zone.Name).Template)
		}
	}
	return slices.DeleteFunc(nodes, func(n *snapshot.Node) bool { return n == nil || !m.Suits(later.pod, n) })
}
