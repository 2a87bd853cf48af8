package external

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// ProvisioningRequestKind is the kind that the API server must have for ProvisioningRequests. They are unstructured
// objects here, because the package of their Go types imports Ginkgo and Gomega. The tests use those types.
var ProvisioningRequestKind = schema.GroupVersionKind{
	Group:   "autoscaling.x-k8s.io",
	Version: "v1",
	Kind:    "ProvisioningRequest",
}

// Conditions of a ProvisioningRequest.
const (
	conditionAccepted        = "Accepted"
	conditionProvisioned     = "Provisioned"
	conditionFailed          = "Failed"
	conditionCapacityRevoked = "CapacityRevoked"
	conditionBookingExpired  = "BookingExpired"
)

// Annotations of the pods that use the capacity of a ProvisioningRequest.
const (
	consumeAnnotation = "autoscaling.x-k8s.io/consume-provisioning-request"
	classAnnotation   = "autoscaling.x-k8s.io/provisioning-class-name"
)

// newRequest returns a ProvisioningRequest that has only metadata.
func newRequest(meta metav1.ObjectMeta) *unstructured.Unstructured {
	request := &unstructured.Unstructured{}
	request.SetGroupVersionKind(ProvisioningRequestKind)
	request.SetNamespace(meta.Namespace)
	request.SetName(meta.Name)
	request.SetLabels(meta.Labels)
	request.SetOwnerReferences(meta.OwnerReferences)
	return request
}

func conditionsOf(request *unstructured.Unstructured) []metav1.Condition {
	var typed struct {
		Status struct {
			Conditions []metav1.Condition `json:"conditions"`
		} `json:"status"`
	}
	// the API server has validated them
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(request.Object, &typed)
	return typed.Status.Conditions
}
