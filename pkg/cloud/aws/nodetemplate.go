package aws

import (
	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// templateOf describes the new nodes of a group. It must not promise more capacity than the kubelet will report, or pods would
// not fit on the node that was bought for them.
func (p *Provider) templateOf(
	asg *astypes.AutoScalingGroup, managed *nodegroup, r launchSpec, m catalog.InstanceType,
) (cloud.NodeTemplate, error) {
	taints, err := taintsOf(asg, managed, r)
	if err != nil {
		return cloud.NodeTemplate{}, err
	}
	s := m.Template()
	s.Labels = p.labelsOf(asg, managed, r, m)
	s.Taints, s.Resources = taints, resourcesOf(asg, r.template)
	if managed != nil && !managed.ownImage {
		s.Pods = min(s.Pods, managedMaxPods(m.VCPUs))
	}
	return s, nil
}

// managedMaxPods returns the limit on pods that EKS sets for each node of a managed node group.
func managedMaxPods(vcpus int64) int64 {
	if vcpus < 30 {
		return 110
	}
	return 250
}
