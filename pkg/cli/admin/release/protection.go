package release

import (
	"context"
	"fmt"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/execute/marks"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

// protection decides what becomes of the pods that capmgr has kept an autoscaler from evicting, whether by an annotation on the pod or on
// its node. A job keeps that protection, because it ends by itself. Anything else would keep its node for ever.
type protection struct {
	// nodes has the nodes that are about to lose capmgr's annotation.
	nodes map[string]bool
	// keptNodes has the nodes that keep it, because an administrator wants it too.
	keptNodes []string
	pools     karpenter.ProtectedPools
	// jobClusters has the RayClusters on which an unfinished RayJob runs.
	jobClusters map[client.ObjectKey]bool
	claims      map[string]cloud.NodeClaim
	// lost describes the pods that lose their protection. It is a set, because a conflict repeats a step.
	lost map[string]bool
}

func (r *Release) readProtection(ctx context.Context) (*protection, error) {
	pools, err := karpenter.ListProtectedPools(ctx, r.Client)
	if err != nil && !apierrors.IsForbidden(err) { // Nothing else in a release needs that permission.
		return nil, err
	}
	p := &protection{pools: pools, nodes: map[string]bool{}, jobClusters: map[client.ObjectKey]bool{}, lost: map[string]bool{}}
	nodes, jobs := &corev1.NodeList{}, &unstructured.UnstructuredList{}
	if err := r.Client.List(ctx, nodes); err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	for k := range nodes.Items {
		n := &nodes.Items[k]
		isLaunched := n.Labels[v1alpha1.LaunchedLabel] == "true" && n.Annotations[v1alpha1.DoNotDisruptAnnotation] == "true"
		if isLaunched && p.isKeptOnPurpose(n) {
			p.keptNodes = append(p.keptNodes, n.Name)
			continue
		}
		p.nodes[n.Name] = isLaunched || len(marks.AddedAnnotations(n.Annotations)) > 0
	}
	jobs.SetGroupVersionKind(rayv1.GroupVersion.WithKind("RayJob"))
	if err := r.Client.List(ctx, jobs); err != nil && !meta.IsNoMatchError(err) {
		return nil, fmt.Errorf("list RayJobs: %w", err)
	}
	for _, j := range jobs.Items {
		cluster, _, _ := unstructured.NestedString(j.Object, "status", "rayClusterName")
		phase, _, _ := unstructured.NestedString(j.Object, "status", "jobDeploymentStatus")
		if !rayv1.IsJobDeploymentTerminal(rayv1.JobDeploymentStatus(phase)) {
			p.jobClusters[client.ObjectKey{Namespace: j.GetNamespace(), Name: cluster}] = true
		}
	}
	p.claims, _ = karpenter.ReadNodeClaims(ctx, r.Client) // They only add a remark, and their own release reports the error.
	return p, nil
}

// isKeptOnPurpose reports whether an administrator has protected a node or NodeClaim that capmgr has launched. For a single node, that takes
// the annotation of Cluster Autoscaler, which Karpenter ignores.
func (p *protection) isKeptOnPurpose(node metav1.Object) bool {
	const key = v1alpha1.ScaleDownDisabledAnnotation
	annotations := node.GetAnnotations()
	return p.pools.Contain(node) || (annotations[key] == "true" && !slices.Contains(marks.AddedAnnotations(annotations), key))
}

// undoPod removes capmgr's annotations from a pod, except for the protection of a running job.
func (p *protection) undoPod(u *unstructured.Unstructured) ([]string, error) {
	node, _, _ := unstructured.NestedString(u.Object, "spec", "nodeName")
	annotations := u.GetAnnotations()
	hasMark := slices.Contains(marks.AddedAnnotations(annotations), v1alpha1.DoNotDisruptAnnotation)
	reliesOnNode := p.nodes[node] && annotations[v1alpha1.DoNotDisruptAnnotation] == ""
	switch {
	case !isWork(u) || (!hasMark && !reliesOnNode):
		return removeAnnotations(u)
	case !p.isOfJob(u) || annotations[v1alpha1.SafeToEvictAnnotation] == "true":
		text := nameOf(u) + " on " + node
		if !p.claims[node].DriftedAt.IsZero() {
			text += ", which has drifted and is replaced at once"
		}
		p.lost[text] = true
		return removeAnnotations(u)
	}
	undone := removeKeys(u, append(marks.WorkloadAnnotations(), v1alpha1.RightsWhenBoundAnnotation))
	if !hasMark {
		u.SetAnnotations(labels.Merge(u.GetAnnotations(), labels.Set{
			v1alpha1.DoNotDisruptAnnotation: "true", v1alpha1.AddedAnnotationsAnnotation: v1alpha1.DoNotDisruptAnnotation,
		}))
		undone = append(undone, "takes over "+v1alpha1.DoNotDisruptAnnotation+" from its node")
	}
	return undone, nil
}

// isWork reports whether a pod has not ended, and does not merely belong to its node.
func isWork(pod *unstructured.Unstructured) bool {
	phase, _, _ := unstructured.NestedString(pod.Object, "status", "phase")
	owner := ptr.Deref(metav1.GetControllerOf(pod), metav1.OwnerReference{})
	holdsGPU := labels.SelectorFromSet(sharing.HolderLabels).Matches(labels.Set(pod.GetLabels()))
	hasEnded := phase == string(corev1.PodSucceeded) || phase == string(corev1.PodFailed) || pod.GetDeletionTimestamp() != nil
	return !hasEnded && !holdsGPU && owner.Kind != "DaemonSet" && owner.Kind != "Node"
}

// isOfJob takes every pod for a job's unless it is known to be a replica, or a part of a standing Ray cluster.
func (p *protection) isOfJob(pod *unstructured.Unstructured) bool {
	owner := ptr.Deref(metav1.GetControllerOf(pod), metav1.OwnerReference{})
	if owner.Kind == "RayCluster" {
		return p.jobClusters[client.ObjectKey{Namespace: pod.GetNamespace(), Name: owner.Name}]
	}
	return owner.Kind != "ReplicaSet" && owner.Kind != "StatefulSet"
}

// LiftPolicy deletes the binding of the policy that denies GPU pods of other schedulers. Without a manager, all new Ray pods are such pods.
// A policy that only warns stays.
func (r *Release) LiftPolicy(ctx context.Context) error {
	const name = "capmgr-gpu-pods"
	binding := &unstructured.Unstructured{}
	binding.SetGroupVersionKind(schema.GroupVersionKind{Group: "admissionregistration.k8s.io", Version: "v1", Kind: "ValidatingAdmissionPolicyBinding"})
	err := r.Client.Get(ctx, client.ObjectKey{Name: name}, binding)
	actions, _, _ := unstructured.NestedStringSlice(binding.Object, "spec", "validationActions")
	isEnforced := slices.Contains(actions, "Deny")
	if isEnforced && !r.DryRun {
		err = r.Client.Delete(ctx, binding)
	}
	if client.IgnoreNotFound(err) != nil && !meta.IsNoMatchError(err) {
		return fmt.Errorf("lift the policy %s, which may deny new GPU pods: %w", name, err)
	}
	if isEnforced {
		r.Report("validatingadmissionpolicybinding/"+name, []string{"denial of the GPU pods of other schedulers"})
	}
	return nil
}
