package controlplane

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// GCDelay is how long after the deletion of an owner the garbage collector deletes its dependents.
const GCDelay = 2 * time.Second

// garbageCollector deletes the pods and CapacityRequests of deleted workloads.
type garbageCollector struct {
	passive

	api       *APIServer
	deletedAt map[types.UID]time.Time
}

func (g *garbageCollector) deleted(o store.Object) {
	if o.GetNamespace() != "" { // A CapacityRequest for a queue outlives the queue.
		g.deletedAt[o.GetUID()] = g.api.Now
	}
}

// nextDue ignores owners without dependents.
func (g *garbageCollector) nextDue() (next time.Time) {
	for owner, at := range g.deletedAt {
		isOwned := func(r *v1alpha1.CapacityRequest) bool { return r.Spec.Gang.UID == owner }
		if store.CountOwned[*corev1.Pod](g.api.Objects, owner) > 0 || len(store.Select(g.api.Objects, isOwned)) > 0 {
			next = timeline.Earliest(next, at.Add(GCDelay))
		}
	}
	return next
}

func (g *garbageCollector) runDue() {
	collected := map[types.UID]bool{}
	for _, owner := range slices.Sorted(maps.Keys(g.deletedAt)) {
		if at := g.deletedAt[owner].Add(GCDelay); !g.api.Now.Before(at) {
			collected[owner] = true
			delete(g.deletedAt, owner)
			for _, p := range store.Owned[*corev1.Pod](g.api.Objects, owner) {
				g.api.deletePod(p, at)
			}
		}
	}
	if len(collected) == 0 {
		return
	}
	orphaned := func(r *v1alpha1.CapacityRequest) bool { return collected[r.Spec.Gang.UID] }
	for _, r := range store.Select(g.api.Objects, orphaned) {
		g.api.Delete(r)
	}
}
