package scenarios

import (
	"math"
	"slices"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

// wasFragile reports whether any worker has ever run something that nothing restarts.
func (a activity) wasFragile() bool {
	return a.work.Fragile || strings.Contains(a.driverIn, "worker") || (a.before != nil && a.before.wasFragile())
}

// runProgram adds to the report of a head what the workers run, and which placement groups wait. As in Ray, a group is placed only as a
// whole, and the workers are idle until then.
func (s *scenario) runProgram(rc *rayv1.RayCluster, a activity, report *demand.State) {
	var workers []*demand.Node
	for k := range report.Nodes {
		n := &report.Nodes[k]
		if n.Group == ray.HeadGroup {
			continue
		}
		n.Work = a.work
		n.Work.Fragile = n.Work.Fragile || report.Drivers.RunOn(n.ID)
		if a.bundles > 0 {
			n.Total, n.Labels = ray.HostOf(rc, 0)
			if store.Get[*corev1.Pod](s.world.Objects, rc.Namespace, n.Pod).DeletionTimestamp != nil {
				n.Status = demand.Draining
				if a.bundles > 1 { // The old group stays until its workers are gone.
					n.Work.Unit = "draining"
				}
			} else {
				workers = append(workers, n)
			}
		}
	}
	if a.bundles == 0 {
		return
	}
	bundle, _ := ray.HostOf(rc, 0)
	groups := a.groups
	if !s.hasProgram(rc) {
		groups = 0
	}
	for range groups {
		if len(workers) < a.bundles {
			a.addDemand(report, bundle)
			continue
		}
		for _, n := range workers[:a.bundles] {
			n.Work.Unit = workers[0].Pod
		}
		workers = workers[a.bundles:]
	}
	for _, n := range workers {
		bound := state.PodScheduledCondition(store.Get[*corev1.Pod](s.world.Objects, rc.Namespace, n.Pod)).LastTransitionTime.Time
		n.Status, n.Work, n.Free = demand.Idle, demand.Work{}, n.Total
		n.IdleFor = max(time.Millisecond, min(s.world.Now.Sub(bound), s.world.Now.Sub(a.since)))
	}
	if report.Waiting() {
		s.autoscale(rc, a)
	}
}

// addDemand reports work that has found no workers. Serve creates the actor of a replica at once, whereas Train first waits for its group.
func (a activity) addDemand(report *demand.State, bundle demand.Shape) {
	report.PendingWork = demand.Work{Serves: a.work.Serves, Fragile: a.hasNoGroups}
	if a.hasNoGroups {
		report.Requests = append(report.Requests, demand.Request{Shape: bundle, Count: int64(a.bundles)})
		return
	}
	report.Gangs = append(report.Gangs, demand.Gang{Bundles: slices.Repeat([]demand.Shape{bundle}, a.bundles)})
}

// hasProgram reports whether a cluster has its head, and KubeRay has submitted its job if it belongs to one.
func (s *scenario) hasProgram(rc *rayv1.RayCluster) bool {
	for _, j := range store.List[*rayv1.RayJob](s.world.Objects) {
		if j.Status.RayClusterName == rc.Name {
			return j.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusRunning
		}
	}
	head := store.Get[*corev1.Pod](s.world.Objects, rc.Namespace, rc.Name+"-head")
	return head != nil && head.Spec.NodeName != ""
}

// autoscale acts as Ray's autoscaler, which adds workers only for the placement groups that fit within maxReplicas.
func (s *scenario) autoscale(rc *rayv1.RayCluster, a activity) {
	rc = rc.DeepCopy()
	g := &rc.Spec.WorkerGroupSpecs[0]
	wanted := min(a.groups, int(ptr.Deref(g.MaxReplicas, math.MaxInt32))/a.bundles) * a.bundles
	if ptr.Deref(rc.Spec.EnableInTreeAutoscaling, false) && wanted > int(ptr.Deref(g.Replicas, 0)) {
		g.Replicas = new(int32(wanted)) //nolint:gosec // at most maxReplicas
		s.world.Put(rc)
	}
}
