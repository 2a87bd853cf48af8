package placement

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// The images of GPU workloads take minutes to pull. This file avoids pulls where that costs nothing.

// indexImages adds a usable node to the rankings of its images, or removes it if sign is -1. They rank by the GPUs that are free between
// decisions, so a placement does not have to update them. Nodes whose GPUs are all in use are the majority, and are left out.
func (m *Model) indexImages(n *Node, sign int64) {
	if n.Availability != Free || n.Allocatable.MilliGPU > 0 && n.free.MilliGPU <= 0 {
		return
	}
	if sign > 0 {
		n.images = n.Images()
	}
	for _, image := range n.images {
		if m.byImage[image] == nil {
			m.byImage[image] = &ranking{}
		}
		if m.byImage[image].update(n, n.free.MilliGPU, sign); m.byImage[image].Len() == 0 {
			delete(m.byImage, image)
		}
	}
}

// withImage returns a node that is as good as the best one for the first of some equal pods, and has its image. If there is none, it returns
// the best one.
func (m *Model) withImage(pods []*snapshot.Pod, s *Search, best *Node) *Node {
	p := pods[0]
	if p.Sharing.Count > 0 || p.Image() == "" || best.Availability != Free || slices.Contains(best.images, p.Image()) ||
		best == m.lastNodeOf(p.Gang) || m.isShortOfTime() {
		return best
	}
	if s.Gang != nil && len(s.Gang.Running) > 0 { // A submitter finds its head, however many nodes have the image.
		first := s.Gang.Running[0]
		if n := m.ByName[first.Node]; n != nil && first.Image() == p.Image() && m.isAsGood(pods, s, n, best) {
			return n
		}
	}
	found, seen := best, 0
	if nodes := m.byImage[p.Image()]; nodes != nil {
		for r := range nodes.atLeast(best.free.MilliGPU) {
			if seen++; r.amount > best.free.MilliGPU || seen > maxScored {
				break
			}
			if (found == best || compareFor(p, r.node, found) < 0) && m.isAsGood(pods, s, r.node, best) {
				found = r.node
			}
		}
	}
	return found
}

// isAsGood reports whether the first of some equal pods fits a node on which it packs GPUs as well as on the best one, and costs no more.
func (m *Model) isAsGood(pods []*snapshot.Pod, s *Search, n, best *Node) bool {
	p := pods[0]
	switch {
	case n.free.MilliGPU != best.free.MilliGPU, n.Allocatable.MilliGPU != best.Allocatable.MilliGPU, n.RefusedBind,
		!n.suffices(p, p.RequestOn(n.Node), false), s.excludesBucket(p, n):
		return false
	case n.expense() > best.expense(), n.isEmpty() && (!best.isEmpty() || m.billOf(n).price > m.billOf(best).price || n.Price > best.Price):
		return false
	case p.Request.MilliGPU > 0 && m.placesByEnd(s) && m.priced(n, pods, s.Gang).cost > m.priced(best, pods, s.Gang).cost:
		return false
	}
	reason, err := m.fits(p, n, s, false)
	return reason == "" && err == nil
}

// isEmpty reports whether capmgr or another autoscaler could remove the node if it got no pod.
func (n *Node) isEmpty() bool {
	return !n.IdleSince.IsZero() && n.placedPods == 0 && (n.bucket.isBilled || n.Group == "" && n.Price > 0)
}

// countWithImage returns how many free GPUs in each domain are on nodes with the image of a pod, in thousandths.
func (m *Model) countWithImage(p *snapshot.Pod, c *snapshot.TopologyConstraint) map[string]int64 {
	nodes := m.byImage[p.Image()]
	if nodes == nil {
		return nil
	}
	free, seen := map[string]int64{}, 0
	for r := range nodes.atLeast(max(1, p.Request.MilliGPU)) {
		if seen++; seen > maxScored {
			break
		}
		key, _ := gpuDomainOf(r.node.Node, c)
		free[key] += max(0, r.node.free.MilliGPU)
	}
	return free
}

// forQuickStart returns the node on which the first of some equal pods lets its gang start soonest. A head prefers a node with room for its
// submitter, unless that takes longer to become free or keeps a GPU node from other work.
func (m *Model) forQuickStart(pods []*snapshot.Pod, s *Search, best *Node) *Node {
	if s.Gang == nil || s.Gang.RoomForSubmitter(pods[0]).IsZero() {
		return m.withImage(pods, s, best)
	}
	both := *pods[0]
	both.Request = both.Request.Add(s.Gang.RoomForSubmitter(pods[0]))
	if !best.suffices(&both, both.Request, false) {
		n, err := m.find(&both, s)
		isSuitable := err == nil && n != nil && n.Availability <= best.Availability && n.Allocatable.MilliGPU == 0
		if !isSuitable || !n.suffices(&both, both.Request, false) {
			return m.withImage(pods, s, best)
		}
		best = n
	}
	return m.withImage([]*snapshot.Pod{&both}, s, best)
}
