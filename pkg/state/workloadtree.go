package state

import (
	"iter"
	"maps"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/workload/owners"
)

// workloadTree connects the workloads through their owners, and finds the root of each one.
//
// A RayJob, its RayCluster and the batch Job that submits it own the pods of one gang, so their workloads have the
// RayJob as their root. In the same way, the ReplicaSets of a Deployment or the Jobs of a JobSet have their top owner as
// their root, because its labels apply to all of their pods.
type workloadTree struct {
	*tracker
	*settings
	index     *workloadIndex
	pods      *podCache
	owners    *ownerCache
	podGroups *podGroupCache
	heads     *headCache
	ray       *rayCache

	// deleted has the deleted owners that still have pods, each with the function that removes it.
	deleted map[types.UID]func()
}

// rootOf returns the root of a workload, which may be the workload itself.
func (t *workloadTree) rootOf(key types.UID) types.UID {
	root := key
	for range owners.MaxDepth {
		parent := t.parentOf(root)
		if parent == "" {
			return root
		}
		root = parent
	}
	return key // The owner references form a cycle.
}

// parentOf returns the next object on the way from a workload to its root, or "" if there is none.
func (t *workloadTree) parentOf(key types.UID) types.UID {
	if rc := t.ray.clusters[key]; rc != nil {
		return controllerOf(rc, "RayJob")
	}
	if job := t.owners.jobs[key]; job != nil {
		if rayJob := controllerOf(job, "RayJob"); rayJob != "" {
			if rc := t.ray.clusterSelectedBy(rayJob); rc != nil {
				return rc.UID
			}
			return rayJob
		}
	}
	return t.owners.controllerUID(key)
}

// runsForRayJob reports whether an owner of pods is a batch Job that submits a RayJob.
func (t *workloadTree) runsForRayJob(owner types.UID) bool {
	job := t.owners.jobs[owner]
	return job != nil && controllerOf(job, "RayJob") != ""
}

// groupWorkloads updates the roots of the changed workloads. It returns the workloads whose gangs have to be converted
// again: the changed ones, with their old and new roots.
func (t *workloadTree) groupWorkloads() map[types.UID]bool {
	convert := make(map[types.UID]bool, len(t.stale.workloads))
	for key := range t.relatedWorkloads() {
		w := t.index.byKey[key]
		if w == nil {
			w = &workload{}
			t.index.byKey[key] = w
		}
		root := t.rootOf(key)
		if w.root != root && w.root != "" {
			convert[w.root] = true
			t.index.byRoot.remove(w.root, key)
		}
		w.root = root
		t.index.byRoot.add(root, key)
		convert[key], convert[root] = true, true
	}
	for key := range convert {
		if t.index.byKey[key] == nil {
			t.index.byKey[key] = &workload{root: t.rootOf(key)}
		}
	}
	return convert
}

// relatedWorkloads returns the changed workloads and those whose root may have changed with them.
func (t *workloadTree) relatedWorkloads() map[types.UID]bool {
	related := maps.Clone(t.stale.workloads)
	for key := range t.stale.workloads {
		for _, below := range t.index.byRoot[key] {
			related[below] = true
		}
		maps.Copy(related, t.ray.submittersByJob[key])
		maps.Copy(related, t.ray.clustersByService[key])
		if rc := t.ray.clusters[key]; rc != nil {
			for job := range t.ray.jobsBySelector[types.NamespacedName{Namespace: rc.Namespace, Name: rc.Name}] {
				maps.Copy(related, t.ray.submittersByJob[job])
			}
		}
	}
	return related
}

// dropEmptyWorkloads removes those of the given workloads that no longer have any pods, gangs or objects.
func (t *workloadTree) dropEmptyWorkloads(keys map[types.UID]bool) {
	for key := range keys {
		w := t.index.byKey[key]
		if len(w.pods)+len(w.gangs) > 0 || t.ray.clusters[key] != nil ||
			t.owners.jobs[key] != nil || t.ray.jobs[key] != nil {
			continue
		}
		delete(t.index.byKey, key)
		t.index.byRoot.remove(w.root, key)
	}
}

// clusterOf returns the RayCluster of a root, or nil if there is none. A RayJob that is being retried can have several RayClusters, but
// runs on only one of them.
func (t *workloadTree) clusterOf(root types.UID) *rayv1.RayCluster {
	if rc := t.ray.clusters[root]; rc != nil {
		return rc
	}
	job := t.ray.jobs[root]
	if job == nil {
		return nil
	}
	var found *rayv1.RayCluster
	for _, key := range t.index.byRoot[root] {
		rc := t.ray.clusters[key]
		switch {
		case rc == nil || rc.Namespace != job.Namespace:
		case rc.Name == job.Status.RayClusterName:
			return rc
		case found == nil || isPreferred(rc, found):
			found = rc
		}
	}
	return found
}

// isPreferred reports whether a is more likely than b to be the RayCluster that a RayJob runs on. A cluster that is not being deleted wins,
// and otherwise the newer one does.
func isPreferred(a, b *rayv1.RayCluster) bool {
	if (a.DeletionTimestamp == nil) != (b.DeletionTimestamp == nil) {
		return a.DeletionTimestamp == nil
	}
	return b.CreationTimestamp.Before(&a.CreationTimestamp) ||
		b.CreationTimestamp.Equal(&a.CreationTimestamp) && a.UID < b.UID
}

// isSubmitter reports whether a pod submits a RayJob to the RayCluster of a root.
func (t *workloadTree) isSubmitter(p *pod, root types.UID) bool {
	if p.owner == root || !t.runsForRayJob(p.owner) {
		return false
	}
	job := t.owners.jobs[p.owner]
	rayJob := t.ray.jobs[controllerOf(job, "RayJob")]
	return rayJob != nil && rayJob.Namespace == job.Namespace && job.Namespace == p.object.Namespace
}

// prepare does the work that event handlers have postponed until the next snapshot, so that everything that has changed is marked.
func (t *workloadTree) prepare() {
	t.dropDeletedOwners()
	t.podGroups.forgetSuccesses()
	t.podGroups.regroupOwnedPods()
	if t.stale.all {
		t.stale.allNodes = true
		for _, keys := range []iter.Seq[types.UID]{
			maps.Keys(t.index.byKey), maps.Keys(t.ray.clusters), maps.Keys(t.ray.jobs),
		} {
			for uid := range keys {
				t.markWorkload(uid)
			}
		}
	}
}
