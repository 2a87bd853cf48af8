package state

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// kaiGroupOf returns the name of the PodGroup of KAI Scheduler in the annotation of a pod; it has no Name if there is
// none.
func kaiGroupOf(p *corev1.Pod) types.NamespacedName {
	return types.NamespacedName{Namespace: p.Namespace, Name: p.Annotations[v1alpha1.PodGroupAnnotation]}
}

// namesKAIGroup reports whether a pod has that annotation. KAI's pod grouper sets it on all pods; for a pod without an
// owner, the name ends with the pod's UID.
func (p *pod) namesKAIGroup() bool {
	name := kaiGroupOf(p.object).Name
	return p.ours && name != "" && !strings.HasSuffix(name, "-"+string(p.object.UID))
}

// setKAIGroupOf puts a pod in the PodGroup that it names if KAI's pod grouper would leave it there.
func (c *podGroupCache) setKAIGroupOf(p *pod) {
	c.named = true
	if len(p.object.OwnerReferences) > 0 && p.object.Annotations[v1alpha1.SkipPodGrouperAnnotation] != "true" {
		if owners, _ := c.owners.lineageOf(p.object); !owners.skipsGrouping() {
			return
		}
	}
	c.owners.need(kinds.PodGroup)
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
