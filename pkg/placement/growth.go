package placement

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// growth describes the pods beyond the minimum that a gang may later want in a domain. The first pods choose the domain for the whole
// gang, so a Ray head must not go where no worker can ever run.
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
		if count > 0 { // Elastic pods that are being placed do not come later.
			others := slices.DeleteFunc(slices.Clone(d.pods), func(p *snapshot.Pod) bool { return p.Group == role.Name })
			count -= max(0, len(d.pods)-len(others)-role.Min)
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

// gpus returns the thousandths of GPUs that the later pods need.
func (g growth) gpus() int64 {
	if g.count == 0 {
		return 0
	}
	return leastGPUs(g.pod) * int64(g.count)
}

// poolsFor returns a view of each node group in each of its zones in which nodes can be added for the later pods. Pools whose last launch
// has failed count only if there are no others, because the cloud may refuse for hours.
func (m *Model) poolsFor(later growth) (pools []*snapshot.NodeGroup) {
	if later.count == 0 {
		return nil
	}
	for _, g := range m.snapshot.NodeGroups {
		if len(g.Zones) == 0 {
			pools = append(pools, g)
		}
		for _, zone := range g.Zones {
			pools = append(pools, g.In(zone.Name))
		}
	}
	pools = slices.DeleteFunc(pools, func(g *snapshot.NodeGroup) bool {
		return moreNodes(g) <= 0 || g.Template == nil || !m.Suits(later.pod, g.Template)
	})
	hasFailed := func(g *snapshot.NodeGroup) bool { return len(g.LaunchFailures) > 0 }
	if healthy := slices.DeleteFunc(slices.Clone(pools), hasFailed); len(healthy) > 0 {
		return healthy
	}
	return pools
}

// moreNodes returns the number of nodes that a node group may still add.
func moreNodes(g *snapshot.NodeGroup) int { return g.Max - len(g.Instances) }
