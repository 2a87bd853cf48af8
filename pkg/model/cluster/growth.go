package cluster

import (
	"iter"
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

// templatesFor yields a template node for each zone of each node group that suits the later pods, together with the number of nodes
// that the group may still add.
func (m *Model) templatesFor(later growth) iter.Seq2[*snapshot.Node, int] {
	return func(yield func(*snapshot.Node, int) bool) {
		for _, g := range m.snapshot.NodeGroups {
			templates, more := []*snapshot.Node{g.Template}, g.Max-len(g.Instances)
			if len(g.Zones) > 0 {
				templates = nil
			}
			for _, zone := range g.Zones {
				templates = append(templates, zone.Template)
			}
			for _, n := range templates {
				if later.count > 0 && more > 0 && n != nil && m.Suits(later.pod, n) && !yield(n, more) {
					return
				}
			}
		}
	}
}
