package cli

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/model/message"
)

// statusDelay is how long a new object may lack pods or a status although nothing is wrong.
const statusDelay = 30 * time.Second

const notResponsible = "capmgr is not running, or another scheduler is responsible"

// isNew reports whether an object was created seconds ago. The user's clock may be slightly behind the API server's.
func isNew(o metav1.Object) bool {
	return time.Since(o.GetCreationTimestamp().Time).Abs() < statusDelay
}

const tryAgain = "try again in a moment. If nothing changes, " + notResponsible

func errTooNew(what string) error {
	return fmt.Errorf("%s has no scheduling status yet, and was created only seconds ago: %s", what, tryAgain)
}

// errNoStatus returns the error for an object without a status. causes applies only if the object has had enough time to get one.
func errNoStatus(what string, o metav1.Object, causes string) error {
	if isNew(o) {
		return errTooNew(what)
	}
	return fmt.Errorf("%s has no scheduling status: %s", what, causes)
}

// errPodsWithoutStatus returns the error for a workload in which some pods have no status. summary describes its other pods.
func errPodsWithoutStatus(what string, summary message.Text, pods []*corev1.Pod) error {
	if slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return onPod(p, "").Reason == "" && !isNew(p) }) {
		return fmt.Errorf("%s: %s, and the others have no scheduling status: %s", what, summary, notResponsible)
	}
	return fmt.Errorf("%s: %s, and the others were created only seconds ago: %s", what, summary, tryAgain)
}
