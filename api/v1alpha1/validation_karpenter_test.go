package v1alpha1_test

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/cli/config"
)

func TestValidateKarpenterNodeGroups(t *testing.T) {
	const pool = header + "nodeGroups:\n- name: gpu\n  provider: karpenter\n  karpenter: {nodePool: gpu}\n"
	const typed = "- {name: g5, provider: karpenter, karpenter: {nodePool: gpu}, instanceType: g5.xlarge, minNodes: 1, maxNodes: 4}\n"
	for _, valid := range []string{pool, pool + typed, pool + "queues: {a: {scaling: {minGPUs: 1, nodeGroups: [gpu]}}}\n"} {
		if _, err := config.Decode([]byte(valid)); err != nil {
			t.Errorf("%s: %v", valid, err)
		}
	}
	for name, tc := range map[string]struct{ in, want string }{
		"NoNodePool": {
			header + "nodeGroups: [{name: gpu, provider: karpenter}]\n",
			"nodeGroups[0].karpenter.nodePool: required; add the name of the NodePool",
		},
		"CapacityType": {
			header + "nodeGroups: [{name: gpu, provider: karpenter, karpenter: {nodePool: gpu, capacityType: cheap}}]\n",
			`nodeGroups[0].karpenter.capacityType: must be on-demand, spot or reserved; got "cheap"`,
		},
		"NodesWithoutInstanceType": {
			pool + "  minNodes: 1\n  maxNodes: 4\n",
			"nodeGroups[0].minNodes: applies to one instance type; add instanceType, or remove it\n" +
				"nodeGroups[0].maxNodes: applies to one instance type; add instanceType, or set limits.nodes in the NodePool instead",
		},
		"NodesOfQueueWithoutInstanceType": {
			pool + "queues: {a: {scaling: {maxNodes: {gpu: 4}}}}\n",
			"queues.a.scaling.maxNodes.gpu: needs a node group with instanceType; use maxGPUs or maxHourlyCost instead",
		},
		"SameNodes": {
			pool + "  instanceType: g5.xlarge\n  zone: us-east-1a\n  maxNodes: 4\n" + typed,
			"nodeGroups[1].karpenter: has the same nodes as the node group gpu; set another instanceType, capacityType or zone",
		},
		"ExternalAutoscaler": {
			pool + "externalAutoscaler: Karpenter\n",
			`externalAutoscaler: must be Auto, Enabled or Disabled; got "Karpenter"`,
		},
		"MarkUnschedulable": {
			pool + "scheduling: {markUnschedulable: true}\n",
			"scheduling.markUnschedulable: must be false with node groups of another autoscaler, which would add nodes for all waiting pods",
		},
	} {
		t.Run(name, func(t *testing.T) { wantError(t, tc.in, tc.want) })
	}
}
