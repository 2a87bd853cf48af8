package state

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// lastSnapshot holds the content of the last snapshot. The next one starts from it, and replaces only what has changed.
type lastSnapshot struct {
	*tracker

	current   *snapshot.Snapshot // This is nil before the first snapshot.
	estimates map[snapshot.GangID]snapshot.StartEstimate
	pastUsage *snapshot.PastUsage

	gangs []*snapshot.Gang // They are sorted by ID.
	nodes []*snapshot.Node // They are sorted by name.
	// podsOnNode holds the pods of each node, sorted by UID. Snapshots share these slices, so a slice has to be copied before its first
	// change. copied holds the nodes whose slice has been copied since the last snapshot.
	podsOnNode map[string][]*snapshot.Pod
	copied     map[string]bool
	// byInstance maps each instance to the name of its node. It is nil if it has to be rebuilt.
	byInstance map[string]string
	// linked has the instances of each node group with the nodes that byInstance gave them. It is nil after byInstance has changed.
	linked map[string][]snapshot.Instance
	// arrivedNodes has the nodes that stand in for the hidden instances of each launch.
	arrivedNodes map[launchKey][]string
}

func newLastSnapshot(t *tracker) *lastSnapshot {
	return &lastSnapshot{tracker: t, podsOnNode: map[string][]*snapshot.Pod{}, copied: map[string]bool{}}
}

// publish makes a completed snapshot the current one, and only then clears the marks. That way, no change is lost if building a snapshot
// panics.
func (l *lastSnapshot) publish(s *snapshot.Snapshot) {
	l.current, l.stale, l.copied = s, newStaleSet(), map[string]bool{}
}

// forget makes the next snapshot look like the first one to everything that compares it with its predecessor.
func (l *lastSnapshot) forget() {
	l.current, l.gangs, l.nodes, l.byInstance, l.arrivedNodes = nil, nil, nil, nil, nil
}

// publishPod replaces the version of a pod that snapshots contain. If published is nil, it removes the pod.
func (l *lastSnapshot) publishPod(p *pod, published *snapshot.Pod) {
	if old := p.published; old != nil && old.Node != "" {
		l.copyPodsOn(old.Node)
		l.podsOnNode[old.Node] = slices.DeleteFunc(l.podsOnNode[old.Node],
			func(o *snapshot.Pod) bool { return o == old })
		if len(l.podsOnNode[old.Node]) == 0 {
			delete(l.podsOnNode, old.Node)
		}
	}
	p.published = published
	if published != nil && published.Node != "" {
		l.copyPodsOn(published.Node)
		l.podsOnNode[published.Node] = append(l.podsOnNode[published.Node], published)
	}
}

// copyPodsOn copies the list of a node's pods before it is modified, because the last snapshot shares that list.
func (l *lastSnapshot) copyPodsOn(node string) {
	l.markNode(node)
	if !l.copied[node] {
		l.copied[node] = true
		l.podsOnNode[node] = slices.Clone(l.podsOnNode[node])
	}
}

// gang returns a gang by ID, or nil if there is none.
func (l *lastSnapshot) gang(id string) *snapshot.Gang { return find(l.gangs, id, gangName) }

// node returns a node by name, or nil if there is none.
func (l *lastSnapshot) node(name string) *snapshot.Node { return find(l.nodes, name, nodeName) }

// Snapshot returns the cluster as of the last Advance, or nil before the first one. It has no side effects. The result must not be
// modified, because later snapshots share its unchanged parts.
func (l *lastSnapshot) Snapshot() *snapshot.Snapshot {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current
}

// SetStartEstimates replaces the estimated start times of waiting gangs. It does not ask for a scheduling cycle, because the estimates can
// wait for the next decision to report them. The map must not be modified afterwards.
func (l *lastSnapshot) SetStartEstimates(estimates map[snapshot.GangID]snapshot.StartEstimate) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.estimates = estimates
}

// StartEstimates returns what SetStartEstimates was last called with.
func (l *lastSnapshot) StartEstimates() map[snapshot.GangID]snapshot.StartEstimate {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.estimates
}

// HasWaitingGangs reports whether any gang in the last snapshot had pods without a node, or was suspended by capmgr.
func (l *lastSnapshot) HasWaitingGangs() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.gangs, func(g *snapshot.Gang) bool {
		return g.Ray.SuspendedByCapmgr ||
			slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node == "" })
	})
}

// Gang returns a gang from the last snapshot, or nil if there is none.
func (l *lastSnapshot) Gang(id snapshot.GangID) *snapshot.Gang {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.gang(string(id))
}

// IsUsable reports whether pods could be bound to a node in the last snapshot.
func (l *lastSnapshot) IsUsable(node string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.node(node)
	return n != nil && n.Usable
}

// GroupOf returns the node group of a node in the last snapshot, or "" if it had none.
func (l *lastSnapshot) GroupOf(node string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := l.node(node); n != nil {
		return n.Group
	}
	return ""
}

// linkInstances sets the node of each instance.
func (l *lastSnapshot) linkInstances(snap *snapshot.Snapshot) {
	if l.byInstance == nil {
		l.byInstance, l.linked = make(map[string]string, len(l.nodes)), nil
		for _, n := range l.nodes {
			l.byInstance[n.InstanceID] = n.Name
		}
		delete(l.byInstance, "")
	}
	linked := make(map[string][]snapshot.Instance, len(snap.NodeGroups))
	for _, g := range snap.NodeGroups {
		before := l.linked[g.Name]
		for k := range g.Instances {
			if i := &g.Instances[k]; k < len(before) && before[k].ID == i.ID { // This is much faster than a lookup.
				i.Node = before[k].Node
			} else {
				i.Node = l.byInstance[i.ID]
			}
		}
		linked[g.Name] = g.Instances
	}
	l.linked = linked
}

// moveInstance updates byInstance for a node whose instance has changed. An empty ID means that the node has no instance.
func (l *lastSnapshot) moveInstance(node, before, after string) {
	switch {
	case l.byInstance == nil:
	case before != "" || l.byInstance[after] != "": // Other nodes may have the same instance.
		l.byInstance = nil
	default:
		l.byInstance[after], l.linked = node, nil
	}
}
