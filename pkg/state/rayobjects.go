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
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// rayCache has the objects of KubeRay, and the status that Ray heads report.
type rayCache struct {
	clusters map[types.UID]*rayv1.RayCluster
	jobs     map[types.UID]*rayv1.RayJob
	services map[types.UID]*rayv1.RayService
	cronJobs map[types.UID]*rayv1.RayCronJob
	heads    map[types.UID]*rayHead // by RayCluster

	// storesScaleGates says that a RayCluster had a scale gate. The API server drops them before KubeRay 1.8.
	storesScaleGates bool

	ownerKinds map[schema.GroupKind]bool // that were seen above these objects, such as Argo's Workflow

	clustersByName    index[types.NamespacedName]
	clustersByService index[types.UID]
	jobsBySelector    index[types.NamespacedName] // RayJobs that run on an existing RayCluster, by its name
	submittersByJob   index[types.UID]            // batch Jobs by the RayJob that they submit
}

func newRayCache() rayCache {
	return rayCache{
		clusters:          map[types.UID]*rayv1.RayCluster{},
		jobs:              map[types.UID]*rayv1.RayJob{},
		services:          map[types.UID]*rayv1.RayService{},
		ownerKinds:        map[schema.GroupKind]bool{},
		heads:             map[types.UID]*rayHead{},
		clustersByName:    index[types.NamespacedName]{},
		clustersByService: index[types.UID]{},
		jobsBySelector:    index[types.NamespacedName]{},
		submittersByJob:   index[types.UID]{},
		cronJobs:          map[types.UID]*rayv1.RayCronJob{},
	}
}

// index has objects by a key.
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

// controllerOf returns the UID of an object's controller if it is of a kind, otherwise "".
func controllerOf(o metav1.Object, kind string) types.UID {
	if ref := metav1.GetControllerOfNoCopy(o); ref != nil && ref.Kind == kind {
		return ref.UID
	}
	return ""
}

// AssumeCluster records a RayCluster as the API server returned it after a write.
func (c *Cache) AssumeCluster(u *unstructured.Unstructured) {
	rc, err := ray.DecodeCluster(u)
	if err != nil {
		return // an informer delivers it
	}
	c.changeIf(func() bool {
		return c.ray.clusters[rc.UID] != nil && c.setCluster(rc) // it may have been deleted meanwhile
	})
}

// setCluster adds or replaces a RayCluster. It returns false if the cache has that version or a newer one.
func (c *Cache) setCluster(rc *rayv1.RayCluster) bool {
	if old := c.ray.clusters[rc.UID]; old != nil && isKnown(old.ResourceVersion, rc.ResourceVersion) {
		return false
	}
	c.ray.clusters[rc.UID] = rc
	for k := range rc.Spec.WorkerGroupSpecs {
		if !c.ray.storesScaleGates && ray.HasScaleGate(&rc.Spec.WorkerGroupSpecs[k]) {
			c.ray.storesScaleGates, c.stale.all = true, true
		}
	}
	c.markWorkload(rc.UID)
	c.ray.clustersByName.add(types.NamespacedName{Namespace: rc.Namespace, Name: rc.Name}, rc.UID)
	if service := controllerOf(rc, "RayService"); service != "" {
		c.ray.clustersByService.add(service, rc.UID)
	}
	return true
}

func (c *Cache) removeCluster(rc *rayv1.RayCluster) {
	delete(c.ray.clusters, rc.UID)
	delete(c.ray.heads, rc.UID)
	c.markWorkload(rc.UID)
	c.ray.clustersByName.remove(types.NamespacedName{Namespace: rc.Namespace, Name: rc.Name}, rc.UID)
	if service := controllerOf(rc, "RayService"); service != "" {
		c.ray.clustersByService.remove(service, rc.UID)
	}
}

func (c *Cache) setRayJob(j *rayv1.RayJob) {
	c.ray.jobs[j.UID] = j
	if cluster, selects := selectedCluster(j); selects {
		c.ray.jobsBySelector.add(cluster, j.UID)
	}
	c.markRayJob(j)
}

func (c *Cache) removeRayJob(j *rayv1.RayJob) {
	delete(c.ray.jobs, j.UID)
	if cluster, selects := selectedCluster(j); selects {
		c.ray.jobsBySelector.remove(cluster, j.UID)
	}
	c.markRayJob(j)
}

