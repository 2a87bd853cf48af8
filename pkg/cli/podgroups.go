package cli

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// ofPodGroup returns the status of a Kubernetes or KAI Scheduler PodGroup. If the Job controller created the PodGroup, it
// returns the status of that Job.
func ofPodGroup(ctx context.Context, c cluster, namespace, name string) (plan.Status, error) {
	g, err := get(ctx, c, namespace, name, &schedulingv1beta1.PodGroup{})
	if isHidden(err) || meta.IsNoMatchError(err) {
		ofKAI, kaiErr := getMetadata(ctx, c, kinds.PodGroup, namespace, name)
		if kaiErr == nil {
			return stored(ofKAI.GroupVersionKind(), ofKAI)
		}
		if meta.IsNoMatchError(err) && !meta.IsNoMatchError(kaiErr) {
			err = kaiErr
		}
	}
	if err != nil {
		return plan.Status{}, err
	}
	if ref := metav1.GetControllerOf(g); ref != nil && ref.Kind == "Job" {
		return ofJob(ctx, c, namespace, ref.Name)
	}
	if g.Spec.SchedulingPolicy.Gang == nil {
		return plan.Status{}, fmt.Errorf(
			"podgroup %s/%s is not a gang, so its pods are scheduled one by one: explain a pod", namespace, name)
	}
	scheduled := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionScheduled)
	if scheduled == nil {
		return plan.Status{}, errNoStatus("podgroup "+namespace+"/"+name, g, "it has no pods, "+notResponsible)
	}
	queue, err := queueOfPodGroup(ctx, c, g)
	return plan.Status{
		Gang:    refOf(schedulingv1beta1.SchemeGroupVersion.WithKind("PodGroup"), g),
		Queue:   queue,
		Reason:  plan.Reason(scheduled.Reason),
		Message: fromCondition(scheduled.Message),
	}, err
}

// queueOfPodGroup returns the queue of the oldest pod in a PodGroup, or "" if the PodGroup has no pods.
func queueOfPodGroup(ctx context.Context, c client.Client, g *schedulingv1beta1.PodGroup) (string, error) {
	list := &corev1.PodList{}
	if err := c.List(ctx, list, client.InNamespace(g.Namespace)); err != nil {
		return "", fmt.Errorf("list the pods of podgroup %s/%s: %w", g.Namespace, g.Name, err)
	}
	pods := slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return podGroupOf(&p) != g.Name })
	if len(pods) == 0 {
		return "", nil
	}
	oldest := slices.MinFunc(pods, func(a, b corev1.Pod) int {
		return a.CreationTimestamp.Compare(b.CreationTimestamp.Time)
	})
	return ray.Queue(oldest.Labels), nil
}

// podGroupOf returns the name of a pod's PodGroup, or "" if it has none.
func podGroupOf(p *corev1.Pod) string {
	if p.Spec.SchedulingGroup == nil || p.Spec.SchedulingGroup.PodGroupName == nil {
		return ""
	}
	return *p.Spec.SchedulingGroup.PodGroupName
}

// isInGang reports whether the PodGroup of a pod is a gang.
func isInGang(ctx context.Context, c client.Client, p *corev1.Pod) (bool, error) {
	name := podGroupOf(p)
	if name == "" {
		return false, nil
	}
	g, err := get(ctx, c, p.Namespace, name, &schedulingv1beta1.PodGroup{})
	return g.Spec.SchedulingPolicy.Gang != nil, client.IgnoreNotFound(err)
}
