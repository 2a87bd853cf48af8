package simulate

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/pkg/state"
)

// NewWorld returns a World as it was when the snapshot was made, with a manager that has just started. The
// configuration may differ from the snapshot's. checker is nil, or a Checker whose informers have what the snapshot
// has.
func (s *ClusterSnapshot) NewWorld(config *v1alpha1.Config, checker *fit.Checker) (*World, error) {
	if checker == nil {
		var err error
		if checker, err = fit.NewStatic(s.Objects); err != nil {
			return nil, fmt.Errorf("restore the snapshot: %w", err)
		}
	}
	groups, err := s.groups(config)
	if err != nil {
		return nil, fmt.Errorf("restore the snapshot: %w", err)
	}
	w, err := newWorld(config, groups, s.Time, checker)
	if err != nil {
		return nil, err
	}
	for _, o := range s.Objects {
		w.restore(o)
	}
	w.restoredPods = len(w.pods)
	w.cache, w.scheduler = state.New(config), scheduler.New(checker)
	w.cache.Restore(s.SavedState)
	w.notifyAll()
	w.cache.SetGroups(s.observed(w)) // until something changes, exactly what the cloud has listed
	return w, nil
}

// observed returns the node groups of a World as they are in the snapshot, and those that it lacks.
func (s *ClusterSnapshot) observed(w *World) (all []cloud.NodeGroup) {
	for _, name := range sorted(w.Groups) {
		if g := s.group(name); g != nil {
			all = append(all, *g)
		} else {
			all = append(all, w.Groups[name].list())
		}
	}
	return all
}

// ClusterSnapshot returns what a manager that starts now would know of the World.
func (w *World) ClusterSnapshot() *ClusterSnapshot {
	s := &ClusterSnapshot{
		Time:       w.Now,
		Config:     w.Config,
		NodeGroups: w.cache.Groups(),
		SavedState: w.cache.SavedState(w.Now),
		Objects:    slices.Clone(w.constant),
	}
	for _, name := range sorted(w.queues) {
		s.Objects = append(s.Objects, w.queues[name])
	}
	for _, n := range w.Nodes() {
		s.Objects = append(s.Objects, n)
	}
	for _, name := range sorted(w.gpuNodes) {
		s.Objects = append(s.Objects, w.gpuNodes[name])
	}
	for _, m := range w.workloads {
		s.Objects = append(s.Objects, m.objects()...)
	}
	for _, name := range sorted(w.slices) {
		s.Objects = append(s.Objects, deviceClass, w.slices[name])
	}
	for _, uid := range slices.Sorted(maps.Keys(w.claims)) {
		s.Objects = append(s.Objects, w.claims[uid])
	}
	for _, u := range w.sortedOwners() {
		s.Objects = append(s.Objects, u)
	}
	s.Objects = append(s.Objects, objects(w.podGroups)...)
	s.Objects = append(s.Objects, objects(w.templates)...)
	s.Objects = append(s.Objects, objects(w.buffers)...)
	s.Objects = append(s.Objects, objects(w.rayClusters)...)
	s.Objects = append(s.Objects, objects(w.rayJobs)...)
	s.Objects = append(s.Objects, objects(w.jobs)...)
	s.Objects = append(s.Objects, objects(w.requests)...)
	s.Objects = append(s.Objects, objects(w.budgets)...)
	s.Objects = append(s.Objects, objects(w.pods)...)
	return s
}

func objects[T runtime.Object](m map[types.NamespacedName]T) (list []runtime.Object) {
	for _, o := range values(m) {
		list = append(list, o)
	}
	return list
}

