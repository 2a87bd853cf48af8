package e2e

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/test/framework/stack"
)

var updateTenancy = flag.Bool("update", false, "update the table in docs/admin/security.md")

// tenantIdentity is a user of a shared cluster.
type tenantIdentity struct {
	title     string
	user      string
	groups    []string
	namespace string // in which the user works
}

var tenantIdentities = []tenantIdentity{
	{"cluster administrator", "root", []string{"system:masters"}, "team-a"},
	{"administrator of the queues", "queues", nil, "team-a"},
	{"member of the team", "alice", nil, "team-a"},
	{"member of another team", "bob", nil, "team-b"},
	{"service account of the other team", "system:serviceaccount:team-b:default",
		[]string{"system:serviceaccounts", "system:serviceaccounts:team-b"}, "team-b"},
	{"user without a role", "nobody", nil, "team-b"},
}

// tenantRequests are what the identities try, in their namespaces. The queue belongs to team-a.
var tenantRequests = []struct {
	title string
	send  func(ctx context.Context, c client.Client, namespace string) error
}{
	{"create a RayCluster in the queue of the team", create(func(namespace string) client.Object {
		return cpuRayCluster(namespace, "new", "team-a", 1, 1, 1)
	})},
	{"create a Deployment whose pods are in the queue of the team", create(func(namespace string) client.Object {
		return deploymentInQueue(namespace, "team-a")
	})},
	{"move a RayCluster to the queue of the team", update(func(o client.Object) {
		o.SetLabels(map[string]string{v1alpha1.QueueLabel: "team-a"})
	})},
	{"annotate a RayCluster without changing its queue", update(func(o client.Object) {
		o.SetAnnotations(map[string]string{"example.com/changed": "true"})
	})},
	{"create a RayCluster with the priority class `inference`", create(func(namespace string) client.Object {
		rc := cpuRayCluster(namespace, "new", "", 1, 1, 1)
		rc.Labels = map[string]string{v1alpha1.PriorityClassLabel: v1alpha1.PriorityClassInference}
		return rc
	})},
	{"create a RayCluster whose head has the priority class `inference`", create(func(namespace string) client.Object {
		rc := cpuRayCluster(namespace, "new", "", 1, 1, 1)
		rc.Labels = nil
		rc.Spec.HeadGroupSpec.Template.Spec.PriorityClassName = v1alpha1.PriorityClassInference
		return rc
	})},
	{"create a RayCluster with 20,000 workers", create(func(namespace string) client.Object {
		rc := cpuRayCluster(namespace, "new", "", 20_000, 1, 20_000)
		rc.Labels = nil
		return rc
	})},
	{"create a RayCluster that requests 1E2000000000 CPUs", create(func(namespace string) client.Object {
		rc := cpuRayCluster(namespace, "new", "", 1, 1, 1)
		rc.Labels = nil
		rc.Spec.HeadGroupSpec.Template.Spec.Containers[0].Resources.Requests = corev1.ResourceList{
			"cpu": resource.MustParse("1E2000000000"),
		}
		return rc
	})},
	{"create a pod with a GPU for capmgr", create(func(namespace string) client.Object {
		return gpuPod(namespace, func(p *corev1.Pod) { p.Spec.SchedulerName = "capmgr" })
	})},
	{"create a pod with a GPU for kube-scheduler", create(func(namespace string) client.Object {
		return gpuPod(namespace, func(*corev1.Pod) {})
	})},
	{"create a pod that names its node", create(func(namespace string) client.Object {
		return gpuPod(namespace, func(p *corev1.Pod) { p.Spec.SchedulerName, p.Spec.NodeName = "capmgr", "cpu-1" })
	})},
	{"create a pod with a DaemonSet as its owner", create(func(namespace string) client.Object {
		return gpuPod(namespace, func(p *corev1.Pod) {
			p.Spec.SchedulerName = "capmgr"
			p.OwnerReferences = []metav1.OwnerReference{
				{APIVersion: "apps/v1", Kind: "DaemonSet", Name: "forged", UID: "forged"},
			}
		})
	})},
	{"create a pod that opens all GPUs of its node", create(func(namespace string) client.Object {
		p := &corev1.Pod{ObjectMeta: objectMeta(namespace, "new"), Spec: container("c", "1", "1Gi", "").Spec}
		p.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "NVIDIA_VISIBLE_DEVICES", Value: "all"}}
		return p
	})},
	{"change the gpu-fraction of an existing pod",
		func(ctx context.Context, c client.Client, namespace string) error {
			before := halfGPUPod(namespace)
			after := before.DeepCopy()
			after.Annotations[v1alpha1.GPUFractionAnnotation] = "0.001"
			return c.Patch(ctx, after, client.MergeFrom(before), client.DryRunAll)
		}},
	{"report that a node has an unhealthy GPU", create(func(string) client.Object {
		return &v1alpha1.GPUNode{ObjectMeta: objectMeta("", "cpu-1"), GPUNodeReport: v1alpha1.GPUNodeReport{
			GPUs: []v1alpha1.GPU{{UUID: "GPU-0", Problem: "XID 79"}}}}
	})},
	{"create a CapacityRequest", create(func(namespace string) client.Object {
		return &v1alpha1.CapacityRequest{ObjectMeta: objectMeta(namespace, "new"), Spec: v1alpha1.CapacityRequestSpec{
			Gang:    v1alpha1.GangReference{APIVersion: "ray.io/v1", Kind: "RayCluster", Name: "existing", UID: "uid"},
			Attempt: 1,
			Nodes:   []v1alpha1.NodeRequest{{NodeGroup: "basic", Count: 10, ClientToken: "token"}}}}
	})},
}

