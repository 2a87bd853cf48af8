package state

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// ownerCache holds the owners of pods, except for Ray's objects. Changes go through workloadTree, because they can move a workload to
// another root.
type ownerCache struct {
	*tracker
	*settings
	pods *podCache

	byUID map[types.UID]*owner
	jobs  map[types.UID]*batchv1.Job // Each of these Jobs is also in byUID.
	watches

	refusedSets map[types.UID]*appsv1.ReplicaSet // These cannot create their pods.
	shortSets   map[types.UID]*shortSet
	podlessJobs map[types.UID]*podlessJob

	readsLabeledQueues bool // See Cache.ReadLabeledQueues.
}

func newOwnerCache(t *tracker, s *settings, pods *podCache) *ownerCache {
	return &ownerCache{
		tracker:  t,
		settings: s,
		pods:     pods,
		byUID:    map[types.UID]*owner{},
		jobs:     map[types.UID]*batchv1.Job{},
		watches:  newWatches(),

		refusedSets: map[types.UID]*appsv1.ReplicaSet{},
		shortSets:   map[types.UID]*shortSet{},
		podlessJobs: map[types.UID]*podlessJob{},
	}
}

// These are the kinds in apps/v1. Their pods are scheduled one by one, or belong to their nodes.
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

// owner holds the part of an object that matters for the pods below it. It is immutable.
type owner struct {
	ref         snapshot.ObjectRef
	kind        schema.GroupKind
	references  []metav1.OwnerReference
	controller  link
	labels      map[string]string
	annotations map[string]string // These are capmgr's and KAI Scheduler's annotations, without the status.
	layout      *kinds.Layout     // This is nil if the kind does not describe a gang.
	end         *snapshot.End     // This is nil unless the status says that the owner has finished.
	generation  int64             // This is 0 unless the owner has a layout.
	created     metav1.Time
	deleted     bool
	lastStatus  string

	update rollingUpdate // This is zero unless the owner is a Deployment.

	hasFormerStatus   bool
	survivesEvictions bool // This is true only for a Job that continues after its pods are evicted.
}

// GetUID implements owners.Object.
func (o *owner) GetUID() types.UID { return types.UID(o.ref.UID) }

// GetOwnerReferences implements owners.Object.
func (o *owner) GetOwnerReferences() []metav1.OwnerReference { return o.references }

// link leads from an object to its controller. It is zero if there is none.
type link struct {
	uid  types.UID
	kind schema.GroupKind
}

// withoutWorkloads lists API groups that contain no workloads, but that capmgr may read for other purposes. The labels of such objects must
// not grant pods a queue or a priority, because the admission policy does not check them.
var withoutWorkloads = []string{
	"policy", "resource.k8s.io", "storage.k8s.io", "scheduling.k8s.io", "autoscaling.x-k8s.io",
	"capmgr.io", "kai.scheduler", "scheduling.run.ai",
}

// linkOf returns the link to the controller of an object.
func linkOf(o metav1.Object) link { return linkTo(metav1.GetControllerOfNoCopy(o)) }

// linkTo returns the link for an owner reference, or the zero value if capmgr does not follow that reference. Ray's objects and PodGroups
// are read in other ways. ConfigMaps and Secrets own objects only for the sake of garbage collection.
func linkTo(ref *metav1.OwnerReference) link {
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

// isInAppsGroup reports whether an owner belongs to the API group apps. The kind is not enough, because other groups also have a StatefulSet.
func isInAppsGroup(ref *metav1.OwnerReference) bool {
	return strings.HasPrefix(ref.APIVersion, "apps/")
}

func newOwner(kind schema.GroupVersionKind, o metav1.Object) *owner {
	return &owner{
		ref: snapshot.ObjectRef{
			APIVersion: kind.GroupVersion().String(),
			Kind:       kind.Kind,
			Namespace:  o.GetNamespace(),
			Name:       o.GetName(),
			UID:        string(o.GetUID()),
		},
		kind:        kind.GroupKind(),
		references:  o.GetOwnerReferences(),
		controller:  linkOf(o),
		created:     o.GetCreationTimestamp(),
		deleted:     o.GetDeletionTimestamp() != nil,
		labels:      o.GetLabels(),
		annotations: kinds.OwnAnnotations(o.GetAnnotations(), statusAnnotations...),
		lastStatus:  o.GetAnnotations()[v1alpha1.StatusAnnotation],

		hasFormerStatus: hasFormerStatus(o),
	}
}

// statusAnnotations are written by capmgr.
var statusAnnotations = []string{
	v1alpha1.StatusAnnotation, v1alpha1.DetailsAnnotation, v1alpha1.FormerKey(v1alpha1.StatusAnnotation)}

// equals reports whether two versions of an owner have the same effect on its pods. old may be nil.
func (o *owner) equals(old *owner) bool {
	return old != nil && o.ref == old.ref && o.controller == old.controller && o.deleted == old.deleted &&
		maps.Equal(o.labels, old.labels) && o.generation == old.generation && // A change ends the pause after a failed start.
		maps.Equal(o.annotations, old.annotations) && reflect.DeepEqual(o.layout, old.layout) &&
		reflect.DeepEqual(o.end, old.end) && o.survivesEvictions == old.survivesEvictions && o.update == old.update
}

// BelongsToNode reports whether a pod is part of its node: a mirror pod, or a pod of an existing DaemonSet.
func (c *ownerCache) BelongsToNode(p *corev1.Pod) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.belongsToNode(p)
}

// belongsToNode reports whether a pod is part of its node: a mirror pod, a DaemonSet pod, or the holder of a shared GPU. The DaemonSet must
// really exist, because users can write any owner reference.
func (c *ownerCache) belongsToNode(p *corev1.Pod) bool {
	_, static := p.Annotations[corev1.MirrorPodAnnotationKey]
	if static || sharing.HeldGroup(p, c.systemNamespace()) != "" {
		return true
	}
	if p.Namespace == sharing.ReservationNamespace && c.reservedGroup(p) != "" {
		return true
	}
	ref := metav1.GetControllerOfNoCopy(p)
	if ref == nil || ref.Kind != DaemonSet {
		return false
	}
	owner := c.byUID[ref.UID]
	return owner != nil && owner.ref.Kind == DaemonSet && owner.ref.Namespace == p.Namespace
}
