// Package fakekuberay models the operator of KubeRay for tests.
package fakekuberay

import (
	"errors"
	"fmt"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// Operator reconciles the pods of RayClusters as the operator of KubeRay v1.6.2 does. pkg/simulate has a simplified
// version. Notable behavior:
//
//   - It does not reconcile a worker group until the pods that it deleted are gone, unless it restarts.
//   - It deletes every pod in workersToDelete, also those of other RayClusters, if replicas have one host.
//   - After it has deleted terminated pods, it creates none in the same reconciliation.
//   - It deletes surplus pods in the order of its list, busy or not, unless the autoscaler of Ray is enabled.
//   - It deletes all pods of a multi-host replica if one is missing or has terminated.
type Operator struct {
	expectedDeletions map[string]map[string]bool // deleted pods that still exist, by worker group
}

// Deletion is a pod to delete.
type Deletion struct {
	Pod    string
	Reason DeletionReason
}

// DeletionReason is why the operator deletes a pod.
type DeletionReason string

// The reasons to delete a pod.
const (
	NamedInSpec DeletionReason = "in workersToDelete"
	Terminated  DeletionReason = "terminated"
	Incomplete  DeletionReason = "incomplete replica"
	Surplus     DeletionReason = "surplus"
	Suspended   DeletionReason = "suspended"
)

// Creation is a pod to create.
type Creation struct {
	Group   string
	Replica string // name of its multi-host replica
}

// Restart forgets the deletions that the operator waits for.
func (o *Operator) Restart() { o.expectedDeletions = nil }

// errRequeue ends a reconciliation early.
var errRequeue = errors.New("later")

// Reconcile returns the pods to delete and to create for a RayCluster. pods are those of its namespace. serial returns
// the number for the name of a new replica.
func (o *Operator) Reconcile(
	rc *rayv1.RayCluster, pods []*corev1.Pod, serial func() int,
) (deleted []Deletion, created []Creation) {
	if rc.Spec.Suspend != nil && *rc.Spec.Suspend {
		for _, p := range pods {
			if metav1.IsControlledBy(p, rc) && p.DeletionTimestamp == nil {
				deleted = append(deleted, Deletion{p.Name, Suspended})
			}
		}
		return deleted, nil
	}
	if head := ofGroup(rc, ray.HeadGroup, pods); len(head) == 0 {
		created = append(created, Creation{Group: ray.HeadGroup})
	}
	for i := range rc.Spec.WorkerGroupSpecs {
		g := &rc.Spec.WorkerGroupSpecs[i]
		r := groupReconciler{
			operator: o,
			rc:       rc,
			spec:     g,
			key:      rc.Name + "/" + g.GroupName,
			all:      pods,
			pods:     ofGroup(rc, g.GroupName, pods),
			serial:   serial,
		}
		if !r.deletionsObserved() {
			continue
		}
		err := r.reconcile()
		deleted, created = append(deleted, r.deleted...), append(created, r.created...)
		if err != nil {
			break // the next reconciliation continues with the other worker groups
		}
	}
	return deleted, created
}

func ofGroup(rc *rayv1.RayCluster, group string, pods []*corev1.Pod) (out []*corev1.Pod) {
	for _, p := range pods {
		// The operator does not check the owner reference.
		if p.Labels[ray.ClusterLabel] == rc.Name && p.Labels[ray.GroupLabel] == group {
			out = append(out, p)
		}
	}
	return out
}

// groupReconciler reconciles one worker group.
type groupReconciler struct {
	operator *Operator
	rc       *rayv1.RayCluster
	spec     *rayv1.WorkerGroupSpec
	key      string
	all      []*corev1.Pod
	pods     []*corev1.Pod
	serial   func() int

	deleted []Deletion
	created []Creation
}

// deletionsObserved reports whether all deleted pods are gone.
func (r *groupReconciler) deletionsObserved() bool {
	for name := range r.operator.expectedDeletions[r.key] {
		if !slices.ContainsFunc(r.all, func(p *corev1.Pod) bool { return p.Name == name }) {
			delete(r.operator.expectedDeletions[r.key], name)
		}
	}
	return len(r.operator.expectedDeletions[r.key]) == 0
}

func (r *groupReconciler) delete(p *corev1.Pod, why DeletionReason) {
	r.deleted = append(r.deleted, Deletion{p.Name, why})
	if r.operator.expectedDeletions == nil {
		r.operator.expectedDeletions = map[string]map[string]bool{}
	}
	if r.operator.expectedDeletions[r.key] == nil {
		r.operator.expectedDeletions[r.key] = map[string]bool{}
	}
	r.operator.expectedDeletions[r.key][p.Name] = true
}

// desiredReplicas returns the replicas within their minimum and maximum.
func (r *groupReconciler) desiredReplicas() int {
	n := max(int(ptr.Deref(r.spec.Replicas, 0)), int(ptr.Deref(r.spec.MinReplicas, 0)))
	if r.spec.MaxReplicas != nil {
		n = min(n, int(*r.spec.MaxReplicas))
	}
	return n
}

func (r *groupReconciler) autoscaled() bool {
	return r.rc.Spec.EnableInTreeAutoscaling != nil && *r.rc.Spec.EnableInTreeAutoscaling
}

func (r *groupReconciler) reconcile() error {
	if r.spec.NumOfHosts > 1 {
		return r.reconcileMultiHost()
	}
	for _, p := range r.pods {
		if terminated(p) {
			r.delete(p, Terminated)
		}
	}
	if len(r.deleted) > 0 {
		return errRequeue
	}
	named := map[string]bool{}
	for _, name := range r.spec.ScaleStrategy.WorkersToDelete {
		for _, p := range r.all {
			if p.Name == name {
				r.delete(p, NamedInSpec)
				named[name] = true
			}
		}
	}
	left := slices.DeleteFunc(slices.Clone(r.pods), func(p *corev1.Pod) bool { return named[p.Name] })
	for n := len(left); n < r.desiredReplicas(); n++ {
		r.created = append(r.created, Creation{Group: r.spec.GroupName})
	}
	if many := len(left) - r.desiredReplicas(); many > 0 && !r.autoscaled() {
		for _, p := range left[:many] {
			r.delete(p, Surplus)
		}
	}
	return nil
}

// reconcileMultiHost reconciles a worker group whose replicas have several hosts.
func (r *groupReconciler) reconcileMultiHost() error {
	hosts := map[string][]*corev1.Pod{}
	var order []string
	for _, p := range r.pods {
		name := p.Labels[ray.ReplicaLabel]
		if len(hosts[name]) == 0 {
			order = append(order, name)
		}
		hosts[name] = append(hosts[name], p)
	}
	deleteReplica := func(name string, why DeletionReason) {
		for _, p := range hosts[name] {
			r.delete(p, why)
		}
	}
	for _, name := range order {
		if len(hosts[name]) < int(r.spec.NumOfHosts) {
			deleteReplica(name, Incomplete)
			return errRequeue
		}
	}
	ended := map[string]bool{}
	for _, name := range order {
		if slices.ContainsFunc(hosts[name], terminated) {
			deleteReplica(name, Terminated)
			ended[name] = true
		}
	}
	for _, name := range order {
		if !ended[name] && slices.ContainsFunc(hosts[name],
			func(p *corev1.Pod) bool { return slices.Contains(r.spec.ScaleStrategy.WorkersToDelete, p.Name) }) {
			deleteReplica(name, NamedInSpec)
		}
	}
	if len(r.deleted) > len(ended)*int(r.spec.NumOfHosts) {
		return errRequeue
	}
	left := slices.DeleteFunc(order, func(name string) bool { return ended[name] })
	for n := len(left); n < r.desiredReplicas(); n++ {
		replica := fmt.Sprintf("%s-%d", r.spec.GroupName, r.serial())
		for range r.spec.NumOfHosts {
			r.created = append(r.created, Creation{Group: r.spec.GroupName, Replica: replica})
		}
	}
	if many := len(left) - r.desiredReplicas(); many > 0 && !r.autoscaled() {
		for _, name := range left[:many] {
			deleteReplica(name, Surplus)
		}
	}
	return nil
}

func terminated(p *corev1.Pod) bool {
	return p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
}