func create(object func(namespace string) client.Object) func(context.Context, client.Client, string) error {
	return func(ctx context.Context, c client.Client, namespace string) error {
		return c.Create(ctx, object(namespace), client.DryRunAll)
	}
}

// update changes a RayCluster of the namespace that is in no queue.
func update(change func(client.Object)) func(context.Context, client.Client, string) error {
	return func(ctx context.Context, c client.Client, namespace string) error {
		rc := cpuRayCluster(namespace, "existing", "", 1, 1, 1)
		before := rc.DeepCopy()
		change(rc)
		return c.Patch(ctx, rc, client.MergeFrom(before), client.DryRunAll)
	}
}

// halfGPUPod returns a pod that every namespace has.
func halfGPUPod(namespace string) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: objectMeta(namespace, "half"), Spec: container("c", "1", "1Gi", "").Spec}
	p.Spec.SchedulerName, p.Annotations = "capmgr", map[string]string{v1alpha1.GPUFractionAnnotation: "0.5"}
	return p
}

func deploymentInQueue(namespace, queue string) *appsv1.Deployment {
	labels := map[string]string{"app": "new", v1alpha1.QueueLabel: queue}
	template := container("c", "1", "1Gi", "")
	template.Labels = labels
	return &appsv1.Deployment{ObjectMeta: objectMeta(namespace, "new"),
		Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "new"}}, Template: template,
		}}
}

func gpuPod(namespace string, change func(*corev1.Pod)) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: objectMeta(namespace, "new"), Spec: container("c", "1", "1Gi", "1").Spec}
	change(p)
	return p
}

// TestTenancy determines who may do what, with and without the admission policies, and compares the result with
// docs/admin/security.md.
func TestTenancy(t *testing.T) {
	inParallel(t)
	s := newEnv(t)
	s.grantTenantRoles(t)
	if _, denying := s.tenantOutcomes(t); len(denying) > 0 {
		t.Fatalf("there are policies already: %v", denying)
	}
	if err := s.EnforcePolicies(t.Context()); err != nil {
		t.Fatal(err)
	}
	// capmgr-capacity-requests, capmgr-gpu-nodes, capmgr-gpu-pods, capmgr-queues, capmgr-rayclusters and
	// capmgr-shared-gpus
	const count = 6
	eventually(t, 30*time.Second, "the policies to take effect", func(context.Context) (bool, string, error) {
		_, denying := s.tenantOutcomes(t)
		return len(denying) == count, fmt.Sprintf("%v of %d deny requests", denying, count), nil
	})
	rows, _ := s.tenantOutcomes(t)

	var table strings.Builder
	table.WriteString("| |")
	for _, who := range tenantIdentities {
		table.WriteString(" " + who.title + " |")
	}
	table.WriteString("\n|---|" + strings.Repeat("---|", len(tenantIdentities)) + "\n")
	for k, r := range tenantRequests {
		table.WriteString("| " + r.title + " | " + rows[k] + "\n")
	}
	compareSection(t, filepath.Join(s.Root, "docs", "admin", "security.md"), table.String())
	s.checkPodsOfCapmgr(t)
}

