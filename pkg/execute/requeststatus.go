package execute

import (
	"context"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// updateRequest sets the state that a plan decided on. It returns false if the request is not in that state yet.
func (e *Executor) updateRequest(
	ctx context.Context, r *v1alpha1.CapacityRequest, s plan.UpdateCapacityRequest,
) (done bool, err error) {
	if s.State != plan.RequestReady && !isTrue(r, v1alpha1.ConditionProvisioned) &&
		!isTrue(r, v1alpha1.ConditionFailed) {
		// The outcome of the launch is not recorded. A new leader ignores a closed request, and would not terminate the
		// instances of a partial launch.
		return false, nil
	}
	e.reportFailure(r, s)
	change, conditions := RequestUpdate(r, s)
	err = e.patchStatus(ctx, r, change, conditions...)
	if err != nil {
		return false, err
	}
	metrics.RecordNodeStartups(s.Boots)
	return true, nil
}

func (e *Executor) reportFailure(r *v1alpha1.CapacityRequest, s plan.UpdateCapacityRequest) {
	if s.State == plan.RequestFailed {
		e.event(snapshot.ObjectRef{
			APIVersion: v1alpha1.GroupVersion.String(),
			Kind:       "CapacityRequest",
			Namespace:  r.Namespace,
			Name:       r.Name,
			UID:        string(r.UID),
		},
			"Warning", s.Reason, s.Message)
	}
}

// closingConditions are the conditions for a state that a plan decided on.
func closingConditions(r *v1alpha1.CapacityRequest, s plan.UpdateCapacityRequest) []metav1.Condition {
	conditions := []metav1.Condition{condition(string(s.State), true, s.Reason, s.Message)}
	switch s.State {
	case plan.RequestReady:
	case plan.RequestFailed:
		// The nodes stay in their group, for other pods or for scale-down.
		conditions = append(conditions,
			condition(v1alpha1.ConditionReleased, true, s.Reason, "The nodes are not reserved"),
			condition(v1alpha1.ConditionReady, false, s.Reason, s.Message))
	case plan.RequestReleased:
		// Keeps whether the nodes became ready, with the latest reason.
		conditions = append(conditions,
			condition(v1alpha1.ConditionReady, isTrue(r, v1alpha1.ConditionReady), s.Reason, s.Message))
	}
	return conditions
}

func condition(kind string, is bool, reason, message string) metav1.Condition {
	status := metav1.ConditionFalse
	if is {
		status = metav1.ConditionTrue
	}
	return metav1.Condition{Type: kind, Status: status, Reason: reason, Message: truncate(message)}
}

// truncate shortens a message to the length that the schema of CapacityRequests allows.
func truncate(message string) string {
	const maxLength = 1024
	if len(message) <= maxLength {
		return message
	}
	end := maxLength
	for !utf8.RuneStart(message[end]) {
		end--
	}
	return message[:end]
}

func isTrue(r *v1alpha1.CapacityRequest, condition string) bool {
	return meta.IsStatusConditionTrue(r.Status.Conditions, condition)
}

// setStatus changes a request's status, and retries until that succeeds.
func (e *Executor) setStatus(
	ctx context.Context, r *v1alpha1.CapacityRequest,
	change func(*v1alpha1.CapacityRequestStatus), conditions ...metav1.Condition,
) {
	e.retry(ctx, func() error { return e.patchStatus(ctx, r, change, conditions...) },
		"Failed to update CapacityRequest status; will retry", "request", keyOf(r))
}

// patchStatus changes the latest version of a request's status. A deleted request is not an error.
func (e *Executor) patchStatus(
	ctx context.Context, r *v1alpha1.CapacityRequest,
	change func(*v1alpha1.CapacityRequestStatus), conditions ...metav1.Condition,
) error {
	err := retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		latest := &v1alpha1.CapacityRequest{}
		if err := e.Client.Get(ctx, client.ObjectKeyFromObject(r), latest); err != nil {
			return err
		}
		if latest.UID != r.UID {
			return apierrors.NewNotFound(v1alpha1.GroupVersion.WithResource("capacityrequests").GroupResource(), r.Name)
		}
		SetRequestStatus(latest, e.Now(), change, conditions...)
		if err := e.Client.Status().Update(ctx, latest); err != nil {
			return err
		}
		e.Cache.AssumeRequest(latest)
		return nil
	})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("update status of CapacityRequest %s: %w", keyOf(r), err)
	}
	return nil
}

// deleteExpiredRequests deletes CapacityRequests that no decision reads again.
func (e *Executor) deleteExpiredRequests(ctx context.Context) {
	for _, r := range e.Cache.ExpiredRequests(e.Now()) {
		e.startUnlessRunning("delete "+keyOf(r), func() {
			err := e.Client.Delete(ctx, r.DeepCopy(), client.Preconditions{UID: &r.UID})
			if client.IgnoreNotFound(err) != nil && ctx.Err() == nil {
				e.Log.Error(err, "Failed to delete expired CapacityRequest", "request", keyOf(r))
			}
		})
	}
}

