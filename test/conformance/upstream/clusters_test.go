package upstream

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/template"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilwait "k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// cluster is a local control plane with capmgr.
type cluster struct {
	*stack.Stack
	control string // URL at which a suite stops and starts capmgr
}

// start starts a cluster in _output/upstream with the objects in cluster.yaml of a suite. Its logs remain.
func start(t *testing.T, s *suite, p part, o stack.Options) *cluster {
	t.Helper()
	bin, _, err := localcluster.Output()
	check(t, err)
	o.Dir = filepath.Join(bin, "..", "upstream", fmt.Sprint(s.name, "-", p.Name, "-", os.Getpid()))
	o.Config = filepath.Join("testdata", s.name, "config.yaml")
	o.WithoutKubeRay = !p.KubeRay
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	// No Ray head runs, so connections to a head go to this server instead.
	o.KubeRay.Dashboards, o.Proxy = server.URL, "socks5://"+server.Listener.Addr().String()
	o.FeatureGates, o.APIs = []string{"GenericWorkload"}, []string{"scheduling.k8s.io/v1beta1"}
	c := &cluster{control: server.URL}
	c.Stack, err = stack.Start(t.Context(), o)
	check(t, err)
	t.Cleanup(func() { check(t, c.Stop()) })
	mux.HandleFunc("POST /{action}", func(w http.ResponseWriter, r *http.Request) {
		do := c.StartManager
		if r.PathValue("action") == "stop" {
			do = c.Process(stack.ManagerProcess).Stop
		}
		if err := do(r.Context()); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	c.kubectl(t, "delete", "queues.scheduling.run.ai", "--all")
	c.applyRoles(t, bin, o.Config)
	c.apply(t, s, "cluster.yaml")
	if p.Objects != "" {
		c.apply(t, s, p.Objects)
	}
	check(t, c.StartManager(t.Context()))
	check(t, c.AwaitWebhook(t.Context()))
	return c
}

// applyRoles applies the roles that the chart has for a configuration.
func (c *cluster) applyRoles(t *testing.T, bin, config string) {
	t.Helper()
	helm := exec.CommandContext(t.Context(), filepath.Join(bin, "helm"), "template", "capmgr",
		filepath.Join(c.Root, "deploy", "chart"), "--namespace=capmgr-system", "--set-file=config="+config)
	helm.Stderr = t.Output()
	text, err := helm.Output()
	check(t, err)
	roles := slices.DeleteFunc(strings.Split(string(text), "\n---\n"), func(manifest string) bool {
		return !strings.Contains(manifest, "\nkind: ClusterRole")
	})
	check(t, c.ApplyText(t.Context(), strings.Join(roles, "\n---\n")))
}

// log returns the file with the output of the suite.
func (c *cluster) log() string { return filepath.Join(c.Dir, "logs", "suite.log") }

// apply applies a template of a suite. Server-side apply would drop the status of nodes.
func (c *cluster) apply(t *testing.T, s *suite, file string) {
	t.Helper()
	objects, err := template.ParseFiles(filepath.Join("testdata", s.name, file), "testdata/common.yaml")
	check(t, err)
	var text strings.Builder
	check(t, objects.Execute(&text, []int{0, 1, 5, 10, 50, 100, 200, 300})) // the priorities in the integration tests
	_, err = c.Kubectl(t.Context(), strings.NewReader(text.String()), "apply", "-f", "-")
	check(t, err)
}

func (c *cluster) kubectl(t *testing.T, args ...string) {
	t.Helper()
	_, err := c.Kubectl(t.Context(), nil, args...)
	check(t, err)
}

// awaitPolicies waits until pods without a scheduler name are sent to capmgr.
func (c *cluster) awaitPolicies(t *testing.T) {
	t.Helper()
	sent := func(ctx context.Context) (bool, error) {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "probe"},
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Image: "none"}}}}
		err := c.Client.Create(ctx, pod, client.DryRunAll)
		return pod.Spec.SchedulerName == "capmgr", err
	}
	check(t, utilwait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, time.Minute, true, sent))
}

// startForIntegration leaves only an API server, configured as in Kubernetes. The tests run their own controllers.
func startForIntegration(t *testing.T, s *suite, p part) *cluster {
	t.Helper()
	c := start(t, s, p, stack.Options{WithoutKWOK: true, APIServerArgs: []string{
		"--disable-admission-plugins=ServiceAccount,TaintNodesByCondition,Priority,StorageObjectInUseProtection"}})
	check(t, c.Process("kube-controller-manager").Stop(t.Context()))
	c.awaitPolicies(t)
	return c
}

func startForE2E(t *testing.T, s *suite, p part) *cluster {
	t.Helper()
	c := start(t, s, p, stack.Options{})
	c.awaitPolicies(t)
	return c
}

func startForKAI(t *testing.T, s *suite, p part) *cluster {
	t.Helper()
	crds := filepath.Join(s.sources, "deployments", "kai-scheduler", "crds")
	c := start(t, s, p, stack.Options{
		CRDs: []string{
			filepath.Join(crds, "kai.scheduler_topologies.yaml"),
			filepath.Join(crds, "scheduling.run.ai_podgroups.yaml")},
	})
	c.kubectl(t, "delete", "stage", "pod-complete") // the pods of its Jobs run until they are deleted
	return c
}
