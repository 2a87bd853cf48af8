package state

import (
	"cmp"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// podWarnings holds what only the events of a pod say.
type podWarnings struct {
	containers.Events

	// Refusal is why the cluster's autoscaler adds no node for the pod.
	Refusal string `json:"refusal,omitempty"`
}

// usualDelay is how long a pod may wait for its containers or for an autoscaler before its events are worth reading.
const usualDelay = 15 * time.Second

// warningLifetime is how long the API server keeps an event by default.
const warningLifetime = time.Hour

// NamespacesWithDelayedPods returns the sorted namespaces whose events may explain why a pod is missing or does not start.
func (c *Cache) NamespacesWithDelayedPods(now time.Time) []string {
	found := map[string]bool{}
	for _, g := range c.PodlessWorkloads(now) {
		found[g.Namespace] = true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, set := range c.ownerCache.shortSets { // Only an event shows that the chart's policy denies the pods of another scheduler.
		found[set.Namespace] = true
	}
	isDelayed := func(p *snapshot.Pod) bool {
		if p.Node == "" {
			return c.podCache.forAutoscalers[p.Object.UID] && now.Sub(p.Created) > usualDelay
		}
		return !p.Ready && isBeingPrepared(p.Object, now) && now.Sub(p.Started) > usualDelay
	}
	for _, g := range c.lastSnapshot.gangs {
		waited := now.Sub(cmp.Or(c.memory.InTransit[g.ID], now))
		lacksPods := waited > usualDelay && len(g.Members) < g.MinMember() && !g.Suspended
		if g.Delay != nil || lacksPods || waited > c.patience() || slices.ContainsFunc(g.Members, isDelayed) {
			found[g.Namespace] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// isBeingPrepared reports whether the kubelet sets up a pod or pulls one of its images.
func isBeingPrepared(p *corev1.Pod, now time.Time) bool {
	return containers.IsBeingCreated(p) || containers.ErrorOf(p, now).Kind == snapshot.ImageError
}

// ObserveEvents takes note of events about pods and their owners.
func (c *Cache) ObserveEvents(events []corev1.Event) {
	c.changeIf(func() (hasChanged bool) {
		maps.DeleteFunc(c.podCache.ownerWarnings, func(uid types.UID, _ containers.Warning) bool { return c.namespaceOfOwner(uid) == "" })
		for k := range events {
			if event := &events[k]; c.podCache.observeEvent(event) || c.observeOwnerEvent(event) {
				hasChanged = true
			}
		}
		return hasChanged
	})
}

func (c *podCache) observeEvent(event *corev1.Event) (hasChanged bool) {
	uid := event.InvolvedObject.UID
	p, w := c.byUID[uid], c.warnings[uid]
	if p == nil || p.object.Namespace != event.Namespace || isReady(p.object) {
		return false
	}
	w.Add(event)
	if isRefusal(event) && w.Refusal == "" {
		w.Refusal = containers.Clean(event.Message)
	}
	if w == c.warnings[uid] {
		return false
	}
	c.warnings[uid] = w
	c.markPod(p)
	return true
}

func (t *workloadTree) observeOwnerEvent(event *corev1.Event) (hasChanged bool) {
	uid, w := event.InvolvedObject.UID, containers.WarningOf(event)
	if event.Type != corev1.EventTypeWarning || t.namespaceOfOwner(uid) != event.Namespace || !w.At.After(t.pods.ownerWarnings[uid].At) {
		return false
	}
	t.pods.ownerWarnings[uid] = w
	t.markWorkload(uid)
	return true
}

// namespaceOfOwner returns "" for an object that is not in the cache.
func (t *workloadTree) namespaceOfOwner(uid types.UID) string {
	switch {
	case t.ray.clusters[uid] != nil:
		return t.ray.clusters[uid].Namespace
	case t.ray.jobs[uid] != nil:
		return t.ray.jobs[uid].Namespace
	case t.ray.services[uid] != nil:
		return t.ray.services[uid].Namespace
	case t.owners.byUID[uid] != nil:
		return t.owners.byUID[uid].ref.Namespace
	}
	return ""
}

func (b *gangBuilder) setLastWarning(g *snapshot.Gang) {
	if len(b.pods.warnings)+len(b.pods.ownerWarnings) == 0 {
		return
	}
	var newest containers.Warning
	for _, uid := range []string{g.UID, g.Controller, g.Ray.Cluster.UID, g.RootOwner.UID} {
		w := b.pods.ownerWarnings[types.UID(uid)]
		newest.Update(w)
		g.CreationFailedAt = times.Latest(g.CreationFailedAt, w.CreationFailedAt())
	}
	for _, p := range g.Members {
		if !p.Ready {
			newest.Update(b.eventsOf(p).NewestWarning())
		}
	}
	if b.isBefore(b.snapshot.Now, newest.At.Add(warningLifetime), gangTimer(g.ID)) {
		g.LastWarning = newest.String()
	}
}

// isRefusal reports whether Karpenter or Cluster Autoscaler says that it can add no node for a pod.
func isRefusal(e *corev1.Event) bool {
	return e.Reason == "NotTriggerScaleUp" || (e.Reason == "FailedScheduling" && e.Source.Component == "karpenter")
}

func (b *gangBuilder) setAutoscalerRefusal(g *snapshot.Gang) {
	for _, p := range g.Members {
		if len(b.pods.warnings) == 0 || g.AutoscalerRefusal != "" {
			return
		}
		if p.Node == "" {
			g.AutoscalerRefusal = b.pods.warnings[p.Object.UID].Refusal
		}
	}
}

func (b *gangBuilder) eventsOf(p *snapshot.Pod) *containers.Events {
	return new(b.pods.warnings[p.Object.UID].Events)
}
