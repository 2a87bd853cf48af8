package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/test/docs"
	"github.com/capmgr/capmgr/test/fakes/fakedashboard"
	"github.com/capmgr/capmgr/test/fakes/fakekarpenter"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

const (
	karpenterPoolLabel = "karpenter.sh/nodepool"
	shortBootTime      = 3 * time.Second
)

// usedCluster is the cluster of TestClusterInUse.
type usedCluster struct {
	*testEnv
	chart *stack.ChartRunner
	// hasCapmgr is false on the day without capmgr. The methods that install, stop and uninstall capmgr then do nothing.
	hasCapmgr bool
	home      string // home is the directory in which the administrator runs commands.
	history   *clusterHistory
	want      map[string]podCount
	// fewestReplicas has the lowest number of replicas of the service for each renewal of its nodes.
	fewestReplicas []int
}

func newUsedCluster(t *testing.T, hasCapmgr bool) *usedCluster {
	t.Helper()
	s, chart := newEnvWithoutCapmgr(t, karpenterCRDs(t))
	c := &usedCluster{testEnv: s, chart: chart, hasCapmgr: hasCapmgr, home: t.TempDir(), history: watchCluster(t, s), want: map[string]podCount{}}
	failOn(t, os.Symlink(filepath.Join(s.Root, "deploy"), filepath.Join(c.home, "deploy")))
	failOn(t, s.AddNode(t.Context(), "system", "950m", "8Gi", 0))
	s.applyFile(t, "testdata/nodeclaims/karpenter.yaml")
	s.kubectl(t, "create", "clusterrolebinding", "kwok-node-classes", "--clusterrole=kwok-node-classes", "--user="+stack.ServiceAccount)
	c.setBootTime(t, shortBootTime)
	c.addNodePool(t, "cpu", "m5.xlarge", "")
	c.addNodePool(t, "gpu", "g5.xlarge", "{key: nvidia.com/gpu, effect: NoSchedule}")
	if hasRealKarpenter() {
		c.setModelPool(t, "first", dearType)
		(&autoscalerEnv{testEnv: s}).startKarpenter(t, "testdata/inuse")
		return c
	}
	fake, err := fakekarpenter.NewOperator(s.Client, "testdata/inuse/instance_types.json")
	failOn(t, err)
	runController(t, fake.Run)
	return c
}

// karpenterCRDs returns the CRDs of the real or the fake Karpenter.
func karpenterCRDs(t *testing.T) []string {
	t.Helper()
	_, share := outputDirs(t)
	if hasRealKarpenter() {
		return []string{filepath.Join(share, "karpenter", "crds"), filepath.Join(share, "karpenter", "crds-kwok")}
	}
	return []string{"../fakes/fakekarpenter/crds.yaml"}
}

// newEnvWithoutCapmgr starts a cluster with kube-scheduler and KubeRay, in which Helm can install a working capmgr.
func newEnvWithoutCapmgr(t *testing.T, crds []string) (*testEnv, *stack.ChartRunner) {
	t.Helper()
	dashboards, err := fakedashboard.Start(t.Context())
	failOn(t, err)
	t.Cleanup(func() { failOn(t, dashboards.Stop()) })
	dashboards.RunAll()
	chart, err := stack.NewChartRunner()
	failOn(t, err)
	t.Cleanup(func() { failOn(t, chart.Close()) })
	started, err := stack.Start(t.Context(), stack.Options{
		Dir: filepath.Join(t.TempDir(), "stack"), WithoutCapmgr: true, Audit: true, CRDs: crds, APIServerArgs: chart.APIServerArgs,
		KubeRay:          localcluster.KubeRay{Dashboards: dashboards.URL},
		AdmissionPlugins: []string{"ExtendedResourceToleration"}, // EKS enables it.
	})
	failOn(t, err)
	s := &testEnv{Stack: started, end: func() {}}
	t.Cleanup(func() { failOn(t, s.stop()) })
	s.logStateOnFailure(t, "default")
	failOn(t, s.StartScheduler(t.Context()))
	failOn(t, chart.TakeOver(t.Context(), started))
	runController(t, func(ctx context.Context, report func(error)) { chart.Run(ctx, started, report) })
	s.recorder, err = s.Record(t.Context())
	failOn(t, err)
	return s, chart
}

