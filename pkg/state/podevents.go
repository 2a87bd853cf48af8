package state

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// podWarnings holds what only the events of a pod say.
type podWarnings struct {
	containers.Events

	// refusal is why the cluster's autoscaler adds no node for the pod.
	refusal string
}

// usualDelay is how long a pod may wait for its containers or for an autoscaler before its events are worth reading.
const usualDelay = 15 * time.Second

// NamespacesWithDelayedPods returns the sorted namespaces whose events may explain why a pod does not start.
func (c *podCache) NamespacesWithDelayedPods(now time.Time) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	found := map[string]bool{}
	for uid, p := range c.byUID {
		if p.published == nil || p.published.Ready || p.published.Gang == "" {
			continue
		}
		if c.forAutoscalers[uid] && now.Sub(p.published.Created) > usualDelay ||
			isBeingPrepared(p.object, now) && now.Sub(p.published.Started) > usualDelay {
			found[p.object.Namespace] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// isBeingPrepared reports whether the kubelet sets up a pod or pulls one of its images.
func isBeingPrepared(p *corev1.Pod, now time.Time) bool {
	return containers.IsBeingCreated(p) || containers.ErrorOf(p, now).Kind == snapshot.ImageError
}

// ObserveEvents takes note of warnings about pods.
func (c *podCache) ObserveEvents(events []corev1.Event) {
	c.changeIf(func() (hasChanged bool) {
		for k := range events {
			event := &events[k]
			p := c.byUID[event.InvolvedObject.UID]
			if p == nil || p.object.Namespace != event.Namespace || isReady(p.object) {
				continue
			}
			w := c.warnings[p.object.UID]
			w.Add(event)
			if isRefusal(event) && w.refusal == "" {
				w.refusal = containers.Clean(event.Message)
			}
			if w != c.warnings[p.object.UID] {
				c.warnings[p.object.UID], hasChanged = w, true
				c.markPod(p)
			}
		}
		return hasChanged
	})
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
			g.AutoscalerRefusal = b.pods.warnings[p.Object.UID].refusal
		}
	}
}

func (b *gangBuilder) eventsOf(p *snapshot.Pod) *containers.Events {
	return new(b.pods.warnings[p.Object.UID].Events)
}
