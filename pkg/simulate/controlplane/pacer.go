package controlplane

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// pacer spreads the creation of an owner's pods over time, as the rate limit of a controller's client does. The
// scheduler then sees gangs of which only some pods exist.
type pacer struct {
	passive

	api      *APIServer
	backlogs map[types.UID]*backlog // The key is the UID of the owner.
}

// backlog has the pods that a controller has decided to create for one owner, but that do not exist yet.
type backlog struct {
	pods []*corev1.Pod
	next time.Time // next is when the pause after the previous pod ends.
}

// delay puts a pod into the backlog of its owner. It returns false if the pod can be created at once.
func (c *pacer) delay(owner types.UID, p *corev1.Pod) bool {
	if b := c.backlogs[owner]; b != nil {
		b.pods = append(b.pods, p)
		c.api.Objects.NextVersion() // This keeps generateName from returning the name of the pod again.
		return true
	}
	if c.api.PodInterval > 0 {
		c.backlogs[owner] = &backlog{next: c.api.Now.Add(c.api.PodInterval)}
	}
	return false
}

// waiting returns the number of pods in the backlog of an owner. A controller that compares the existing pods with the
// desired ones must take them into account.
func (c *pacer) waiting(owner store.Object) int {
	if b := c.backlogs[owner.GetUID()]; b != nil {
		return len(b.pods)
	}
	return 0
}

// cancel removes a pod from the backlogs.
func (c *pacer) cancel(name types.NamespacedName) {
	for _, b := range c.backlogs {
		b.pods = slices.DeleteFunc(b.pods, func(p *corev1.Pod) bool { return nameOf(p) == name })
	}
}

func (c *pacer) deleted(o store.Object) { delete(c.backlogs, o.GetUID()) }

func (c *pacer) nextDue() (next time.Time) {
	for _, b := range c.backlogs {
		if len(b.pods) > 0 {
			next = timeline.Earliest(next, b.next)
		}
	}
	return next
}

func (c *pacer) runDue() {
	for _, owner := range slices.Sorted(maps.Keys(c.backlogs)) {
		for b := c.backlogs[owner]; b != nil && !c.api.Now.Before(b.next); b = c.backlogs[owner] {
			if len(b.pods) == 0 {
				delete(c.backlogs, owner)
				break
			}
			p := b.pods[0]
			b.pods, b.next = b.pods[1:], b.next.Add(c.api.PodInterval)
			c.api.admitPod(p)
		}
	}
}

func nameOf(o metav1.Object) types.NamespacedName {
	return types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()}
}
