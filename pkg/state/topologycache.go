package state

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/cache"
)

// TopologyKind is the kind of KAI Scheduler's Topology objects.
var TopologyKind = schema.GroupVersionKind{Group: "kai.scheduler", Version: "v1alpha1", Kind: "Topology"}

// topology holds the levels of a Topology, starting with the widest.
type topology struct {
	labels  []string
	aliases []string // An entry is empty if its level has no alias.
}

// topologyCache holds the Topologies.
type topologyCache struct {
	*tracker

	byName map[string]topology
}

func newTopologyCache(t *tracker) *topologyCache {
	return &topologyCache{tracker: t, byName: map[string]topology{}}
}

// Topologies returns the event handler for Topologies.
func (c *topologyCache) Topologies() cache.ResourceEventHandler {
	return handler(func(o *unstructured.Unstructured) {
		c.changeAll(func() { c.byName[o.GetName()] = readTopology(o) })
	}, func(o *unstructured.Unstructured) {
		c.changeAll(func() { delete(c.byName, o.GetName()) })
	})
}

// readTopology reads the levels of a Topology. It ignores values of the wrong type, because the API server has already validated the
// object.
func readTopology(o *unstructured.Unstructured) (t topology) {
	levels, _, _ := unstructured.NestedSlice(o.Object, "spec", "levels")
	for _, level := range levels {
		fields, _ := level.(map[string]any)
		label, _ := fields["nodeLabel"].(string)
		alias, _ := fields["alias"].(string)
		t.labels, t.aliases = append(t.labels, label), append(t.aliases, alias)
	}
	return t
}
