package demand

import (
	"maps"
	"math"
	"slices"
	"strings"
)

// These are labels that Ray gives its nodes.
const (
	GroupLabel       = rayLabelPrefix + "node-group"
	AcceleratorLabel = rayLabelPrefix + "accelerator-type"
	nodeIDLabel      = rayLabelPrefix + "node-id"
	rayLabelPrefix   = "ray.io/"
)

const (
	// nodePrefix is the prefix of the resources that identify one node, such as node:10.0.0.7. Work requests such a resource in order
	// to run on that node.
	nodePrefix = "node:"
	// ImplicitPrefix is the prefix of the resources of which every node has 1 without declaring it. A node reports such a resource only
	// while it is in use. Ray Serve implements max_replicas_per_node by requesting a fraction of one.
	ImplicitPrefix = nodePrefix + "__internal_implicit_resource_"
)

// Like returns the group with the resources and labels that one of its nodes has reported, which say more than the spec does. Anything
// that identifies this particular node is left out.
func (g Group) Like(n *Node) Group {
	g.Host, g.Unobserved = n.Total, false
	g.Host.Custom = slices.DeleteFunc(slices.Clone(n.Total.Custom), func(c Custom) bool { return strings.HasPrefix(c.Name, nodePrefix) })
	labels := map[string]string{}
	maps.Copy(labels, g.Labels)
	maps.Copy(labels, n.Labels)
	delete(labels, nodeIDLabel)
	g.Labels = labels
	return g
}

// host is a node with its free resources.
type host struct {
	free   Shape
	labels map[string]string
	// memory is false if the node declares no memory. Ray then ignores memory requests.
	memory bool
	// unobserved is true if the host is assumed to have the labels that only a running node can report. See Group.Unobserved.
	unobserved bool
	// node is nil if the host has not started.
	node *Node
	// used is true once something was placed on the host.
	used bool
}

// newHost returns a host of the group that has not started.
func (g Group) newHost() host {
	return host{free: g.Host, labels: g.Labels, memory: g.Host.Memory > 0, unobserved: g.Unobserved}
}

func hostOf(n *Node) host {
	return host{free: n.Free, labels: n.Labels, memory: n.Total.Memory > 0, node: n}
}

// fits reports whether a host has the free resources, the GPU model and the labels of a request.
func (h host) fits(s Shape) bool {
	need := s.Resources
	if !h.memory {
		need.Memory = 0
	}
	if !need.FitsIn(h.free.Resources) || s.Accelerator != "" && s.Accelerator != h.free.Accelerator && !h.mayHaveLabel(AcceleratorLabel) {
		return false
	}
	for _, c := range s.Custom {
		if c.Milli > milli(h.free.Custom, c.Name) {
			return false
		}
	}
	return !slices.ContainsFunc(s.Selector, func(sel Selector) bool {
		value, has := h.labels[sel.Key]
		return (has && slices.Contains(sel.Values, value)) == sel.Not && !h.mayHaveLabel(sel.Key)
	})
}

// mayHaveLabel reports whether a host might have any value for a label, because Ray sets that label only when the node
// starts.
func (h host) mayHaveLabel(label string) bool {
	if !h.unobserved || h.labels[label] != "" || label == nodeIDLabel {
		return false
	}
	if label == AcceleratorLabel {
		return h.free.MilliGPU > 0
	}
	return strings.HasPrefix(label, rayLabelPrefix)
}

// times returns how many requests of a shape fit. There is no limit for an empty shape.
func (h host) times(s Shape) int64 {
	n := int64(math.MaxInt64)
	count := func(asked, free int64) {
		if asked > 0 {
			n = min(n, free/asked)
		}
	}
	count(s.MilliCPU, h.free.MilliCPU)
	count(s.MilliGPU, h.free.MilliGPU)
	if h.memory {
		count(s.Memory, h.free.Memory)
	}
	for _, c := range s.Custom {
		count(c.Milli, milli(h.free.Custom, c.Name))
	}
	return n
}

// minus subtracts the resources of o from the free resources of a host.
func (s Shape) minus(o Shape) Shape {
	s.Resources = s.Sub(o.Resources)
	if len(o.Custom) > 0 {
		s.Custom = slices.Clone(s.Custom) // Other hosts share the slice.
	}
	for _, c := range o.Custom {
		left := Custom{Name: c.Name, Milli: milli(s.Custom, c.Name) - c.Milli}
		if i := slices.IndexFunc(s.Custom, func(own Custom) bool { return own.Name == c.Name }); i >= 0 {
			s.Custom[i] = left
		} else {
			s.Custom = append(s.Custom, left)
		}
	}
	return s
}

// milli returns how much a host has of a custom resource.
func milli(custom []Custom, name string) int64 {
	if i := slices.IndexFunc(custom, func(c Custom) bool { return c.Name == name }); i >= 0 {
		return custom[i].Milli
	}
	if strings.HasPrefix(name, ImplicitPrefix) {
		return 1000
	}
	return 0
}
