package cli

import (
	"context"
	"fmt"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// withWarning returns the status of a Ray object. If pods are missing, or if there is no status, the latest warning
// about the object or its RayCluster, which may be nil, says why: KubeRay reports there what it rejects itself, and
// what the API server refuses.
func withWarning(
	ctx context.Context, c client.Client, kind string, o client.Object, cluster *rayv1.RayCluster,
) (plan.Status, error) {
	v, noStatus := stored(rayv1.GroupVersion.WithKind(kind), o)
	if noStatus == nil && v.Reason != plan.GangIncomplete {
		return v, nil
	}
	objects := []client.Object{o}
	if cluster != nil {
		objects = append(objects, cluster)
	}
	warning, err := latestWarning(ctx, c, objects)
	switch {
	case err != nil:
		return v, err
	case warning == nil:
		return v, noStatus
	case noStatus != nil:
		v = incomplete(kind, o)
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

// latestWarning returns the latest warning of other programs about some objects of a namespace, nil if there is none or
// if the user may not read events.
func latestWarning(ctx context.Context, c client.Client, objects []client.Object) (latest *corev1.Event, err error) {
	for _, o := range objects {
		list := &corev1.EventList{}
		err := c.List(ctx, list, client.InNamespace(o.GetNamespace()),
			client.MatchingFields{"involvedObject.uid": string(o.GetUID()), "type": corev1.EventTypeWarning})
		if apierrors.IsForbidden(err) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("list the events of %s/%s: %w", o.GetNamespace(), o.GetName(), err)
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

// clusterOf returns the RayCluster that KubeRay has created for a RayJob, nil if there is none.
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

// isRefusedSilently reports whether a RayJob without a RayCluster is one that KubeRay would refuse if it used the batch
// scheduler kai-scheduler. There is no event for that.
func isRefusedSilently(j *rayv1.RayJob) bool {
	return j.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusInitializing &&
		j.Spec.SubmissionMode == rayv1.K8sJobMode && !j.Spec.Suspend
}

const refusedSilently = "If this lasts, unset batchScheduler in the values of the KubeRay chart and use the webhook " +
	"of capmgr: " +
	"with kai-scheduler, KubeRay refuses RayJobs in K8sJobMode"