// groups returns the configured node groups with the instances of the snapshot. Those that the snapshot lacks are new.
func (s *ClusterSnapshot) groups(config *v1alpha1.Config) (map[string]*Group, error) {
	nodes := map[string]string{} // by provider ID
	for _, o := range s.Objects {
		if n, is := o.(*corev1.Node); is && n.Spec.ProviderID != "" {
			nodes[n.Spec.ProviderID] = n.Name
		}
	}
	added := *config
	added.NodeGroups = slices.DeleteFunc(slices.Clone(config.NodeGroups), func(c v1alpha1.NodeGroup) bool {
		return s.group(c.Name) != nil
	})
	groups, err := GroupsOf(&added, nil, nil)
	if err != nil {
		return nil, err
	}
	for _, c := range config.NodeGroups {
		if g := s.group(c.Name); g != nil {
			groups[c.Name] = groupOf(*g, nodes)
		}
	}
	return groups, nil
}

// group returns a node group as the cloud has listed it, nil if it has not.
func (s *ClusterSnapshot) group(name string) *cloud.NodeGroup {
	if s == nil {
		return nil
	}
	k := slices.IndexFunc(s.NodeGroups, func(g cloud.NodeGroup) bool { return g.Name == name })
	if k < 0 {
		return nil
	}
	return &s.NodeGroups[k]
}

// Queues returns the Queues of the cluster.
func (s *ClusterSnapshot) Queues() (queues []*queuev2.Queue) {
	for _, o := range s.Objects {
		if q, is := o.(*queuev2.Queue); is {
			queues = append(queues, q)
		}
	}
	return queues
}

func groupOf(g cloud.NodeGroup, nodes map[string]string) *Group {
	out := &Group{
		Name:          g.Name,
		InstanceType:  g.InstanceType,
		Zone:          g.Zone,
		CapacityType:  g.CapacityType,
		Quota:         g.Quota,
		Min:           g.Min,
		Max:           g.Max,
		Shape:         g.Template,
		PricePerHour:  g.PricePerHour,
		LaunchVersion: g.LaunchVersion,
		ListError:     g.Err,
	}
	for _, i := range g.Instances {
		out.Instances = append(out.Instances, &Instance{
			ID:              i.ID,
			ProviderID:      i.ProviderID,
			CapacityRequest: i.CapacityRequest,
			Launched:        i.Launched,
			Node:            nodes[i.ProviderID],
			Terminating:     i.Terminating,
			Zone:            i.Zone,
			Reservation:     i.Reservation,
		})
	}
	out.PlacementGroup = g.PlacementGroup
	out.Zones, out.Reservations = g.Zones, out.withInstances(g.Reservations, 1)
	return out
}

// restore adds an object of a snapshot. Its controllers have done their work.
func (w *World) restore(o runtime.Object) {
	if accessor, err := meta.Accessor(o); err == nil {
		if version, err := strconv.ParseUint(accessor.GetResourceVersion(), 10, 64); err == nil {
			w.serial = max(w.serial, version) // later versions are newer
		}
	}
	switch o := o.(type) {
	case *corev1.Pod:
		w.indexPod(o)
	case *corev1.Node:
		w.nodes[o.Name] = o
	case *queuev2.Queue:
		w.queues[o.Name] = o
	case *schedulingv1beta1.PodGroup:
		w.podGroups[keyOf(o)] = o
	case *corev1.PodTemplate:
		w.templates[keyOf(o)] = o
	case *unstructured.Unstructured:
		w.restoreUnstructured(o)
	case *batchv1.CronJob:
		w.restoreOwner(o, &o.ObjectMeta)
	case *corev1.ReplicationController:
		w.restoreOwner(o, &o.ObjectMeta)
	case *rayv1.RayCluster:
		readFieldAnnotations(o)
		w.rayClusters[keyOf(o)] = o
	case *rayv1.RayJob:
		w.rayJobs[keyOf(o)] = o
	case *batchv1.Job:
		w.jobs[keyOf(o)] = o
	case *v1alpha1.CapacityRequest:
		w.requests[keyOf(o)] = o
	case *policyv1.PodDisruptionBudget:
		w.budgets[keyOf(o)] = o
	case *v1alpha1.GPUNode:
		if o.Problem != "" { // the others only say which pods use their GPUs, and simulated pods are not among them
			w.gpuNodes[o.Name] = o
		}
	default:
		w.constant = append(w.constant, o)
	}
}

