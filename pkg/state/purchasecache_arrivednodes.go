package state

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// If a provider hides its instances, nodes stand in for them. The labels of a node identify its node group, and a
// CapacityRequest gets the nodes that register after its creation.

// removalTaints are the taints that other autoscalers put on nodes that they are removing.
var removalTaints = []string{"ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted", "karpenter.sh/disruption"}

// removalTaint returns the taint of another autoscaler that is removing the node, or "" if there is none.
func removalTaint(n *corev1.Node) string {
	for _, key := range removalTaints {
		if hasTaint(n, key) {
			return key
		}
	}
	return ""
}

// awaitsNodes reports whether the launch of a request lasts until its nodes have registered.
func (c *settings) awaitsNodes(r *v1alpha1.CapacityRequest) bool {
	hidden := func(n v1alpha1.NodeRequest) bool { return c.Traits(n.NodeGroup).HidesInstances }
	return slices.ContainsFunc(r.Spec.Nodes, hidden)
}

// launchKey identifies the part of a CapacityRequest that one node group provides.
type launchKey struct {
	request types.NamespacedName
	group   string
}

// addArrivedNodes adds an instance for each node of a provider that hides its instances, and assigns those nodes to requests.
func (b *purchaseBuilder) addArrivedNodes() {
	b.last.arrivedNodes = map[launchKey][]string{}
	for _, g := range b.snapshot.NodeGroups {
		if !g.HidesInstances {
			continue
		}
		nodes := slices.DeleteFunc(slices.Clone(b.snapshot.Nodes), func(n *snapshot.Node) bool {
			return n.Group != g.Name
		})
		requested := b.assignNodes(g.Name, nodes)
		for _, n := range nodes {
			i := snapshot.Instance{
				ID:       n.Name,
				Zone:     n.Zone,
				Node:     n.Name,
				State:    snapshot.InstanceRunning,
				Launched: n.Object.CreationTimestamp.Time,
			}
			switch isRemoved := n.Object.DeletionTimestamp != nil || removalTaint(n.Object) != ""; {
			case isRemoved && n.RunsWork():
				i.State = snapshot.InstanceDraining
			case isRemoved:
				i.State = snapshot.InstanceTerminating
			}
			if at, ok := requested[n.Name]; ok {
				i.Launched = at // The boot time should be the time that the gang waits.
			}
			g.Instances = append(g.Instances, i)
		}
	}
}

// assignNodes assigns the nodes of a node group to the open requests for that group, and returns when each node was requested.
//
// A request keeps the nodes that its status names. Every other node goes to the oldest request that was created before the node and still
// needs one, unless pods of another gang already run there. The result depends only on objects in the cluster, so it is the same after a
// restart.
func (b *purchaseBuilder) assignNodes(group string, nodes []*snapshot.Node) map[string]time.Time {
	requested, recorded := map[string]time.Time{}, map[string]bool{}
	for _, r := range b.requests {
		for _, name := range statusInstances(r, group) {
			recorded[name] = true
			if !isClosed(r) {
				requested[name] = r.CreationTimestamp.Time
			}
		}
	}
	unassigned := slices.DeleteFunc(slices.Clone(nodes), func(n *snapshot.Node) bool {
		return recorded[n.Name] || removalTaint(n.Object) != ""
	})
	slices.SortFunc(unassigned, byAge)
	for _, r := range b.requests { // The oldest request comes first.
		k := slices.IndexFunc(r.Spec.Nodes, func(n v1alpha1.NodeRequest) bool { return n.NodeGroup == group })
		if k < 0 || isClosed(r) || r.DeletionTimestamp != nil || !b.purchases.exists(r) {
			continue
		}
		named := statusInstances(r, group)
		own := slices.DeleteFunc(slices.Clone(nodes), func(n *snapshot.Node) bool {
			return !slices.Contains(named, n.Name)
		})
		// A node that the status names but that no longer exists is not replaced. The scheduler reports it as lost.
		missing := int(r.Spec.Nodes[k].Count) - len(named)
		unassigned = slices.DeleteFunc(unassigned, func(n *snapshot.Node) bool {
			if missing <= 0 || n.Object.CreationTimestamp.Before(&r.CreationTimestamp) || runsOtherGangs(n, gangOf(r)) {
				return false
			}
			missing--
			own = append(own, n)
			requested[n.Name] = r.CreationTimestamp.Time
			return true
		})
		slices.SortFunc(own, byAge)
		key := launchKey{requestKey(r), group}
		for _, n := range own {
			b.last.arrivedNodes[key] = append(b.last.arrivedNodes[key], n.Name)
		}
	}
	return requested
}

func byAge(x, y *snapshot.Node) int {
	return cmp.Or(x.Object.CreationTimestamp.Compare(y.Object.CreationTimestamp.Time), cmp.Compare(x.Name, y.Name))
}

// runsOtherGangs reports whether a node runs pods that belong neither to the node itself nor to the given gang.
func runsOtherGangs(n *snapshot.Node, gang snapshot.GangID) bool {
	return slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return !p.BelongsToNode && p.Gang != gang })
}

// PendingLaunch is the part of an open CapacityRequest whose nodes are recognized as they register.
type PendingLaunch struct {
	Request      *v1alpha1.CapacityRequest
	Nodes        v1alpha1.NodeRequest
	ArrivedNodes []string // These are the existing nodes that were added for the request, oldest first.
}

// PendingLaunches returns the pending launches as of the last snapshot, oldest first.
func (c *purchaseCache) PendingLaunches() (pending []PendingLaunch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range c.requests {
		for _, n := range r.Spec.Nodes {
			if !isClosed(r) && r.DeletionTimestamp == nil && c.Traits(n.NodeGroup).HidesInstances {
				pending = append(pending, PendingLaunch{r, n, c.arrivedNodes(r, n.NodeGroup)})
			}
		}
	}
	slices.SortStableFunc(pending, func(x, y PendingLaunch) int { return byCreation(x.Request, y.Request) })
	return pending
}

// ArrivedNodes returns the existing nodes of a group that were added for a request, oldest first, as of the last snapshot.
func (c *purchaseCache) ArrivedNodes(r *v1alpha1.CapacityRequest, group string) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.arrivedNodes(r, group))
}

// arrivedNodes is like ArrivedNodes, but expects the lock to be held. Before the first snapshot, it falls back to the nodes that the status
// of the request names.
func (c *purchaseCache) arrivedNodes(r *v1alpha1.CapacityRequest, group string) []string {
	if c.last.arrivedNodes != nil {
		return c.last.arrivedNodes[launchKey{requestKey(r), group}]
	}
	return slices.DeleteFunc(slices.Clone(statusInstances(r, group)), func(name string) bool {
		return c.nodes.byName[name] == nil
	})
}
