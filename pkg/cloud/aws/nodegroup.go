package aws

import (
	"context"
	"strings"
	"time"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/eks"
	ekstypes "github.com/aws/aws-sdk-go-v2/service/eks/types"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// EKS puts these tags on the Auto Scaling group of a managed node group.
const (
	nodegroupNameTag    = "eks:nodegroup-name"
	nodegroupClusterTag = "eks:cluster-name"
)

const nodegroupTTL = time.Minute

// nodegroup is an EKS managed node group. Its labels and taints are not in the launch template.
type nodegroup struct {
	name          string
	labels        map[string]string
	taints        []cloud.Taint
	instanceTypes []string
	// capacityType is empty if it is unknown.
	capacityType string
	// capacityLabel is the value of the label eks.amazonaws.com/capacityType.
	capacityLabel string
	windows       bool
	// ownImage is true for a custom AMI, on which EKS does not limit the number of pods.
	ownImage bool
	// updating is true while EKS replaces the instances or changes the configuration.
	updating bool
	// repairs is true if EKS replaces unhealthy nodes.
	repairs bool
}

// nodegroupOf returns the managed node group of an Auto Scaling group, or nil if EKS does not manage it.
func (p *Provider) nodegroupOf(ctx context.Context, asg *astypes.AutoScalingGroup) (*nodegroup, error) {
	cluster, name := nodegroupName(asg)
	if name == "" {
		return nil, nil
	}
	ng, err := p.nodegroups.get(cluster+"/"+name, nodegroupTTL, func() (nodegroup, error) {
		ng, err := p.readNodegroup(ctx, asg)
		if err != nil {
			return nodegroup{}, err
		}
		return *ng, nil
	})
	return &ng, err
}

// nodegroupName returns the names of the cluster and the managed node group of an Auto Scaling group. Both are empty if EKS does
// not manage it.
func nodegroupName(asg *astypes.AutoScalingGroup) (cluster, name string) {
	name, named := tag(asg, nodegroupNameTag)
	cluster, owned := tag(asg, nodegroupClusterTag)
	if !named || !owned {
		return "", ""
	}
	return cluster, name
}

// readNodegroup is like nodegroupOf, but bypasses the cache.
func (p *Provider) readNodegroup(ctx context.Context, asg *astypes.AutoScalingGroup) (*nodegroup, error) {
	cluster, name := nodegroupName(asg)
	if name == "" {
		return nil, nil
	}
	out, err := call(ctx, p.describes, describeTimeout, func(
		ctx context.Context,
	) (*eks.DescribeNodegroupOutput, error) {
		return p.api.nodegroups.DescribeNodegroup(ctx,
			&eks.DescribeNodegroupInput{ClusterName: &cluster, NodegroupName: &name})
	})
	if err != nil {
		return nil, err
	}
	if out.Nodegroup == nil {
		return nil, reject("node group %s of cluster %s: EKS described nothing", name, cluster)
	}
	ng := newNodegroup(name, out.Nodegroup)
	return &ng, nil
}

func newNodegroup(name string, n *ekstypes.Nodegroup) nodegroup {
	ng := nodegroup{
		name:          name,
		labels:        n.Labels,
		instanceTypes: n.InstanceTypes,
		capacityLabel: string(n.CapacityType),
		windows:       strings.HasPrefix(string(n.AmiType), "WINDOWS"),
		ownImage:      n.AmiType == ekstypes.AMITypesCustom,
		updating:      n.Status == ekstypes.NodegroupStatusUpdating,
		repairs:       n.NodeRepairConfig != nil && value(n.NodeRepairConfig.Enabled),
	}
	switch n.CapacityType {
	case ekstypes.CapacityTypesOnDemand:
		ng.capacityType = onDemand
	case ekstypes.CapacityTypesSpot:
		ng.capacityType = spot
	}
	for _, t := range n.Taints {
		ng.taints = append(ng.taints, cloud.Taint{
			Key:    value(t.Key),
			Value:  value(t.Value),
			Effect: taintEffect(t.Effect),
		})
	}
	return ng
}

// taintEffect converts a taint effect from the spelling of EKS to the spelling of Kubernetes.
func taintEffect(e ekstypes.TaintEffect) string {
	switch e {
	case ekstypes.TaintEffectNoSchedule:
		return "NoSchedule"
	case ekstypes.TaintEffectPreferNoSchedule:
		return "PreferNoSchedule"
	case ekstypes.TaintEffectNoExecute:
		return "NoExecute"
	}
	return string(e)
}
