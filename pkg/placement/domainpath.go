package placement

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file says which topology domains a node is in, or will be in once it has booted.

const (
	// awsTopologyPrefix is the prefix of the labels that the AWS cloud provider sets when a node registers.
	awsTopologyPrefix = "topology.k8s.aws/"
	// unknown is the prefix of a placeholder value for a label that a node does not have yet. No real label value contains this
	// character.
	unknown = "?"
)

// zonalLabels are equal for all nodes of a zone.
var zonalLabels = []string{corev1.LabelTopologyRegion, awsTopologyPrefix + "zone-id"}

// domainPath lists the domains that a node belongs to, starting with the widest.
type domainPath struct {
	levels []string
	// keys has one key for each level: the label values down to that level, joined by "/". The list ends before the first level whose
	// label the node lacks.
	keys []string
}

// domainsOf returns the keys of the domains of a node.
func (m *Model) domainsOf(n *Node, levels []string) []string {
	if n.path == nil || !slices.Equal(n.path.levels, levels) {
		n.path = &domainPath{levels, m.keysOf(n.Node, levels)}
	}
	return n.path.keys
}

func (m *Model) keysOf(n *snapshot.Node, levels []string) (keys []string) {
	key := ""
	for _, label := range levels {
		value := labelOf(n, label)
		if value == "" && m.snapshot.Node(n.Name) != n {
			value = m.expectedLabel(n, label)
		}
		if value == "" {
			break
		}
		key += "/" + value
		keys = append(keys, key)
	}
	return keys
}

func labelOf(n *snapshot.Node, label string) string {
	if n.Object == nil {
		return ""
	}
	return n.Object.Labels[label]
}

// expectedLabel predicts the value of a label that is missing from the template of an upcoming node. It returns "" if the node will not
// get the label. The cloud chooses the domain only at launch, so new nodes in a placement group are assumed to share one domain, and
// every other new node is assumed to be in a domain of its own.
func (m *Model) expectedLabel(n *snapshot.Node, label string) string {
	g := m.snapshot.NodeGroup(n.Group)
	switch {
	case n.Zone != "" && slices.Contains(zonalLabels, label):
		for _, o := range m.snapshot.Nodes {
			if o.Zone == n.Zone && labelOf(o, label) != "" {
				return labelOf(o, label)
			}
		}
		return n.Zone
	case g == nil || !m.GetsLabel(g, label):
		return ""
	case g.PlacementGroup != "":
		return unknown + g.PlacementGroup
	}
	return unknown + n.Name
}

// GetsLabel reports whether new nodes of a group are expected to have a label. AWS labels only some instance types, so the group's
// existing nodes are the best evidence.
func (m *Model) GetsLabel(g *snapshot.NodeGroup, label string) bool {
	if (g.Template != nil && labelOf(g.Template, label) != "") || slices.Contains(zonalLabels, label) {
		return true
	}
	expected := label == corev1.LabelTopologyZone || strings.HasPrefix(label, awsTopologyPrefix)
	for _, i := range g.Instances {
		switch n := m.snapshot.Node(i.Node); {
		case n == nil || !n.Usable:
		case labelOf(n, label) != "":
			return true
		default:
			expected = false
		}
	}
	return expected
}

// IsChosenAtLaunch reports whether a new node's domain at the required level stays unknown until the node is launched.
func (m *Model) IsChosenAtLaunch(n *snapshot.Node, c *snapshot.TopologyConstraint) bool {
	keys := m.keysOf(n, c.Levels[:c.Required])
	return len(keys) > 0 && strings.Contains(keys[len(keys)-1], unknown)
}
