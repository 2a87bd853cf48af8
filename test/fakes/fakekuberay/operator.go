// Package fakekuberay is a KubeRay operator for tests that run it in a loop and restart it.
package fakekuberay

import (
	"fmt"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/simulate/kuberay"
)

// Operator adds to kuberay.Reconcile what the operator remembers between reconciliations. Like KubeRay, it does
// not reconcile a group until the pods that it has deleted are gone. The zero value is ready to use.
type Operator struct {
	awaited map[groupKey][]string // the names of deleted pods that may still exist
}

type groupKey struct{ cluster, group string }

// Creation is a pod to create.
type Creation struct {
	Group string
	// Replica is the name of the multi-host replica that the pod belongs to, or empty.
	Replica string
}

// Restart forgets the deletions that the operator waits for.
func (o *Operator) Restart() { o.awaited = nil }

// Reconcile returns the pods to delete and to create for a RayCluster, given the pods of its namespace. serial returns
// the number for the name of a new multi-host replica.
func (o *Operator) Reconcile(rc *rayv1.RayCluster, pods []*corev1.Pod, serial func() int) ([]kuberay.Deletion, []Creation) {
	if o.awaited == nil {
		o.awaited = map[groupKey][]string{}
	}
	changes := kuberay.Reconcile(rc, pods, func(group string) bool { return o.waits(groupKey{rc.Name, group}, pods) })

	var deleted []kuberay.Deletion
	for _, d := range changes.Delete {
		switch key := (groupKey{rc.Name, d.Group}); {
		case d.Reason != kuberay.Suspended:
			o.awaited[key] = append(o.awaited[key], d.Pod.Name)
		case d.Pod.DeletionTimestamp != nil:
			continue // The operator does not wait during a suspension, but repeating the deletion has no effect.
		}
		deleted = append(deleted, d)
	}

	var created []Creation
	for _, replica := range changes.Create {
		pod := Creation{Group: replica.Group}
		if replica.Hosts > 1 {
			pod.Replica = fmt.Sprintf("%s-%d", replica.Group, serial())
		}
		created = append(created, slices.Repeat([]Creation{pod}, replica.Hosts)...)
	}
	return deleted, created
}

// waits reports whether a pod that was deleted for a group still exists.
func (o *Operator) waits(key groupKey, pods []*corev1.Pod) bool {
	o.awaited[key] = slices.DeleteFunc(o.awaited[key], func(name string) bool {
		return !slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.Name == name })
	})
	return len(o.awaited[key]) > 0
}
