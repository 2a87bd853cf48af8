package fakeautoscaler

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	v1 "k8s.io/autoscaler/cluster-autoscaler/apis/provisioningrequest/autoscaling.x-k8s.io/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// maxRetryFactor limits the time between retries, as a multiple of the first.
const maxRetryFactor = 10

// expireReservations sets the condition BookingExpired on requests whose capacity was reserved for long enough.
func (a *Autoscaler) expireReservations(ctx context.Context, s *snapshot) error {
	for k := range s.requests {
		r := &s.requests[k]
		c := meta.FindStatusCondition(r.Status.Conditions, v1.Provisioned)
		if c == nil || c.Status != metav1.ConditionTrue || isFinal(r) ||
			time.Since(c.LastTransitionTime.Time) < a.options.ReservationTime {
			continue
		}
		err := a.setCondition(ctx, r, v1.BookingExpired, true, "CapacityReservationTimeExpired",
			"Capacity reservation time is expired")
		if err != nil {
			return err
		}
	}
	return nil
}

// reserve places the pods of provisioned requests, so that others do not use their capacity.
func (a *Autoscaler) reserve(ctx context.Context, s *snapshot) {
	for k := range s.requests {
		r := &s.requests[k]
		if !meta.IsStatusConditionTrue(r.Status.Conditions, v1.Provisioned) || isFinal(r) {
			continue
		}
		if pods, err := a.podsOf(ctx, r); err == nil {
			s.schedule(pods)
		}
	}
}

func isFinal(r *v1.ProvisioningRequest) bool {
	return meta.IsStatusConditionTrue(r.Status.Conditions, v1.Failed) ||
		meta.IsStatusConditionTrue(r.Status.Conditions, v1.BookingExpired)
}

// nextRequest processes the oldest request that is due.
func (a *Autoscaler) nextRequest(ctx context.Context, s *snapshot) error {
	for k := range s.requests {
		r := &s.requests[k]
		atomic := r.Spec.ProvisioningClassName == v1.ProvisioningClassBestEffortAtomicScaleUp
		if !atomic && r.Spec.ProvisioningClassName != v1.ProvisioningClassCheckCapacity || !a.due(r) {
			continue
		}
		pods, err := a.podsOf(ctx, r)
		if err != nil {
			return a.setCondition(ctx, r, v1.Failed, true, "FailedToCreatePods", err.Error())
		}
		listed := r.DeepCopy()
		if err := a.setCondition(ctx, r, v1.Accepted, true,
			"Accepted", "ProvisioningRequest is accepted by ClusterAutoscaler"); err != nil {
			return err
		}
		if !a.provisioned[string(r.UID)] {
			a.provisioned[string(r.UID)] = true
			r = listed // so that the next write conflicts
		}
		unplaced := s.schedule(pods)
		if len(unplaced) == 0 {
			return a.setCondition(ctx, r, v1.Provisioned, true, "CapacityIsFound", "Capacity is found in the cluster")
		}
		if g, count := a.findGroup(s, unplaced); atomic && g != nil {
			a.scaleUp(ctx, s, g, count)
			s.schedule(unplaced)
			return a.setCondition(ctx, r, v1.Provisioned, true,
				"CapacityIsProvisioned", "Capacity is found in the cluster")
		}
		return a.setCondition(ctx, r, v1.Provisioned, false,
			"CapacityIsNotFound", "Capacity is not found, CA will try to find it later.")
	}
	return nil
}

// due reports whether to process a request now.
func (a *Autoscaler) due(r *v1.ProvisioningRequest) bool {
	c := meta.FindStatusCondition(r.Status.Conditions, v1.Provisioned)
	switch {
	case isFinal(r):
		return false
	case c == nil:
		return true
	case c.Status != metav1.ConditionFalse:
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	pause := max(a.options.Retry, a.retry[string(r.UID)])
	if time.Since(c.LastTransitionTime.Time) < pause {
		return false
	}
	a.retry[string(r.UID)] = min(2*pause, maxRetryFactor*a.options.Retry)
	return true
}

// podsOf returns the pods that a request describes.
func (a *Autoscaler) podsOf(ctx context.Context, r *v1.ProvisioningRequest) ([]*corev1.Pod, error) {
	var pods []*corev1.Pod
	for _, set := range r.Spec.PodSets {
		template := &corev1.PodTemplate{}
		err := a.client.Get(ctx, client.ObjectKey{Namespace: r.Namespace, Name: set.PodTemplateRef.Name}, template)
		if err != nil {
			return nil, fmt.Errorf("read pod template %s: %w", set.PodTemplateRef.Name, err)
		}
		for k := range set.Count {
			pods = append(pods, &corev1.Pod{Spec: *template.Template.Spec.DeepCopy(), ObjectMeta: metav1.ObjectMeta{
				Namespace: r.Namespace, Name: fmt.Sprintf("%s-%d", template.Name, k),
				Labels: template.Template.Labels}})
		}
	}
	return pods, nil
}

// setCondition writes a condition. It ignores requests that were deleted.
func (a *Autoscaler) setCondition(
	ctx context.Context, r *v1.ProvisioningRequest, kind string, is bool, reason, message string,
) error {
	status := metav1.ConditionFalse
	if is {
		status = metav1.ConditionTrue
	}
	condition := metav1.Condition{
		Type:               kind,
		Status:             status,
		Reason:             reason,
		Message:            message,
		ObservedGeneration: r.Generation,
		LastTransitionTime: metav1.Now(),
	}
	meta.RemoveStatusCondition(&r.Status.Conditions, kind) // updates the transition time even if the status is the same
	r.Status.Conditions = append(r.Status.Conditions, condition)
	a.log.Info("Setting a condition", "request", r.Namespace+"/"+r.Name,
		"condition", kind, "status", status, "reason", reason)
	if err := a.client.Status().Update(ctx, r); err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("write condition %s of ProvisioningRequest %s/%s: %w", kind, r.Namespace, r.Name, err)
	}
	return nil
}
