package external

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// ProvisioningRequestKind is the kind that the API server must serve for this provider. The requests are unstructured objects
// here, because the package with their Go types imports Ginkgo and Gomega. The tests use these types.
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

// These annotations mark the pods that use the capacity of a ProvisioningRequest.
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
	// The conversion cannot fail, because the API server has validated the conditions.
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(request.Object, &typed)
	return typed.Status.Conditions
}