// groupStatus returns the status of one node group, and adds it if it is missing.
func groupStatus(st *v1alpha1.CapacityRequestStatus, group string) *v1alpha1.NodeStatus {
	k := slices.IndexFunc(st.Nodes, func(n v1alpha1.NodeStatus) bool { return n.NodeGroup == group })
	if k < 0 {
		k = len(st.Nodes)
		st.Nodes = append(st.Nodes, v1alpha1.NodeStatus{NodeGroup: group})
	}
	return &st.Nodes[k]
}

// acceptTimeout is how long a provider may take to accept a launch before the status reports it. Cluster Autoscaler
// accepts one request every 10 seconds.
const acceptTimeout = 2 * time.Minute

// launchProgress is what the status of a request says about a pending launch.
type launchProgress struct {
	nodes   []string // that have registered
	message string
	reason  string // of the condition Ready
}

// recordProgress writes the progress of a pending launch if it differs from last, and returns what the status says now.
func (e *Executor) recordProgress(ctx context.Context, r *v1alpha1.CapacityRequest, n v1alpha1.NodeRequest,
	nodes []string, pending cloud.PendingError, last launchProgress,
) launchProgress {
	ready := launchingCondition
	if pending.NotAccepted && e.Now().Sub(r.CreationTimestamp.Time) > acceptTimeout {
		ready = condition(v1alpha1.ConditionReady, false, v1alpha1.ReasonNotAccepted, pending.Message)
	}
	p := launchProgress{nodes, fmt.Sprintf("%d of %d nodes have registered", len(nodes), n.Count), ready.Reason}
	if pending.Message != "" && (!pending.NotAccepted || p.reason == v1alpha1.ReasonNotAccepted) {
		p.message += "; " + pending.Message
	}
	var conditions []metav1.Condition
	if p.reason != last.reason { // the node groups of a request share the condition
		conditions = append(conditions, ready)
	} else if p.message == last.message && slices.Equal(nodes, last.nodes) {
		return last
	}
	e.setStatus(ctx, r, func(st *v1alpha1.CapacityRequestStatus) {
		group := groupStatus(st, n.NodeGroup)
		// A node stays in the status after its deletion, so that the next plan finds it missing.
		group.Instances = slices.Compact(slices.Sorted(slices.Values(slices.Concat(group.Instances, nodes))))
		group.Message = truncate(p.message)
	}, conditions...)
	return p
}

var launchingCondition = condition(v1alpha1.ConditionReady, false, v1alpha1.ReasonRequested, "Nodes are being launched")

// StatusChange changes fields of the status of a CapacityRequest; nil changes none.
type StatusChange = func(*v1alpha1.CapacityRequestStatus)

// SetRequestStatus changes the status of a CapacityRequest in memory.
func SetRequestStatus(r *v1alpha1.CapacityRequest, now time.Time, change StatusChange, conditions ...metav1.Condition) {
	if change != nil {
		change(&r.Status)
	}
	r.Status.ObservedGeneration = r.Generation
	r.Status.Summary, r.Status.TotalNodes = r.Spec.GroupNames(), r.Spec.TotalNodes()
	accepted := condition(v1alpha1.ConditionAccepted, true, v1alpha1.ReasonRequested, "The request is recorded")
	for _, c := range append([]metav1.Condition{accepted}, conditions...) {
		c.ObservedGeneration, c.LastTransitionTime = r.Generation, metav1.NewTime(now)
		meta.SetStatusCondition(&r.Status.Conditions, c)
	}
}

// RequestUpdate returns what a step changes in the status of a CapacityRequest.
func RequestUpdate(r *v1alpha1.CapacityRequest, s plan.UpdateCapacityRequest) (StatusChange, []metav1.Condition) {
	return func(st *v1alpha1.CapacityRequestStatus) {
		if s.State == plan.RequestReady {
			st.ReadyNodes = r.Spec.TotalNodes()
		}
		for _, b := range s.Boots {
			for k := range st.Nodes {
				if st.Nodes[k].NodeGroup == b.Group {
					st.Nodes[k].BootTime = &metav1.Duration{Duration: b.Duration.Round(time.Second)}
				}
			}
		}
	}, closingConditions(r, s)
}

// LaunchConditions returns the conditions of a CapacityRequest after its launch. failure is nil if all instances exist.
func LaunchConditions(r *v1alpha1.CapacityRequest, failure error) []metav1.Condition {
	if failure != nil {
		reason := failureReason(failure)
		return []metav1.Condition{condition(v1alpha1.ConditionFailed, true, reason, failure.Error()),
			condition(v1alpha1.ConditionReady, false, reason, failure.Error())}
	}
	exist := fmt.Sprintf("%d instances exist", r.Spec.TotalNodes())
	if r.Spec.TotalNodes() == 1 {
		exist = "1 instance exists"
	}
	return []metav1.Condition{condition(v1alpha1.ConditionProvisioned, true, v1alpha1.ReasonLaunched, exist),
		condition(v1alpha1.ConditionReady, false, v1alpha1.ReasonLaunched, "Nodes are booting")}
}

// NodesReturned returns the condition of a failed CapacityRequest whose instances have been terminated.
func NodesReturned() metav1.Condition {
	return condition(v1alpha1.ConditionReleased, true, v1alpha1.ReasonNodesReturned,
		"The launched instances on which no pods run are terminated")
}
