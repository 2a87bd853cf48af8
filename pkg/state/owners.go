package state

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// ownerCache has the owners of pods other than Ray's, and the priority classes.
type ownerCache struct {
	table kinds.Table
	apps  map[types.UID]*owner
	jobs  map[types.UID]*batchv1.Job // they are in apps, too

	// deleted owners that still have pods, with the function that removes them
	deleted map[types.UID]func()

	changed         map[types.UID]string // since the last snapshot, with their namespaces; see regroupOwnedPods
	succeeded       map[types.UID]succeededPods
	priorityClasses map[string]*schedulingv1.PriorityClass

	watches
}

func newOwnerCache(config *v1alpha1.Config) ownerCache {
	return ownerCache{
		table:           kinds.BuiltIn().With(config.WorkloadKinds),
		apps:            map[types.UID]*owner{},
		jobs:            map[types.UID]*batchv1.Job{},
		deleted:         map[types.UID]func(){},
		changed:         map[types.UID]string{},
		succeeded:       map[types.UID]succeededPods{},
		priorityClasses: map[string]*schedulingv1.PriorityClass{},
		watches:         newWatches(),
	}
}

// Kinds of apps/v1 whose pods are scheduled one by one, or belong to their nodes.
const (
	DaemonSet   = "DaemonSet"
	Deployment  = "Deployment"
	ReplicaSet  = "ReplicaSet"
	StatefulSet = "StatefulSet"
)

var (
	podKind         = schema.GroupKind{Kind: "Pod"}
	jobKind         = schema.GroupKind{Group: "batch", Kind: "Job"}
	daemonSetKind   = schema.GroupKind{Group: "apps", Kind: DaemonSet}
	deploymentKind  = schema.GroupKind{Group: "apps", Kind: Deployment}
	replicaSetKind  = schema.GroupKind{Group: "apps", Kind: ReplicaSet}
	statefulSetKind = schema.GroupKind{Group: "apps", Kind: StatefulSet}
)

// owner is the part of an object that matters for the pods below it. It is never changed.
type owner struct {
	ref         snapshot.ObjectRef
	kind        schema.GroupKind
	controller  link
	labels      map[string]string // only inheritedLabels count
	annotations map[string]string // of capmgr and KAI Scheduler, without the status
	layout      *kinds.Layout     // nil if its kind describes no gang
	end         *snapshot.End     // nil unless its status says that it has finished
	created     metav1.Time
	deleted     bool
	lastStatus  string

	survivesEvictions bool // This is true only for a Job that goes on if its pods are evicted.
}

// link leads from an object to its controller. It is zero if there is none.
type link struct {
	uid  types.UID
	kind schema.GroupKind
}

// withoutWorkloads are API groups that capmgr may read for other purposes. Their labels must give no rights to pods,
// because the admission policy does not check them.
var withoutWorkloads = []string{
	"policy", "resource.k8s.io", "storage.k8s.io", "scheduling.k8s.io", "autoscaling.x-k8s.io",
	"capmgr.io", "kai.scheduler", "scheduling.run.ai",
}

// linkOf returns the controller of an object. Ray's objects and PodGroups are read in other ways, and ConfigMaps or
// Secrets own objects only so that these are deleted with them.
func linkOf(o metav1.Object) link {
	ref := metav1.GetControllerOfNoCopy(o)
	if ref == nil {
		return link{}
	}
	group, _, hasGroup := strings.Cut(ref.APIVersion, "/")
	switch {
	case !hasGroup && (ref.Kind == podKind.Kind || ref.Kind == "ReplicationController"):
		return link{ref.UID, schema.GroupKind{Kind: ref.Kind}}
	case !hasGroup, group == "ray.io", ref.Kind == kinds.PodGroup.Kind, slices.Contains(withoutWorkloads, group):
		return link{}
	}
	return link{ref.UID, schema.GroupKind{Group: group, Kind: ref.Kind}}
}

func (p *pod) controller() link { return linkOf(p.object) }

// isOfApps reports whether an owner is of the API group apps. Other groups have a kind StatefulSet as well.
func isOfApps(ref *metav1.OwnerReference) bool { return strings.HasPrefix(ref.APIVersion, "apps/") }

// inheritedLabels are the labels of owners that count for their pods.
var inheritedLabels = []string{
	v1alpha1.QueueLabel, v1alpha1.LegacyQueueLabel, v1alpha1.PriorityClassLabel, v1alpha1.RayPriorityClassLabel,
	v1alpha1.PreemptibilityLabel,
}

func newOwner(kind schema.GroupVersionKind, o metav1.Object) *owner {
	out := &owner{
		ref: snapshot.ObjectRef{
			APIVersion: kind.GroupVersion().String(),
			Kind:       kind.Kind,
			Namespace:  o.GetNamespace(),
			Name:       o.GetName(),
			UID:        string(o.GetUID()),
		},
		kind:        kind.GroupKind(),
		controller:  linkOf(o),
		created:     o.GetCreationTimestamp(),
		deleted:     o.GetDeletionTimestamp() != nil,
		labels:      o.GetLabels(),
		annotations: kinds.OwnAnnotations(o.GetAnnotations()),
	}
	out.lastStatus = out.annotations[v1alpha1.StatusAnnotation]
	for _, key := range statusAnnotations {
		delete(out.annotations, key)
	}
	return out
}

