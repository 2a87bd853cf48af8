package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// ofDeployment returns the status of the pods of a Deployment, including the pods of earlier revisions.
func ofDeployment(ctx context.Context, c cluster, namespace, name string) (plan.Status, error) {
	d, err := get(ctx, c, namespace, name, &appsv1.Deployment{})
	if err != nil {
		return plan.Status{}, err
	}
	sets := &appsv1.ReplicaSetList{}
	if err := c.List(ctx, sets, client.InNamespace(namespace)); err != nil {
		return plan.Status{}, fmt.Errorf("list the ReplicaSets of deployment %s/%s: %w", namespace, name, err)
	}
	owners := map[types.UID]bool{}
	for i := range sets.Items {
		if metav1.IsControlledBy(&sets.Items[i], d) {
			owners[sets.Items[i].UID] = true
		}
	}
	return ofController(ctx, c, appsv1.SchemeGroupVersion.WithKind("Deployment"), d, d.Spec.Selector, owners)
}

func ofStatefulSet(ctx context.Context, c cluster, namespace, name string) (plan.Status, error) {
	s, err := get(ctx, c, namespace, name, &appsv1.StatefulSet{})
	if err != nil {
		return plan.Status{}, err
	}
	return ofController(ctx, c, appsv1.SchemeGroupVersion.WithKind("StatefulSet"),
		s, s.Spec.Selector, map[types.UID]bool{s.UID: true})
}

// ofController combines the statuses of all pods that one of the owners controls, in the same way as the event that the manager
// records on the controller.
func ofController(
	ctx context.Context, c cluster, kind schema.GroupVersionKind,
	o client.Object, selector *metav1.LabelSelector, owners map[types.UID]bool,
) (plan.Status, error) {
	what := fmt.Sprintf("%s %s/%s", strings.ToLower(kind.Kind), o.GetNamespace(), o.GetName())
	labels, err := metav1.LabelSelectorAsSelector(selector)
	if err != nil {
		return plan.Status{}, fmt.Errorf("get the selector of %s: %w", what, err)
	}
	list := &corev1.PodList{}
	if err := c.List(ctx, list, client.InNamespace(o.GetNamespace()),
		client.MatchingLabelsSelector{Selector: labels}); err != nil {
		return plan.Status{}, fmt.Errorf("list the pods of %s: %w", what, err)
	}
	var own []*corev1.Pod
	var pods []*plan.Status
	reader := newOwnerReader(c)
	for i := range list.Items {
		p := &list.Items[i]
		ref := metav1.GetControllerOf(p)
		if ref == nil || !owners[ref.UID] || p.Status.Phase == corev1.PodSucceeded ||
			p.Status.Phase == corev1.PodFailed {
			continue
		}
		above, err := reader.ownersOf(ctx, p)
		if err != nil {
			return plan.Status{}, err
		}
		v, isGang, err := reader.statusOf(ctx, p, above, what, "spec.template.spec.schedulerName")
		if err != nil || isGang { // For example, the Job belongs to a JobSet.
			return v, err
		}
		v.Queue, v.Provisional = cmp.Or(v.Queue, ray.Queue(o.GetLabels())), v.Reason == ""
		own, pods = append(own, p), append(pods, &v)
	}
	if len(pods) == 0 {
		return withoutPods(ctx, c, refOf(kind, o), o, slices.Sorted(maps.Keys(owners)))
	}
	v := plan.ForController(refOf(kind, o), pods)
	if v.Provisional {
		return v, errPodsWithoutStatus(what, v.Message, own)
	}
	return v, nil
}

// withoutPods returns a status for a controller that has no pods. It quotes the latest warning, such as FailedCreate, about the
// objects that should have created them.
func withoutPods(ctx context.Context, c client.Client, o snapshot.ObjectRef, object metav1.Object, creators []types.UID) (plan.Status, error) {
	warning, err := latestWarning(ctx, c, o.Namespace, creators)
	if err != nil {
		return plan.Status{}, err
	}
	if warning == nil {
		what := fmt.Sprintf("%s %s/%s", strings.ToLower(o.Kind), o.Namespace, o.Name)
		if isNew(object) {
			return plan.Status{}, errTooNew(what)
		}
		return plan.Status{}, fmt.Errorf("%s has no pods: see its events, or scale it up", what)
	}
	text := message.Plain("it has no pods").And("%s: %s", warning.Reason, fromCondition(warning.Message))
	return plan.Status{Gang: o, Queue: ray.Queue(object.GetLabels()), Reason: plan.GangIncomplete, Message: text}, nil
}
