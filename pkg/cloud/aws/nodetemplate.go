package aws

import (
	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// templateOf returns the template of new nodes. It must not have more capacity than the kubelet will report, or pods
// would not fit on the new node.
func (p *Provider) templateOf(
	asg *astypes.AutoScalingGroup, managed *nodegroup, r launchSpec, m machineType,
) (cloud.NodeTemplate, error) {
	taints, err := taintsOf(asg, managed, r)
	if err != nil {
		return cloud.NodeTemplate{}, err
	}
	s := allocatable(m)
	s.GPUs, s.GPUModel, s.GPUMemory = m.gpus, m.gpuModel, m.gpuMemory
	s.Labels = p.labelsOf(asg, managed, r, m)
	s.Taints, s.Resources = taints, resourcesOf(asg, r.template)
	if managed != nil && !managed.ownImage {
		s.Pods = min(s.Pods, managedMaxPods(m.vcpus))
	}
	return s, nil
}

// allocatable returns the published values for g5, and computes them for other types.
func allocatable(m machineType) cloud.NodeTemplate {
	if s, ok := g5Allocatable[m.name]; ok {
		return s
	}
	return cloud.NodeTemplate{
		MilliCPU: m.vcpus*1000 - reservedMilliCPU(m.vcpus),
		Memory:   max(0, usableMemory(m.memory)-reservedMemory(m.pods)),
		Pods:     m.pods,
	}
}

// reservedMilliCPU returns what EKS reserves: 6 % of the first core, 1 % of the second, 0.5 % of the next two, and 0.25
// % of the others.
func reservedMilliCPU(cores int64) int64 {
	tenths := 600*min(cores, 1) + 100*clamp(cores-1, 1) + 50*clamp(cores-2, 2) + 25*max(cores-4, 0)
	return (tenths + 9) / 10
}

func clamp(n, high int64) int64 { return max(0, min(n, high)) }

// usableMemory subtracts what hypervisor and kernel use: about 7.5 %.
func usableMemory(bytes int64) int64 { return bytes - bytes*75/1000 }

// reservedMemory returns kube-reserved of EKS, which depends on the maximum number of pods, and the eviction threshold.
func reservedMemory(pods int64) int64 {
	const kubeReserved, perPod, eviction = 255 << 20, 11 << 20, 100 << 20
	return kubeReserved + perPod*pods + eviction
}

// managedMaxPods returns the maximum number of pods on nodes of managed node groups.
func managedMaxPods(vcpus int64) int64 {
	if vcpus < 30 {
		return 110
	}
	return 250
}

// g5Allocatable has the allocatable resources published for EKS.
var g5Allocatable = map[string]cloud.NodeTemplate{
	"g5.xlarge":   {MilliCPU: 3920, Memory: 14162 << 20, Pods: 58},
	"g5.2xlarge":  {MilliCPU: 7910, Memory: 29317 << 20, Pods: 58},
	"g5.4xlarge":  {MilliCPU: 15890, Memory: 57691 << 20, Pods: 234},
	"g5.8xlarge":  {MilliCPU: 31850, Memory: 118312 << 20, Pods: 234},
	"g5.12xlarge": {MilliCPU: 47810, Memory: 173400 << 20, Pods: 737},
	"g5.16xlarge": {MilliCPU: 63770, Memory: 239554 << 20, Pods: 234},
	"g5.24xlarge": {MilliCPU: 95690, Memory: 355262 << 20, Pods: 737},
	"g5.48xlarge": {MilliCPU: 191450, Memory: 723299 << 20, Pods: 345},
}
