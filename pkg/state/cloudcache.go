package state

import (
	"cmp"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/fit"
)

// cloudCache holds the node groups and their instances, as the cloud lists them.
type cloudCache struct {
	*tracker
	*settings
	nodes *nodeCache

	synced          bool // The cloud has been read at least once.
	observed        map[string]cloud.NodeGroup
	sortedInstances map[string][]cloud.Instance // sortedInstances holds the instances of each group, sorted by ID.
	members         map[string]member           // members is indexed by provider ID.
	listed          recentInstances
	prices          publishedPrices
	templates       fit.Templates
}

func newCloudCache(t *tracker, s *settings, nodes *nodeCache) *cloudCache {
	return &cloudCache{
		tracker:         t,
		settings:        s,
		nodes:           nodes,
		observed:        map[string]cloud.NodeGroup{},
		sortedInstances: map[string][]cloud.Instance{},
		templates:       fit.Templates{},
		listed:          recentInstances{current: map[string]bool{}},
	}
}

// member is an instance of a node group.
type member struct {
	group, instance string
	terminating     bool
	request         string    // request is the namespace/name of the CapacityRequest in the instance's tags.
	reclaimAt       time.Time // reclaimAt is when the cloud takes the instance back because its reservation ends.
	outdatedAt      time.Time // outdatedAt is when the instance is due to be replaced, or zero if it never is.
}

// memberOf returns the instance of a node. A node belongs to the group in which the cloud lists it. Its labels are not trusted for that,
// because a kubelet sets its own labels.
func (c *cloudCache) memberOf(n *corev1.Node) member {
	if n.Spec.ProviderID == "" {
		return member{}
	}
	return c.members[n.Spec.ProviderID]
}

// groupOf returns the node group of a node, or "" if it has none. The nodes of an external autoscaler are known only by their labels.
func (c *cloudCache) groupOf(n *corev1.Node) string {
	if group := c.memberOf(n).group; group != "" {
		return group
	}
	return c.groupByLabels(n)
}

// SetGroups records node groups as the cloud lists them.
func (c *cloudCache) SetGroups(groups []cloud.NodeGroup) {
	c.change(func() {
		for _, g := range groups {
			old, known := c.observed[g.Name]
			if !known || old.Template.GPUs != g.Template.GPUs || old.LaunchVersion != g.LaunchVersion ||
				old.Template.GPUMemory != g.Template.GPUMemory || !slices.Equal(old.Template.StartupTaints, g.Template.StartupTaints) {
				c.stale.allNodes, c.stale.gpuMemory = true, true
			}
			c.observed[g.Name] = g
			c.sortedInstances[g.Name] = slices.SortedFunc(slices.Values(g.Instances),
				func(x, y cloud.Instance) int { return cmp.Compare(x.ID, y.ID) })
			for _, i := range g.Instances {
				c.listed.current[i.ID] = true
			}
		}
		c.synced = true
		c.updateMembers()
	})
}

// updateMembers updates the index of instances, and marks the nodes whose instance has changed.
func (c *cloudCache) updateMembers() {
	members := map[string]member{}
	for name, g := range c.observed {
		for _, i := range g.Instances {
			members[i.ProviderID] = member{name, i.ID, i.Terminating, i.CapacityRequest, reclaimAt(g, i), c.outdatedAt(name, i)}
		}
	}
	for id, m := range members {
		if c.members[id] != m {
			c.nodes.markInstance(InstanceID(id))
		}
	}
	for id := range c.members {
		if _, listed := members[id]; !listed {
			c.nodes.markInstance(InstanceID(id))
		}
	}
	c.members = members
}

// recentInstances remembers each instance after the cloud last listed it, for between one and two times requestRetention.
type recentInstances struct {
	current, previous map[string]bool
	since             time.Time // since is when the map current was started.
}

func (r *recentInstances) has(id string) bool { return r.current[id] || r.previous[id] }

func (r *recentInstances) expire(now time.Time) {
	if now.Sub(r.since) > requestRetention {
		r.current, r.previous, r.since = map[string]bool{}, r.current, now
	}
}

// zoneOf returns the configured zone of a group, or the one that the cloud lists.
func (c *cloudCache) zoneOf(group string) string {
	if g := c.NodeGroup(group); g != nil && g.Zone != "" {
		return g.Zone
	}
	return c.observed[group].Zone
}

// CloudSynced reports whether the node groups have been listed at least once. Until then, it is unknown which group a node is in, and
// nothing may be bought.
func (c *cloudCache) CloudSynced() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.synced || len(c.config.NodeGroups) == 0
}

// Groups returns the node groups as the cloud last listed them, sorted by name.
func (c *cloudCache) Groups() []cloud.NodeGroup {
	c.mu.Lock()
	defer c.mu.Unlock()
	groups := make([]cloud.NodeGroup, 0, len(c.observed))
	for _, name := range slices.Sorted(maps.Keys(c.observed)) {
		groups = append(groups, c.observed[name])
	}
	return groups
}

// Market returns the instance type, zone and capacity type of a group's nodes. Unknown values are empty.
func (c *cloudCache) Market(group string) (instanceType, zone, capacityType string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.observed[group]
	return g.InstanceType, c.zoneOf(group), g.CapacityType
}
