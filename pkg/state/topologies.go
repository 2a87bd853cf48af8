package state

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/cache"
)

// TopologyKind is that of the Topologies of KAI Scheduler.
var TopologyKind = schema.GroupVersionKind{Group: "kai.scheduler", Version: "v1alpha1", Kind: "Topology"}

// topology is the levels of a Topology, the widest first.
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

// readTopology ignores what has the wrong type: the API server has validated the object.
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
