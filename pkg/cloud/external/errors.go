package external

import (
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// Cluster Autoscaler uses the first reason with Provisioned=False, after which it retries. The others come with the condition
// Failed.
const (
	capacityIsNotFound   = "CapacityIsNotFound"
	failedToCreatePods   = "FailedToCreatePods"
	failedToBookCapacity = "FailedToBookCapacity"
)

// requestError says why a ProvisioningRequest has failed, or returns a PendingError while it may still succeed.
// CapacityIsNotFound counts as a failure. Cluster Autoscaler would retry with increasing delays, but the gang should try another
// node group.
func requestError(r *unstructured.Unstructured) error {
	for _, kind := range []string{conditionFailed, conditionCapacityRevoked, conditionBookingExpired} {
		c := meta.FindStatusCondition(conditionsOf(r), kind)
		if c == nil || c.Status != metav1.ConditionTrue {
			continue
		}
		cloudErr := cloud.ErrInsufficientCapacity
		if c.Reason == failedToCreatePods || c.Reason == failedToBookCapacity {
			cloudErr = cloud.ErrRejected
		}
		return conditionError(c, cloudErr)
	}
	c := meta.FindStatusCondition(conditionsOf(r), conditionProvisioned)
	if c != nil && c.Status == metav1.ConditionFalse && c.Reason == capacityIsNotFound {
		return conditionError(c, cloud.ErrInsufficientCapacity)
	}
	return pendingError(r)
}

// pendingError returns Cluster Autoscaler's latest answer in its own words. It sets Accepted before Provisioned.
func pendingError(r *unstructured.Unstructured) cloud.PendingError {
	for _, kind := range []string{conditionProvisioned, conditionAccepted} {
		if c := meta.FindStatusCondition(conditionsOf(r), kind); c != nil {
			return cloud.PendingError{Message: c.Reason + ": " + c.Message}
		}
	}
	return cloud.PendingError{
		NotAccepted: true,
		Message: fmt.Sprintf("no autoscaler has accepted ProvisioningRequest %s/%s; start Cluster Autoscaler "+
			"with --enable-provisioning-requests=true and --kube-api-content-type=application/json",
			r.GetNamespace(), r.GetName()),
	}
}

// conditionError wraps an error of package cloud with the text of a condition.
func conditionError(c *metav1.Condition, cloudErr error) error {
	return fmt.Errorf("%w: %s is %s, %s: %s", cloudErr, c.Type, c.Status, c.Reason, c.Message)
}

// apiError wraps an error from the API server with the error of package cloud that says what to do next.
func apiError(err error) error {
	switch {
	case apierrors.IsTooManyRequests(err):
		return fmt.Errorf("%w: %w", cloud.ErrThrottled, err)
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err), apierrors.IsBadRequest(err), apierrors.IsNotFound(err),
		meta.IsNoMatchError(err):
		return fmt.Errorf("%w: %w", cloud.ErrRejected, err)
	}
	return fmt.Errorf("%w: %w", cloud.ErrUnknownOutcome, err)
}

func launchError(r cloud.LaunchRequest, err error) error {
	return fmt.Errorf("request %d nodes of %s: %w", r.Count, r.Group.Name, err)
}

func deletedError(pod cloud.Pod) error {
	return fmt.Errorf("pod %s/%s was deleted: %w", pod.Namespace, pod.Name, cloud.ErrStale)
}
