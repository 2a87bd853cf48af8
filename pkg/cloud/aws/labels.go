package aws

import (
	"maps"
	"slices"
	"strings"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// Tags with these prefixes describe new nodes to Cluster Autoscaler.
const (
	labelTagPrefix    = "k8s.io/cluster-autoscaler/node-template/label/"
	taintTagPrefix    = "k8s.io/cluster-autoscaler/node-template/taint/"
	resourceTagPrefix = "k8s.io/cluster-autoscaler/node-template/resources/"
)

// labelsOf returns the labels of new nodes. Later sources are more reliable and overwrite earlier ones.
func (p *Provider) labelsOf(
	asg *astypes.AutoScalingGroup, managed *nodegroup, r launchSpec, m catalog.InstanceType,
) map[string]string {
	labels := map[string]string{}
	maps.Copy(labels, r.template.labels)
	for _, t := range asg.Tags {
		if key, ok := strings.CutPrefix(value(t.Key), labelTagPrefix); ok && key != "" {
			labels[key] = value(t.Value)
		}
	}
	system := "linux"
	if managed != nil {
		maps.Copy(labels, managed.labels)
		labels["eks.amazonaws.com/nodegroup"] = managed.name
		if managed.capacityLabel != "" {
			labels["eks.amazonaws.com/capacityType"] = managed.capacityLabel
		}
		if managed.windows {
			system = "windows"
		}
	}
	labels["node.kubernetes.io/instance-type"] = r.instanceType
	labels["kubernetes.io/os"] = system
	labels["kubernetes.io/arch"] = m.Arch
	labels["topology.kubernetes.io/region"] = p.opts.Region
	if zone := zoneOf(asg); zone != "" {
		labels["topology.kubernetes.io/zone"] = zone
	}
	return labels
}

// taintsOf returns the sorted taints from the user data, the tags and the EKS node group. Later sources overwrite earlier ones.
func taintsOf(asg *astypes.AutoScalingGroup, managed *nodegroup, r launchSpec) ([]cloud.Taint, error) {
	type slot struct{ key, effect string }
	bySlot := map[slot]cloud.Taint{}
	for _, taint := range r.template.taints {
		bySlot[slot{taint.Key, taint.Effect}] = taint
	}
	for _, t := range asg.Tags {
		key, ok := strings.CutPrefix(value(t.Key), taintTagPrefix)
		if !ok {
			continue
		}
		taint, ok := parseTaint(key, value(t.Value))
		if !ok {
			return nil, reject("auto scaling group %q: tag %s has value %q: write it as value:NoSchedule",
				value(asg.AutoScalingGroupName), value(t.Key), value(t.Value))
		}
		bySlot[slot{taint.Key, taint.Effect}] = taint
	}
	if managed != nil {
		for _, taint := range managed.taints {
			bySlot[slot{taint.Key, taint.Effect}] = taint
		}
	}
	return slices.SortedFunc(maps.Values(bySlot), func(a, b cloud.Taint) int {
		if c := strings.Compare(a.Key, b.Key); c != 0 {
			return c
		}
		return strings.Compare(a.Effect, b.Effect)
	}), nil
}

// parseTaint parses "value:Effect".
func parseTaint(key, text string) (cloud.Taint, bool) {
	cut := strings.LastIndex(text, ":")
	if key == "" || cut < 0 {
		return cloud.Taint{}, false
	}
	t := cloud.Taint{Key: key, Value: text[:cut], Effect: text[cut+1:]}
	return t, slices.Contains([]string{"NoSchedule", "PreferNoSchedule", "NoExecute"}, t.Effect)
}
