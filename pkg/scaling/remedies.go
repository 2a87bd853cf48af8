package scaling

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/backoff"
)

// WithRemedies decides which broken nodes are replaced, and which pods are kept away from nodes whose kubelets reject them. It returns a
// copy of the snapshot with these remedies applied, or the snapshot itself if no node is faulty.
func WithRemedies(before *snapshot.Snapshot) *snapshot.Snapshot {
	if len(before.BrokenNodes)+len(before.RejectedPods)+
		len(before.Remedies.Backoffs)+len(before.Remedies.Repairs) == 0 {
		return before
	}
	s := new(*before)
	s.Nodes, s.NodeGroups = slices.Clone(s.Nodes), slices.Clone(s.NodeGroups)
	s.Remedies = snapshot.Remedies{Repairs: chooseRepairs(s), Backoffs: backOffRejected(s), Seen: len(s.RejectedPods)}
	for _, name := range s.Remedies.Repairs {
		copyIn(s.Nodes, s.Node(name)).SetReplaced()
	}
	for _, b := range s.Remedies.Backoffs {
		switch n, g := s.Node(b.Node), s.NodeGroup(b.NodeGroup); {
		case !s.Now.Before(b.Until):
		case n != nil:
			n = copyIn(s.Nodes, n)
			n.KubeletRejections, n.Class = append(n.KubeletRejections, b.KubeletRejection), n.Class+" without "+b.Class
		case g != nil:
			g = copyIn(s.NodeGroups, g)
			g.KubeletRejections = append(g.KubeletRejections, b.KubeletRejection)
		}
	}
	return s
}

// copyIn replaces an element of a list with a copy, and returns the copy so that the caller can modify it.
func copyIn[T any](list []*T, element *T) *T {
	k := slices.Index(list, element)
	list[k] = new(*element)
	return list[k]
}

// chooseRepairs returns the broken nodes to replace now, at most one in each node group. If many nodes report an error, the driver may be
// the cause, and their replacements would have the same problem.
func chooseRepairs(s *snapshot.Snapshot) (repairs []string) {
	busy := map[string]bool{} // The key is the name of the node group.
	for _, name := range slices.Concat(s.Remedies.Repairs, s.BrokenNodes) {
		if n := s.Node(name); n != nil && !busy[n.Group] && slices.Contains(s.BrokenNodes, name) {
			repairs, busy[n.Group] = append(repairs, name), true
		}
	}
	return repairs
}

// backOffRejected returns the current back-offs, including new ones for the pods that kubelets have just rejected. Controllers replace
// these pods. Without a back-off, the replacements would be bound to the same nodes again, or to new nodes that reject them too.
func backOffRejected(s *snapshot.Snapshot) []snapshot.RejectionBackoff {
	expired := func(b snapshot.RejectionBackoff) bool { return !s.Now.Before(b.Expires) }
	all := rejectionBackoffs(slices.DeleteFunc(slices.Clone(s.Remedies.Backoffs), expired))
	for _, p := range s.RejectedPods {
		b := all.find(p.Node, "", p)
		if s.Now.Before(b.Until) { // Pods that were bound together count as one failure.
			continue
		}
		// Most rejections end within seconds, for example when a device was still in use.
		extendRejection(b, s.Now, 15*time.Second, 15*time.Minute)
		n := s.Node(p.Node)
		if n == nil || n.Group == "" || runsInNodeGroup(s, n.Group, p.Class) {
			continue
		}
		b = all.find("", n.Group, p)
		if slices.Contains(b.RejectedOn, p.Node) {
			continue
		}
		b.RejectedOn, b.Expires = append(slices.Clip(b.RejectedOn), p.Node), s.Now.Add(time.Hour)
		if len(b.RejectedOn) > 1 { // After a second node, any new node of the group is expected to reject the pods too.
			extendRejection(b, s.Now, 5*time.Minute, time.Hour)
		}
	}
	return all
}

// rejectionBackoffs is sorted by node, node group and class.
type rejectionBackoffs []snapshot.RejectionBackoff

// find returns the back-off for a pod on a node or in a node group, and creates it if there is none.
func (all *rejectionBackoffs) find(node, nodeGroup string, p snapshot.RejectedPod) *snapshot.RejectionBackoff {
	k, found := slices.BinarySearchFunc(*all, p.Class, func(b snapshot.RejectionBackoff, class string) int {
		return cmp.Or(cmp.Compare(b.Node, node), cmp.Compare(b.NodeGroup, nodeGroup), cmp.Compare(b.Class, class))
	})
	if !found {
		*all = slices.Insert(*all, k, snapshot.RejectionBackoff{Node: node, NodeGroup: nodeGroup})
	}
	b := &(*all)[k]
	b.Class, b.Reason = p.Class, p.Reason
	return b
}

// extendRejection starts the next back-off, which is twice as long as the last one.
func extendRejection(b *snapshot.RejectionBackoff, now time.Time, first, longest time.Duration) {
	wait := backoff.Doubling{First: first, Max: longest}.After(b.Failures + 1)
	b.Failures, b.Until, b.Expires = b.Failures+1, now.Add(wait), now.Add(2*wait+longest)
}

// runsInNodeGroup reports whether any pod of a class is running in a node group.
func runsInNodeGroup(s *snapshot.Snapshot, nodeGroup, class string) bool {
	runs := func(p *snapshot.Pod) bool { return p.Class == class && p.Object.Status.Phase == corev1.PodRunning }
	return slices.ContainsFunc(s.Nodes, func(n *snapshot.Node) bool {
		return n.Group == nodeGroup && slices.ContainsFunc(n.Pods, runs)
	})
}
