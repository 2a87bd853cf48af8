package state

import (
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// Owners returns the event handler for DaemonSets, Deployments, ReplicaSets or StatefulSets.
func (t *workloadTree) Owners(kind string) cache.ResourceEventHandler {
	return handler(func(o metav1.Object) {
		owner := newOwner(appsv1.SchemeGroupVersion.WithKind(kind), o)
		if d, is := o.(*appsv1.Deployment); is {
			owner.update = rollingUpdateOf(d)
		}
		t.changeIf(func() bool {
			t.owners.observeRefusal(o)
			return t.setOwner(owner)
		})
	}, func(o metav1.Object) {
		t.change(func() {
			delete(t.owners.refusedSets, o.GetUID())
			delete(t.owners.shortSets, o.GetUID())
			t.deleteOwner(o.GetUID())
		})
	})
}

// Jobs returns the event handler for batch Jobs.
func (t *workloadTree) Jobs() cache.ResourceEventHandler {
	return handler(func(j *batchv1.Job) {
		t.change(func() { t.setJob(j) })
	}, func(j *batchv1.Job) {
		t.change(func() { keepDeleted(t, t.owners.jobs, j.DeepCopy(), func() { t.removeJob(j) }) })
	})
}

// RayClusters returns the event handler for RayClusters.
func (t *workloadTree) RayClusters() cache.ResourceEventHandler {
	return handler(func(rc *rayv1.RayCluster) {
		t.changeIf(func() bool { return t.ray.setCluster(rc) })
	}, func(rc *rayv1.RayCluster) {
		t.change(func() { keepDeleted(t, t.ray.clusters, rc.DeepCopy(), func() { t.ray.removeCluster(rc) }) })
	})
}

// RayJobs returns the event handler for RayJobs.
func (t *workloadTree) RayJobs() cache.ResourceEventHandler {
	return handler(func(j *rayv1.RayJob) {
		t.change(func() { t.ray.setRayJob(j) })
	}, func(j *rayv1.RayJob) {
		t.change(func() { keepDeleted(t, t.ray.jobs, j.DeepCopy(), func() { t.ray.removeRayJob(j) }) })
	})
}

// Objects returns the event handler for KAI's PodGroups, and for owners of any kind that has no handler of its own.
func (t *workloadTree) Objects() cache.ResourceEventHandler {
	return handler(func(u *unstructured.Unstructured) {
		o := newOwner(u.GroupVersionKind(), u)
		o.layout, o.end = t.kinds.Read(u), t.kinds.End(u)
		if o.layout != nil {
			o.generation = u.GetGeneration()
		}
		t.changeIf(func() bool {
			if o.kind == kinds.PodGroup {
				return t.podGroups.setKAIGroup(o)
			}
			// If the object is marked as deleted, that event came from an informer that has since been replaced.
			delete(t.deleted, u.GetUID())
			return t.setOwner(o)
		})
	}, func(u *unstructured.Unstructured) {
		t.change(func() {
			if u.GroupVersionKind().GroupKind() == kinds.PodGroup {
				t.podGroups.removeKAIGroup(types.NamespacedName{Namespace: u.GetNamespace(), Name: u.GetName()})
				return
			}
			t.deleteOwner(u.GetUID())
		})
	})
}

// SetWatchState records the state of the informer for a kind.
func (t *workloadTree) SetWatchState(kind schema.GroupKind, state WatchState) {
	t.changeIf(func() bool {
		awaited := t.owners.awaits(kind)
		t.owners.setWatchState(kind, state)
		if awaited == t.owners.awaits(kind) {
			return false
		}
		t.stale.all = true
		for _, p := range t.pods.byUID {
			if p.namesKAIGroup() {
				t.podGroups.regroup(p)
			}
		}
		return true
	})
}

// setOwner adds or replaces an owner. It returns false if nothing has changed that matters for its pods. That is common: the status of a
// Deployment, for example, changes whenever one of its pods does.
func (t *workloadTree) setOwner(o *owner) bool {
	uid := o.GetUID()
	changed := !o.equals(t.owners.byUID[uid])
	if changed {
		t.markChangedOwner(o)
		t.markLabeledPods(o)
	}
	t.owners.byUID[uid] = o
	t.owners.need(o.controller.kind)
	if changed && o.kind == daemonSetKind { // Its pods may have arrived first.
		for _, p := range t.pods.byNamespace[o.ref.Namespace] {
			if p.owner == uid {
				t.markPod(p)
			}
		}
	}
	return changed
}

// markChangedOwner must be called before an owner is changed, while its old root is still known, because the change may move its workloads
// to another root.
func (t *workloadTree) markChangedOwner(o *owner) {
	uid := o.GetUID()
	t.markWorkload(uid)
	if old := t.owners.byUID[uid]; old != nil && old.controller.uid != "" {
		t.markWorkload(t.rootOf(uid))
	}
	t.podGroups.noteChangedOwner(o)
	if t.ray.ownerKinds[o.kind] {
		t.ray.markRayObjects(o.ref.Namespace)
	}
}

func (t *workloadTree) removeOwner(uid types.UID) {
	if o := t.owners.byUID[uid]; o != nil {
		t.markChangedOwner(o)
	}
	delete(t.owners.byUID, uid)
}

// deleteOwner removes a deleted owner. If the owner still has pods, that is postponed until they are gone.
func (t *workloadTree) deleteOwner(uid types.UID) {
	o := t.owners.byUID[uid]
	if o == nil || !t.hasPods(uid) {
		t.removeOwner(uid)
		return
	}
	deleted := *o
	deleted.deleted = true
	t.setOwner(&deleted)
	t.deleted[uid] = func() { t.removeOwner(uid) }
}

// setJob adds or replaces a batch Job.
func (t *workloadTree) setJob(j *batchv1.Job) {
	o := newOwner(jobKind.WithVersion("v1"), j)
	o.end, o.survivesEvictions = endOfJob(j), survivesEvictions(j)
	t.setOwner(o)
	t.owners.observeJobPods(j)
	t.owners.jobs[j.UID] = j
	t.markWorkload(j.UID)
	if rayJob := controllerOf(j, "RayJob"); rayJob != "" {
		t.ray.submittersByJob.add(rayJob, j.UID)
	}
}

func (t *workloadTree) removeJob(j *batchv1.Job) {
	t.removeOwner(j.UID)
	delete(t.owners.jobs, j.UID)
	delete(t.owners.podlessJobs, j.UID)
	t.markWorkload(j.UID)
	if rayJob := controllerOf(j, "RayJob"); rayJob != "" {
		t.ray.submittersByJob.remove(rayJob, j.UID)
	}
}

// keepDeleted keeps a copy of a deleted owner for as long as it has pods, and then removes it. The garbage collector
// deletes the pods some time after their owner. Until then they run and use the quota of their queue, so the cache
// treats the owner as one that is being deleted.
func keepDeleted[T metav1.Object](t *workloadTree, owners map[types.UID]T, o T, remove func()) {
	if !t.hasPods(o.GetUID()) {
		remove()
		return
	}
	if o.GetDeletionTimestamp() == nil {
		now := metav1.Now()
		o.SetDeletionTimestamp(&now)
	}
	owners[o.GetUID()] = o
	t.markWorkload(o.GetUID())
	t.deleted[o.GetUID()] = remove
}

// hasPods reports whether an owner has any pods, either directly or through an object that it controls.
func (t *workloadTree) hasPods(owner types.UID) bool {
	if w := t.index.byKey[owner]; w != nil && len(w.pods) > 0 {
		return true
	}
	root := owner
	if t.owners.byUID[owner] != nil {
		root = t.rootOf(owner)
	}
	for _, key := range t.index.byRoot[root] {
		if w := t.index.byKey[key]; w != nil && len(w.pods) > 0 && (root == owner || t.owners.isBelow(key, owner)) {
			return true
		}
	}
	return false
}

// dropDeletedOwners removes the deleted owners whose pods are gone.
func (t *workloadTree) dropDeletedOwners() {
	for uid, remove := range t.deleted {
		if !t.hasPods(uid) {
			delete(t.deleted, uid)
			remove()
		}
	}
}
