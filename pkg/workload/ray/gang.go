// Package ray converts KubeRay's objects into gangs.
package ray

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// These are the labels by which KubeRay assigns pods to groups and replicas.
const (
	GroupLabel = "ray.io/group"
	HeadGroup  = "headgroup" // This is the value of GroupLabel on the head.

	// ReplicaLabel identifies the multi-host replica of a pod.
	ReplicaLabel = "ray.io/worker-group-replica-name"
)

// SubmitterGroup is the group of the pod that submits a RayJob.
const SubmitterGroup = "submitter"

// SubmitterContainer is the container of the head that submits a RayJob in SidecarMode.
const SubmitterContainer = "ray-job-submitter"

// Groups returns the groups of a RayCluster's gang, starting with the head. The function requests computes the resource requests of a
// pod. An error names the invalid field.
//
// The minimum of a worker group comes from the annotation capmgr.io/min-replicas, or else from minReplicas. If neither is set, the
// minimum is 0 with Ray's autoscaler, and otherwise all replicas that the user wants.
func Groups(rc *rayv1.RayCluster, requests func(*corev1.Pod) snapshot.Resources) ([]snapshot.Subgroup, error) {
	override, err := ParseCounts(rc.Annotations[v1alpha1.MinReplicasAnnotation])
	if err != nil {
		return nil, fmt.Errorf("annotation %s: %w", v1alpha1.MinReplicasAnnotation, err)
	}
	workers, err := WorkersOf(rc)
	if err != nil {
		return nil, err
	}
	head := HeadTemplate(rc)
	groups := []snapshot.Subgroup{
		{Name: HeadGroup, Min: 1, Desired: 1, Request: requests(head), Template: &snapshot.Pod{Object: head}},
	}
	for i := range rc.Spec.WorkerGroupSpecs {
		name := rc.Spec.WorkerGroupSpecs[i].GroupName
		template := WorkerTemplate(rc, i)
		g := snapshot.Subgroup{Name: name, Request: requests(template), Template: &snapshot.Pod{Object: template}}
		if w := workers[i]; w != nil {
			least := w.MinReplicas
			if n, ok := override[name]; ok {
				least, w.HasDeclaredMinimum = min(n, w.DesiredReplicas), true
			} else if least == 0 && !autoscaled(&rc.Spec) {
				least = w.DesiredReplicas
			}
			g.Min, g.Desired = least*w.Hosts, w.AskedReplicas()*w.Hosts
			g.Desired = max(g.Desired, g.Min)
			if ReplicasOwnerOf(rc) != snapshot.ReplicasOwnerNone {
				g.Workers = w
			}
		}
		delete(override, name)
		groups = append(groups, g)
	}
	if unknown := slices.Sorted(maps.Keys(override)); len(unknown) > 0 {
		return nil, fmt.Errorf("annotation %s: the RayCluster has no worker group %q",
			v1alpha1.MinReplicasAnnotation, unknown[0])
	}
	return groups, nil
}

// Queue returns the queue that an object's labels name, or "" if they name none.
func Queue(labels map[string]string) string {
	return cmp.Or(labels[v1alpha1.QueueLabel], labels[v1alpha1.LegacyQueueLabel])
}
