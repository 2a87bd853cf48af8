package karpenter

import (
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/util/clock"
)

// whyRefused returns Karpenter's own words for why some NodeClaims of a launch have no instance, and one of the errors of
// package cloud.
//
// If there is no capacity, Karpenter deletes the NodeClaim and leaves only an event. After any other error, it keeps the
// NodeClaim and sets a condition.
func (l launch) whyRefused(ctx context.Context, claims []nodeClaim) (detail string, reason error) {
	for _, c := range claims {
		if failed := c.launchError(); failed != nil {
			detail = failed.Reason + ": " + failed.Message
			return detail, classify(detail, cloud.ErrRejected)
		}
	}
	launched := slices.DeleteFunc(slices.Clone(claims), func(c nodeClaim) bool { return !c.isLaunched() })
	for _, c := range claims {
		if isWaiting(&c) {
			return "Karpenter has not launched NodeClaim " + c.Name + " within " + answerTimeout.String() + "; check that it runs",
				cloud.ErrThrottled
		}
	}
	name := l.namesExcept(launched)[0]
	if detail = l.capacityEvent(ctx); detail == "" {
		clock.Sleep(ctx, pollInterval) // Karpenter writes its events in the background.
		detail = l.capacityEvent(ctx)
	}
	if detail == "" {
		detail = "Karpenter has deleted NodeClaim " + name + " without launching it; its log has the reason"
	}
	if _, fromEC2, found := strings.Cut(detail, "with fleet error(s), "); found { // Karpenter's own words call every error a shortage.
		detail, _, _ = strings.Cut(fromEC2, " (aws-error-code=")
	}
	return detail, classify(detail, cloud.ErrInsufficientCapacity)
}

// launchError returns the condition with the error of Karpenter's last attempt to launch a NodeClaim, or nil if there is none.
func (c *nodeClaim) launchError() *metav1.Condition {
	launched := meta.FindStatusCondition(c.Status.Conditions, conditionLaunched)
	if c.isLaunched() || launched == nil || launched.Status == metav1.ConditionTrue || launched.Reason == "AwaitingReconciliation" {
		return nil
	}
	return launched
}

// capacityEvent returns the message of an event by which Karpenter has refused a NodeClaim of the launch. It returns "" if there is
// none, or if events cannot be read. Only the NodeClaims that have reached EC2 name the cause, and the others are refused from memory.
func (l launch) capacityEvent(ctx context.Context) (message string) {
	events := &corev1.EventList{}
	err := l.client.List(ctx, events, client.InNamespace(metav1.NamespaceDefault), client.MatchingFields{"reason": "InsufficientCapacityError"})
	if err != nil {
		return ""
	}
	for _, e := range events.Items {
		lacksCause := message == "" || strings.Contains(message, rememberedRefusal)
		if lacksCause && strings.HasPrefix(e.InvolvedObject.Name, l.prefix) {
			message = e.Message
		}
	}
	return message
}

// rememberedRefusal is what Karpenter's AWS provider says if it has not asked EC2.
const rememberedRefusal = "all requested instance types were unavailable"

// IsRememberedRefusal reports whether Karpenter has refused a launch without asking EC2. It then calls any earlier failure a shortage.
func IsRememberedRefusal(err error) bool { return strings.Contains(err.Error(), rememberedRefusal) }

// knownErrors lists, in lower case, the EC2 error codes and the reasons that Karpenter's AWS provider reports.
var knownErrors = []struct {
	text   string
	reason error
}{
	{"vcpulimitexceeded", cloud.ErrQuota},
	{"maxspotinstancecountexceeded", cloud.ErrQuota},
	{"spotquotaexceeded", cloud.ErrQuota},
	{"maxfleetcountexceeded", cloud.ErrQuota},
	{"fleetquotaexceeded", cloud.ErrQuota},
	{"insufficientfreeaddressesinsubnet", cloud.ErrSubnetFull},
	{"servicelinkedrolecreationnotpermitted", cloud.ErrNoSpotRole},
	{"spotslrcreationfailed", cloud.ErrNoSpotRole},
	{"requestlimitexceeded", cloud.ErrThrottled},
	{"internalerror", cloud.ErrThrottled},
	{"nodeclassreadinessunknown", cloud.ErrThrottled},
}

// classify finds the actual cause in a message from Karpenter. The text has to be examined, because Karpenter also
// reports an exceeded quota and faults of the account as insufficient capacity.
func classify(message string, otherwise error) error {
	for _, known := range knownErrors {
		if strings.Contains(strings.ToLower(message), known.text) {
			return known.reason
		}
	}
	return otherwise
}
