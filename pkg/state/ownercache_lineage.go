package state

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/owners"
)

// lineage lists the owners of a pod, from its controller up to the top owner.
type lineage []*owner

// lineageOf returns the owners of an object. complete is false while one of them has not reached the cache yet, and the object's queue and
// gang are unknown until then. As in KAI Scheduler, the lineage ends below an owner that capmgr cannot read.
func (c *ownerCache) lineageOf(o metav1.Object) (chain lineage, complete bool) {
	complete = true
	var below schema.GroupKind
	chain, _ = owners.Walk(o, func(ref *metav1.OwnerReference) (*owner, error) { // This lookup never fails.
		next := linkTo(ref)
		found, awaited := c.findOwner(next, o.GetNamespace(), below)
		complete, below = !awaited, next.kind
		return found, nil
	})
	return chain, complete
}

// findOwner returns the owner that a link leads to. If there is none, awaited says whether an informer may still
// deliver it. below is the kind of the owner from which the link starts, if it starts from one.
func (c *ownerCache) findOwner(to link, namespace string, below schema.GroupKind) (o *owner, awaited bool) {
	if to.uid == "" {
		return nil, false
	}
	o = c.byUID[to.uid]
	if to.kind == podKind {
		parent := c.pods.byUID[to.uid]
		if parent == nil || !parent.followsOwners() {
			// A pod may finish before the objects that it owns, so a missing pod is usually not awaited. The exception is a leader that
			// owns a StatefulSet of workers, because those are deleted together with it.
			return nil, parent == nil && below == statefulSetKind
		}
		o = newOwner(podKind.WithVersion("v1"), parent.object)
	}
	if o == nil || o.kind != to.kind || o.ref.Namespace != namespace && o.ref.Namespace != "" {
		return nil, c.awaits(to.kind)
	}
	return o, false
}

// controllerUID returns the controller of an owner that is not a Ray object. It returns "" if the owner has no controller or is not in the
// cache.
func (c *ownerCache) controllerUID(uid types.UID) types.UID {
	if o := c.byUID[uid]; o != nil {
		return o.controller.uid
	}
	if p := c.pods.byUID[uid]; p != nil && p.followsOwners() {
		return p.controller().uid
	}
	return ""
}

// isBelow reports whether an object is a given owner, or is controlled by it directly or indirectly.
func (c *ownerCache) isBelow(uid, owner types.UID) bool {
	return c.isBelowAny(uid, func(above types.UID) bool { return above == owner })
}

// isBelowAny is like isBelow for any owner that matches. It also finds an owner that is not in the cache.
func (c *ownerCache) isBelowAny(uid types.UID, matches func(types.UID) bool) bool {
	for depth := 0; uid != "" && depth <= owners.MaxDepth; depth++ {
		if matches(uid) {
			return true
		}
		uid = c.controllerUID(uid)
	}
	return false
}

// gangOwner returns the index of the lowest owner that describes a gang, or -1 if none does.
func (l lineage) gangOwner() int {
	return slices.IndexFunc(l, func(o *owner) bool { return o.layout != nil })
}

// app returns the Deployment or StatefulSet that would replace the pod, or the zero value if there is none.
func (l lineage) app() snapshot.ObjectRef {
	switch {
	case len(l) > 0 && l[0].kind == statefulSetKind:
		return l[0].ref
	case len(l) > 1 && l[0].kind == replicaSetKind && l[1].kind == deploymentKind:
		return l[1].ref
	}
	return snapshot.ObjectRef{}
}

// labelsOf returns the labels that apply to a pod, with the highest precedence first.
func (c *settings) labelsOf(chain lineage, p *corev1.Pod) []map[string]string {
	return owners.ByPrecedence(chain, c.isWrapper, func(o *owner) map[string]string { return o.labels }, p.Labels)
}

// annotationsOf merges the annotations of some owners, with the same precedence as labels. The result must not be
// changed.
func (c *settings) annotationsOf(chain lineage) map[string]string {
	if len(chain) == 1 {
		return chain[0].annotations
	}
	all := owners.ByPrecedence(chain, c.isWrapper, func(o *owner) map[string]string { return o.annotations }, nil)
	merged := map[string]string{}
	for _, annotations := range slices.Backward(all) {
		maps.Copy(merged, annotations)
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
