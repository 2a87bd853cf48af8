package simulate

import (
	"fmt"
	"slices"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// NewWorld returns a World in the state that the snapshot recorded, with a manager that has just started. The configuration may differ from
// the snapshot's. If checker is not nil, its informers must hold the same objects as the snapshot.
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
	w.AddsGPUToleration = true // The manager assumes the same, until a pod shows otherwise.
	for _, o := range s.Objects {
		w.restore(o)
	}
	w.manager.books.inherited, w.manager.autoscaler, w.manager.nodeClaims = s.PastUsage, s.Autoscaler, s.NodeClaims
	w.startManager(s.SavedState)
	w.restoreReports(s.Reports)
	// Until something changes, the manager sees exactly what the real cloud has listed.
	w.manager.cache.SetGroups(s.observed(w))
	return w, nil
}

// observed returns the node groups of a World as the snapshot lists them. Groups that are not in the snapshot are listed by the simulated
// cloud.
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

// ClusterSnapshot returns what the manager knows about the World.
func (w *World) ClusterSnapshot() *ClusterSnapshot {
	s := &ClusterSnapshot{
		Time:       w.Now,
		Config:     w.Config,
		NodeGroups: w.ListedGroups(),
		Autoscaler: w.manager.autoscaler,
		SavedState: w.manager.cache.SavedState(w.Now),
		PastUsage:  w.manager.books.pastUsage(w.Now),
		NodeClaims: w.manager.nodeClaims,
		Reports:    w.manager.cache.Reports(),
	}
	for _, o := range w.Objects.Objects() {
		s.Objects = append(s.Objects, o)
	}
	return s
}

// groups returns the configured node groups with their instances from the snapshot. Groups that are not in the snapshot start empty.
func (s *ClusterSnapshot) groups(config *v1alpha1.Config) (map[string]*Group, error) {
	nodes := map[string]string{} // This maps provider IDs to node names.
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

// group returns a node group as the cloud listed it, or nil if the snapshot has no such group.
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
		Limits:        g.Limits,
		Disruption:    g.Disruption,
		Weight:        g.Weight,
	}
	for _, i := range g.Instances {
		out.Instances = append(out.Instances, &Instance{
			ID:              i.ID,
			ProviderID:      i.ProviderID,
			CapacityRequest: i.CapacityRequest,
			Launched:        i.Launched,
			Node:            nodes[i.ProviderID],
			Terminating:     i.Terminating,
			Draining:        i.Draining,
			OutdatedAt:      i.OutdatedAt,
			Zone:            i.Zone,
			Reservation:     i.Reservation,
		})
	}
	out.PlacementGroup = g.PlacementGroup
	out.Zones, out.Reservations = g.Zones, out.withInstances(g.Reservations, 1)
	return out
}

// restore adds an object from a snapshot, in the form that the simulation needs.
func (w *World) restore(o runtime.Object) {
	switch o := o.(type) {
	case *batchv1.CronJob:
		w.Restore(asUnstructuredOwner(o))
	case *corev1.ReplicationController:
		w.Restore(asUnstructuredOwner(o))
	case *rayv1.RayCluster:
		readFieldAnnotations(o)
		w.Restore(o)
	case store.Object:
		w.Restore(o)
	}
}

// asUnstructuredOwner converts an owner that the manager watches as an unstructured object, but that was decoded into a
// Go type when the snapshot file was read.
func asUnstructuredOwner(o store.Object) *unstructured.Unstructured {
	u := &unstructured.Unstructured{}
	u.SetGroupVersionKind(o.GetObjectKind().GroupVersionKind())
	u.SetNamespace(o.GetNamespace())
	u.SetName(o.GetName())
	u.SetUID(o.GetUID())
	u.SetLabels(o.GetLabels())
	u.SetAnnotations(o.GetAnnotations())
	u.SetOwnerReferences(o.GetOwnerReferences())
	return u
}

// readFieldAnnotations sets the fields of KubeRay 1.8 that earlier versions of capmgr stored as annotations in their snapshots.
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
