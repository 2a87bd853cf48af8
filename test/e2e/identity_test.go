package e2e

import (
	"testing"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestServiceAccount checks that a gang runs with the permissions of capmgr's service account, and that it lacks
// dangerous ones. After all tests, checkPermissions compares the roles with the audit logs.
func TestServiceAccount(t *testing.T) {
	s := sharedEnv(t, "basic")
	s.create(t, gpuRayCluster("basic", "train", "basic", 2))
	s.waitForReady(t, "basic", "train", time.Minute)
	s.remove(t, gpuRayCluster("basic", "train", "basic", 2))
	s.waitForEmptyGroup(t, "basic", time.Minute)

	for _, r := range []struct {
		verb, group, resource, subresource, namespace string
		allowed                                       bool
	}{
		{"create", "", "pods", "binding", "basic", true}, // checks that the user exists
		{"create", "", "pods", "", "basic", false},
		{"update", "", "pods", "", "basic", false},
		{"get", "", "secrets", "", "basic", false},
		{"list", "", "secrets", "", "kube-system", false},
		{"list", "", "configmaps", "", "basic", false},
		{"delete", "", "nodes", "", "", false},
		{"create", "", "nodes", "", "", false},
		{"create", "ray.io", "rayclusters", "", "basic", false},
		{"update", "ray.io", "rayclusters", "", "basic", false},
		{"delete", "ray.io", "rayclusters", "", "basic", false},
		{"update", "scheduling.run.ai", "queues", "", "", false},
		{"delete", "coordination.k8s.io", "leases", "", "kube-node-lease", false},
		{"update", "coordination.k8s.io", "leases", "", "kube-node-lease", false},
		{"create", "", "serviceaccounts", "token", "capmgr-system", false},
		{"escalate", "rbac.authorization.k8s.io", "clusterroles", "", "", false},
		{"impersonate", "", "users", "", "", false},
	} {
		review, err := s.Kube.AuthorizationV1().SubjectAccessReviews().Create(t.Context(),
			&authorizationv1.SubjectAccessReview{
				Spec: authorizationv1.SubjectAccessReviewSpec{
					User: stack.ServiceAccount,
					Groups: []string{
						"system:serviceaccounts", "system:serviceaccounts:capmgr-system", "system:authenticated",
					},
					ResourceAttributes: &authorizationv1.ResourceAttributes{
						Verb: r.verb, Group: r.group, Resource: r.resource,
						Subresource: r.subresource, Namespace: r.namespace},
				},
			}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if review.Status.Allowed != r.allowed {
			t.Errorf("%s %s/%s %s in %q: allowed is %v, want %v",
				r.verb, r.group, r.resource, r.subresource, r.namespace, review.Status.Allowed, r.allowed)
		}
	}
}
