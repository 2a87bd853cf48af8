// Package kuberay decides which pods of a RayCluster the KubeRay operator creates and deletes.
//
// It is the only model of the operator: the simulation and the tests both call Reconcile, and apply the result to their
// own API servers. It follows reconcilePods in KubeRay's raycluster_controller.go, including these surprises:
//
//   - A terminating pod still counts as a replica, unless workersToDelete names it.
//   - Surplus workers are deleted in the order of the list, whether they are pending, idle or busy. They are not
//     deleted at all if Ray's autoscaler is enabled.
//   - Every pod that a single-host group names in workersToDelete is deleted, even a pod of another RayCluster.
//   - A multi-host replica is deleted as a whole if one of its pods is missing or has terminated.
//   - Some deletions end the reconciliation, so that replacements are only created by the next one.
package kuberay

import (
	"math"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// Changes is the result of one reconciliation.
type Changes struct {
	// Delete may include pods that are already terminating.
	Delete []Deletion
	Create []Replica

	// Requeue is true if the reconciliation ended early, and the next one has to continue its work.
	Requeue bool
}

// Deletion is a pod to delete.
type Deletion struct {
	Pod *corev1.Pod
	// Group is the group whose reconciliation deletes the pod. It is empty if the whole RayCluster is suspended.
	Group  string
	Reason Reason
}

// Reason is why the operator deletes a pod.
type Reason string

// The reasons to delete a pod.
const (
	NamedInSpec Reason = "in workersToDelete"
	Terminated  Reason = "terminated"
	Incomplete  Reason = "incomplete replica"
	Surplus     Reason = "surplus"
	Suspended   Reason = "suspended"
)

// Replica is a head or a worker replica to create.
type Replica struct {
	// Group is the name of a worker group, or ray.HeadGroup.
	Group string
	// Hosts is the number of pods. If there are several, the caller gives them the same new value of ray.ReplicaLabel.
	Hosts int
}

// Reconcile returns the changes that the operator makes to the pods of a RayCluster. It changes none of its arguments.
//
// pods are in the order in which the operator lists them, and may include other pods of the namespace. Groups for which
// skip returns true are left alone. The operator does that while it waits for earlier changes to reach its cache.
func Reconcile(rc *rayv1.RayCluster, pods []*corev1.Pod, skip func(group string) bool) Changes {
	r := &reconciler{namespacePods: pods, autoscaled: ptr.Deref(rc.Spec.EnableInTreeAutoscaling, false)}
	// The operator finds its pods by their labels, and does not check the owner reference.
	own := filter(pods, func(p *corev1.Pod) bool { return p.Labels[ray.ClusterLabel] == rc.Name })
	podsIn := func(group string) []*corev1.Pod {
		return filter(own, func(p *corev1.Pod) bool { return p.Labels[ray.GroupLabel] == group })
	}
	if ray.Suspended(rc) {
		r.delete("", own, Suspended)
		return r.Changes
	}
	if !skip(ray.HeadGroup) {
		r.reconcileHead(podsIn(ray.HeadGroup))
	}
	for i := range rc.Spec.WorkerGroupSpecs {
		if g := &rc.Spec.WorkerGroupSpecs[i]; !r.Requeue && !skip(g.GroupName) {
			r.reconcileWorkers(g, podsIn(g.GroupName))
		}
	}
	return r.Changes
}

// reconciler collects the changes of one reconciliation.
type reconciler struct {
	Changes

	namespacePods []*corev1.Pod
	autoscaled    bool
}

func (r *reconciler) reconcileHead(heads []*corev1.Pod) {
	switch {
	case len(heads) == 0:
		r.Create = append(r.Create, Replica{Group: ray.HeadGroup, Hosts: 1})
	case terminated(heads[0]):
		r.delete(ray.HeadGroup, heads[:1], Terminated)
		r.Requeue = true
	}
}

func (r *reconciler) reconcileWorkers(g *rayv1.WorkerGroupSpec, pods []*corev1.Pod) {
	// Pods without a replica name come from an operator that runs without the feature gate RayMultiHostIndexing. Such
	// an operator only counts the pods of a multi-host group.
	unnamed := func(p *corev1.Pod) bool { return p.Labels[ray.ReplicaLabel] == "" }
	switch {
	case ptr.Deref(g.Suspend, false):
		r.delete(g.GroupName, pods, Suspended)
	case g.NumOfHosts > 1 && !slices.ContainsFunc(pods, unnamed):
		r.reconcileReplicas(g, groupByReplica(pods))
	default:
		r.reconcilePods(g, pods)
	}
}

// reconcilePods reconciles a group whose pods do not depend on each other.
func (r *reconciler) reconcilePods(g *rayv1.WorkerGroupSpec, pods []*corev1.Pod) {
	if ended := filter(pods, terminated); len(ended) > 0 {
		r.delete(g.GroupName, ended, Terminated)
		r.Requeue = true
		return
	}
	named := namedIn(g)
	r.delete(g.GroupName, filter(r.namespacePods, named), NamedInSpec)
	left := filter(pods, func(p *corev1.Pod) bool { return !named(p) })
	r.scale(g.GroupName, slices.Collect(slices.Chunk(left, 1)), desiredReplicas(g)*max(1, int(g.NumOfHosts)), 1)
}

// reconcileReplicas reconciles a group whose replicas have several pods each.
func (r *reconciler) reconcileReplicas(g *rayv1.WorkerGroupSpec, replicas [][]*corev1.Pod) {
	hosts := int(g.NumOfHosts)
	if k := slices.IndexFunc(replicas, func(pods []*corev1.Pod) bool { return len(pods) < hosts }); k >= 0 {
		r.delete(g.GroupName, replicas[k], Incomplete)
		r.Requeue = true
		return
	}
	var left [][]*corev1.Pod
	for _, pods := range replicas {
		switch {
		case slices.ContainsFunc(pods, terminated):
			r.delete(g.GroupName, pods, Terminated)
		case slices.ContainsFunc(pods, namedIn(g)):
			r.delete(g.GroupName, pods, NamedInSpec)
			r.Requeue = true
		default:
			left = append(left, pods)
		}
	}
	if !r.Requeue {
		r.scale(g.GroupName, left, desiredReplicas(g), hosts)
	}
}

// scale creates or deletes replicas until the group has the desired number.
func (r *reconciler) scale(group string, replicas [][]*corev1.Pod, desired, hosts int) {
	for range desired - len(replicas) {
		r.Create = append(r.Create, Replica{Group: group, Hosts: hosts})
	}
	if surplus := len(replicas) - desired; surplus > 0 && !r.autoscaled {
		r.delete(group, slices.Concat(replicas[:surplus]...), Surplus)
	}
}

func (r *reconciler) delete(group string, pods []*corev1.Pod, why Reason) {
	for _, p := range pods {
		r.Delete = append(r.Delete, Deletion{Pod: p, Group: group, Reason: why})
	}
}

// desiredReplicas returns the replicas of a group, clamped to its minimum and maximum.
func desiredReplicas(g *rayv1.WorkerGroupSpec) int {
	atLeastMin := max(ptr.Deref(g.Replicas, 0), ptr.Deref(g.MinReplicas, 0))
	return int(max(0, min(atLeastMin, ptr.Deref(g.MaxReplicas, math.MaxInt32))))
}

// groupByReplica returns the pods of each multi-host replica, in the order in which the replicas first appear.
func groupByReplica(pods []*corev1.Pod) (replicas [][]*corev1.Pod) {
	index := map[string]int{}
	for _, p := range pods {
		name := p.Labels[ray.ReplicaLabel]
		if _, seen := index[name]; !seen {
			index[name], replicas = len(replicas), append(replicas, nil)
		}
		replicas[index[name]] = append(replicas[index[name]], p)
	}
	return replicas
}

func namedIn(g *rayv1.WorkerGroupSpec) func(*corev1.Pod) bool {
	return func(p *corev1.Pod) bool { return slices.Contains(g.ScaleStrategy.WorkersToDelete, p.Name) }
}

func terminated(p *corev1.Pod) bool {
	return p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
}

func filter(pods []*corev1.Pod, keep func(*corev1.Pod) bool) (kept []*corev1.Pod) {
	for _, p := range pods {
		if keep(p) {
			kept = append(kept, p)
		}
	}
	return kept
}
