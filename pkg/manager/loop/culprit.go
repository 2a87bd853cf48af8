package loop

import (
	"slices"
	"sort"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// suspect is an object that can be left out of a decision: a workload, a CapacityBuffer or a node.
type suspect snapshot.ObjectRef

func nodeSuspect(name string) suspect { return suspect{Kind: "Node", Name: name} }

// String returns the name of the object for the log.
func (o suspect) String() string {
	if o == nodeSuspect(o.Name) {
		return "node/" + o.Name
	}
	return snapshot.ObjectRef(o).String()
}

// findCulprit returns the object that makes the decision for a snapshot panic.
//
// Where a panic occurs does not prove whose data caused it. However, decisions are pure, so they can be repeated with fewer
// objects. A panic often takes two objects: a pod, and a node to put it on. In that case the workload is blamed, unless leaving
// it out does not stop the panic and leaving out a node does.
func (d *decider) findCulprit(s *snapshot.Snapshot, likely suspect) (culprit suspect, found bool) {
	var nodes, workloads []suspect
	for _, n := range s.Nodes {
		nodes = append(nodes, nodeSuspect(n.Name))
	}
	for _, g := range s.Gangs {
		workloads = append(workloads, suspect(g.Ref()))
	}
	for _, b := range s.Buffers {
		workloads = append(workloads, suspect(b.Ref()))
	}
	culprit, found = d.bisect(s, slices.Concat(nodes, workloads), likely)
	if found && d.panicsWithout(s, culprit) {
		if node, ok := d.bisect(s, nodes, likely); ok && !d.panicsWithout(s, node) {
			return node, true
		}
	}
	return culprit, found
}

// bisect finds the suspect that brings the panic back when all suspects are left out and then added again in order. The likely
// suspect is added last, so that it is blamed if the panic takes several objects.
func (d *decider) bisect(s *snapshot.Snapshot, suspects []suspect, likely suspect) (culprit suspect, found bool) {
	suspects = slices.DeleteFunc(slices.Clone(suspects), func(o suspect) bool { return !d.excluded[o].IsZero() })
	if k := slices.Index(suspects, likely); k >= 0 {
		suspects = append(slices.Delete(suspects, k, k+1), likely)
	}
	added := sort.Search(len(suspects), func(n int) bool { return d.panicsWithout(s, suspects[n:]...) })
	if added == 0 {
		return suspect{}, false
	}
	return suspects[added-1], true
}

func (d *decider) panicsWithout(s *snapshot.Snapshot, objects ...suspect) bool {
	leftOut := make(map[suspect]bool, len(objects))
	for _, o := range objects {
		leftOut[o] = true
	}
	if d.searching != nil {
		d.searching()
	}
	_, f := d.try(s, leftOut)
	return f != nil
}

// without returns a copy of a snapshot in which the objects that are left out play no active part. Such workloads have no
// pending pods, such nodes accept no pods, and such buffers are removed.
func without(s *snapshot.Snapshot, isLeftOut func(suspect) bool) *snapshot.Snapshot {
	out := *s
	out.Gangs, out.Nodes = slices.Clone(s.Gangs), slices.Clone(s.Nodes)
	for k, g := range out.Gangs {
		if isLeftOut(suspect(g.Ref())) {
			out.Gangs[k] = withoutPendingPods(g)
		}
	}
	for k, n := range out.Nodes {
		if isLeftOut(nodeSuspect(n.Name)) {
			out.Nodes[k] = excludedNode(n)
		}
	}
	out.Buffers = slices.DeleteFunc(slices.Clone(s.Buffers), func(b snapshot.Buffer) bool {
		return isLeftOut(suspect(b.Ref()))
	})
	return &out
}

// excludedNode returns a copy of a node that accepts no pods and is never terminated. Its pods keep running.
func excludedNode(n *snapshot.Node) *snapshot.Node {
	const reason = "an internal error occurred when capmgr looked at it; see the log of capmgr"
	return &snapshot.Node{
		Name:           n.Name,
		Group:          n.Group,
		InstanceID:     n.InstanceID,
		Class:          n.Class,
		Zone:           n.Zone,
		Allocatable:    n.Allocatable,
		MaxPods:        n.MaxPods,
		Pods:           n.Pods,
		Object:         n.Object,
		UnusableReason: reason,
		RemovalBlocked: reason,
	}
}

// withoutPendingPods returns a copy of a gang without its pending pods. Its bound pods still count against the quota of its queue.
func withoutPendingPods(g *snapshot.Gang) *snapshot.Gang {
	return &snapshot.Gang{
		ID:             g.ID,
		APIVersion:     g.APIVersion,
		Kind:           g.Kind,
		Namespace:      g.Namespace,
		Name:           g.Name,
		UID:            g.UID,
		Queue:          g.Queue,
		Created:        g.Created,
		Priority:       g.Priority,
		NonPreemptible: g.NonPreemptible,
		Members: slices.DeleteFunc(slices.Clone(g.Members),
			func(p *snapshot.Pod) bool { return p.Node == "" }),
		Ray:                 snapshot.RayWorkload{Cluster: g.Ray.Cluster},
		RootOwner:           g.RootOwner,
		ReportsForRootOwner: g.ReportsForRootOwner,
		LastStatus:          g.LastStatus,
		Invalid:             "an internal error occurred when capmgr scheduled it; see the log of capmgr",
	}
}
