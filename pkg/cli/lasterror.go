package cli

import (
	"context"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// addLastErrors adds to the status of a RayJob why it had to run again. The manager's statuses leave that out, so that only those
// see it who may read the job.
func addLastErrors(ctx context.Context, c client.Client, statuses []plan.Status) {
	for k := range statuses {
		s := &statuses[k]
		if s.Gang.Kind != "RayJob" {
			continue
		}
		j, err := get(ctx, c, s.Gang.Namespace, s.Gang.Name, &rayv1.RayJob{})
		if text := j.Annotations[v1alpha1.LastErrorAnnotation]; err == nil && text != "" {
			s.Message = s.Message.Then("Before KubeRay ran it again, it failed with: %s", text)
		}
	}
}
