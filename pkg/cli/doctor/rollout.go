package doctor

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// checkRollout reports an unfinished rollout. The old pods keep working during it, so nothing else shows that an upgrade has
// had no effect.
func (d *Doctor) checkRollout(ctx context.Context) ([]Finding, error) {
	namespace, deployment := d.Config.LeaderElection.Namespace, &appsv1.Deployment{}
	if err := d.API.Get(ctx, client.ObjectKey{Namespace: namespace, Name: "capmgr"}, deployment); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("get Deployment %s/capmgr: %w", namespace, err)
	}
	if deployment.Status.UpdatedReplicas >= deployment.Status.Replicas {
		return nil, nil
	}
	return []Finding{{
		Severity: Warning,
		Object:   "deployment/capmgr",
		Message:  "its rollout has not finished, so some pods still have the previous image and configuration",
		Remedy:   "If this lasts, read the events and the log of the pod that is not ready: kubectl -n " + namespace + " get pods",
	}}, nil
}
