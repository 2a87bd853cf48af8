package choose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// place is a snapshot.Place whose node has been found in the model.
type place struct {
	subgroup string
	node     *placement.Node
}

// placesOf returns the places that were promised to a gang, on the nodes that still exist.
func (pr *Promises) placesOf(g *gang.Info) []place {
	k, found := slices.BinarySearchFunc(pr.Snapshot.Promises, g.ID, func(p snapshot.Promise, id snapshot.GangID) int {
		return cmp.Compare(p.Gang, id)
	})
	var places []place
	if found {
		places = pr.resolve(pr.Snapshot.Promises[k].Places)
	}
	for _, r := range pr.Snapshot.Relocations {
		if r.BelongsTo(g.Gang) {
			places = append(places, pr.resolve(r.Destinations)...)
		}
	}
	return places
}

func (pr *Promises) resolve(places []snapshot.Place) (found []place) {
	for _, p := range places {
		if n := cmp.Or(pr.Nodes.ByName[p.Node.Name], pr.newNodes[p.Node]); n != nil {
			found = append(found, place{p.Subgroup, n})
		}
	}
	return found
}

// findPromisedNodes finds the nodes of the promises that were not usable yet. A node that had not even been launched becomes any equal
// node of the same request that is not spoken for.
func (pr *Promises) findPromisedNodes() {
	if len(pr.Snapshot.Promises) == 0 {
		return
	}
	pr.newNodes = map[snapshot.NodeRef]*placement.Node{}
	upcoming, taken := map[string]*placement.Node{}, map[*placement.Node]bool{}
	for _, n := range pr.Nodes.Upcoming {
		upcoming[cmp.Or(n.InstanceID, n.Name)] = n
	}
	for _, promise := range pr.Snapshot.Promises {
		for _, p := range promise.Places {
			n := cmp.Or(pr.Nodes.ByName[p.Node.Name], upcoming[cmp.Or(p.Node.Instance, p.Node.Name)])
			if n == nil {
				n = pr.usableNodeOf(p.Node.Group, p.Node.Instance)
			}
			pr.newNodes[p.Node], taken[n] = n, true
		}
	}
	launched := pr.launchedNodes(upcoming, taken)
	for _, promise := range pr.Snapshot.Promises {
		for _, p := range promise.Places {
			request, _, _ := strings.Cut(p.Node.Name, "/")
			if pr.newNodes[p.Node] != nil || p.Node.Instance != "" {
				continue
			}
			isEqual := func(n *placement.Node) bool {
				return n.Group == p.Node.Group && (p.Node.Zone == "" || n.Zone == p.Node.Zone)
			}
			if k := slices.IndexFunc(launched[request], isEqual); k >= 0 {
				pr.newNodes[p.Node] = launched[request][k]
				launched[request] = slices.Delete(launched[request], k, k+1)
			}
		}
	}
}

// launchedNodes returns the nodes of each open request that have an instance and are not taken.
func (pr *Promises) launchedNodes(upcoming map[string]*placement.Node, taken map[*placement.Node]bool) map[string][]*placement.Node {
	nodes := map[string][]*placement.Node{}
	for _, b := range pr.Snapshot.CapacityRequests {
		for _, part := range b.Nodes {
			for _, id := range part.Instances {
				if n := cmp.Or(upcoming[id], pr.usableNodeOf(part.Group, id)); n != nil && !taken[n] {
					nodes[b.Request] = append(nodes[b.Request], n)
				}
			}
		}
	}
	return nodes
}

// usableNodeOf returns the node of an instance, or nil if it has no usable one.
func (pr *Promises) usableNodeOf(group, instance string) *placement.Node {
	if g := pr.Snapshot.NodeGroup(group); g != nil {
		if i := g.Instance(instance); i != nil {
			return pr.Nodes.ByName[i.Node]
		}
	}
	return nil
}
