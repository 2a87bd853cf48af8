package decision

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/pkg/state"
)

const (
	nodesPerRack = 20
	rackLabel    = "example.com/rack"
	topologyName = "racks"

	// Each gang has a head and two roles. One pod of each role fills a node.
	podsPerRole, learnerGPUs, samplerGPUs = 8, 5, 3

	podsPerGang = 1 + 2*podsPerRole
	gpusPerGang = podsPerRole * (learnerGPUs + samplerGPUs)
)

// RackFamilies has the hard case of a placement: gangs with unequal roles that must each stay within one rack. There
// are as many gangs as racks. KAI Scheduler does not get these clusters.
var RackFamilies = []Family{
	{"racks-free", freeRacks}, {"racks-fragmented", fragmentedRacks}, {"racks-full", fullRacks},
}

// freeRacks has room for all gangs.
func freeRacks(nodes int) *Topology {
	t := newTopology(nodes, Work{Bound: nodes / nodesPerRack * podsPerGang})
	t.addRivals(0, gpusPerNode*nodes)
	t.addRackGangs()
	return t
}

// fragmentedRacks has room for none, and nothing may be evicted. Counting does not show that, because each rack has
// enough free GPUs for a gang, and room for either of its roles alone.
func fragmentedRacks(nodes int) *Topology {
	t := newTopology(nodes, Work{})
	t.addRivals(gpusPerNode*nodes, 0)
	for k, node := range t.Nodes {
		free := samplerGPUs - 1
		if k%nodesPerRack < podsPerRole {
			free = gpusPerNode - 1
		}
		t.addJob("borrower", float64(gpusPerNode-free), node)
	}
	t.addRackGangs()
	return t
}

// fullRacks has a job on each GPU, and the gangs reclaim what they need.
func fullRacks(nodes int) *Topology {
	t := newTopology(nodes, Work{Evicted: nodes / nodesPerRack * gpusPerGang})
	t.addRivals(0, gpusPerNode*nodes)
	t.fill("borrower")
	t.addRackGangs()
	return t
}

// addRackGangs adds the pending gangs. They differ in their memory, so that none can use the result of another.
func (t *Topology) addRackGangs() {
	t.HasRacks = true
	for k := range int64(len(t.Nodes) / nodesPerRack) {
		j := t.addJob("owner", 0, slices.Repeat([]string{""}, podsPerGang)...)
		j.Ray, j.InOneRack = true, true
		j.Roles = []Role{
			{Name: "learners", Pods: podsPerRole, GPUs: learnerGPUs, ExtraMemory: k << 20},
			{Name: "samplers", Pods: podsPerRole, GPUs: samplerGPUs, ExtraMemory: k << 20},
		}
	}
}

func rackOf(node int) string { return fmt.Sprint("rack-", node/nodesPerRack) }

// rackTopology returns the Topology object that has racks as its only level.
func rackTopology() *unstructured.Unstructured {
	u := &unstructured.Unstructured{Object: map[string]any{
		"spec": map[string]any{"levels": []any{map[string]any{"nodeLabel": rackLabel}}},
	}}
	u.SetGroupVersionKind(state.TopologyKind)
	u.SetName(topologyName)
	return u
}
