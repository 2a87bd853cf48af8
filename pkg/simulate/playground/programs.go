package playground

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/gpu/dcgm"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// missingTag ends the names of the images that cannot be pulled.
const missingTag = ":no-such-tag"

// InventPrograms makes kubelets and dcgm-exporter report on the containers, although none runs. It is meant for invented workloads, because
// people could take such figures about their own workloads for real ones.
func (p *Playground) InventPrograms() {
	p.world.RunContainers(pullImage)
	p.clock.Cycle = func() (*plan.Plan, error) {
		p.measureGPUs()
		decided := p.world.Decide()
		return decided, p.world.Apply(decided)
	}
}

// Forget lets a RayCluster stop working at one time, and deletes it only at a later one. It needs InventPrograms.
func (p *Playground) Forget(cluster types.NamespacedName, from, until time.Time) {
	p.clock.At(from, func() error {
		p.idle[cluster] = true
		return nil
	})
	p.clock.At(until, func() error {
		delete(p.idle, cluster)
		return p.world.DeleteRayCluster(cluster.Namespace, cluster.Name)
	})
}

// pullImage gives a pod with a missing image the status that a kubelet reports between its attempts to pull it.
func pullImage(pod *corev1.Pod, _ time.Time) (next time.Time) {
	k := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return strings.HasSuffix(c.Image, missingTag) })
	if k < 0 {
		return time.Time{}
	}
	c := pod.Spec.Containers[k]
	waiting := &corev1.ContainerStateWaiting{Reason: containers.ImagePullBackOff, Message: fmt.Sprintf("Back-off pulling image %q", c.Image)}
	pod.Status.Phase = corev1.PodPending
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: c.Name, Image: c.Image, State: corev1.ContainerState{Waiting: waiting}}}
	pod.Status.Conditions = slices.DeleteFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == corev1.PodReady })
	pod.Status.Conditions = append(pod.Status.Conditions, corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionFalse})
	return time.Time{}
}

// measureGPUs reports the utilization of all whole GPUs that workloads hold.
func (p *Playground) measureGPUs() {
	s := p.world.Snapshot()
	for _, n := range s.Nodes {
		reading := dcgm.Reading{}
		for _, pod := range n.Pods {
			g := s.Gang(pod.Gang)
			if g == nil {
				continue
			}
			percent := p.utilization(g)
			device := &dcgm.Device{Works: percent > 0, Measured: true, Percent: percent}
			reading[types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}] = slices.Repeat([]*dcgm.Device{device}, int(pod.Request.MilliGPU/1000))
			if pod.GPUsInUse && !device.Works && !pod.Terminating { // Only a later reading shows that the work has ended.
				p.WakeAt(p.Now().Add(snapshot.InUseFor))
			}
		}
		p.world.ExportGPUs(n.Name, reading)
	}
}

// utilization returns a percentage that differs between workloads, but is the same each time that the playground starts.
func (p *Playground) utilization(g *snapshot.Gang) float64 {
	const least, spread = 45, 50
	if g.End != nil || g.Health == snapshot.Failing || p.idle[types.NamespacedName{Namespace: g.Namespace, Name: g.Name}] {
		return 0
	}
	return float64(least + crc32.ChecksumIEEE([]byte(g.Name))%spread)
}
