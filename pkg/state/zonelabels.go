package state

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// perZoneLabels have the same value on all nodes of a zone, but that value is not the name of the zone.
var perZoneLabels = []string{corev1.LabelTopologyRegion, "topology.k8s.aws/zone-id"}

// zoneLabels learns from existing nodes which labels a new node will get because of its zone. Storage drivers and cloud
// controllers add these labels, so no node group declares them.
type zoneLabels struct {
	// aliases has the labels whose value is the name of the node's zone, with the node groups in which they were seen.
	aliases map[string]map[string]bool
	// values has the perZoneLabels of each zone.
	values map[string]map[string]string
	// regions has the regions of all nodes so far.
	regions map[string]bool
}

func newZoneLabels() zoneLabels {
	return zoneLabels{aliases: map[string]map[string]bool{}, values: map[string]map[string]string{}, regions: map[string]bool{}}
}

// observeZoneLabels learns from the nodes that have changed. It reads their objects before they are converted, so that
// the first snapshot of a new leader already has the labels in its templates.
func (b *groupBuilder) observeZoneLabels(nodes *nodeCache) {
	changed := maps.Keys(nodes.stale.nodes)
	if nodes.stale.allNodes {
		changed = maps.Keys(nodes.byName)
	}
	for name := range changed {
		if n := nodes.byName[name]; n != nil {
			b.groupHistory.zoneLabels.observe(n.Labels, b.groups.groupOf(n))
		}
	}
}

// observe learns from the labels of a node in a node group. Only topology labels count as aliases, because any other
// label may equal the zone by chance, such as the name of a node group.
func (z zoneLabels) observe(labels map[string]string, group string) {
	zone := labels[corev1.LabelTopologyZone]
	if region := labels[corev1.LabelTopologyRegion]; region != "" {
		z.regions[region] = true
	}
	for key, value := range labels {
		switch {
		case zone == "" || key == corev1.LabelTopologyZone || !strings.HasPrefix(key, "topology."):
		case value == zone:
			setNested(z.aliases, key, group, true)
		case slices.Contains(perZoneLabels, key):
			setNested(z.values, zone, key, value)
		}
	}
}

func setNested[V any](m map[string]map[string]V, outer, inner string, value V) {
	if m[outer] == nil {
		m[outer] = map[string]V{}
	}
	m[outer][inner] = value
}

// of returns the labels that a new node in a zone is expected to get.
func (z zoneLabels) of(zone string) map[string]string {
	labels := map[string]string{}
	if zone == "" {
		return labels
	}
	for key := range z.aliases {
		labels[key] = zone
	}
	for region := range z.regions { // The name of a zone begins with its region, so no node has to have been in the zone.
		if strings.HasPrefix(zone, region) {
			labels[corev1.LabelTopologyRegion] = max(labels[corev1.LabelTopologyRegion], region)
		}
	}
	maps.Copy(labels, z.values[zone])
	return labels
}

// missingOn returns an alias that earlier nodes of the same node group had, and that a node does not have yet. It
// returns "" if there is none.
func (z zoneLabels) missingOn(n *snapshot.Node) string {
	for _, key := range slices.Sorted(maps.Keys(z.aliases)) {
		if z.aliases[key][n.Group] && n.Object.Labels[key] == "" {
			return key
		}
	}
	return ""
}
