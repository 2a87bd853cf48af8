package state

import (
	"cmp"
	"slices"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// rayCache holds the objects of KubeRay.
type rayCache struct {
	*tracker
	*settings
	owners *ownerCache
	heads  *headCache

	clusters map[types.UID]*rayv1.RayCluster
	jobs     map[types.UID]*rayv1.RayJob
	services map[types.UID]*rayv1.RayService
	cronJobs map[types.UID]*rayv1.RayCronJob

	// storesScaleGates is true once any RayCluster has had a scale gate. With KubeRay before 1.8, the API server drops that field.
	storesScaleGates bool
	// ownerKinds has the kinds that have been seen above these objects, such as Argo's Workflow.
	ownerKinds map[schema.GroupKind]bool

	clustersByName    index[types.NamespacedName]
	clustersByService index[types.UID]
	// jobsBySelector holds the RayJobs that run on an existing RayCluster, by the name of that cluster.
	jobsBySelector index[types.NamespacedName]
	// submittersByJob holds the batch Jobs, by the RayJob that they submit.
	submittersByJob index[types.UID]

	// unsavedErrors has the errors of retried RayJobs that are not in their annotations yet.
	unsavedErrors map[types.UID]JobError
}

func newRayCache(t *tracker, s *settings, owners *ownerCache, heads *headCache) *rayCache {
	return &rayCache{
		tracker:           t,
		settings:          s,
		owners:            owners,
		heads:             heads,
		clusters:          map[types.UID]*rayv1.RayCluster{},
		jobs:              map[types.UID]*rayv1.RayJob{},
		services:          map[types.UID]*rayv1.RayService{},
		cronJobs:          map[types.UID]*rayv1.RayCronJob{},
		ownerKinds:        map[schema.GroupKind]bool{},
		clustersByName:    index[types.NamespacedName]{},
		clustersByService: index[types.UID]{},
		jobsBySelector:    index[types.NamespacedName]{},
		submittersByJob:   index[types.UID]{},
		unsavedErrors:     map[types.UID]JobError{},
	}
}

// index maps a key to a set of objects.
type index[K comparable] map[K]map[types.UID]bool

func (x index[K]) add(key K, uid types.UID) {
	if x[key] == nil {
		x[key] = map[types.UID]bool{}
	}
	x[key][uid] = true
}

func (x index[K]) remove(key K, uid types.UID) {
	delete(x[key], uid)
	if len(x[key]) == 0 {
		delete(x, key)
	}
}

// controllerOf returns the UID of an object's controller if the controller has the given kind, and "" otherwise.
func controllerOf(o metav1.Object, kind string) types.UID {
	if ref := metav1.GetControllerOfNoCopy(o); ref != nil && ref.Kind == kind {
		return ref.UID
	}
	return ""
}

// AssumeCluster records a RayCluster as the API server returned it after a write.
func (c *rayCache) AssumeCluster(u *unstructured.Unstructured) {
	rc, err := ray.DecodeCluster(u)
	if err != nil {
		return // An informer will deliver the cluster.
	}
	c.changeIf(func() bool {
		return c.clusters[rc.UID] != nil && c.setCluster(rc) // The cluster may have been deleted meanwhile.
	})
}

// setCluster adds or replaces a RayCluster. It returns false if the cache has that version or a newer one.
func (c *rayCache) setCluster(rc *rayv1.RayCluster) bool {
	if old := c.clusters[rc.UID]; old != nil && isKnown(old.ResourceVersion, rc.ResourceVersion) {
		return false
	}
	c.clusters[rc.UID] = rc
	for k := range rc.Spec.WorkerGroupSpecs {
		if !c.storesScaleGates && ray.HasScaleGate(&rc.Spec.WorkerGroupSpecs[k]) {
			c.storesScaleGates, c.stale.all = true, true
		}
	}
	c.markWorkload(rc.UID)
	c.clustersByName.add(types.NamespacedName{Namespace: rc.Namespace, Name: rc.Name}, rc.UID)
	if service := controllerOf(rc, "RayService"); service != "" {
		c.clustersByService.add(service, rc.UID)
	}
	return true
}

func (c *rayCache) removeCluster(rc *rayv1.RayCluster) {
	delete(c.clusters, rc.UID)
	delete(c.heads.byCluster, rc.UID)
	c.markWorkload(rc.UID)
	c.clustersByName.remove(types.NamespacedName{Namespace: rc.Namespace, Name: rc.Name}, rc.UID)
	if service := controllerOf(rc, "RayService"); service != "" {
		c.clustersByService.remove(service, rc.UID)
	}
}

func (c *rayCache) setRayJob(j *rayv1.RayJob) {
	c.jobs[j.UID] = j
	c.noteError(j)
	if cluster, selects := selectedCluster(j); selects {
		c.jobsBySelector.add(cluster, j.UID)
	}
	c.markRayJob(j)
}

func (c *rayCache) removeRayJob(j *rayv1.RayJob) {
	delete(c.jobs, j.UID)
	delete(c.unsavedErrors, j.UID)
	if cluster, selects := selectedCluster(j); selects {
		c.jobsBySelector.remove(cluster, j.UID)
	}
	c.markRayJob(j)
}

// markRayJob marks the gang of a RayJob as changed. If the job selects an existing RayCluster, it also marks the gang of that cluster.
func (c *rayCache) markRayJob(j *rayv1.RayJob) {
	c.markWorkload(j.UID)
	if cluster, selects := selectedCluster(j); selects {
		for uid := range c.clustersByName[cluster] {
			c.markWorkload(uid)
		}
	}
}

// selectedCluster returns the name of the existing RayCluster that a RayJob runs on, if it selects one. KubeRay ignores
// all other keys of the selector.
func selectedCluster(j *rayv1.RayJob) (name types.NamespacedName, selects bool) {
	return types.NamespacedName{
		Namespace: j.Namespace,
		Name:      j.Spec.ClusterSelector[ray.ClusterLabel],
	}, len(j.Spec.ClusterSelector) > 0
}

// EndedFieldConflicts returns the RayClusters that are still annotated with a field conflict that has ended.
func (c *rayCache) EndedFieldConflicts(now time.Time) []snapshot.ObjectRef {
	c.mu.Lock()
	defer c.mu.Unlock()
	var ended []snapshot.ObjectRef
	for _, rc := range c.clusters {
		if v1alpha1.Annotation(rc.Annotations, v1alpha1.FieldConflictAnnotation) != "" && rc.DeletionTimestamp == nil &&
			ray.ReadFieldConflict(rc.Annotations).Ended(now) {
			ended = append(ended, rayRef("RayCluster", rc))
		}
	}
	return sortRefs(ended)
}

// Resumed returns the objects that capmgr suspended and that have since been resumed, either by a user or, for a RayService, by capmgr.
// Their suspension annotation has to be removed, or it would be mistaken for the reason the next time that the user suspends them.
func (c *rayCache) Resumed() []snapshot.ObjectRef {
	c.mu.Lock()
	defer c.mu.Unlock()
	var resumed []snapshot.ObjectRef
	isAnnotated := func(o metav1.Object) bool { return o.GetAnnotations()[v1alpha1.SuspensionAnnotation] != "" }
	for _, rc := range c.clusters {
		if isAnnotated(rc) && !ray.StaysStopped(rc) && !ray.Suspended(rc) && controllerOf(rc, "RayJob")+controllerOf(rc, "RayService") == "" {
			resumed = append(resumed, rayRef("RayCluster", rc))
		}
	}
	for _, j := range c.jobs {
		// An earlier version, to which capmgr may have been rolled back, resumes a job without unsetting shutdownAfterJobFinishes.
		if (isAnnotated(j) || j.Annotations[v1alpha1.AddedShutdownAnnotation] != "") && !j.Spec.Suspend && !ray.StaysStopped(j) {
			resumed = append(resumed, rayRef("RayJob", j))
		}
	}
	for _, s := range c.services {
		if clusters := c.clustersByService[s.UID]; isAnnotated(s) && !c.isServiceSuspended(s) && len(clusters) > 0 {
			resumed = append(resumed, rayRef("RayService", s))
		}
	}
	return sortRefs(resumed)
}

// ServicesWithDeletedClusters returns the RayServices that an earlier version of capmgr preempted by setting spec.suspend on the RayService
// itself.
func (c *rayCache) ServicesWithDeletedClusters() []snapshot.ObjectRef {
	c.mu.Lock()
	defer c.mu.Unlock()
	var found []snapshot.ObjectRef
	for _, s := range c.services {
		// If both fields are set, a user has suspended the service since then.
		if s.Spec.Suspend && isSuspendedByCapmgr(s) &&
			!ptr.Deref(s.Spec.RayClusterSpec.Suspend, false) && s.DeletionTimestamp == nil {
			found = append(found, rayRef("RayService", s))
		}
	}
	return sortRefs(found)
}

// isServiceSuspended reports whether a RayService or any of its clusters is suspended. The clusters have to be checked too, because since
// KubeRay 1.7 they no longer follow the field of their RayService.
func (c *rayCache) isServiceSuspended(s *rayv1.RayService) bool {
	if s.Spec.Suspend || ptr.Deref(s.Spec.RayClusterSpec.Suspend, false) {
		return true
	}
	for uid := range c.clustersByService[s.UID] {
		if ray.Suspended(c.clusters[uid]) {
			return true
		}
	}
	return false
}

func rayRef(kind string, o metav1.Object) snapshot.ObjectRef {
	return snapshot.ObjectRef{
		APIVersion: rayv1.GroupVersion.String(),
		Kind:       kind,
		Namespace:  o.GetNamespace(),
		Name:       o.GetName(),
		UID:        string(o.GetUID()),
	}
}

func sortRefs(refs []snapshot.ObjectRef) []snapshot.ObjectRef {
	slices.SortFunc(refs, func(a, b snapshot.ObjectRef) int { return cmp.Compare(a.UID, b.UID) })
	return refs
}

// RayServices returns the event handler for RayServices.
func (c *rayCache) RayServices() cache.ResourceEventHandler {
	return handler(func(s *rayv1.RayService) {
		c.change(func() {
			c.services[s.UID] = s
			c.markWorkload(s.UID)
		})
	}, func(s *rayv1.RayService) {
		c.change(func() {
			delete(c.services, s.UID)
			c.markWorkload(s.UID)
		})
	})
}

// markRayJobs marks all RayJobs as changed. That is needed when a queue changes, because whether a RayJob starts suspended may depend on
// the ancestors of its queue.
func (c *rayCache) markRayJobs() {
	for uid := range c.jobs {
		c.markWorkload(uid)
	}
}

// clusterSelectedBy returns the existing RayCluster that a RayJob runs on, or nil if it creates its own or the cluster
// does not exist.
func (c *rayCache) clusterSelectedBy(job types.UID) *rayv1.RayCluster {
	j := c.jobs[job]
	if j == nil {
		return nil
	}
	name, selects := selectedCluster(j)
	if !selects {
		return nil
	}
	for uid := range c.clustersByName[name] {
		if rc := c.clusters[uid]; rc != nil && rc.DeletionTimestamp == nil {
			return rc
		}
	}
	return nil
}

// jobsSelecting returns the unfinished RayJobs that select an existing RayCluster by name, and that use a submitter pod.
func (c *rayCache) jobsSelecting(rc *rayv1.RayCluster) (jobs []*rayv1.RayJob) {
	for uid := range c.jobsBySelector[types.NamespacedName{Namespace: rc.Namespace, Name: rc.Name}] {
		j := c.jobs[uid]
		if j != nil && rc.UID != "" && !rayv1.IsJobDeploymentTerminal(j.Status.JobDeploymentStatus) &&
			ray.SubmitterTemplate(j) != nil {
			jobs = append(jobs, j)
		}
	}
	slices.SortFunc(jobs, func(x, y *rayv1.RayJob) int { return cmp.Compare(x.UID, y.UID) })
	return jobs
}
