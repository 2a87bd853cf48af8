package state

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/dcgm"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/mean"
)

// exportedUse is what the readings of dcgm-exporter have shown about a pod.
type exportedUse struct {
	measurement

	workedAt time.Time
	percent  mean.ByMinute
}

// Exporters returns the address of a ready pod of the configured DaemonSet for each node whose GPUs are held. It forgets the readings of
// all other nodes.
func (c *gpuCache) Exporters() map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	addresses, named := map[string]string{}, c.config.DCGMExporter
	holdsGPUs := func(p *snapshot.Pod) bool { return p.Request.MilliGPU > 0 }
	for _, p := range c.pods.byNamespace[named.Namespace] {
		node := p.object.Spec.NodeName
		answers := isReady(p.object) && p.object.DeletionTimestamp == nil && p.object.Status.PodIP != ""
		if p.belongsToDaemonSet(named.Name) && answers && slices.ContainsFunc(c.last.podsOnNode[node], holdsGPUs) {
			addresses[node] = dcgm.AddressOf(p.object)
		}
	}
	for node := range c.exported {
		if addresses[node] == "" {
			c.changeMeasurements(node, func() { delete(c.exported, node) })
		}
	}
	return addresses
}

func (p *pod) belongsToDaemonSet(name string) bool {
	return p.hasAppsController && p.ownerKind == "DaemonSet" && metav1.GetControllerOfNoCopy(p.object).Name == name
}

// SetReading records the answer of a node's exporter, or nil if there was none. An exporter can only speak for the pods on its own node.
func (c *gpuCache) SetReading(node string, reading dcgm.Reading, now time.Time) {
	c.changeIf(func() bool {
		pods, uses := c.last.podsOnNode[node], map[types.UID]exportedUse{}
		for _, p := range pods {
			if p.Request.MilliGPU > 0 {
				use := c.exported[node][p.Object.UID]
				use.add(devicesOf(p, pods, reading), deviceCount(p), now)
				uses[p.Object.UID] = use
			}
		}
		return c.changeMeasurements(node, func() { c.exported[node] = uses })
	})
}

// add records the devices that a reading attributes to a pod. One working device shows use, but only all of them show the opposite.
func (u *exportedUse) add(devices []*dcgm.Device, held int, now time.Time) {
	isComplete, sum := len(devices) >= held, 0.0
	for _, d := range devices {
		isComplete, sum = isComplete && d.Measured, sum+d.Percent
		if d.Works {
			u.workedAt = now
		}
	}
	if isComplete {
		u.percent.Add(now, sum/float64(len(devices)))
		u.use, u.utilization = snapshot.NotInUse, percentOf(u.percent.Value())
	} else {
		u.measurement, u.percent = measurement{}, mean.ByMinute{}
	}
	if now.Before(u.workedAt.Add(snapshot.InUseFor)) {
		u.use = snapshot.InUse
	}
}

// devicesOf returns the devices of a pod. For a pod with fractions of GPUs, the kubelet knows only the pods that hold these GPUs.
func devicesOf(p *snapshot.Pod, neighbors []*snapshot.Pod, reading dcgm.Reading) (devices []*dcgm.Device) {
	for _, holder := range neighbors {
		holdsForPod := holder.Sharing.HeldGroup != "" && slices.Contains(p.Sharing.Groups, holder.Sharing.HeldGroup)
		if holder == p || holdsForPod {
			devices = append(devices, reading[types.NamespacedName{Namespace: holder.Namespace, Name: holder.Name}]...)
		}
	}
	return devices
}

// deviceCount returns on how many GPUs or MIG instances a pod with GPUs runs.
func deviceCount(p *snapshot.Pod) int {
	if p.Sharing.Count > 0 {
		return p.Sharing.Count
	}
	return max(1, int(p.Request.MilliGPU/1000-fit.ExtraMIGSlices(p.Object)))
}
