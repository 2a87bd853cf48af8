package state

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

// absenceRetention is how long a resource is not expected. Only another node can show that its device plugin has been installed since.
const absenceRetention = 24 * time.Hour

// mayBePresent reports whether there is a reason to expect a resource again. Old nodes are none, because they may have been launched
// with other settings.
func (b *groupBuilder) mayBePresent(a memory.AbsentResource) bool {
	g := b.snapshot.NodeGroup(a.Group)
	if g == nil || b.snapshot.Now.Sub(a.At) >= absenceRetention {
		return true
	}
	if g.ObservationError == "" && b.groups.observed[a.Group].LaunchVersion != a.LaunchVersion {
		return true
	}
	return slices.ContainsFunc(b.snapshot.Nodes, func(n *snapshot.Node) bool {
		amount := n.Object.Status.Allocatable[a.Name]
		return !amount.IsZero() && n.Object.CreationTimestamp.After(a.At.Add(-g.ProvisionTimeout)) && b.sharePlugins(n.Group, a.Group)
	})
}

// sharePlugins reports whether the nodes of two groups run the same device plugins, as all nodes of a NodePool do.
func (c *settings) sharePlugins(group, other string) bool {
	x, y := c.NodeGroup(group), c.NodeGroup(other)
	if x == nil || y == nil || x.Karpenter == nil || y.Karpenter == nil {
		return group == other
	}
	return x.Karpenter.NodePool == y.Karpenter.NodePool
}

// missingResourcesOf returns the resources that are not expected on the new nodes of a group. What another group has lacked does not
// count if an earlier node of this group has had it.
func (b *groupBuilder) missingResourcesOf(group string) (missing []snapshot.MissingResource) {
	for _, a := range b.memory.AbsentResources {
		earlier := b.earlierTemplate(group).Allocatable[a.Name]
		if a.Group == group || (earlier.IsZero() && b.sharePlugins(group, a.Group)) {
			missing = append(missing, snapshot.MissingResource{Name: string(a.Name), Until: a.At.Add(absenceRetention)})
		}
	}
	return missing
}
