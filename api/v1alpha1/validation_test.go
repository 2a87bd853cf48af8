package v1alpha1_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/cli/config"
)

// header is the start of every configuration.
const header = "apiVersion: config.capmgr.io/v1alpha1\nkind: CapacityManagerConfiguration\n"

// group is a valid configuration that ends with a node group. Tests append fields to the node group.
const group = header + `nodeGroups:
- name: g5-xlarge-a
  provider: aws
  aws: {autoScalingGroup: ray-g5-xlarge-us-east-1a}
  maxNodes: 16
`

// external is a valid configuration with a node group for each external autoscaler.
const external = header + `nodeGroups:
- name: requested
  provider: provisioning-request
  provisioningRequest: {nodeSelector: {node-restriction.kubernetes.io/pool: requested}}
  capacity: {cpu: 3920m, memory: 14162Mi, gpus: 1, pods: 58}
  hourlyPrice: "1.006"
  maxNodes: 8
- name: karpenter
  provider: unschedulable-pods
  unschedulablePods: {nodeSelector: {karpenter.sh/nodepool: gpu}}
  capacity: {cpu: 8, memory: 30Gi, pods: 58}
  instanceType: m5.2xlarge
  zone: us-east-1a
  labels: {team: a}
  hourlyPrice: "0.384"
  maxNodes: 4
`

