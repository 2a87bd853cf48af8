package state

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// kaiGroupOf returns the KAI Scheduler PodGroup that the annotation of a pod names. The Name is empty if there is none.
func kaiGroupOf(p *corev1.Pod) types.NamespacedName {
	return types.NamespacedName{Namespace: p.Namespace, Name: p.Annotations[v1alpha1.PodGroupAnnotation]}
}

// namesKAIGroup reports whether the annotation of a pod names a KAI Scheduler PodGroup. KAI's pod grouper sets the annotation on all pods.
// The name that it generates for a pod without an owner ends with the pod's UID, and is ignored.
func (p *pod) namesKAIGroup() bool {
	name := kaiGroupOf(p.object).Name
	return name != "" && !strings.HasSuffix(name, "-"+string(p.object.UID))
}

// setKAIGroupOf puts a pod in the PodGroup that it names, provided that KAI's pod grouper would also leave it there.
func (c *podGroupCache) setKAIGroupOf(p *pod) {
	c.named = true
	if len(p.object.OwnerReferences) > 0 && p.object.Annotations[v1alpha1.SkipPodGrouperAnnotation] != "true" {
		if owners, _ := c.owners.lineageOf(p.object); !owners.skipsGrouping() {
			return
		}
	}
	if p.ours {
		c.owners.need(kinds.PodGroup)
	}
	if g := c.kaiByName[kaiGroupOf(p.object)]; g != nil {
		p.podGroup = g.GetUID()
		return
	}
	p.lacksPodGroup = c.owners.awaits(kinds.PodGroup)
}

// setKAIGroup adds or replaces a PodGroup. It returns false if nothing has changed that matters for its pods.
func (c *podGroupCache) setKAIGroup(g *owner) bool {
	name, uid := types.NamespacedName{Namespace: g.ref.Namespace, Name: g.ref.Name}, g.GetUID()
	old := c.kaiByName[name]
	c.kaiByName[name], c.kaiByUID[uid] = g, g
	if g.equals(old) {
		return false
	}
	c.markWorkload(uid)
	if old == nil {
		c.regroupPods(name)
	}
	return true
}

func (c *podGroupCache) removeKAIGroup(name types.NamespacedName) {
	if g := c.kaiByName[name]; g != nil {
		delete(c.kaiByName, name)
		delete(c.kaiByUID, g.GetUID())
		c.markWorkload(g.GetUID())
		c.regroupPods(name)
	}
}