func failOn(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// runController runs a controller until the test ends, and logs its errors.
func runController(t *testing.T, run func(ctx context.Context, report func(error))) {
	var running sync.WaitGroup
	running.Go(func() { run(t.Context(), func(err error) { t.Log(err) }) })
	t.Cleanup(running.Wait)
}

// addNodePool creates a NodePool without consolidation, so that Karpenter has no reason to stop a pod.
func (c *usedCluster) addNodePool(t *testing.T, name, instanceType, taints string) {
	t.Helper()
	failOn(t, c.ApplyText(t.Context(), fmt.Sprintf(`
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: {name: %s}
spec:
  disruption: {consolidateAfter: Never}
  template:
    spec:
      nodeClassRef: {group: karpenter.kwok.sh, kind: KWOKNodeClass, name: default}
      requirements:
      - {key: node.kubernetes.io/instance-type, operator: In, values: [%s]}
      - {key: karpenter.sh/capacity-type, operator: In, values: [on-demand]}
      - {key: topology.kubernetes.io/zone, operator: In, values: [us-east-1a]}
      taints: [%s]
`, name, instanceType, taints)))
}

func (c *usedCluster) setBootTime(t *testing.T, d time.Duration) {
	t.Helper()
	c.kubectl(t, "patch", "kwoknodeclass/default", "--type=merge", fmt.Sprintf(`--patch={"spec": {"nodeRegistrationDelay": %q}}`, d))
}

// removeEmptyNodes makes sure that the next workloads need new nodes.
func (c *usedCluster) removeEmptyNodes(t *testing.T) {
	t.Helper()
	c.removeNodes(t, func(node string) bool {
		return len(c.history.selectPods(func(p *corev1.Pod) bool { return p.Spec.NodeName == node })) == 0
	})
}

// removeNodes deletes the NodeClaims of the selected nodes, and waits until they are gone.
func (c *usedCluster) removeNodes(t *testing.T, selects func(node string) bool) {
	t.Helper()
	eventually(t, time.Minute, "all nodes to register", func(context.Context) (bool, string, error) {
		for name, claim := range c.history.allClaims() {
			if !claim.isGone && claim.node == "" {
				return false, name + " has no node", nil
			}
		}
		return true, "", nil
	})
	for name, claim := range c.history.allClaims() {
		if !claim.isGone && selects(claim.node) {
			t.Logf("removing NodeClaim %s", name)
			c.kubectl(t, "delete", "nodeclaim", name, "--ignore-not-found", "--timeout=3m")
		}
	}
}

// shell runs a command of the administrator, and returns its output.
func (c *usedCluster) shell(t *testing.T, command string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", command)
	cmd.Dir, cmd.Env = c.home, append(c.AdminEnvironment(), "HOME="+c.home, helmGC)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}

// installCapmgr runs the README's command, with any further flags.
func (c *usedCluster) installCapmgr(t *testing.T, flags string) {
	t.Helper()
	if !c.hasCapmgr {
		return
	}
	commands := documentedCommands(t, docs.Installation)["README.md"]
	k := slices.IndexFunc(commands, func(c docs.Command) bool { return strings.HasPrefix(c.Text, "helm install capmgr ") })
	if k < 0 {
		t.Fatal("the README has no command that installs capmgr")
	}
	c.shell(t, commands[k].Text+flags)
	// On a busy machine, the webhook could miss its deadline, and pods would reach kube-scheduler at random.
	webhooks := &admissionregistrationv1.MutatingWebhookConfiguration{}
	eventually(t, time.Minute, "longer timeouts of the webhook", func(ctx context.Context) (bool, string, error) {
		if err := c.Client.Get(ctx, client.ObjectKey{Name: "capmgr"}, webhooks); err != nil {
			return false, "", err
		}
		for k := range webhooks.Webhooks {
			webhooks.Webhooks[k].TimeoutSeconds = new(int32(30))
		}
		return true, "", c.Client.Update(ctx, webhooks)
	})
	failOn(t, c.AwaitWebhook(t.Context()))
}

func (c *usedCluster) stopCapmgr(t *testing.T) {
	t.Helper()
	if !c.hasCapmgr {
		return
	}
	c.shell(t, "kubectl -n capmgr-system scale deployment/capmgr --replicas=0")
	eventually(t, time.Minute, "the manager to stop", func(ctx context.Context) (bool, string, error) {
		pods := &corev1.PodList{}
		err := c.Client.List(ctx, pods, client.InNamespace("capmgr-system"), client.MatchingLabels{"app.kubernetes.io/name": "capmgr"})
		return len(pods.Items) == 0, fmt.Sprint(names(pods.Items)), err
	})
}

func (c *usedCluster) restartCapmgr(t *testing.T) {
	t.Helper()
	if c.hasCapmgr {
		c.shell(t, "kubectl -n capmgr-system scale deployment/capmgr --replicas=2")
		failOn(t, c.AwaitWebhook(t.Context()))
	}
}

// uninstallCapmgr takes the documented steps.
func (c *usedCluster) uninstallCapmgr(t *testing.T) {
	t.Helper()
	if c.hasCapmgr {
		c.shell(t, "capmgr release --yes")
		c.shell(t, "helm uninstall capmgr --namespace capmgr-system")
	}
}