func TestValidate(t *testing.T) {
	queue := func(fields string) string { return group + "queues: {team-a: {" + fields + "}}\n" }
	for name, tc := range map[string]struct{ in, want string }{
		"NoVersion": {
			"limits: {}\n",
			"apiVersion: required; add config.capmgr.io/v1alpha1\nkind: required; add CapacityManagerConfiguration",
		},
		"OtherVersion": {
			"apiVersion: config.capmgr.io/v2\nkind: CapacityManagerConfiguration\n",
			`apiVersion: must be config.capmgr.io/v1alpha1; got "config.capmgr.io/v2"`,
		},
		"NoEvictions": {header + "scheduling: {maxEvictionsPerCycle: 0}\n",
			"scheduling.maxEvictionsPerCycle: must be at least 1; got 0"},
		"Consolidation": {header + "scheduling: {consolidation: {}}\n",
			"scheduling.consolidation.minNodeHourlyCost: must be more than 0; omit consolidation to disable it"},
		"CycleTimeout": {header + "scheduling: {cycleTimeout: 0s}\n",
			"scheduling.cycleTimeout: must be longer than 0s; got 0s; omit it for the default"},
		"PollInterval": {header + "cloudPollInterval: 0s\n",
			"cloudPollInterval: must be longer than 0s; got 0s; omit it for the default"},
		"RayTLS": {header + "ray: {tls: {caFile: /ca.pem, certFile: /cert.pem}}\n",
			"ray.tls.keyFile: required; add the path of a PEM file"},
		"WebhookPort": {header + "webhook: {port: 70000}\n", "webhook.port: must be from 1 to 65535; got 70000"},
		"WebhookHost": {header + "webhook: {hosts: [\"https://x\"]}\n",
			`webhook.hosts[0]: must be a DNS name or an IP address; got "https://x"`},
		"NodeResources": {
			group + "  resources: {cpu: 1, hugepages-2Mi: -1}\n",
			"nodeGroups[0].resources[cpu]: follows from the instance type or from capacity: remove it\n" +
				"nodeGroups[0].resources[hugepages-2Mi]: must be 0 or more; got -1",
		},
		"AWSEndpoint": {
			header + "aws: {endpoint: \"localhost:4566\"}\n",
			`aws.endpoint: must be an absolute http or https URL such as https://aws.example.com; got "localhost:4566"`,
		},
		"QueueURL": {
			group + "aws: {interruptionQueue: \"https://sqs.us-east-1.amazonaws.com/1/capmgr\"}\n",
			`aws.interruptionQueue: must be the name of an SQS queue, not its URL or ARN: at most 80 letters, digits, '-' and '_'; got "https://sqs.us-east-1.amazonaws.com/1/capmgr"`,
		},
		"QueueWithoutNodeGroup": {header + "aws: {interruptionQueue: capmgr}\n",
			"aws.interruptionQueue: needs a node group with the provider aws; remove it, or add one"},
		"KubeScheduler": {header + "schedulerNames: [default-scheduler]\n",
			"schedulerNames[0]: default-scheduler is kube-scheduler; use another name"},
		"NoSchedulerName": {header + "schedulerNames: []\n",
			"schedulerNames: required; add at least one name, or omit the field for capmgr and kai-scheduler"},
		"LimitBelowMinNodes": {
			group + "  minNodes: 3\nlimits: {maxNodes: 2}\n",
			"limits.maxNodes: must be at least the sum of minNodes of all node groups, 3; got 2",
		},
		"LimitBelowMinCost": {
			group + "  minNodes: 3\n  hourlyPrice: \"1.006\"\nlimits: {maxHourlyCost: \"3\"}\n",
			"limits.maxHourlyCost: must be at least the cost of minNodes of all node groups, 3.018; got 3.00",
		},

		"ScaleDownAfterIdle": {group + "  scaleDownAfterIdle: 0s\n",
			"nodeGroups[0].scaleDownAfterIdle: must be longer than 0s; got 0s; omit it for the default"},
		"ProvisionTimeout": {group + "  provisionTimeout: 3m\n",
			"nodeGroups[0].provisionTimeout: must be longer than expectedBootTime, 4m0s; got 3m0s"},
		"UnknownProvider": {
			strings.Replace(group, "provider: aws", "provider: gcp", 1),
			`nodeGroups[0].provider: must be one of aws, karpenter, provisioning-request, unschedulable-pods; got "gcp"`,
		},
		"RequiredFields": {
			header + "nodeGroups: [{name: a}]\n",
			"nodeGroups[0].provider: required; add one of aws, karpenter, provisioning-request, unschedulable-pods\n" +
				"nodeGroups[0].maxNodes: required; add the maximum number of nodes",
		},
		"NoAutoScalingGroup": {
			header + "nodeGroups: [{name: a, provider: aws, maxNodes: 1}]\n",
			"nodeGroups[0].aws.autoScalingGroup: required; add the name of the EC2 Auto Scaling group",
		},
		"MinAboveMax": {group + "  minNodes: 17\n",
			"nodeGroups[0].minNodes: must be at most maxNodes, 16; got 17"},
		"NegativeMaxNodes": {strings.Replace(group, "16", "-1", 1),
			"nodeGroups[0].maxNodes: must be from 0 to 100000; got -1"},
		"DuplicateGroup": {
			group + "- {name: g5-xlarge-a, provider: aws, aws: {autoScalingGroup: " +
				"ray-g5-xlarge-us-east-1a}, maxNodes: 1}\n",
			`nodeGroups[1].name: duplicate of nodeGroups[0].name, "g5-xlarge-a"; remove one of them` + "\n" +
				`nodeGroups[1].aws.autoScalingGroup: duplicate of nodeGroups[0].aws.autoScalingGroup, "ray-g5-xlarge-us-east-1a"; remove one of them`,
		},
		"TaintWithoutEffect": {
			group + "  taints: [{key: nvidia.com/gpu}]\n",
			`nodeGroups[0].taints[0].effect: must be one of NoSchedule, PreferNoSchedule, NoExecute; got ""`,
		},
		"ExternalFields": {
			group + "  capacity: {cpu: 4, memory: 16Gi, pods: 58}\n  instanceType: g5.xlarge\n" +
				"  unschedulablePods: {nodeSelector: {a: b}}\n",
			"nodeGroups[0].capacity: not supported by the provider aws; remove it\n" +
				"nodeGroups[0].instanceType: not supported by the provider aws; remove it\n" +
				"nodeGroups[0].unschedulablePods: not supported by the provider aws; remove it",
		},

		"QueueName": {
			header + "queues: {Team_A: {}}\n",
			`queues.Team_A: must be a name of lower case letters, digits, '-' and '.', with at most 253 characters; got "Team_A"`,
		},
		"Admission": {queue("admission: Later"),
			`queues.team-a.admission: must be SuspendUntilAdmitted or Immediate; got "Later"`},
		"ReserveWithoutFor": {queue("reserveAfter: 1h"),
			"queues.team-a.reserveFor: required; add how long to reserve capacity, or omit reserveAfter"},
		"ReserveWithoutAfter": {queue("reserveFor: 15m"), "queues.team-a.reserveAfter: required; " +
			"add how long the gang waits before capacity is reserved, or omit reserveFor"},
		"ReserveZero": {
			queue("reserveAfter: 0s, reserveFor: -1m"),
			"queues.team-a.reserveAfter: must be longer than 0s; got 0s; omit it for the default\n" +
				"queues.team-a.reserveFor: must be longer than 0s; got -1m0s; omit it for the default",
		},
		"UnknownNodeGroup": {
			queue("scaling: {nodeGroups: [p5]}"),
			`queues.team-a.scaling.nodeGroups[0]: node group "p5" is not in nodeGroups, which has: g5-xlarge-a`,
		},
		"DuplicateNodeGroup": {
			queue("scaling: {nodeGroups: [g5-xlarge-a, g5-xlarge-a]}"),
			`queues.team-a.scaling.nodeGroups[1]: duplicate of queues.team-a.scaling.nodeGroups[0], "g5-xlarge-a"; remove one of them`,
		},
		"MaxNodesOfUnknownGroup": {
			header + "queues: {team-a: {scaling: {maxNodes: {g5: 1}}}}\n",
			`queues.team-a.scaling.maxNodes.g5: node group "g5" is not in nodeGroups, which is empty`,
		},
		"NegativeGPUs": {
			queue("scaling: {minGPUs: -1, maxGPUs: -1}"),
			"queues.team-a.scaling.minGPUs: must be 0 or more; got -1\n" +
				"queues.team-a.scaling.maxGPUs: must be 0 or more; got -1; omit it for no limit",
		},
		"MinGPUsAboveMax": {queue("scaling: {minGPUs: 1, maxGPUs: 0}"),
			"queues.team-a.scaling.minGPUs: must be at most maxGPUs, 0; got 1"},
		"DefaultMinGPUs": {
			header + "defaults: {scaling: {minGPUs: 1}}\n",
			"defaults.scaling.minGPUs: not allowed in defaults, because it would apply to every queue; " +
				"set it in queues",
		},
		"PreemptionDelay": {queue("scaling: {preemptionDelay: -1s}"),
			"queues.team-a.scaling.preemptionDelay: must be 0s or longer; got -1s"},
		"SpotPolicy": {queue("scaling: {spotPolicy: Never}"),
			`queues.team-a.scaling.spotPolicy: must be Auto, Cheapest or OnDemandFirst; got "Never"`},
		"DiscountInPercent": {group + "pricing: {discountFactor: 28}\n",
			"pricing.discountFactor: must be more than 0 and at most 1, such as 0.72 for a discount of 28 percent; got 28"},
		"PriceOfAllNodes": {group + "pricing: {nodes: [{hourlyPrice: 3}]}\n",
			"pricing.nodes[0].nodeSelector: required; add a label of the nodes, such as node.kubernetes.io/instance-type"},
		"ReclaimWaitFactor": {queue("reclaimWaitFactor: -1"),
			"queues.team-a.reclaimWaitFactor: must be 0 or more; got -1"},
	} {
		t.Run(name, func(t *testing.T) { wantError(t, tc.in, tc.want) })
	}
}

