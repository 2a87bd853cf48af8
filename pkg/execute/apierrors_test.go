package execute

import (
	"fmt"
	"net/http"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// The API server answers all three of these errors with 422 Invalid, but only a failed test goes away by itself.
func TestOnlyAFailedTestIsStale(t *testing.T) {
	failedTest := apierrors.NewGenericServerResponse(http.StatusUnprocessableEntity, "", schema.GroupResource{}, "", "test failed", 0, false)
	invalid := apierrors.NewInvalid(schema.GroupKind{Kind: "RayJob"}, "train", field.ErrorList{field.Forbidden(field.NewPath("spec"), "")})
	denied := &apierrors.StatusError{ErrStatus: metav1.Status{
		Code: http.StatusUnprocessableEntity, Reason: metav1.StatusReasonInvalid, Message: "ValidatingAdmissionPolicy 'freeze' denied request",
		Details: &metav1.StatusDetails{Name: "train", Causes: []metav1.StatusCause{{Message: "no changes during the freeze"}}},
	}}
	for err, want := range map[error]bool{failedTest: true, invalid: false, denied: false} {
		if got := isStale(fmt.Errorf("patch: %w", err)); got != want {
			t.Errorf("%v: got stale %t, want %t", err, got, want)
		}
	}
}
