package state

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxOwners limits the owners above a pod. Users can write owner references that form a circle.
const maxOwners = 16

// lineage is the owners of a pod, from its controller to the top owner.
type lineage []*owner

// lineageOf returns the owners of a pod. They are incomplete while one is not in the cache yet, and so the queue and
// gang of the pod are unknown. As in KAI Scheduler, they end below an owner that capmgr cannot read.
func (c *ownerCache) lineageOf(p *pod) (owners lineage, complete bool) {
	return c.lineageFrom(p.controller(), p.object.Namespace)
}

// lineageFrom is lineageOf for any object with a controller.
func (c *ownerCache) lineageFrom(next link, namespace string) (owners lineage, complete bool) {
	for next.uid != "" && len(owners) < maxOwners {
		o := c.byUID[next.uid]
		if next.kind == podKind {
			parent := c.pods.byUID[next.uid]
			if parent == nil || !parent.ours {
				// A pod may finish before what it owns, but the workers of a leader are deleted with it.
				return owners, parent != nil || len(owners) == 0 || owners[len(owners)-1].kind != statefulSetKind
			}
			o = newOwner(podKind.WithVersion("v1"), parent.object)
		}
		if o == nil || o.kind != next.kind || o.ref.Namespace != namespace && o.ref.Namespace != "" {
			return owners, !c.awaits(next.kind)
		}
		owners, next = append(owners, o), o.controller
	}
	return owners, true
}

// controllerUID returns the controller of an owner other than Ray's, "" if it has none or is not in the cache.
func (c *ownerCache) controllerUID(uid types.UID) types.UID {
	if o := c.byUID[uid]; o != nil {
		return o.controller.uid
	}
	if p := c.pods.byUID[uid]; p != nil && p.ours {
		return p.controller().uid
	}
	return ""
}

// isBelow reports whether an object is an owner, or is controlled by it, directly or through others.
func (c *ownerCache) isBelow(uid, owner types.UID) bool {
	for range maxOwners {
		if uid == owner || uid == "" {
			break
		}
		uid = c.controllerUID(uid)
	}
	return uid == owner
}

// gangOwner returns the index of the lowest owner that describes a gang, -1 if none does.
func (l lineage) gangOwner() int {
	return slices.IndexFunc(l, func(o *owner) bool { return o.layout != nil })
}

// app returns the Deployment or StatefulSet that replaces the pod, zero if there is none.
func (l lineage) app() snapshot.ObjectRef {
	switch {
	case len(l) > 0 && l[0].kind == statefulSetKind:
		return l[0].ref
	case len(l) > 1 && l[0].kind == replicaSetKind && l[1].kind == deploymentKind:
		return l[1].ref
	}
	return snapshot.ObjectRef{}
}

// labelsOf returns the labels that count for a pod, those with the highest precedence first: of the top owner down to
// the pod, then of wrappers from the bottom up.
func (c *settings) labelsOf(owners lineage, p *corev1.Pod) []map[string]string {
	all := make([]map[string]string, 0, len(owners)+1)
	for _, o := range slices.Backward(owners) {
		if !c.isWrapper(o) {
			all = append(all, o.labels)
		}
	}
	all = append(all, p.Labels)
	for _, o := range owners {
		if c.isWrapper(o) {
			all = append(all, o.labels)
		}
	}
	return all
}

// annotationsOf returns the annotations of some owners, with the same precedence as labels. The result must not be
// changed.
func (c *settings) annotationsOf(owners lineage) map[string]string {
	if len(owners) == 1 {
		return owners[0].annotations
	}
	merged := map[string]string{}
	for _, o := range slices.Backward(owners) {
		if c.isWrapper(o) {
			maps.Copy(merged, o.annotations)
		}
	}
	for _, o := range owners {
		if !c.isWrapper(o) {
			maps.Copy(merged, o.annotations)
		}
	}
	return merged
}

func (c *settings) isWrapper(o *owner) bool {
	row := c.kinds[o.kind]
	return row != nil && row.Wrapper
}

// skipsGrouping reports whether one of the owners leaves its pods to the PodGroups that they name.
func (l lineage) skipsGrouping() bool {
	return slices.ContainsFunc(l, func(o *owner) bool {
		return o.annotations[v1alpha1.SkipPodGrouperAnnotation] == "true"
	})
}
