package fit

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/component-helpers/resource"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// These resources count towards snapshot.Resources.MilliGPU.
const (
	gpu = corev1.ResourceName("nvidia.com/gpu")
	// migPrefix is followed by a profile, such as 3g.20gb, whose first digit is its number of compute slices. Each
	// slice counts as a GPU, as in KAI Scheduler.
	migPrefix = "nvidia.com/mig-"
)

// maxAmount limits every amount, to a pebibyte or 10^12 cores or GPUs. Users can request any number, and sums over
// thousands of pods must not overflow.
const maxAmount = int64(1) << 50

// Requests returns what the pod uses, as kube-scheduler counts it: the sum over containers and sidecars, or the largest
// init container if that is more, plus overhead. While a pod is resized in place, it is the larger of the old and the
// new request.
func Requests(pod *corev1.Pod) snapshot.Resources {
	return amounts(podRequests(pod, resource.PodResourcesOptions{
		UseStatusResources: true,
		InPlacePodLevelResourcesVerticalScalingEnabled: true,
	}))
}

// Allocatable returns the resources that the node has for pods, and the maximum number of pods.
func Allocatable(node *corev1.Node) (snapshot.Resources, int) {
	list := node.Status.Allocatable
	return amounts(list), int(wholeUnits(list.Pods()))
}

func amounts(list corev1.ResourceList) snapshot.Resources {
	devices := list[gpu]
	r := snapshot.Resources{
		MilliCPU: milliUnits(list.Cpu()),
		Memory:   wholeUnits(list.Memory()),
		MilliGPU: milliUnits(&devices),
	}
	for name := range list {
		if size := migSlices(name); size > 0 {
			devices = list[name]
			r.MilliGPU = min(r.MilliGPU+size*milliUnits(&devices), maxAmount)
		}
	}
	return r
}

// ExtraMIGSlices returns by how much the GPUs in Requests exceed the number of devices, because MIG devices count once for each slice.
func ExtraMIGSlices(pod *corev1.Pod) (extra int64) {
	for name, devices := range podRequests(pod, resource.PodResourcesOptions{}) {
		extra += max(0, migSlices(name)-1) * wholeUnits(&devices)
	}
	return extra
}

// migSlices returns the compute slices of a MIG resource, or 0 for any other resource.
func migSlices(name corev1.ResourceName) int64 {
	profile, isMIG := strings.CutPrefix(string(name), migPrefix)
	if isMIG && profile != "" && '1' <= profile[0] && profile[0] <= '9' {
		return int64(profile[0] - '0')
	}
	return 0
}

// WholeGPUs returns the GPUs in a resource list that are not MIG devices, in thousandths.
func WholeGPUs(list corev1.ResourceList) int64 {
	devices := list[gpu]
	return milliUnits(&devices)
}

// milliUnits returns the amount in thousandths, between 0 and maxAmount. It compares before it converts, because
// conversions of larger numbers overflow.
func milliUnits(q *apiresource.Quantity) int64 {
	if q.Cmp(*apiresource.NewMilliQuantity(maxAmount, apiresource.DecimalSI)) >= 0 {
		return maxAmount
	}
	return max(q.MilliValue(), 0)
}

// wholeUnits returns the amount in whole units, between 0 and maxAmount.
func wholeUnits(q *apiresource.Quantity) int64 {
	if q.Cmp(*apiresource.NewQuantity(maxAmount, apiresource.BinarySI)) >= 0 {
		return maxAmount
	}
	return max(q.Value(), 0)
}

// podRequests is like resource.PodRequests, but allocates no memory if there is nothing to add up. These allocations would take a third
// of the time needed to read a cluster. The result must not be modified.
func podRequests(pod *corev1.Pod, options resource.PodResourcesOptions) corev1.ResourceList {
	s := &pod.Spec
	resized := options.UseStatusResources && mayBeResized(pod)
	if len(s.Containers) == 1 && len(s.InitContainers) == 0 && s.Overhead == nil && s.Resources == nil && !resized {
		return s.Containers[0].Resources.Requests
	}
	return resource.PodRequests(pod, options)
}

// mayBeResized reports whether the status of a pod says anything about its resources.
func mayBeResized(pod *corev1.Pod) bool {
	for k := range pod.Status.ContainerStatuses {
		if c := &pod.Status.ContainerStatuses[k]; c.Resources != nil || c.AllocatedResources != nil || resource.IsPodResizeInfeasible(pod) {
			return true
		}
	}
	return pod.Status.Resources != nil || pod.Status.AllocatedResources != nil
}
