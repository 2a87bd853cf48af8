package e2e

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// teamsEnv is a cluster that the teams blue and red share. The workloads of blue are called vision-*, and those of red
// acme-*.
type teamsEnv struct {
	*testEnv
	ui string // address of the manager
}

// hostileGroup is a name of a worker group that the API server accepts.
const hostileGroup = "gpu$(touch${IFS}copied)"

func newTeamsEnv(t *testing.T) *teamsEnv {
	t.Helper()
	s := newEnvFrom(t, "testdata/rights", stack.Options{})
	if err := s.Apply(t.Context(), "testdata/rights/roles.yaml"); err != nil {
		t.Fatal(err)
	}
	if err := s.EnforcePolicies(t.Context()); err != nil {
		t.Fatal(err)
	}
	manager, err := s.LaunchManager(t.Context(), stack.ManagerProcess)
	if err != nil {
		t.Fatal(err)
	}
	if err := manager.AwaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, namespace := range []string{"blue", "red", "users"} {
		s.create(t, &corev1.Namespace{ObjectMeta: objectMeta("", namespace)})
	}
	s.create(t, gpuRayCluster("red", "acme-takeover", "red-q", 3))
	s.create(t, gpuRayCluster("red", "acme-layoffs", "red-q", 5))
	s.create(t, gpuRayCluster("blue", "vision-train", "blue-q", 1))
	s.waitForReady(t, "red", "acme-takeover", time.Minute)
	s.waitForReady(t, "blue", "vision-train", time.Minute)

	s.create(t, newPod("blue", "vision-victim", "common", "2"))
	s.waitForBound(t, "blue", "vision-victim")
	s.create(t, podWithClass("red", "acme-urgent", "common", v1alpha1.PriorityClassBuildPreemptible))
	s.waitForBound(t, "red", "acme-urgent")
	s.create(t, newPod("red", "acme-spare", "common", "1"))
	s.waitForBound(t, "red", "acme-spare")

	s.create(t, gpuRayCluster("blue", "vision-picky", "blue-q", 1, func(worker *corev1.PodSpec) {
		worker.NodeSelector[isolation] = "nothing"
	}))
	s.create(t, gpuRayCluster("blue", "vision-sweep", "blue-q", 4))
	hostile := gpuRayCluster("blue", "vision-help", "blue-q", 4)
	hostile.Spec.WorkerGroupSpecs[0].GroupName = hostileGroup
	s.create(t, hostile)
	s.waitForReason(t, "blue", "vision-picky", time.Minute, plan.NoMatchingNodeGroup)
	s.waitForReason(t, "blue", "vision-sweep", time.Minute, plan.WaitingForQuota)
	return &teamsEnv{s, manager.UI}
}

func podWithClass(namespace, name, queue, class string) *corev1.Pod {
	p := newPod(namespace, name, queue, "1")
	p.APIVersion, p.Kind, p.Spec.PriorityClassName = "v1", "Pod", class
	return p
}

// teamUser is a ServiceAccount with a token.
type teamUser struct {
	env        *teamsEnv
	kubeconfig string
	api        client.Client
	browser    *http.Client
}

// newUser returns a user with ClusterRoles. "blue/edit" is one that is bound in a namespace.
func (s *teamsEnv) newUser(t *testing.T, name string, roles ...string) *teamUser {
	t.Helper()
	s.create(t, &corev1.ServiceAccount{ObjectMeta: objectMeta("users", name)})
	subjects := []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: "users", Name: name}}
	for _, role := range roles {
		ref := rbacv1.RoleRef{Kind: "ClusterRole", Name: role}
		if namespace, bound, found := strings.Cut(role, "/"); found {
			ref.Name = bound
			s.create(t, &rbacv1.RoleBinding{ObjectMeta: objectMeta(namespace, name), Subjects: subjects, RoleRef: ref})
			continue
		}
		s.create(t, &rbacv1.ClusterRoleBinding{ObjectMeta: objectMeta("", name), Subjects: subjects, RoleRef: ref})
	}
	path, err := s.ServiceAccountKubeconfig(t.Context(), "users", name)
	if err != nil {
		t.Fatal(err)
	}
	config, err := clientcmd.BuildConfigFromFlags("", path)
	if err != nil {
		t.Fatal(err)
	}
	config.QPS = -1
	api, err := client.New(config, client.Options{Scheme: s.Client.Scheme(), Mapper: s.Client.RESTMapper()})
	if err != nil {
		t.Fatal(err)
	}
	return &teamUser{s, path, api, browserWith(t, config.BearerToken)}
}

// browserWith returns a client for the manager, which has a certificate of its own.
func browserWith(t *testing.T, token string) *http.Client {
	t.Helper()
	c, err := rest.HTTPClientFor(&rest.Config{
		BearerToken: token, TLSClientConfig: rest.TLSClientConfig{Insecure: true},
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// lists reports whether the API server lets the user list objects.
func (u *teamUser) lists(t *testing.T, list client.ObjectList, namespace string) bool {
	t.Helper()
	err := u.api.List(t.Context(), list, client.InNamespace(namespace))
	if err != nil && !apierrors.IsForbidden(err) {
		t.Fatal(err)
	}
	return err == nil
}

// request returns the manager's response. For an event stream, it returns the first version of the page.
func (u *teamUser) request(ctx context.Context, method, path string) (status int, body string, err error) {
	r, err := http.NewRequestWithContext(ctx, method, "https://"+u.env.ui+path, http.NoBody)
	if err != nil {
		return 0, "", err
	}
	response, err := u.browser.Do(r)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	buffer := make([]byte, 64<<10)
	for err == nil && !strings.Contains(body, `"id":"live"`) {
		var n int
		n, err = response.Body.Read(buffer)
		body += string(buffer[:n])
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return response.StatusCode, body, err
}

func (u *teamUser) get(t *testing.T, path string) (status int, body string) {
	t.Helper()
	status, body, err := u.request(t.Context(), http.MethodGet, path)
	if err != nil {
		t.Fatal(err)
	}
	return status, body
}

// capmgr runs a command as the user, and returns all that it prints.
func (u *teamUser) capmgr(t *testing.T, args ...string) (printed string, status int) {
	t.Helper()
	out, errOut, status, err := u.env.Capmgr(t.Context(), append(args, "--kubeconfig="+u.kubeconfig)...)
	if err != nil {
		t.Fatal(err)
	}
	return out + errOut, status
}
