package admin

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
)

func clusterWith(t *testing.T, objects ...client.Object) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, apiextensionsv1.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).Build()
}

func TestRequiredCleanupDestroysNothing(t *testing.T) {
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Name: name} }
	c := clusterWith(t,
		&corev1.Namespace{ObjectMeta: named("capmgr-system")},
		&apiextensionsv1.CustomResourceDefinition{ObjectMeta: named("queues.scheduling.run.ai")},
		&rbacv1.ClusterRole{ObjectMeta: named("capmgr-queue-nlp")}, &rbacv1.ClusterRoleBinding{ObjectMeta: named("capmgr-queue-nlp")},
		&rbacv1.ClusterRole{ObjectMeta: named("edit")})
	config, out := &v1alpha1.Config{}, &strings.Builder{}
	config.LeaderElection.Namespace = "capmgr-system"
	if err := printRemaining(t.Context(), out, c, config); err != nil {
		t.Fatal(err)
	}
	required, optional, _ := strings.Cut(out.String(), "\nOptional")
	if !strings.Contains(required, "helm uninstall") || strings.Contains(required, "kubectl delete") {
		t.Errorf("the required steps are\n%s", required)
	}
	for _, want := range []string{
		">ledger.yaml", "kubectl delete namespace capmgr-system", ">saved-queues.yaml", "kubectl delete crd queues.scheduling.run.ai",
		"kubectl delete clusterrole/capmgr-queue-nlp clusterrolebinding/capmgr-queue-nlp\n",
	} {
		if !strings.Contains(optional, want) {
			t.Errorf("the optional steps lack %q:\n%s", want, optional)
		}
	}
}

func TestInstancesWithWorkloadsAreOptional(t *testing.T) {
	group := cloud.NodeGroup{Name: "g5", Instances: []cloud.Instance{{ID: "i-booting"}, {ID: "i-leaving", Terminating: true}}}
	var objects []client.Object
	for name, change := range map[string]func(*corev1.Pod){
		"busy":     func(*corev1.Pod) {},
		"finished": func(p *corev1.Pod) { p.Status.Phase = corev1.PodSucceeded },
		"daemon": func(p *corev1.Pod) {
			p.OwnerReferences = []metav1.OwnerReference{{Kind: "DaemonSet", Controller: new(true)}}
		},
	} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: name}, Spec: corev1.PodSpec{NodeName: name}}
		change(pod)
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.NodeSpec{ProviderID: "aws:///us-east-1a/i-" + name}}
		objects, group.Instances = append(objects, pod, node), append(group.Instances, cloud.Instance{ID: "i-" + name})
	}
	var steps cleanup
	if err := steps.addInstances(t.Context(), clusterWith(t, objects...), []cloud.NodeGroup{group}, nil); err != nil {
		t.Fatal(err)
	}
	out := &strings.Builder{}
	steps.print(out)
	required, optional, _ := strings.Cut(out.String(), "\nOptional")
	if !strings.Contains(required, "for i in i-booting i-daemon i-finished;") ||
		!strings.Contains(optional, "1 instance of node group g5 with running workloads") || !strings.Contains(optional, "for i in i-busy;") {
		t.Errorf("got\n%s", out)
	}
}

func TestUninstallNamesTheRelease(t *testing.T) {
	c := clusterWith(t, &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{
		Namespace: "system", Name: "capmgr", Annotations: map[string]string{"meta.helm.sh/release-name": "gpus"},
	}})
	if got := strings.Join(uninstallCommands(t.Context(), c, "system"), " "); got != "helm uninstall gpus --namespace system" {
		t.Errorf("got %s", got)
	}
}

func TestUninstallUnderArgoCD(t *testing.T) {
	c := clusterWith(t, &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{
		Namespace: "system", Name: "capmgr", Annotations: map[string]string{"argocd.argoproj.io/tracking-id": "gpus:apps/Deployment:system/capmgr"},
	}})
	got := strings.Join(uninstallCommands(t.Context(), c, "system"), " ")
	if !strings.Contains(got, "resources-finalizer") || !strings.HasSuffix(got, "kubectl -n argocd delete applications.argoproj.io/gpus") {
		t.Errorf("got %s", got)
	}
}
