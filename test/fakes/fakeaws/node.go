package fakeaws

import (
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	gpuResource = "nvidia.com/gpu"
	// These sizes are for a root volume of 100 GiB. The file system, the image and the kubelet's reserve take the
	// difference.
	diskCapacity, diskAllocatable = "100Gi", "88Gi"
)

// newNode is the Node object with which an instance registers. It has no GPUs: the device plugin
// starts later than the kubelet. Conditions, addresses and versions are left to KWOK, whose own
// address is the one that answers for logs.
func newNode(i Instance) *corev1.Node {
	shape := i.Node.Shape
	pods := *resource.NewQuantity(int64(shape.MaxPods), resource.DecimalSI)
	return &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{
			Name: i.NodeName, Labels: nodeLabels(i),
			// KWOK can be configured to manage only nodes with this annotation.
			Annotations: map[string]string{"kwok.x-k8s.io/node": "fake"},
		},
		Spec: corev1.NodeSpec{ProviderID: i.ProviderID(), Taints: i.Node.Taints},
		Status: corev1.NodeStatus{
			Capacity: corev1.ResourceList{
				corev1.ResourceCPU:              *resource.NewQuantity(int64(shape.VCPUs), resource.DecimalSI),
				corev1.ResourceMemory:           resource.MustParse(fmt.Sprintf("%dMi", shape.CapacityMemoryMiB())),
				corev1.ResourceEphemeralStorage: resource.MustParse(diskCapacity),
				corev1.ResourcePods:             pods,
			},
			Allocatable: corev1.ResourceList{
				corev1.ResourceCPU: *resource.NewMilliQuantity(int64(shape.AllocatableMilliCPU()),
					resource.DecimalSI),
				corev1.ResourceMemory:           resource.MustParse(fmt.Sprintf("%dMi", shape.AllocatableMemoryMiB())),
				corev1.ResourceEphemeralStorage: resource.MustParse(diskAllocatable),
				corev1.ResourcePods:             pods,
			},
		},
	}
}

// nodeLabels are what the kubelet and EKS set, and what the group's configuration adds
// or overrides.
func nodeLabels(i Instance) map[string]string {
	labels := map[string]string{
		corev1.LabelHostname:           i.NodeName,
		corev1.LabelOSStable:           "linux",
		corev1.LabelArchStable:         "amd64",
		corev1.LabelInstanceTypeStable: i.InstanceType,
		corev1.LabelTopologyZone:       i.Zone,
		corev1.LabelTopologyRegion:     i.Node.Region,
	}
	if i.Node.Nodegroup != "" {
		labels["eks.amazonaws.com/nodegroup"] = i.Node.Nodegroup
		labels["eks.amazonaws.com/capacityType"] = eksCapacityType(i.CapacityType)
	}
	maps.Copy(labels, i.Node.Labels)
	return labels
}
