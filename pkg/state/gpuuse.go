package state

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// measuredUse returns whether a pod on a node has used a GPU in the last minutes. Everything that capmgr knows about the use of GPUs
// comes from here.
func (c *gpuCache) measuredUse(node string, pod types.UID) snapshot.Use {
	report := c.reports[node]
	switch {
	case report == nil || len(c.readyAgents[node]) == 0 || report.DriverError != "":
		return snapshot.UseUnknown
	case slices.Contains(report.ActivePods, pod):
		return snapshot.InUse
	case mayMissPods(report):
		return snapshot.UseUnknown
	}
	return snapshot.NotInUse
}

// mayMissPods reports whether the list of active pods may be incomplete. The report does not say which pod has which GPU, so that affects
// the whole node. NVML does not measure the processes on MIG devices, and older agents do not report that as a problem.
func mayMissPods(report *v1alpha1.GPUNode) bool {
	return report.Problem != "" || slices.ContainsFunc(report.GPUs, func(g v1alpha1.GPU) bool { return g.MIGEnabled })
}

// GPUUse returns what the latest measurements say about a pod. They may be newer than the last snapshot.
func (c *gpuCache) GPUUse(uid types.UID) snapshot.Use {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.pods.byUID[uid]
	if p == nil {
		return snapshot.UseUnknown
	}
	return c.measuredUse(p.object.Spec.NodeName, uid)
}

// changeMeasurements applies a change to the inputs of measuredUse, and marks the pods of the node that it affects.
func (c *gpuCache) changeMeasurements(node string, apply func()) {
	before := map[*pod]snapshot.Use{}
	for _, published := range c.last.podsOnNode[node] {
		if p := c.pods.byUID[types.UID(published.UID)]; p != nil {
			before[p] = c.measuredUse(node, p.object.UID)
		}
	}
	apply()
	for p, use := range before {
		if c.measuredUse(node, p.object.UID) != use {
			c.markPod(p)
		}
	}
}

// observeAgent records whether a pod is a ready agent. An agent writes its report only when something changes, so the report itself does
// not show that the agent has stopped. Pods in other namespaces are ignored, because any user can give a pod the agent's label.
func (c *gpuCache) observeAgent(p *corev1.Pod, ready bool) {
	node := p.Spec.NodeName
	if node == "" || p.Namespace != c.systemNamespace() {
		return
	}
	c.changeMeasurements(node, func() {
		agents := slices.DeleteFunc(c.readyAgents[node], func(uid types.UID) bool { return uid == p.UID })
		if ready && p.DeletionTimestamp == nil && p.Labels["app.kubernetes.io/name"] == "capmgr-agent" {
			agents = append(agents, p.UID)
		}
		if len(agents) == 0 {
			delete(c.readyAgents, node)
		} else {
			c.readyAgents[node] = agents
		}
	})
}

// unusedAfter is how long a pod may hold GPUs before they count as unused. Many programs load their data first.
const unusedAfter = 10 * time.Minute

// setGPUUse adds the measurements to a bound pod. Its GPUs count as unused once they have been measured as such for unusedAfter without a
// gap. That time starts again when the manager restarts.
func (b *podConverter) setGPUUse(p *snapshot.Pod) {
	unused, uid := b.unusedGPUs, p.Object.UID
	use := b.gpus.measuredUse(p.Node, uid)
	p.GPUsInUse = use == snapshot.InUse
	if use != snapshot.NotInUse || p.Request.MilliGPU == 0 {
		delete(unused, uid)
		b.timers.Remove(podTimer(uid))
		return
	}
	if unused[uid].IsZero() {
		unused[uid] = b.snapshot.Now
	}
	if !b.isBefore(b.snapshot.Now, unused[uid].Add(unusedAfter), podTimer(uid)) {
		p.GPUsUnusedSince = unused[uid]
	}
}

// setGPUsUsedUntil makes an idle timeout count from the last measured use of a GPU. Ray may have called the cluster idle for days, so
// otherwise a pause of the program or a restart of the agent would suspend it at once.
func (r *gangRecord) setGPUsUsedUntil(g *snapshot.Gang, now time.Time) {
	switch {
	case g.Ray.IdleTimeout == 0 || g.Suspended:
		r.saved.UsesGPUs, r.saved.GPUsUsedUntil = false, time.Time{}
	case g.UsesGPUs():
		r.saved.UsesGPUs, r.saved.GPUsUsedUntil = true, time.Time{}
	case r.saved.UsesGPUs:
		r.saved.UsesGPUs, r.saved.GPUsUsedUntil = false, now
	}
	g.Ray.GPUsUsedUntil = r.saved.GPUsUsedUntil
}
