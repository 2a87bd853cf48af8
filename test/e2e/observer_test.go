package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
	"github.com/capmgr/capmgr/test/fakes/fakegcs"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestObserver installs the chart as an observer in a cluster of other schedulers, and lets capmgr take over after a minute.
func TestObserver(t *testing.T) {
	inParallel(t)
	b := startControlPlane(t)
	// The definition of Queues stands for the one of KAI Scheduler, which the installation must leave alone.
	err := b.Apply(t.Context(), filepath.Join(b.share, "kuberay", "crds"),
		filepath.Join(b.root, "deploy", "chart", "crds", "scheduling.run.ai_queues.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	b.kubectl(t, "patch", "crd/queues.scheduling.run.ai", `--patch={"spec": {"names": {"shortNames": ["kai"]}}}`)
	proxy := b.runObservedWorkloads(t)
	webhookPort := fmt.Sprint("--set=configOverrides.webhook.port=", freePort(t))
	b.install(t, "--set=observeOnly=true", "--server-side=false", webhookPort)
	if got := b.kubectl(t, "get", "crd/queues.scheduling.run.ai", "-o=jsonpath={.spec.names.shortNames[*]}"); got != "kai" {
		t.Errorf("the installation has changed the short names of Queues to %q", got)
	}
	kinds := served(t, "mutatingwebhookconfigurations,mutatingadmissionpolicies,validatingadmissionpolicies,priorityclasses,queues")
	if got := b.kubectl(t, "get", kinds, "--selector=app.kubernetes.io/name=capmgr", "-o=name"); got != "" {
		t.Errorf("the observer was installed with:\n%s", got)
	}

	observer := b.runDeployment(t, "observer", proxy)
	b.checkOnlyOwnWrites(t)
	for _, change := range observedChanges() {
		if err := change.tryAsManager(t, b); !apierrors.IsForbidden(err) {
			t.Errorf("%v: got %v, want it forbidden", change, err)
		}
	}
	before := observer.waitForUsage(t, "GPUs that are idle", func(r *usage.Report) bool { return r.Total.Categories["idle"].Cost > 0 })
	checkObservedUsage(t, before, false)
	observer.checkPagesAndMetrics(t)
	if log, _ := os.ReadFile(observer.LogPath); strings.Contains(string(log), "forbidden") {
		t.Errorf("the observer has tried something that its role does not allow:\n%s", log)
	}

	b.install(t, "--reset-then-reuse-values", "--set=observeOnly=false")
	scheduler := b.runDeployment(t, "scheduler", proxy)
	if err := observer.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	stopped := time.Now()
	after := scheduler.waitForUsage(t, "the ledger to continue", func(r *usage.Report) bool { return r.To.After(stopped) })
	checkObservedUsage(t, after, true)
	if !after.LedgerBegan.Equal(before.LedgerBegan) || after.Total.Categories["idle"].Cost < before.Total.Categories["idle"].Cost {
		t.Errorf("the observer has reported %+v, and the scheduler reports %+v", before, after)
	}
	// The same request now passes the authorization, so it was the role that stood in its way.
	if err := (apiChange{http.MethodPost, observedPod + "/binding"}).tryAsManager(t, b); apierrors.IsForbidden(err) {
		t.Errorf("the scheduler may not bind pods: %v", err)
	}
}

const (
	observedNode = `
apiVersion: v1
kind: Node
metadata: {name: gpu-1, labels: {node.kubernetes.io/instance-type: g5.12xlarge}}
status:
  capacity: {cpu: 48, memory: 192Gi, pods: 110, nvidia.com/gpu: 4}`

	observedRayCluster = `
apiVersion: ray.io/v1
kind: RayCluster
metadata: {name: notebook, namespace: default}
spec:
  headGroupSpec:
    template:
      spec:
        containers: [{name: ray, image: ray, resources: {limits: {nvidia.com/gpu: 1}}}]`

	// No kubelet reports for the node, so the pods tolerate the taints that it gets for that.
	observedPods = `
apiVersion: v1
kind: Pod
metadata: {name: train, namespace: default, labels: {kai.scheduler/queue: vision}}
spec:
  schedulerName: volcano
  tolerations: [{operator: Exists}]
  containers: [{name: main, image: train, resources: {limits: {nvidia.com/gpu: 2}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: head
  namespace: default
  labels: {%s: %s}
  ownerReferences: [{apiVersion: ray.io/v1, kind: RayCluster, name: notebook, uid: %q, controller: true}]
spec:
  tolerations: [{operator: Exists}]
  containers: [{name: ray, image: ray, resources: {limits: {nvidia.com/gpu: 1}}}]`

	observedPod = "/api/v1/namespaces/default/pods/train"
)

// runObservedWorkloads binds a pod and the head of an idle Ray cluster to a node with four GPUs, as other schedulers would. It returns
// the proxy through which the head answers.
func (b *controlPlane) runObservedWorkloads(t *testing.T) (proxyURL string) {
	t.Helper()
	create := func(manifest string) (output string) {
		eventually(t, time.Minute, "the API server to accept the objects", func(ctx context.Context) (_ bool, _ string, err error) {
			output, err = b.Kubectl(ctx, strings.NewReader(manifest), "apply", "-f", "-", "-o=jsonpath={.metadata.uid}")
			return true, "", err
		})
		return output
	}
	create(observedNode)
	create(fmt.Sprintf(observedPods, ray.GroupLabel, ray.HeadGroup, create(observedRayCluster)))
	for _, pod := range []string{"train", "head"} {
		binding := fmt.Sprintf("{apiVersion: v1, kind: Binding, metadata: {name: %s, namespace: default}, target: {name: gpu-1}}", pod)
		// To validate a Binding, kubectl would download the schemas of all kinds, which can take a busy API server over a minute.
		if _, err := b.Kubectl(t.Context(), strings.NewReader("---\n"+binding), "create", "--validate=false", "-f", "-"); err != nil {
			t.Fatal(err)
		}
	}
	b.kubectl(t, "patch", "pod/head", "--subresource=status", `--patch={"status": {"phase": "Running", "podIP": "192.0.2.1"}}`)

	head := fakegcs.Start()
	t.Cleanup(head.Stop)
	head.Answer(&autoscalerpb.ClusterResourceState{NodeStates: []*autoscalerpb.NodeState{{
		NodeId: make([]byte, 28), InstanceId: "head", RayNodeTypeName: ray.HeadGroup,
		Status: autoscalerpb.NodeStatus_IDLE, IdleDurationMs: 600_000,
	}}})
	proxy, err := fakegcs.StartProxy(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = proxy.Stop() })
	proxy.Route("192.0.2.1:6379", head)
	return proxy.URL
}

// checkObservedUsage checks that each second of the node is charged exactly once, at its list price, to the workloads on it.
func checkObservedUsage(t *testing.T, r *usage.Report, hasTakenOver bool) {
	t.Helper()
	listed, _ := catalog.Lookup("g5.12xlarge")
	hours := r.To.Sub(r.From).Hours()
	gpus := map[string]float64{"Pod default/train in vision": 2, "RayCluster default/notebook in ": 1, " / in ": 1}
	got := map[string]float64{}
	for _, row := range r.Rows {
		got[fmt.Sprintf("%s %s/%s in %s", row.Kind, row.Namespace, row.Name, row.Queue)] += float64(row.Cost) / 1e6
	}
	if hasTakenOver { // Since then, the running RayCluster has counted for the default queue.
		got["RayCluster default/notebook in "] += got["RayCluster default/notebook in default"]
	}
	for name, held := range gpus {
		if want := hours * listed.PricePerHour * held / 4; math.Abs(got[name]-want) > 1e-4 {
			t.Errorf("%q has cost $%.5f, want $%.5f; all rows: %v", name, got[name], want, got)
		}
	}
}

// apiChange is a request that changes an object.
type apiChange struct{ method, path string }

// observedChanges returns the ways to change a pod, a node or a Ray object.
func observedChanges() []apiChange {
	changes := []apiChange{
		{http.MethodPost, observedPod + "/binding"}, {http.MethodPost, "/api/v1/namespaces/default/bindings"},
		{http.MethodPost, observedPod + "/eviction"}, {http.MethodPatch, observedPod + "/resize"},
	}
	const rayObjects = "/apis/ray.io/v1/namespaces/default/"
	for collection, name := range map[string]string{
		"/api/v1/namespaces/default/pods": "train", "/api/v1/namespaces/capmgr-system/pods": "any", "/api/v1/nodes": "gpu-1",
		rayObjects + "rayclusters": "notebook", rayObjects + "rayjobs": "any", rayObjects + "rayservices": "any",
	} {
		object := collection + "/" + name
		changes = append(changes,
			apiChange{http.MethodPost, collection}, apiChange{http.MethodDelete, collection}, apiChange{http.MethodDelete, object},
			apiChange{http.MethodPut, object}, apiChange{http.MethodPatch, object},
			apiChange{http.MethodPut, object + "/status"}, apiChange{http.MethodPatch, object + "/status"})
	}
	return changes
}

// tryAsManager sends the request with capmgr's service account. The API server authorizes it before it reads the empty body.
func (c apiChange) tryAsManager(t *testing.T, b *controlPlane) error {
	t.Helper()
	request := b.asManager().CoreV1().RESTClient().Verb(c.method).AbsPath(c.path).Body([]byte("{}"))
	if c.method == http.MethodPatch {
		request.SetHeader("Content-Type", string(types.MergePatchType))
	}
	return request.Do(t.Context()).Error()
}

func (b *controlPlane) asManager() kubernetes.Interface {
	config := rest.CopyConfig(b.Config)
	config.Impersonate.UserName = stack.ServiceAccount
	return kubernetes.NewForConfigOrDie(config)
}

// checkOnlyOwnWrites asks the API server for all permissions of the service account, so that no kind of object is overlooked.
func (b *controlPlane) checkOnlyOwnWrites(t *testing.T) {
	t.Helper()
	for _, namespace := range []string{"default", "kube-system", "capmgr-system"} {
		review := &authorizationv1.SelfSubjectRulesReview{Spec: authorizationv1.SelfSubjectRulesReviewSpec{Namespace: namespace}}
		review, err := b.asManager().AuthorizationV1().SelfSubjectRulesReviews().Create(t.Context(), review, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		for _, rule := range review.Status.ResourceRules {
			reads := allOf(rule.Verbs, func(verb string) bool { return slices.Contains([]string{"get", "list", "watch"}, verb) })
			asks := allOf(rule.Resources, func(resource string) bool { return strings.HasSuffix(resource, "reviews") })
			isLease := slices.Equal(rule.Resources, []string{"leases"})
			isLedger := slices.Equal(rule.Resources, []string{"configmaps"}) &&
				allOf(rule.ResourceNames, func(name string) bool { return strings.HasPrefix(name, "capmgr-ledger") })
			if isOwn := namespace == "capmgr-system" && (isLease || isLedger); !reads && !asks && !isOwn {
				t.Errorf("in namespace %s, the observer has the permission %+v", namespace, rule)
			}
		}
	}
}

// allOf reports whether a list has items, and all of them pass a test.
func allOf(items []string, passes func(string) bool) bool {
	return len(items) > 0 && !slices.ContainsFunc(items, func(item string) bool { return !passes(item) })
}

// deployedManager is a process that stands for a pod of the chart's Deployment.
type deployedManager struct {
	*localcluster.Process
	cluster            *controlPlane
	ui, metrics, probe string
}

// runDeployment runs capmgr with the arguments, the configuration and the service account that are installed.
func (b *controlPlane) runDeployment(t *testing.T, name, proxyURL string) *deployedManager {
	t.Helper()
	get := func(object, field string) string {
		return b.kubectl(t, "-n=capmgr-system", "get", object, "-o=jsonpath={"+field+"}")
	}
	config := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(config, []byte(get("configmap/capmgr-config", `.data.config\.yaml`)), 0o600); err != nil {
		t.Fatal(err)
	}
	account, err := b.ServiceAccountKubeconfig(t.Context(), "capmgr-system", get("deployment/capmgr", "..serviceAccountName"))
	if err != nil {
		t.Fatal(err)
	}
	address := func() string { return fmt.Sprint("127.0.0.1:", freePort(t)) }
	m := &deployedManager{cluster: b, ui: address(), metrics: address(), probe: address()}
	m.Process, err = b.StartProcess(t.Context(), localcluster.ProcessSpec{
		Name: name, Path: filepath.Join(b.bin, "capmgr"),
		Env: []string{"KUBECONFIG=" + account, "ALL_PROXY=" + proxyURL, "AWS_EC2_METADATA_DISABLED=true"},
		Args: append(strings.Fields(get("deployment/capmgr", ".spec.template.spec.containers[0].args[*]")), "--config="+config,
			"--ui-bind-address="+m.ui, "--metrics-bind-address="+m.metrics, "--health-probe-bind-address="+m.probe),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if log, _ := os.ReadFile(m.LogPath); t.Failed() {
			t.Logf("the log of the %s:\n%s", name, log)
		}
	})
	return m
}

func freePort(t *testing.T) int {
	t.Helper()
	port, err := localcluster.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return port
}

// waitForUsage runs `capmgr usage` until its report meets a condition.
func (m *deployedManager) waitForUsage(t *testing.T, what string, isDone func(*usage.Report) bool) (report *usage.Report) {
	t.Helper()
	// The command is slow to start, so it runs only when the manager has the answer.
	eventually(t, 2*time.Minute, what, func(ctx context.Context) (bool, string, error) {
		_, body, err := m.get(ctx, "https://"+m.ui+usage.Request{Since: "1d", By: "workload"}.URL())
		report = &usage.Report{}
		return json.Unmarshal([]byte(body), report) == nil && isDone(report), body, err
	})
	out, err := exec.CommandContext(t.Context(), filepath.Join(m.cluster.bin, "capmgr"), "usage", "--by=workload", "-o=json",
		"--manager-address="+m.ui, "--kubeconfig="+m.cluster.Kubeconfig).CombinedOutput()
	if report = (&usage.Report{}); err != nil || json.Unmarshal(out, report) != nil {
		t.Fatalf("capmgr usage: %v\n%s", err, out)
	}
	return report
}

func (m *deployedManager) checkPagesAndMetrics(t *testing.T) {
	t.Helper()
	for _, c := range []struct {
		url    string
		status int
		text   string
	}{
		{"https://" + m.ui + "/ui/", http.StatusOK, "notebook"},
		{"https://" + m.ui + "/ui/overview.json", http.StatusNotFound, "only observes"},
		{"https://" + m.metrics + "/metrics", http.StatusOK, `capmgr_cost_dollars_total{category="used",namespace="default",queue="vision"}`},
		{"http://" + m.probe + "/healthz", http.StatusOK, "ok"},
		{"http://" + m.probe + "/readyz", http.StatusOK, "ok"},
	} {
		if status, body, err := m.get(t.Context(), c.url); err != nil || status != c.status || !strings.Contains(body, c.text) {
			t.Errorf("%s: got status %d and error %v, want %d and %q in:\n%s", c.url, status, err, c.status, c.text, body)
		}
	}
}

// get reads an address of the manager as the administrator.
func (m *deployedManager) get(ctx context.Context, url string) (status int, body string, err error) {
	client, err := rest.HTTPClientFor(&rest.Config{
		BearerToken: m.cluster.Config.BearerToken, TLSClientConfig: rest.TLSClientConfig{Insecure: true},
	})
	if err != nil {
		return 0, "", err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, "", err
	}
	response, err := client.Do(request)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, string(text), err
}
