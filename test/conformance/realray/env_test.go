package realray

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/capmgr/capmgr/test/fakes/fakeaws"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/podrunner"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// timeout limits each wait. It is long because Ray starts slowly on a busy machine.
const timeout = 15 * time.Minute

// env is a cluster with a manager and one CPU node, whose pods really run. Its GPU nodes take a minute to boot. Only
// one can exist at a time, so the tests do not run in parallel.
type env struct {
	*stack.Stack
	pods *podrunner.Runner
}

func newEnv(t *testing.T) *env {
	t.Helper()
	bin := os.Getenv("CAPMGR_RAY")
	if bin == "" {
		t.Skip("requires Ray and a network namespace: run make test-real-ray")
	}
	ctrllog.SetLogger(logr.Discard())
	must(t, podrunner.Isolate())
	config, err := filepath.Abs("testdata/config.yaml")
	must(t, err)
	aws := stack.AWSConfig()
	aws.Delays.Launch, aws.Delays.Ready = fakeaws.For(5*time.Second), fakeaws.For(45*time.Second)
	aws.Delays.GPU = fakeaws.For(10 * time.Second)

	e := &env{}
	e.Stack, err = stack.Start(t.Context(), stack.Options{
		Dir: filepath.Join(t.TempDir(), "stack"), Config: config, AWS: aws, RealPods: true,
		KubeRay: localcluster.KubeRay{Env: []string{"ENABLE_PROBES_INJECTION=false"}},
	})
	must(t, err)
	t.Cleanup(func() { must(t, e.Stop()) })
	e.pods, err = podrunner.Start(podrunner.Options{
		Config: e.Config, Dir: filepath.Join(e.Dir, "pods"),
		Env: []string{
			"PATH=" + bin + ":/usr/bin:/bin",
			// All Ray nodes share the processors of this machine, so they start no workers in advance and wait longer.
			"RAY_enable_worker_prestart=0", "RAY_prestart_worker_first_driver=0",
			"RAY_agent_register_timeout_ms=300000", "RAY_worker_register_timeout_seconds=300",
		},
		Logf: func(format string, args ...any) { t.Logf(time.Now().Format("15:04:05 ")+format, args...) },
	})
	must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			e.logState(t)
		}
		must(t, e.pods.Stop())
	})
	must(t, e.AddNode(t.Context(), "cpu-1", "64", "256Gi", 0))
	must(t, e.StartManager(t.Context()))
	must(t, e.AwaitWebhook(t.Context()))
	return e
}

// await polls until done returns true. It fails at once if done returns an error or a pod cannot be run.
func (e *env) await(t *testing.T, what string, done func(context.Context) (bool, error)) {
	t.Helper()
	err := wait.PollUntilContextTimeout(t.Context(), 250*time.Millisecond, timeout, true,
		func(ctx context.Context) (bool, error) {
			if err := e.pods.Err(); err != nil {
				return false, err
			}
			return done(ctx)
		})
	if err != nil {
		t.Fatalf("wait for %s: %v", what, err)
	}
}

// logState logs the objects of the cluster, and the last lines of the logs of the manager and of all containers.
func (e *env) logState(t *testing.T) {
	t.Helper()
	objects, err := e.Kubectl(context.Background(), nil, "get", "rayclusters,pods,nodes,capacityrequests", "-o", "wide")
	if err != nil {
		t.Log(err)
	}
	t.Logf("objects:\n%s", objects)
	logs, _ := filepath.Glob(filepath.Join(e.Dir, "pods", "*", "*.log"))
	for _, path := range append(logs, filepath.Join(e.Dir, "logs", stack.ManagerProcess+".log")) {
		text, _ := os.ReadFile(path)
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		t.Logf("%s ends with:\n%s", strings.TrimPrefix(path, e.Dir), strings.Join(lines[max(0, len(lines)-30):], "\n"))
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
