package cli

import (
	"context"
	"fmt"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// withWarning returns the status of a Ray object, including the latest warning if its pods are missing. KubeRay reports its own
// and the API server's refusals as events, either on the object or on its RayCluster. cluster may be nil.
func withWarning(ctx context.Context, c client.Client, kind string, o client.Object, cluster *rayv1.RayCluster) (plan.Status, error) {
	sources := []types.UID{o.GetUID()}
	if cluster != nil {
		sources = append(sources, cluster.UID)
	}
	return storedWithWarning(ctx, c, rayv1.GroupVersion.WithKind(kind), o, sources)
}

// storedWithWarning returns the status in the annotation of an object. If pods are missing, or if there is no status, it adds
// the latest warning about one of the sources, which usually says why the pods could not be created.
func storedWithWarning(
	ctx context.Context, c client.Client, kind schema.GroupVersionKind, o client.Object, sources []types.UID,
) (plan.Status, error) {
	v, noStatus := stored(kind, o)
	if noStatus == nil && v.Reason != plan.GangIncomplete {
		return v, nil
	}
	warning, err := latestWarning(ctx, c, o.GetNamespace(), sources)
	switch {
	case err != nil:
		return v, err
	case warning == nil:
		return v, noStatus
	case noStatus != nil:
		v = incomplete(kind.Kind, o)
		v.Gang = refOf(kind, o)
	}
	v.Message = v.Message.And("%s: %s", warning.Reason, fromCondition(warning.Message))
	v.Advice = message.Text{}
	return v, nil
}

// incomplete returns a status without a message for a Ray object whose pods have not been created.
func incomplete(kind string, o client.Object) plan.Status {
	return plan.Status{
		Gang:   refOf(rayv1.GroupVersion.WithKind(kind), o),
		Queue:  ray.Queue(o.GetLabels()),
		Reason: plan.GangIncomplete,
	}
}

// latestWarning returns the latest warning that another program has recorded about one of the objects. It returns nil if there is
// none, or if the user may not read events.
func latestWarning(ctx context.Context, c client.Client, namespace string, objects []types.UID) (latest *corev1.Event, err error) {
	for _, uid := range objects {
		list := &corev1.EventList{}
		err := c.List(ctx, list, client.InNamespace(namespace),
			client.MatchingFields{"involvedObject.uid": string(uid), "type": corev1.EventTypeWarning})
		if apierrors.IsForbidden(err) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("list the events in namespace %s: %w", namespace, err)
		}
		for k := range list.Items {
			e := &list.Items[k]
			if e.Source.Component != "capmgr" && (latest == nil || lastSeen(e).After(lastSeen(latest))) {
				latest = e
			}
		}
	}
	return latest, nil
}

func lastSeen(e *corev1.Event) time.Time {
	if !e.LastTimestamp.IsZero() {
		return e.LastTimestamp.Time
	}
	return e.EventTime.Time
}

// clusterOf returns the RayCluster that KubeRay has created for a RayJob, or nil if there is none.
func clusterOf(ctx context.Context, c client.Client, j *rayv1.RayJob) (*rayv1.RayCluster, error) {
	if j.Status.RayClusterName == "" {
		return nil, nil
	}
	rc, err := get(ctx, c, j.Namespace, j.Status.RayClusterName, &rayv1.RayCluster{})
	if err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return rc, nil
}

// isRefusedSilently reports whether KubeRay would refuse a RayJob that has no RayCluster yet if it were using the kai-scheduler
// batch scheduler. KubeRay records no event for this refusal.
func isRefusedSilently(j *rayv1.RayJob) bool {
	return j.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusInitializing &&
		j.Spec.SubmissionMode == rayv1.K8sJobMode && !j.Spec.Suspend
}

const refusedSilently = "If this lasts, unset batchScheduler in the values of the KubeRay chart and use the webhook " +
	"of capmgr: " +
	"with kai-scheduler, KubeRay refuses RayJobs in K8sJobMode"
