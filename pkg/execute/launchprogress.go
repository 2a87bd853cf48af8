package execute

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
)

// acceptTimeout is how long a provider may take to accept a launch before the status reports the delay. Cluster Autoscaler
// accepts only one request every 10 seconds.
const acceptTimeout = 2 * time.Minute

// launchProgress is what the status of a request says about a pending launch.
type launchProgress struct {
	// nodes are the nodes that have registered.
	nodes   []string
	message string
	// reason is the reason of the condition Ready.
	reason string
}

// recordProgress writes the progress of a pending launch to the request's status if it differs from last. It returns the
// progress that the status now shows.
func (l *launcher) recordProgress(ctx context.Context, r *v1alpha1.CapacityRequest, n v1alpha1.NodeRequest,
	nodes []string, pending cloud.PendingError, last launchProgress,
) launchProgress {
	ready := launchingCondition
	if pending.NotAccepted && l.now().Sub(r.CreationTimestamp.Time) > acceptTimeout {
		ready = condition(v1alpha1.ConditionReady, false, v1alpha1.ReasonNotAccepted, pending.Message)
	}
	p := launchProgress{nodes, fmt.Sprintf("%d of %d nodes have registered", len(nodes), n.Count), ready.Reason}
	if pending.Message != "" && (!pending.NotAccepted || p.reason == v1alpha1.ReasonNotAccepted) {
		p.message += "; " + pending.Message
	}
	var conditions []metav1.Condition
	if p.reason != last.reason { // The node groups of a request share the condition.
		conditions = append(conditions, ready)
	} else if p.message == last.message && slices.Equal(nodes, last.nodes) {
		return last
	}
	l.status.patchUntilDone(ctx, r, func(st *v1alpha1.CapacityRequestStatus) {
		group := groupStatus(st, n.NodeGroup)
		// A deleted node stays in the list, so that the next plan notices that it is missing.
		group.Instances = slices.Compact(slices.Sorted(slices.Values(slices.Concat(group.Instances, nodes))))
		group.Message = truncate(p.message)
	}, conditions...)
	return p
}
