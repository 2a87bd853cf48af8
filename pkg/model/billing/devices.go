package billing

import (
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// The scheduler counts each MIG slice and each time slice as a GPU. This file converts them to parts of physical GPUs, using the labels of
// NVIDIA's GPU Feature Discovery.

const (
	gpuResource  = "nvidia.com/gpu"
	migPrefix    = "nvidia.com/mig-"
	sharedSuffix = ".shared"

	// grainsPerGPU is a unit in which thousandths, sevenths and the usual numbers of time slices are whole numbers.
	grainsPerGPU = 1000 * 5040
	// maxDevices keeps absurd numbers from overflowing.
	maxDevices = 1_000_000
)

func grainsOf(milliGPU int64) int64 { return min(milliGPU, 1000*maxDevices) * (grainsPerGPU / 1000) }

// devices describes what the GPU resources of a node stand for.
type devices struct {
	node       *snapshot.Node
	areDivided bool
	// product is the model of the GPUs. With the MIG strategy single, it ends in the profile of the resource nvidia.com/gpu.
	product, profile string
}

func devicesOf(n *snapshot.Node) devices {
	d := devices{node: n}
	if n.Object != nil {
		d.product, d.profile, _ = strings.Cut(n.Object.Labels[gpuResource+".product"], "-MIG-")
		d.areDivided = n.HasMIG || slicesOf(d.profile) > 0 || d.replicasOf(gpuResource) > 1 || d.offered(gpuResource+sharedSuffix) > 0
	}
	return d
}

// physical returns the GPUs of the node in thousandths. Unhealthy GPUs, and slices that belong to no MIG device, are paid for too.
func (d devices) physical() int64 {
	if !d.areDivided {
		return d.node.Allocatable.MilliGPU + 1000*int64(len(d.node.UnhealthyGPUs))
	}
	gpus, labeled := (d.sum(d.node.Object.Status.Allocatable)+grainsPerGPU-1)/grainsPerGPU, d.number(gpuResource+".count")
	if size := slicesOf(d.profile); size > 0 { // The label counts MIG devices.
		labeled /= max(1, d.slicesPerGPU()/size)
	}
	return 1000 * max(gpus, labeled)
}

// requestOf returns what a pod holds, in grains.
func (d devices) requestOf(p *snapshot.Pod) int64 {
	var running, starting int64
	if d.areDivided && p.Object != nil {
		for k := range p.Object.Spec.Containers {
			running += d.requestOfContainer(&p.Object.Spec.Containers[k])
		}
		for k := range p.Object.Spec.InitContainers {
			if c := &p.Object.Spec.InitContainers[k]; c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways {
				running += d.requestOfContainer(c)
			} else {
				starting = max(starting, d.requestOfContainer(c))
			}
		}
	}
	if grains := max(running, starting); grains > 0 {
		return grains
	}
	return grainsOf(p.RequestOn(d.node).MilliGPU)
}

func (d devices) requestOfContainer(c *corev1.Container) int64 {
	return max(d.sum(c.Resources.Requests), d.sum(c.Resources.Limits))
}

// sum returns the GPUs in a list of resources, in grains.
func (d devices) sum(list corev1.ResourceList) (grains int64) {
	for name, count := range list {
		grains += min(max(0, count.Value()), maxDevices) * d.sizeOf(string(name))
	}
	return grains
}

// sizeOf returns one unit of a resource in grains, or 0 if the resource is not a GPU.
func (d devices) sizeOf(resource string) int64 {
	device := strings.TrimSuffix(resource, sharedSuffix)
	profile, isMIG := strings.CutPrefix(device, migPrefix)
	if device == gpuResource {
		profile = d.profile
	} else if !isMIG {
		return 0
	}
	size := grainsPerGPU / d.replicasOf(resource)
	if slices := slicesOf(profile); slices > 0 {
		return size * slices / d.slicesPerGPU()
	}
	return size
}

// replicasOf returns how many units of a resource share one device.
func (d devices) replicasOf(resource string) int64 {
	device := strings.TrimSuffix(resource, sharedSuffix)
	replicas, count := d.number(device+".replicas"), d.number(device+".count")
	switch {
	case d.offered(resource+sharedSuffix) > 0: // The shared devices have been renamed, so these are the other ones.
		return 1
	case replicas == 0 && count > 0:
		return max(1, d.offered(resource)/count)
	}
	return max(1, replicas)
}

// slicesPerGPU returns the number of compute slices of the node's GPU model.
func (d devices) slicesPerGPU() int64 {
	if strings.Contains(d.product, "A30") || strings.Contains(d.product, "RTX-PRO-6000") {
		return 4
	}
	return 7
}

// slicesOf returns the compute slices of a MIG profile such as 3g.20gb, or 0 for any other text.
func slicesOf(profile string) int64 {
	if profile == "" || profile[0] < '1' || profile[0] > '9' {
		return 0
	}
	return int64(profile[0] - '0')
}

func (d devices) offered(resource string) int64 {
	count := d.node.Object.Status.Allocatable[corev1.ResourceName(resource)]
	return count.Value()
}

// number returns the value of a label, or 0 if it is missing or invalid.
func (d devices) number(label string) int64 {
	text := d.node.Object.Labels[label]
	if text == "" {
		return 0
	}
	n, _ := strconv.ParseInt(text, 10, 64)
	return min(max(0, n), maxDevices)
}
