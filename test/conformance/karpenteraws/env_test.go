package karpenteraws

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
	"github.com/capmgr/capmgr/test/framework/adminshell"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// account is in a region that differs from capmgr's catalog in its prices and its instance types.
var account = fakeaws.Config{
	Region: "us-east-1", ClusterName: "test", ClusterEndpoint: "https://127.0.0.1", InterruptionQueue: "events",
	Delays:       fakeaws.Delays{Ready: fakeaws.For(3 * time.Second), GPU: fakeaws.For(time.Second)},
	NotSold:      []string{"g6.*/*", "g5.xlarge/us-east-1a"},
	PriceFactors: map[string]float64{"us-east-1": 1.25, "us-east-1a": 2, "us-east-1b": 1.5},
	Reservations: []fakeaws.ReservationConfig{{ID: "cr-1", InstanceType: "g5.4xlarge", Zone: "us-east-1b", Count: 2}},
}

type env struct{ *adminshell.Cluster }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, done wait.ConditionWithContextFunc) {
	t.Helper()
	if err := wait.PollUntilContextTimeout(t.Context(), time.Second, 4*time.Minute, true, done); err != nil {
		t.Fatalf("wait for %s: %v", what, err)
	}
}

// requireSuite skips a test outside of its make target, and returns the directories of the programs and their manifests.
func requireSuite(t *testing.T) (bin, share string) {
	if os.Getenv("CAPMGR_KARPENTER_AWS") == "" {
		t.Skip("requires Karpenter's provider for AWS: run make test-karpenter-aws")
	}
	interfaces, err := net.Interfaces()
	check(t, err)
	if slices.ContainsFunc(interfaces, func(i net.Interface) bool { return i.Flags&(net.FlagUp|net.FlagLoopback) == net.FlagUp }) {
		t.Fatal("the network has more than a loopback interface: run make test-karpenter-aws")
	}
	bin, share, err = localcluster.Output()
	check(t, err)
	return bin, share
}

// startCluster starts a cluster with one node and KubeRay. Commands find a copy of deploy/ in its Home.
func startCluster(t *testing.T, o stack.Options) env {
	e := env{adminshell.Start(t, o)}
	check(t, e.AddNode(t.Context(), "system", "64", "256Gi", 0))
	check(t, e.Apply(t.Context(), "testdata/kuberay.yaml"))
	// The webhooks get more time, because pods would otherwise miss them at random on a busy machine.
	e.Run(t, `cp -r "$ROOT/deploy" .; sed -i 's/timeoutSeconds: .*/timeoutSeconds: 30/' deploy/chart/templates/webhook.yaml deploy/capmgr.yaml`)
	return e
}

// newEnv starts a cluster with Karpenter.
func newEnv(t *testing.T) env {
	bin, share := requireSuite(t)
	e := startCluster(t, stack.Options{
		AWS: &account, CRDs: []string{filepath.Join(share, "karpenter-aws", "crds")},
		AdmissionPlugins: []string{"ExtendedResourceToleration"}, // EKS enables it.
	})
	e.Diagnosis = "kubectl get nodepools,nodeclaims,capacityrequests -o wide; kubectl get events --field-selector type=Warning"
	e.Run(t, "kubectl label --overwrite node system kubernetes.io/os=linux topology.kubernetes.io/zone=us-east-1a")
	e.startKarpenter(t, filepath.Join(bin, "karpenter-aws"), filepath.Join(share, "karpenter-aws", "chart"))
	check(t, e.Apply(t.Context(), "testdata/cluster.yaml"))
	return e
}

func (e env) awaitPrices(t *testing.T) {
	eventually(t, "Karpenter to publish prices", func(ctx context.Context) (bool, error) {
		_, err := karpenter.ReadPrices(ctx, e.Client, "kube-system")
		return err == nil, nil
	})
}

// startKarpenter installs Karpenter's chart, and runs the program of its pod. The private network leaves its usual ports free.
func (e env) startKarpenter(t *testing.T, program, chart string) {
	e.Run(t, "helm install karpenter "+chart+" -n kube-system --wait --skip-crds --set settings.clusterName=test,replicas=1")
	e.Run(t, `kubectl -n kube-system patch $(kubectl -n kube-system get pods -l app.kubernetes.io/name=karpenter -o name) \
		--subresource status --type merge -p '{"status": {"podIP": "127.0.0.1", "podIPs": [{"ip": "127.0.0.1"}]}}'`)
	kubeconfig, err := e.ServiceAccountKubeconfig(t.Context(), "kube-system", "karpenter")
	check(t, err)
	_, err = e.StartProcess(t.Context(), localcluster.ProcessSpec{
		Name: "karpenter", Path: program, Env: append(e.Environment(), "KUBECONFIG="+kubeconfig),
		Args: []string{"--cluster-name=test", "--interruption-queue=events", "--disable-leader-election"},
	})
	check(t, err)
	// If a node class came first, Karpenter would keep its built-in prices for five minutes.
	eventually(t, "Karpenter to read prices", func(ctx context.Context) (bool, error) {
		calls, err := e.AWS.Calls(ctx, 0)
		called := map[string]bool{}
		for _, c := range calls {
			called[c.Operation] = true
		}
		return called["GetProducts"] && called["DescribeSpotPriceHistory"], err
	})
}

// inject adds a fault until the test ends.
func (e env) inject(t *testing.T, f fakeaws.Fault) {
	id, err := e.AWS.Inject(t.Context(), f)
	check(t, err)
	t.Cleanup(func() { check(t, e.AWS.Clear(context.WithoutCancel(t.Context()), id)) })
}

// createCluster creates a RayCluster whose workers have a node selector.
func (e env) createCluster(t *testing.T, name string, workers int, selector string) {
	check(t, e.ApplyText(t.Context(), fmt.Sprintf(`
apiVersion: ray.io/v1
kind: RayCluster
metadata: {name: %s, namespace: default}
spec:
  headGroupSpec:
    template: {spec: {containers: [{name: head, image: ray, resources: {limits: {cpu: "1", memory: 1Gi}}}]}}
  workerGroupSpecs:
  - groupName: gpu
    replicas: %[2]d
    minReplicas: %[2]d
    maxReplicas: %[2]d
    template:
      spec:
        nodeSelector: {%[3]s}
        containers: [{name: worker, image: ray, resources: {limits: {cpu: "1", memory: 1Gi, nvidia.com/gpu: "1"}}}]`,
		name, workers, selector)))
}

func workersOf(name string) string { return "ray.io/node-type=worker,ray.io/cluster=" + name }

// explain returns the command that prints the status of a RayCluster in one line.
func explain(name string) string { return "capmgr explain raycluster/" + name + ` | tr -s ' \n' ' '` }

// requestsOf returns the command that prints a line for each CapacityRequest of a RayCluster.
func requestsOf(name, fields string) string {
	return `kubectl get capacityrequests -o jsonpath='{range .items[*]}{.metadata.name} ` + fields + `{"\n"}{end}' | sed -n 's/^` + name + `-\S* //p'`
}

// nodesOf returns the command that prints a field of the node of each running worker, in alphabetical order.
func nodesOf(name, field string) string {
	return "kubectl get pods --field-selector status.phase=Running -l " + workersOf(name) + " -o jsonpath={..nodeName} | " +
		"xargs -r kubectl get nodes --no-headers -o 'custom-columns=:" + field + "' | sort | xargs"
}
