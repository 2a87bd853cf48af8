package state

import (
	"cmp"
	"math"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// measurement is what a source says about the GPUs of a pod.
type measurement struct {
	use         snapshot.Use
	utilization snapshot.Utilization
}

func percentOf(value float64) snapshot.Utilization {
	return snapshot.Utilization{Measured: true, Percent: int(math.Ceil(min(max(value, 0), 100)))}
}

// measure combines what capmgr-agent and dcgm-exporter say about a pod. Everything that capmgr knows about the use of GPUs comes from
// here. The agent's utilization is preferred, because the agent can tell the pods on a shared GPU apart.
func (c *gpuCache) measure(p *snapshot.Pod) measurement {
	agent, exporter := c.measureByAgent(p), c.exported[p.Node][types.UID(p.UID)]
	if exporter.use > agent.use {
		return exporter.measurement
	}
	return measurement{agent.use, cmp.Or(agent.utilization, exporter.utilization)}
}

func (c *gpuCache) measureByAgent(p *snapshot.Pod) (m measurement) {
	report := c.reports[p.Node]
	if report == nil || len(c.readyAgents[p.Node]) == 0 || report.DriverError != "" {
		return m
	}
	if !mayMissPods(report) {
		m.use = snapshot.NotInUse
		if report.Utilization != nil && p.Request.MilliGPU > 0 {
			m.utilization = percentOf(float64(report.Utilization.Pods[p.UID]) * 1000 / float64(p.Request.MilliGPU))
		}
	}
	if slices.Contains(report.ActivePods, types.UID(p.UID)) {
		m.use = snapshot.InUse
	}
	return m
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
	return c.measure(&snapshot.Pod{UID: string(uid), Node: p.object.Spec.NodeName}).use
}

// changeMeasurements applies a change to the inputs of measure, and marks the pods of the node that it affects. It reports whether the use
// of a pod has changed. A new utilization alone is not worth a scheduling cycle, and can wait for the next one.
func (c *gpuCache) changeMeasurements(node string, apply func()) (useChanged bool) {
	pods := c.last.podsOnNode[node]
	before := make([]measurement, len(pods))
	for k, published := range pods {
		before[k] = c.measure(published)
	}
	apply()
	for k, published := range pods {
		p, after := c.pods.byUID[types.UID(published.UID)], c.measure(published)
		if p != nil && after != before[k] {
			c.markPod(p)
			useChanged = useChanged || after.use != before[k].use
		}
	}
	return useChanged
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

// setGPUUse adds the measurements to a bound pod. Its GPUs count as unused once they have been measured as such for UnusedAfter without a
// gap.
func (b *podConverter) setGPUUse(p *snapshot.Pod) {
	measured := b.gpus.measure(p)
	p.GPUsInUse, p.GPUUtilization = measured.use == snapshot.InUse, measured.utilization
	p.GPUsMeasured = measured.use != snapshot.UseUnknown
	now, timer := b.snapshot.Now, podTimer(p.Object.UID)
	isOnlyExported := measured.use == snapshot.NotInUse && b.gpus.measureByAgent(p).use == snapshot.UseUnknown
	switch since := b.memory.ObserveGPUUse(p, measured.use, isOnlyExported, now); {
	case since.IsZero():
		b.timers.Remove(timer)
		if _, awaitsReading := b.memory.UnusedGPUs[p.Object.UID]; awaitsReading {
			b.isBefore(now, b.memory.FirstReadingsDue(), timer)
		}
	case !b.isBefore(now, since.Add(snapshot.UnusedAfter), timer):
		p.GPUsUnusedSince = since
	}
}