// statusAnnotations are written by capmgr.
var statusAnnotations = []string{
	v1alpha1.StatusAnnotation, v1alpha1.DetailsAnnotation, v1alpha1.FormerKey(v1alpha1.StatusAnnotation)}

// equals reports whether two versions of an owner mean the same for its pods; old may be nil.
func (o *owner) equals(old *owner) bool {
	return old != nil && o.ref == old.ref && o.controller == old.controller && o.deleted == old.deleted &&
		!slices.ContainsFunc(inheritedLabels, func(key string) bool { return o.labels[key] != old.labels[key] }) &&
		maps.Equal(o.annotations, old.annotations) && reflect.DeepEqual(o.layout, old.layout) &&
		reflect.DeepEqual(o.end, old.end) && o.survivesEvictions == old.survivesEvictions
}

// setOwner adds or replaces an owner. It returns false if nothing has changed that matters for its pods: the status of
// a Deployment changes with each of them.
func (c *Cache) setOwner(o *owner) bool {
	uid := types.UID(o.ref.UID)
	changed := !o.equals(c.owners.apps[uid])
	if changed {
		c.markChangedOwner(o)
	}
	c.owners.apps[uid] = o
	c.need(o.controller.kind)
	if changed && o.kind == daemonSetKind { // its pods may have arrived first
		for _, p := range c.pods.byNamespace[o.ref.Namespace] {
			if p.owner == uid {
				c.markPod(p)
			}
		}
	}
	return changed
}

// markChangedOwner is called before an owner is changed, because its workloads may get another root.
func (c *Cache) markChangedOwner(o *owner) {
	uid := types.UID(o.ref.UID)
	c.markWorkload(uid)
	if old := c.owners.apps[uid]; old != nil && old.controller.uid != "" {
		c.markWorkload(c.rootOf(uid))
	}
	if c.podGroups.named {
		c.owners.changed[uid] = o.ref.Namespace
	}
	if c.ray.ownerKinds[o.kind] {
		c.markRayObjects(o.ref.Namespace)
	}
}

func (c *Cache) removeOwner(uid types.UID) {
	if o := c.owners.apps[uid]; o != nil {
		c.markChangedOwner(o)
	}
	delete(c.owners.apps, uid)
}

// deleteOwner removes an owner when it has no pods any more.
func (c *Cache) deleteOwner(uid types.UID) {
	o := c.owners.apps[uid]
	if o == nil || !c.hasPods(uid) {
		c.removeOwner(uid)
		return
	}
	deleted := *o
	deleted.deleted = true
	c.setOwner(&deleted)
	c.owners.deleted[uid] = func() { c.removeOwner(uid) }
}

// setJob adds or replaces a batch Job.
func (c *Cache) setJob(j *batchv1.Job) {
	o := newOwner(jobKind.WithVersion("v1"), j)
	o.end, o.survivesEvictions = endOfJob(j), survivesEvictions(j)
	c.setOwner(o)
	c.owners.jobs[j.UID] = j
	c.markWorkload(j.UID)
	if rayJob := controllerOf(j, "RayJob"); rayJob != "" {
		c.ray.submittersByJob.add(rayJob, j.UID)
	}
}

func (c *Cache) removeJob(j *batchv1.Job) {
	c.removeOwner(j.UID)
	delete(c.owners.jobs, j.UID)
	c.markWorkload(j.UID)
	if rayJob := controllerOf(j, "RayJob"); rayJob != "" {
		c.ray.submittersByJob.remove(rayJob, j.UID)
	}
}

// The garbage collector deletes the pods of an owner some time after the owner is gone. Until then they run and use the
// quota of their queue, so the Cache keeps the owner as one that is being deleted.

// keepDeleted keeps a copy of a deleted owner as long as it has pods, and then removes it.
func keepDeleted[T metav1.Object](c *Cache, owners map[types.UID]T, o T, remove func()) {
	if !c.hasPods(o.GetUID()) {
		remove()
		return
	}
	if o.GetDeletionTimestamp() == nil {
		now := metav1.Now()
		o.SetDeletionTimestamp(&now)
	}
	owners[o.GetUID()] = o
	c.markWorkload(o.GetUID())
	c.owners.deleted[o.GetUID()] = remove
}

// hasPods reports whether an owner has pods, or an object that it controls has.
func (c *Cache) hasPods(owner types.UID) bool {
	if w := c.last.workloads[owner]; w != nil && len(w.pods) > 0 {
		return true
	}
	root := owner
	if c.owners.apps[owner] != nil {
		root = c.rootOf(owner)
	}
	for _, key := range c.last.byRoot[root] {
		if w := c.last.workloads[key]; w != nil && len(w.pods) > 0 && (root == owner || c.isBelow(key, owner)) {
			return true
		}
	}
	return false
}

// dropDeletedOwners removes the deleted owners whose pods are gone.
func (c *Cache) dropDeletedOwners() {
	for uid, remove := range c.owners.deleted {
		if !c.hasPods(uid) {
			delete(c.owners.deleted, uid)
			remove()
		}
	}
}
