// Package external launches nodes through other autoscalers. It has two providers:
//
//   - UnschedulablePods uses any autoscaler that adds nodes for unschedulable pods, such as Cluster Autoscaler and
//     Karpenter.
//   - ProvisioningRequests uses Cluster Autoscaler's ProvisioningRequest API.
//
// pkg/execute calls both providers. It also sets the condition PodScheduled, on which UnschedulablePods depends.
package external

import (
	"context"
	"fmt"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// UnschedulablePods launches nodes through an autoscaler that adds them for pods with the condition PodScheduled=False
// and the reason Unschedulable. It has nothing to call: pkg/execute sets that condition on the pods of open
// CapacityRequests.
type UnschedulablePods struct{ common }

// Launch returns the nodes that have registered. It fails with ErrStale if a pod was deleted before that, because the
// replacement needs a request of its own.
func (UnschedulablePods) Launch(_ context.Context, r cloud.LaunchRequest) ([]string, error) {
	if len(r.Registered) >= r.Count {
		return r.Registered, nil
	}
	for _, pod := range r.Pods {
		if pod.Deleted {
			return r.Registered, launchError(r, deletedError(pod))
		}
	}
	return r.Registered, cloud.PendingError{}
}

// Withdraw does nothing.
func (UnschedulablePods) Withdraw(context.Context, cloud.LaunchRequest) error { return nil }

// common has the methods that are the same for all external autoscalers.
type common struct{}

// Observe returns the groups as configured.
func (common) Observe(_ context.Context, groups []cloud.GroupConfig) ([]cloud.NodeGroup, error) {
	return cloud.GroupsFromConfig(groups), nil
}

// Terminate always returns ErrRejected, because the other autoscaler removes its own nodes.
func (common) Terminate(_ context.Context, g cloud.GroupConfig, instances []string) error {
	return fmt.Errorf("terminate %v of %s: an external autoscaler manages the node group: %w",
		instances, g.Name, cloud.ErrRejected)
}
