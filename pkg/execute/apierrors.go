package execute

import (
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/util/guard"
)

// isDefinite reports whether the API server answered that a write was not made. After a lost connection, a timeout or
// an internal error, the write may have been made.
func isDefinite(err error) bool {
	switch apierrors.ReasonForError(err) {
	case metav1.StatusReasonNotFound, metav1.StatusReasonConflict,
		metav1.StatusReasonForbidden, metav1.StatusReasonInvalid,
		metav1.StatusReasonBadRequest, metav1.StatusReasonUnauthorized, metav1.StatusReasonTooManyRequests:
		return true
	default:
		return false
	}
}

// isRejected reports whether the API server rejected the content of a request, as an admission policy does. The same
// request would be rejected again.
func isRejected(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err)
}

// wouldFailAgain reports whether repeating a step at once is pointless, because its input has caused the error.
func wouldFailAgain(err error) bool { return isRejected(err) || errors.Is(err, guard.ErrPanic) }

// staleError means that an object has changed since the plan was made.
type staleError string

// Error returns the difference.
func (s staleError) Error() string { return string(s) }

func stalef(format string, args ...any) error { return staleError(fmt.Sprintf(format, args...)) }

// isStale reports whether an object has changed since the plan was made, or since it was read: the test of a
// JSON patch fails with Invalid.
func isStale(err error) bool {
	var s staleError
	return errors.As(err, &s) || apierrors.IsInvalid(err) || apierrors.IsConflict(err) || apierrors.IsNotFound(err)
}

// messageOf returns what the API server said, for the status of a workload.
func messageOf(err error) string {
	const maxLength = 300
	text := err.Error()
	if status := apierrors.APIStatus(nil); errors.As(err, &status) {
		text = status.Status().Message
	}
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > maxLength {
		text = strings.ToValidUTF8(text[:maxLength], "") + "…"
	}
	return text
}
