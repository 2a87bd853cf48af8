package e2e

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// bindingPolicy refuses to bind the head of the RayCluster "refused".
const bindingPolicy = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: refuse-binding}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/binding]}]
  validations: [{expression: "!object.metadata.name.startsWith('refused-head-')", messageExpression: "'not ' + object.metadata.name"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: refuse-binding}
spec: {policyName: refuse-binding, validationActions: [Deny]}
`

// TestRefusedBinding has a policy that refuses one pod of a gang. The other pod is bound and evicted only in the first attempt, even though
// the next attempt has other pods. The gang starts when the policy is gone.
func TestRefusedBinding(t *testing.T) {
	const namespace = "refused"
	s := sharedEnv(t, namespace)
	policy := func(verb string) {
		if out, err := s.Kubectl(t.Context(), strings.NewReader(bindingPolicy), verb, "-f", "-"); err != nil {
			t.Fatalf("%s the policy: %v: %s", verb, err, out)
		}
	}
	policy("create")
	eventually(t, 30*time.Second, "the policy to take effect", func(ctx context.Context) (bool, string, error) {
		meta := objectMeta(namespace, "refused-head-probe")
		binding := &corev1.Binding{ObjectMeta: meta, Target: corev1.ObjectReference{Name: "none"}}
		answer := fmt.Sprint(s.Client.SubResource("binding").Create(ctx, &corev1.Pod{ObjectMeta: meta}, binding))
		return strings.Contains(answer, "not refused-head-probe"), answer, nil
	})

	s.create(t, gpuRayCluster(namespace, "refused", "basic", 1, func(worker *corev1.PodSpec) {
		*worker = container("ray-worker", "10m", "64Mi", "").Spec
	}))
	first := s.waitForRefusedHead(t, namespace, "")
	s.remove(t, &corev1.Pod{ObjectMeta: objectMeta(namespace, first)})
	s.waitForRefusedHead(t, namespace, first)
	if bound := s.recorder.Bound(namespace, "refused"); len(bound) > 1 {
		t.Fatalf("workers were bound in more than one attempt: %v", bound)
	}
	policy("delete")
	s.waitForReady(t, namespace, "refused", 2*time.Minute)
}

var refusedHead = regexp.MustCompile(`not (refused-head-[a-z0-9]+)`)

// waitForRefusedHead waits until the status quotes the refusal of a head other than the given one, and returns the name of that pod.
func (s *testEnv) waitForRefusedHead(t *testing.T, namespace, except string) (name string) {
	t.Helper()
	eventually(t, time.Minute, "the status to quote the policy", func(ctx context.Context) (bool, string, error) {
		cluster, err := s.rayCluster(ctx, namespace, "refused")
		if err != nil {
			return false, "", err
		}
		status := cluster.Annotations[v1alpha1.StatusAnnotation]
		if match := refusedHead.FindStringSubmatch(status); match != nil && match[1] != except {
			name = match[1]
		}
		return name != "", status, nil
	})
	return name
}
