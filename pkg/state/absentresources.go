package state

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// AbsentResource records that a gang has waited in vain for a declared resource on a new node. Without this record, the same useless
// nodes would be bought after every back-off.
type AbsentResource struct {
	Group         string              `json:"group"`
	Name          corev1.ResourceName `json:"name"`
	LaunchVersion string              `json:"launchVersion,omitempty"`
	At            time.Time           `json:"at"`
}

// absenceRetention is how long a resource is not expected. Only another node can show that its device plugin has been installed since.
const absenceRetention = 24 * time.Hour

func (a AbsentResource) equal(o AbsentResource) bool {
	return a.Group == o.Group && a.Name == o.Name && a.At.Equal(o.At)
}

// absentResources has at most one record for each node group and resource.
type absentResources struct {
	records []AbsentResource
	hasNew  bool
}

func (all *absentResources) add(a AbsentResource) {
	k, found := slices.BinarySearchFunc(all.records, a, func(x, y AbsentResource) int {
		return cmp.Or(cmp.Compare(x.Group, y.Group), cmp.Compare(x.Name, y.Name))
	})
	if !found {
		all.records, all.hasNew = slices.Insert(all.records, k, a), true
	}
}

// reviewAbsentResources drops the records that no longer hold, and reports whether any were added or dropped for this snapshot.
func (b *groupBuilder) reviewAbsentResources() (hasChanged bool) {
	all := &b.groupHistory.absent
	before := len(all.records)
	all.records = slices.DeleteFunc(all.records, b.mayBePresent)
	hasChanged, all.hasNew = all.hasNew || len(all.records) < before, false
	return hasChanged
}

// mayBePresent reports whether there is a reason to expect a resource again. Old nodes are none, because they may have been launched
// with other settings.
func (b *groupBuilder) mayBePresent(a AbsentResource) bool {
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
	for _, a := range b.groupHistory.absent.records {
		earlier := b.earlierTemplate(group).Allocatable[a.Name]
		if a.Group == group || (earlier.IsZero() && b.sharePlugins(group, a.Group)) {
			missing = append(missing, snapshot.MissingResource{Name: string(a.Name), Until: a.At.Add(absenceRetention)})
		}
	}
	return missing
}
