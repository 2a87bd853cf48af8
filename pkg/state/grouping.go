package state

import (
	"cmp"
	"maps"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/types"
)

// A RayJob, its RayCluster and the batch Job that submits it own pods of one gang. Their workloads have the same root,
// the RayJob. So do all workloads below one top owner, such as the ReplicaSets of a Deployment or the Jobs of a JobSet,
// because its labels count for all pods.

// workloadsByRoot has the sorted keys of the workloads of each root. Most roots have one, for which a set is too large.
type workloadsByRoot map[types.UID][]types.UID

func (m workloadsByRoot) add(root, key types.UID) {
	if k, found := slices.BinarySearch(m[root], key); !found {
		m[root] = slices.Insert(m[root], k, key)
	}
}

func (m workloadsByRoot) remove(root, key types.UID) {
	if k, found := slices.BinarySearch(m[root], key); found {
		m[root] = slices.Delete(m[root], k, k+1)
	}
	if len(m[root]) == 0 {
		delete(m, root)
	}
}

// rootOf returns the root of a workload, which may be the workload itself.
func (c *Cache) rootOf(key types.UID) types.UID {
	root := key
	for range maxOwners {
		parent := c.parentOf(root)
		if parent == "" {
			return root
		}
		root = parent
	}
	return key // the owner references form a circle
}

// parentOf returns the next object on the way from a workload to its root, "" if there is none.
func (c *Cache) parentOf(key types.UID) types.UID {
	if rc := c.ray.clusters[key]; rc != nil {
		return controllerOf(rc, "RayJob")
	}
	if job := c.owners.jobs[key]; job != nil {
		if rayJob := controllerOf(job, "RayJob"); rayJob != "" {
			if rc := c.clusterSelectedBy(rayJob); rc != nil {
				return rc.UID
			}
			return rayJob
		}
	}
	return c.controllerUID(key)
}

// runsForRayJob reports whether an owner of pods is a batch Job that submits a RayJob.
func (c *Cache) runsForRayJob(owner types.UID) bool {
	job := c.owners.jobs[owner]
	return job != nil && controllerOf(job, "RayJob") != ""
}

// clusterSelectedBy returns the existing RayCluster that a RayJob runs on, nil if it creates its own or the cluster
// does not exist.
func (c *Cache) clusterSelectedBy(job types.UID) *rayv1.RayCluster {
	j := c.ray.jobs[job]
	if j == nil {
		return nil
	}
	name, selects := selectedCluster(j)
	if !selects {
		return nil
	}
	for uid := range c.ray.clustersByName[name] {
		if rc := c.ray.clusters[uid]; rc != nil && rc.DeletionTimestamp == nil {
			return rc
		}
	}
	return nil
}

// groupWorkloads updates the roots of the changed workloads. It returns the workloads whose gangs have to be converted
// again: the changed ones, with their old and new roots.
func (b *builder) groupWorkloads() map[types.UID]bool {
	last := &b.cache.last
	convert := make(map[types.UID]bool, len(last.stale.workloads))
	for key := range b.relatedWorkloads() {
		w := last.workloads[key]
		if w == nil {
			w = &workload{}
			last.workloads[key] = w
		}
		root := b.cache.rootOf(key)
		if w.root != root && w.root != "" {
			convert[w.root] = true
			last.byRoot.remove(w.root, key)
		}
		w.root = root
		last.byRoot.add(root, key)
		convert[key], convert[root] = true, true
	}
	for key := range convert {
		if last.workloads[key] == nil {
			last.workloads[key] = &workload{root: b.cache.rootOf(key)}
		}
	}
	return convert
}

// relatedWorkloads returns the changed workloads and those whose root may have changed with them.
func (b *builder) relatedWorkloads() map[types.UID]bool {
	related := maps.Clone(b.cache.stale.workloads)
	for key := range b.cache.stale.workloads {
		for _, below := range b.cache.last.byRoot[key] {
			related[below] = true
		}
		maps.Copy(related, b.cache.ray.submittersByJob[key])
		maps.Copy(related, b.cache.ray.clustersByService[key])
		if rc := b.cache.ray.clusters[key]; rc != nil {
			for job := range b.cache.ray.jobsBySelector[types.NamespacedName{Namespace: rc.Namespace, Name: rc.Name}] {
				maps.Copy(related, b.cache.ray.submittersByJob[job])
			}
		}
	}
	return related
}

// dropEmptyWorkloads removes those of some workloads that have no pods, gangs and objects any more.
func (b *builder) dropEmptyWorkloads(keys map[types.UID]bool) {
	last := &b.cache.last
	for key := range keys {
		w := last.workloads[key]
		if len(w.pods)+len(w.gangs) > 0 || b.cache.ray.clusters[key] != nil ||
			b.cache.owners.jobs[key] != nil || b.cache.ray.jobs[key] != nil {
			continue
		}
		delete(last.workloads, key)
		last.byRoot.remove(w.root, key)
	}
}

// podsOf returns the pods of the workloads with a root, by UID.
func (b *builder) podsOf(root types.UID) (pods []*pod) {
	for _, key := range b.cache.last.byRoot[root] {
		if w := b.cache.last.workloads[key]; w != nil {
			pods = append(pods, w.pods...)
		}
	}
	slices.SortFunc(pods, func(x, y *pod) int { return cmp.Compare(x.object.UID, y.object.UID) })
	return pods
}

// clusterOf returns the RayCluster of a root, nil if there is none. A RayJob that is retried has several, and runs on
// one.
func (b *builder) clusterOf(root types.UID) *rayv1.RayCluster {
	if rc := b.cache.ray.clusters[root]; rc != nil {
		return rc
	}
	job := b.cache.ray.jobs[root]
	if job == nil {
		return nil
	}
	var found *rayv1.RayCluster
	for _, key := range b.cache.last.byRoot[root] {
		rc := b.cache.ray.clusters[key]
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

// isPreferred reports whether a RayJob runs on the first of two of its RayClusters: the one that is not being deleted,
// or the younger one.
func isPreferred(a, b *rayv1.RayCluster) bool {
	if (a.DeletionTimestamp == nil) != (b.DeletionTimestamp == nil) {
		return a.DeletionTimestamp == nil
	}
	return b.CreationTimestamp.Before(&a.CreationTimestamp) ||
		b.CreationTimestamp.Equal(&a.CreationTimestamp) && a.UID < b.UID
}

// isSubmitter reports whether a pod submits a RayJob to the RayCluster of a root.
func (b *builder) isSubmitter(p *pod, root types.UID) bool {
	if p.owner == root || !b.cache.runsForRayJob(p.owner) {
		return false
	}
	job := b.cache.owners.jobs[p.owner]
	rayJob := b.cache.ray.jobs[controllerOf(job, "RayJob")]
	return rayJob != nil && rayJob.Namespace == job.Namespace && job.Namespace == p.object.Namespace
}

// markOwner marks the gang of an owner as changed.
func (c *Cache) markOwner(uid types.UID) {
	if p := c.pods.byUID[uid]; p != nil {
		uid = p.workload()
	}
	c.markWorkload(uid)
}
