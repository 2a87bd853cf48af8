package deploy_test

import (
	"slices"
	"testing"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
)

// KAI Scheduler accepts any queue and priority class, and tolerates GPU pods from other schedulers. Unless
// policies.enforce is set, a cluster that moves to capmgr must keep accepting all of these, and also the pods of a
// KubeRay operator in another namespace.
func TestPoliciesForTeamsOnlyWarn(t *testing.T) {
	for _, name := range []string{"capmgr-queues", "capmgr-gpu-pods"} {
		actions := object[admissionregistrationv1.ValidatingAdmissionPolicyBinding](t,
			"ValidatingAdmissionPolicyBinding", name).Spec.ValidationActions
		if slices.Contains(actions, admissionregistrationv1.Deny) ||
			!slices.Contains(actions, admissionregistrationv1.Warn) {
			t.Errorf("%s has the actions %v, want Warn and not Deny", name, actions)
		}
	}
}