// notifyConstant tells the Cache of an object that nothing changes. Kinds that only the fit check reads are ignored.
func (w *World) notifyConstant(o runtime.Object) {
	switch o := o.(type) {
	case *schedulingv1.PriorityClass:
		w.cache.PriorityClasses().OnAdd(o, true)
	case *appsv1.DaemonSet:
		w.cache.Owners(state.DaemonSet).OnAdd(o, true)
	case *appsv1.Deployment:
		w.cache.Owners(state.Deployment).OnAdd(o, true)
	case *appsv1.ReplicaSet:
		w.cache.Owners(state.ReplicaSet).OnAdd(o, true)
	case *appsv1.StatefulSet:
		w.cache.Owners(state.StatefulSet).OnAdd(o, true)
	case *rayv1.RayService:
		w.cache.RayServices().OnAdd(o, true)
	case *rayv1.RayCronJob:
		w.cache.RayCronJobs().OnAdd(o, true)
	case *unstructured.Unstructured: // the only such kind
		w.cache.Topologies().OnAdd(o, true)
	case *resourcev1.DeviceClass:
		w.cache.DeviceClasses().OnAdd(o, true)
	case *resourcev1.ResourceSlice:
		w.cache.ResourceSlices().OnAdd(o, true)
	case *resourcev1.ResourceClaim:
		w.cache.ResourceClaims().OnAdd(o, true)
		if len(o.Status.ReservedFor) == 1 { // released when the pod ends
			w.claims[o.Status.ReservedFor[0].UID] = o
		}
	case *resourcev1.DeviceTaintRule:
		w.cache.DeviceTaintRules().OnAdd(o, true)
	case *resourcev1.ResourceClaimTemplate:
		w.cache.ResourceClaimTemplates().OnAdd(o, true)
	}
}

// ownsPods reports whether an object of the snapshot that nothing changes replaces its pods: a ReplicaSet or
// StatefulSet.
func (w *World) ownsPods(owner types.UID) bool {
	return slices.ContainsFunc(w.constant, func(o runtime.Object) bool {
		switch o := o.(type) {
		case *appsv1.ReplicaSet:
			return o.UID == owner
		case *appsv1.StatefulSet:
			return o.UID == owner
		}
		return false
	})
}

// replaceAppPod creates a pod like one that a ReplicaSet or StatefulSet of the snapshot has lost.
func (w *World) replaceAppPod(lost *corev1.Pod) {
	if owner := metav1.GetControllerOf(lost); owner == nil || !w.ownsPods(owner.UID) {
		return
	}
	p := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace:       lost.Namespace,
			Name:            fmt.Sprintf("%s-%d", lost.Name, w.serial+1),
			Labels:          lost.Labels,
			OwnerReferences: lost.OwnerReferences,
		},
		Spec: *lost.Spec.DeepCopy(),
	}
	p.Spec.NodeName = ""
	w.PutPod(p)
}

// readFieldAnnotations sets fields of KubeRay 1.8 that are annotations in snapshots of earlier versions of capmgr.
func readFieldAnnotations(rc *rayv1.RayCluster) {
	if rc.Annotations["spec.idleSuspend"] == "true" {
		rc.Spec.IdleSuspend = ptr.To(true)
	}
	if after, err := time.ParseDuration(rc.Annotations["spec.idleTerminationOptions.timeoutSeconds"]); err == nil {
		rc.Spec.IdleTerminationOptions = &rayv1.IdleTerminationOptions{
			TimeoutSeconds: ptr.To(int32(after.Seconds())),
			Policy:         ptr.To(rayv1.IdleTerminationPolicy(rc.Annotations["spec.idleTerminationOptions.policy"])),
		}
	}
}