func TestValidateExternalNodeGroups(t *testing.T) {
	replace := func(old, change string) string {
		if !strings.Contains(external, old) {
			t.Fatalf("%q is not in the configuration", old)
		}
		return strings.Replace(external, old, change, 1)
	}
	for name, tc := range map[string]struct{ in, want string }{
		"NoNodeSelector": {
			replace("nodeSelector: {node-restriction.kubernetes.io/pool: requested}", "className: x"),
			"nodeGroups[0].provisioningRequest.nodeSelector: required; add labels that only nodes of this group have",
		},
		"NoUnschedulablePods": {
			replace("  unschedulablePods: {nodeSelector: {karpenter.sh/nodepool: gpu}}\n", ""),
			"nodeGroups[1].unschedulablePods.nodeSelector: required; add labels that only nodes of this group have",
		},
		"NoCapacity": {
			replace("  capacity: {cpu: 3920m, memory: 14162Mi, gpus: 1, pods: 58}\n", ""),
			"nodeGroups[0].capacity: required; add instanceType, or the allocatable capacity of one node, such as {cpu: " +
				"3920m, memory: 14162Mi, gpus: 1, pods: 58}",
		},
		"CapacityOutOfRange": {
			replace("cpu: 3920m, memory: 14162Mi, gpus: 1, pods: 58", "cpu: 0, memory: 2Pi, gpus: -1"),
			"nodeGroups[0].capacity.cpu: must be more than 0 and at most 10k; got 0\n" +
				"nodeGroups[0].capacity.memory: must be more than 0 and at most 1Pi; got 2Pi\n" +
				"nodeGroups[0].capacity.gpus: must be from 0 to 1024; got -1\n" +
				"nodeGroups[0].capacity.pods: must be from 1 to 10000; got 0",
		},
		"NoPrice": {replace("  hourlyPrice: \"1.006\"\n", ""),
			`nodeGroups[0].hourlyPrice: required; add instanceType, or the price of one node, such as "1.006"`},
		"CheckCapacity": {
			replace("provisioningRequest: {", "provisioningRequest: {className: check-capacity.autoscaling.x-k8s.io, "),
			"nodeGroups[0].provisioningRequest.className: check-capacity.autoscaling.x-k8s.io does not add nodes; " +
				"use best-effort-atomic-scale-up.autoscaling.x-k8s.io",
		},
		"ClassName": {
			replace("provisioningRequest: {", "provisioningRequest: {className: Queued, "),
			"nodeGroups[0].provisioningRequest.className: must be a name of lower case letters, digits, '-' and '.', " +
				`with at most 253 characters; got "Queued"`,
		},
		"LongParameter": {
			replace("provisioningRequest: {",
				"provisioningRequest: {parameters: {note: "+strings.Repeat("x", 256)+"}, "),
			"nodeGroups[0].provisioningRequest.parameters[note]: must have at most 255 characters; got 256",
		},
		"AWSFields": {
			external + "  minNodes: 1\n  scaleDownAfterIdle: 5m\n  allowSharedASG: true\n" +
				"  aws: {autoScalingGroup: a}\n",
			"nodeGroups[1].allowSharedASG: not supported by the provider unschedulable-pods; remove it\n" +
				"nodeGroups[1].aws: not supported by the provider unschedulable-pods; remove it\n" +
				"nodeGroups[1].minNodes: not supported by the provider unschedulable-pods; remove it\n" +
				"nodeGroups[1].scaleDownAfterIdle: not supported by the provider unschedulable-pods; remove it",
		},
		"SameNodeSelector": {
			replace("karpenter.sh/nodepool: gpu", "node-restriction.kubernetes.io/pool: requested"),
			"nodeGroups[1].unschedulablePods.nodeSelector: also selects the nodes of the node group requested; " +
				"add a label that those do not have",
		},
		"SelectorMatchesLabels": {
			replace("node-restriction.kubernetes.io/pool: requested", "team: a"),
			"nodeGroups[0].provisioningRequest.nodeSelector: also selects the nodes of the node group karpenter; " +
				"add a label that those do not have",
		},
		"SelectorContradictsLabels": {
			replace("labels: {team: a}", "labels: {karpenter.sh/nodepool: other}"),
			`nodeGroups[1].unschedulablePods.nodeSelector[karpenter.sh/nodepool]: must be the same as in labels, "other"; got "gpu"`,
		},
		"MinGPUs": {
			external + "queues: {team-a: {scaling: {minGPUs: 1}}}\n",
			"queues.team-a.scaling.minGPUs: " +
				"requires a node group with the provider aws or karpenter, because external autoscalers remove idle nodes",
		},
	} {
		t.Run(name, func(t *testing.T) { wantError(t, tc.in, tc.want) })
	}
}

func wantError(t *testing.T, in, want string) {
	t.Helper()
	_, err := config.Decode([]byte(in))
	if err == nil {
		t.Fatal("no error")
	}
	if diff := cmp.Diff(want, err.Error()); diff != "" {
		t.Errorf("error (-want +got):\n%s", diff)
	}
}