// markRayJob marks the gang of a RayJob as changed, which is that of the RayCluster that it selects, if any.
func (c *Cache) markRayJob(j *rayv1.RayJob) {
	c.markWorkload(j.UID)
	if cluster, selects := selectedCluster(j); selects {
		for uid := range c.ray.clustersByName[cluster] {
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

// StartsSuspended reports whether a RayJob of a queue with these annotations waits suspended until it is admitted.
func (c *Cache) StartsSuspended(queue string, annotations map[string]string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.startsSuspended(queue, annotations)
}

// startsSuspended reads the annotation of the RayJob, or else the configuration of its queue and then of the queue's
// ancestors.
func (c *Cache) startsSuspended(queue string, annotations map[string]string) bool {
	admission := v1alpha1.Annotation(annotations, v1alpha1.AdmissionAnnotation)
	if admission != v1alpha1.AdmissionImmediate && admission != v1alpha1.AdmissionSuspendUntilAdmitted {
		admission = "" // the webhook warns about other values
	}
	queue = cmp.Or(queue, c.config.DefaultQueue)
	for seen := map[string]bool{}; admission == "" && queue != "" && !seen[queue]; {
		seen[queue] = true
		admission = c.config.Queues[queue].Admission
		q := c.queues.byName[queue]
		if q == nil {
			break
		}
		queue = q.Spec.ParentQueue
	}
	return admission == v1alpha1.AdmissionSuspendUntilAdmitted
}

// EndedFieldConflicts returns the RayClusters with the annotation of a field conflict that has ended.
func (c *Cache) EndedFieldConflicts(now time.Time) []snapshot.ObjectRef {
	c.mu.Lock()
	defer c.mu.Unlock()
	var ended []snapshot.ObjectRef
	for _, rc := range c.ray.clusters {
		if v1alpha1.Annotation(rc.Annotations, v1alpha1.FieldConflictAnnotation) != "" && rc.DeletionTimestamp == nil &&
			ray.ReadFieldConflict(rc.Annotations).Ended(now) {
			ended = append(ended, rayRef("RayCluster", rc))
		}
	}
	return sortRefs(ended)
}

// Resumed returns the objects that capmgr suspended and that have been resumed, by a user or, in case of a RayService,
// by capmgr. Their suspension annotation must be removed: it would be taken for the reason of the user's next
// suspension.
func (c *Cache) Resumed() []snapshot.ObjectRef {
	c.mu.Lock()
	defer c.mu.Unlock()
	var resumed []snapshot.ObjectRef
	isAnnotated := func(o metav1.Object) bool { return o.GetAnnotations()[v1alpha1.SuspensionAnnotation] != "" }
	for _, rc := range c.ray.clusters {
		if isAnnotated(rc) && !ray.Suspended(rc) && controllerOf(rc, "RayJob")+controllerOf(rc, "RayService") == "" {
			resumed = append(resumed, rayRef("RayCluster", rc))
		}
	}
	for _, j := range c.ray.jobs {
		if isAnnotated(j) && !j.Spec.Suspend {
			resumed = append(resumed, rayRef("RayJob", j))
		}
	}
	for _, s := range c.ray.services {
		if clusters := c.ray.clustersByService[s.UID]; isAnnotated(s) && !c.isServiceSuspended(s) && len(clusters) > 0 {
			resumed = append(resumed, rayRef("RayService", s))
		}
	}
	return sortRefs(resumed)
}

// ServicesWithDeletedClusters returns the RayServices that an earlier version of capmgr preempted by their own field.
func (c *Cache) ServicesWithDeletedClusters() []snapshot.ObjectRef {
	c.mu.Lock()
	defer c.mu.Unlock()
	var found []snapshot.ObjectRef
	for _, s := range c.ray.services {
		// With both fields, a user has suspended it since.
		if s.Spec.Suspend && isSuspendedByCapmgr(s) &&
			!ptr.Deref(s.Spec.RayClusterSpec.Suspend, false) && s.DeletionTimestamp == nil {
			found = append(found, rayRef("RayService", s))
		}
	}
	return sortRefs(found)
}

// isServiceSuspended reads the clusters as well: since KubeRay 1.7 they do not follow the field of their RayService.
func (c *Cache) isServiceSuspended(s *rayv1.RayService) bool {
	if s.Spec.Suspend || ptr.Deref(s.Spec.RayClusterSpec.Suspend, false) {
		return true
	}
	for uid := range c.ray.clustersByService[s.UID] {
		if ray.Suspended(c.ray.clusters[uid]) {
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
