package e2e

import (
	"context"
	"fmt"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestRayTokens checks that capmgr can get the tokens that KubeRay creates for the RayClusters in its queues, and no
// other data from any Secret.
func TestRayTokens(t *testing.T) {
	requireKubernetes(t, 36, "MutatingAdmissionPolicies of version v1")
	s := sharedRayEnv(t, "tokens")
	withToken := func(name, queue string, change func(*rayv1.RayCluster)) *rayv1.RayCluster {
		rc := cpuRayCluster("tokens", name, queue, 0, 0, 1)
		rc.Spec.AuthOptions = &rayv1.AuthOptions{Mode: rayv1.AuthModeToken}
		change(rc)
		s.create(t, rc)
		return rc
	}
	// KubeRay uses a Secret that already has the name.
	s.create(t, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "tokens", Name: "database", Labels: map[string]string{ray.ClusterLabel: "database"},
		},
		StringData: map[string]string{"auth_token": "password"},
	})

	own := withToken("own", "open", func(*rayv1.RayCluster) {})
	namesake := withToken("database", "open", func(*rayv1.RayCluster) {})
	foreign := withToken("foreign", "", func(rc *rayv1.RayCluster) {
		rc.Labels = nil
		rc.Spec.HeadGroupSpec.Template.Spec.SchedulerName = "other"
		rc.Spec.WorkerGroupSpecs[0].Template.Spec.SchedulerName = "other"
	})
	for _, name := range []string{"own", "database"} {
		s.waitForReady(t, "tokens", name, time.Minute)
	}

	account, err := s.ServiceAccountKubeconfig(t.Context(), "capmgr-system", "capmgr")
	if err != nil {
		t.Fatal(err)
	}
	config, err := clientcmd.BuildConfigFromFlags("", account)
	if err != nil {
		t.Fatal(err)
	}
	capmgr, err := client.New(config, client.Options{Scheme: s.Client.Scheme(), Mapper: s.Client.RESTMapper()})
	if err != nil {
		t.Fatal(err)
	}
	read := func(ctx context.Context, by client.Client, rc *rayv1.RayCluster) (string, error) {
		return execute.RayToken(ctx, by, ray.Head{
			UID: string(rc.UID), Namespace: rc.Namespace, Name: rc.Name,
		})
	}
	tokenOf := func(name string) string {
		secret, err := s.Kube.CoreV1().Secrets("tokens").Get(t.Context(), name, metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return string(secret.Data["auth_token"])
	}
	eventually(t, time.Minute, "capmgr to get the token", func(ctx context.Context) (bool, string, error) {
		token, err := read(ctx, capmgr, own)
		return err == nil && token == tokenOf("own"), fmt.Sprint(err), nil
	})
	if stored := s.getRayCluster(t, "tokens", "own"); stored.Annotations[v1alpha1.RayTokenAnnotation] != "" {
		t.Error("the token is stored in the RayCluster")
	}
	if tokenOf("foreign") == "" {
		t.Fatal("KubeRay has made no token for the RayCluster of another scheduler")
	}
	for what, request := range map[string]struct {
		by client.Client
		rc *rayv1.RayCluster
	}{
		"a Secret that KubeRay has not made":                  {capmgr, namesake},
		"the token of a RayCluster that is not in its queues": {capmgr, foreign},
		"a token for another user":                            {s.Client, own},
	} {
		if token, err := read(t.Context(), request.by, request.rc); err == nil {
			t.Errorf("the API server returns %s: %q", what, token)
		}
	}

	for _, verb := range []string{"get", "list", "watch", "create", "update", "patch", "delete"} {
		review := &authorizationv1.SubjectAccessReview{
			Spec: authorizationv1.SubjectAccessReviewSpec{User: stack.ServiceAccount,
				Groups: []string{
					"system:serviceaccounts", "system:serviceaccounts:capmgr-system", "system:authenticated",
				},
				ResourceAttributes: &authorizationv1.ResourceAttributes{
					Namespace: "tokens", Verb: verb, Resource: "secrets", Name: "own",
				}},
		}
		if err := s.Client.Create(t.Context(), review); err != nil {
			t.Fatal(err)
		}
		if review.Status.Allowed {
			t.Errorf("capmgr may %s Secrets", verb)
		}
	}
}
