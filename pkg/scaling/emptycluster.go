package scaling

import (
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// EmptyCluster counts how many pods of one gang would have room if all other gangs ended and the cloud refused nothing. It has the nodes
// that capmgr does not buy, and adds others as far as the scaling limits allow. It ignores the rules that tie pods to each other.
type EmptyCluster struct {
	snapshot *snapshot.Snapshot
	model    *placement.Model
	account  *limits.Account
	queues   []string
	// groups has the node groups that the limits still allow, in the order in which they are tried.
	groups []*snapshot.NodeGroup
	nodes  []emptiedNode
	// full counts, for each template, the first nodes that have no room for it.
	full map[*snapshot.Pod]int
}

// emptiedNode is a node without the pods of other gangs.
type emptiedNode struct {
	node *snapshot.Node
	free snapshot.Resources
}

func emptied(n *snapshot.Node) emptiedNode {
	free := n.Allocatable
	for _, p := range n.Pods {
		if p.BelongsToNode {
			free = free.Sub(p.RequestOn(n))
		}
	}
	return emptiedNode{n, free}
}

// EmptyClusters yields one cluster for each node group that a gang could buy first, because the limits go further with some than with
// others. It yields at least one.
func EmptyClusters(s *snapshot.Snapshot, model *placement.Model, g *snapshot.Gang, pathOf func(string) []string) iter.Seq[*EmptyCluster] {
	return emptyClusters(s, model, emptiedGroups(s, model, g), g.Queue, pathOf)
}

// CouldFitOnDemand reports whether some pods of a gang would have room in an EmptyCluster that buys no Spot nodes.
func CouldFitOnDemand(s *snapshot.Snapshot, model *placement.Model, g *snapshot.Gang, pods []*snapshot.Pod) bool {
	groups := slices.DeleteFunc(emptiedGroups(s, model, g), (*snapshot.NodeGroup).IsSpot)
	for c := range emptyClusters(s, model, groups, g.Queue, s.Path) {
		fits := true
		for run := range placement.RunsOf(pods) {
			fits = fits && c.Add(run[0], len(run))
		}
		if fits {
			return true
		}
	}
	return false
}

func emptyClusters(
	s *snapshot.Snapshot, model *placement.Model, groups []*snapshot.NodeGroup, queue string, pathOf func(string) []string,
) iter.Seq[*EmptyCluster] {
	empty := &snapshot.Snapshot{
		Now: s.Now, Queues: s.Queues, Limits: s.Limits, PurchaseLimits: s.PurchaseLimits, DefaultPurchaseLimits: s.DefaultPurchaseLimits,
		NodeGroups: groups,
	}
	var nodes []emptiedNode
	for _, n := range s.Nodes {
		if n.Group == "" {
			nodes = append(nodes, emptied(n))
		}
	}
	return func(yield func(*EmptyCluster) bool) {
		for first := range max(1, len(empty.NodeGroups)) {
			c := &EmptyCluster{
				snapshot: s, model: model, account: limits.NewAccount(empty, &journal.Journal{}, pathOf, &limits.Occupancy{}), queues: pathOf(queue),
				groups: slices.Concat(empty.NodeGroups[first:], empty.NodeGroups[:first]),
				nodes:  slices.Clone(nodes), full: map[*snapshot.Pod]int{},
			}
			if !yield(c) {
				return
			}
		}
	}
}

// emptiedGroups returns the node groups that a gang may buy from, without their instances.
func emptiedGroups(s *snapshot.Snapshot, model *placement.Model, g *snapshot.Gang) (groups []*snapshot.NodeGroup) {
	for _, group := range s.NodeGroups {
		if group.Template != nil && limits.MayBuyFrom(s, g.Queue, group.Name) {
			group = new(*group)
			group.Instances, group.Desired = nil, 0
			group.ProviderLimits = slices.DeleteFunc(slices.Clone(group.ProviderLimits), func(l snapshot.ProviderLimit) bool { return l.IsFault })
			groups = append(groups, group)
		}
	}
	needsSpot := func(grp snapshot.Subgroup) bool {
		return grp.Workers != nil && !slices.ContainsFunc(groups, func(group *snapshot.NodeGroup) bool {
			return !group.IsSpot() && model.Suits(grp.Template, group.Template)
		})
	}
	if g.RefusesSpot() && s.SpotPolicyOf(s.Path(g.Queue)) == snapshot.SpotAuto && !slices.ContainsFunc(g.Groups, needsSpot) {
		return slices.DeleteFunc(groups, (*snapshot.NodeGroup).IsSpot)
	}
	return groups
}

// Add finds room for some pods of a template, and reports whether all have got it. The limits of the cluster's own autoscaler are unknown.
func (c *EmptyCluster) Add(template *snapshot.Pod, pods int) bool {
	for pods > 0 {
		if c.full[template] == len(c.nodes) && !c.addNodeFor(template) {
			return IsForAutoscaler(c.snapshot, c.model, template)
		}
		if n := &c.nodes[c.full[template]]; c.hasRoom(*n, template) {
			n.free, pods = n.free.Sub(template.RequestOn(n.node)), pods-1
		} else {
			c.full[template]++
		}
	}
	return true
}

func (c *EmptyCluster) hasRoom(n emptiedNode, p *snapshot.Pod) bool {
	mayReturn := n.node.Cordoned && n.node.Interruption == "" // A cordon hides whether the node suits the pod.
	return p.RequestOn(n.node).FitsIn(n.free) && (mayReturn || c.model.Suits(p, n.node))
}

func (c *EmptyCluster) addNodeFor(p *snapshot.Pod) bool {
	for k := 0; k < len(c.groups); {
		switch n := emptied(c.groups[k].Template); {
		case !c.hasRoom(n, p):
			k++
		case c.account.Take(c.queues, c.groups[k], 1) != nil:
			c.groups = slices.Delete(c.groups, k, k+1)
		default:
			c.nodes = append(c.nodes, n)
			return true
		}
	}
	return false
}