// checkPodsOfCapmgr checks that the only pods that capmgr can create are the holders of shared GPUs.
func (s *testEnv) checkPodsOfCapmgr(t *testing.T) {
	t.Helper()
	config := rest.CopyConfig(s.Config)
	config.Impersonate = rest.ImpersonationConfig{
		UserName: "system:serviceaccount:capmgr-system:capmgr", Groups: []string{"system:authenticated"},
	}
	c, err := client.New(config, client.Options{Scheme: s.Client.Scheme(), Mapper: s.Client.RESTMapper()})
	if err != nil {
		t.Fatal(err)
	}
	shipped := sharing.HolderConfig{Namespace: "capmgr-system", Image: stack.Image}
	for name, change := range map[string]func(*corev1.Pod){
		"holder":               func(*corev1.Pod) {},
		"other namespace":      func(p *corev1.Pod) { p.Namespace = "team-a" },
		"other image":          func(p *corev1.Pod) { p.Spec.Containers[0].Image = "busybox" },
		"other command":        func(p *corev1.Pod) { p.Spec.Containers[0].Args = []string{"run"} },
		"other ServiceAccount": func(p *corev1.Pod) { p.Spec.ServiceAccountName = "capmgr-certificate" },
		"Secret": func(p *corev1.Pod) {
			p.Spec.Volumes = []corev1.Volume{
				{
					Name: "s", VolumeSource: corev1.VolumeSource{
						Secret: &corev1.SecretVolumeSource{SecretName: "capmgr-webhook"},
					},
				},
			}
		},
	} {
		pod := shipped.Holder("group", "cpu-1")
		change(pod)
		err := c.Create(t.Context(), pod, client.DryRunAll)
		if (err == nil) != (name == "holder") || err != nil && !apierrors.IsForbidden(err) {
			t.Errorf("%s: capmgr creates it with error %v", name, err)
		}
	}
}

var denyingPolicy = regexp.MustCompile(`ValidatingAdmissionPolicy '(capmgr-[a-z-]+)'`)

// tenantOutcomes returns a row of the table for each request, and the policies that denied any.
func (s *testEnv) tenantOutcomes(t *testing.T) (rows []string, denying map[string]bool) {
	t.Helper()
	denying = map[string]bool{}
	admin, err := clientcmd.BuildConfigFromFlags("", s.Kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	admin.QPS = -1
	for _, r := range tenantRequests {
		row := ""
		for _, who := range tenantIdentities {
			config := rest.CopyConfig(admin)
			config.Impersonate = rest.ImpersonationConfig{
				UserName: who.user, Groups: append([]string{"system:authenticated"}, who.groups...),
			}
			c, err := client.New(config, client.Options{Scheme: s.Client.Scheme(), Mapper: s.Client.RESTMapper()})
			if err != nil {
				t.Fatal(err)
			}
			switch err := r.send(t.Context(), c, who.namespace); {
			case err == nil:
				row += " yes |"
			case denyingPolicy.MatchString(err.Error()):
				row += " no (policy) |"
				denying[denyingPolicy.FindStringSubmatch(err.Error())[1]] = true
			case apierrors.IsForbidden(err):
				row += " no |"
			default:
				t.Fatalf("%s by %s: %v", r.title, who.title, err)
			}
		}
		rows = append(rows, strings.TrimSpace(row))
	}
	return rows, denying
}

// grantTenantRoles gives the identities the roles of docs/admin/teams.md.
func (s *testEnv) grantTenantRoles(t *testing.T) {
	t.Helper()
	for _, namespace := range []string{"team-a", "team-b"} {
		s.create(t, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
		s.create(t, cpuRayCluster(namespace, "existing", "", 1, 1, 1))
		s.create(t, halfGPUPod(namespace))
	}
	roles, err := os.ReadFile(filepath.Join("testdata", "tenants.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.ApplyText(t.Context(), string(roles)); err != nil {
		t.Fatal(err)
	}
}

// compareSection compares the generated part of a document, or writes it with the flag -update.
func compareSection(t *testing.T, path, want string) {
	t.Helper()
	const begin, end = "<!-- generated by TestTenancy -->\n", "<!-- end -->"
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, found := strings.Cut(string(text), begin)
	got, tail, closed := strings.Cut(rest, end)
	if !found || !closed {
		t.Fatalf("%s has no generated section", path)
	}
	if *updateTenancy {
		if err := os.WriteFile(path, []byte(head+begin+want+end+tail), 0o644); err != nil { //nolint:gosec // documentation
			t.Fatal(err)
		}
		return
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s is out of date; run `go test ./test/e2e -run TestTenancy -update` (-want +got):\n%s", path, diff)
	}
}
