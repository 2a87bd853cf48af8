package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	v1 "k8s.io/autoscaler/cluster-autoscaler/apis/provisioningrequest/autoscaling.x-k8s.io/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestStockAutoscalers runs capmgr beside the real Cluster Autoscaler and the real Karpenter, which simulate only the
// cloud.
func TestStockAutoscalers(t *testing.T) {
	if os.Getenv("CAPMGR_STOCK_AUTOSCALERS") == "" {
		t.Skip("requires Cluster Autoscaler and Karpenter: run make test-autoscalers")
	}
	b := newStockAutoscalerEnv(t)
	for name, test := range map[string]func(*testing.T){
		"Cluster Autoscaler with ProvisioningRequests": func(t *testing.T) { b.growsAndShrinks(t, "requested") },
		"Cluster Autoscaler with unschedulable pods":   func(t *testing.T) { b.growsAndShrinks(t, "unschedulable") },
		"Karpenter":                          func(t *testing.T) { b.growsAndShrinks(t, "karpenter") },
		"maximum size of Cluster Autoscaler": b.runsOneOfTwoGangs,
	} {
		t.Run(name, func(t *testing.T) { t.Parallel(); test(t) })
	}
}

// newStockAutoscalerEnv starts a cluster with both autoscalers and capmgr.
func newStockAutoscalerEnv(t *testing.T) *autoscalerEnv {
	t.Helper()
	bin, share, err := localcluster.Output()
	if err != nil {
		t.Fatal(err)
	}
	testdata := filepath.Join("testdata", "stockautoscalers")
	s := newEnvFrom(t, testdata, stack.Options{
		CRDs: []string{
			filepath.Join(share, "autoscaler", "crds"), filepath.Join(share, "karpenter", "crds"),
			filepath.Join(share, "karpenter", "crds-kwok"),
		},
	})
	b := &autoscalerEnv{testEnv: s, direct: newClient(t, s)}
	s.allowProvisioningRequests(t)
	s.applyFile(t, filepath.Join(testdata, "autoscalers.yaml"))
	b.startStockAutoscaler(t, localcluster.ProcessSpec{
		Name: "cluster-autoscaler", Path: filepath.Join(bin, "cluster-autoscaler"),
		Env: []string{"KWOK_PROVIDER_MODE=local", "KUBECONFIG=" + s.Kubeconfig, "POD_NAMESPACE=kube-system"},
		Args: []string{
			"--cloud-provider=kwok", "--kubeconfig=" + s.Kubeconfig,
			"--leader-elect=false", "--address=" + freeAddress(t),
			"--enable-provisioning-requests=true", "--kube-api-content-type=application/json",
			"--scan-interval=2s", "--scale-down-unneeded-time=10s", "--scale-down-delay-after-add=1s",
		},
	})
	b.startKarpenter(t, testdata)
	s.runManager(t, stack.ManagerProcess)
	return b
}

func (s *testEnv) applyFile(t *testing.T, path string) {
	t.Helper()
	manifests, err := os.ReadFile(path)
	if err == nil {
		err = s.ApplyText(t.Context(), string(manifests))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// startKarpenter starts the real Karpenter with the instance types of a directory.
func (b *autoscalerEnv) startKarpenter(t *testing.T, testdata string) {
	t.Helper()
	bin, _, err := localcluster.Output()
	if err != nil {
		t.Fatal(err)
	}
	instanceTypes, err := filepath.Abs(filepath.Join(testdata, "instance_types.json"))
	if err != nil {
		t.Fatal(err)
	}
	_, metrics, _ := strings.Cut(freeAddress(t), ":")
	_, probes, _ := strings.Cut(freeAddress(t), ":")
	b.startStockAutoscaler(t, localcluster.ProcessSpec{Name: "karpenter", Path: filepath.Join(bin, "karpenter"),
		Env: []string{"KUBECONFIG=" + b.Kubeconfig, "SYSTEM_NAMESPACE=kube-system"},
		Args: []string{
			"--disable-leader-election=true", "--metrics-port=" + metrics,
			"--health-probe-port=" + probes, "--instance-types-file-path=" + instanceTypes,
		}})
}

func freeAddress(t *testing.T) string {
	t.Helper()
	port, err := localcluster.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("127.0.0.1:%d", port)
}

// startStockAutoscaler starts a program, and prints the end of its log if the test has failed.
func (b *autoscalerEnv) startStockAutoscaler(t *testing.T, spec localcluster.ProcessSpec) {
	t.Helper()
	p, err := b.StartProcess(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			text, _ := os.ReadFile(p.LogPath)
			lines := strings.Split(strings.TrimSpace(string(text)), "\n")
			t.Logf("%s ends with:\n%s", spec.Name, strings.Join(lines[max(0, len(lines)-100):], "\n"))
		}
	})
}

// growsAndShrinks runs a gang of 4 on an empty node group, then one of 6 beside the 4 idle nodes. They must not be
// removed while it waits for the others.
func (b *autoscalerEnv) growsAndShrinks(t *testing.T, pool string) {
	b.createGang(t, pool, 4)
	b.create(t, gpuRayCluster(pool, "above-limit", pool, 9))
	b.waitForReady(t, pool, pool, 2*time.Minute)
	first := b.nodeNames(t, pool)
	if len(first) != 4 {
		t.Errorf("%d nodes for a gang of 4", len(first))
	}
	b.remove(t, gpuRayCluster(pool, pool, pool, 4))
	b.create(t, gpuRayCluster(pool, "larger", pool, 6))
	b.waitForReady(t, pool, "larger", 2*time.Minute)
	second := b.nodeNames(t, pool)
	if len(second) != 6 ||
		slices.ContainsFunc(first, func(node string) bool { return !slices.Contains(second, node) }) {
		t.Errorf("a gang of 6 has the nodes %v, want those of the first gang, %v, and 2 more", second, first)
	}
	b.waitForReason(t, pool, "above-limit", 10*time.Second, plan.ScalingLimitReached)
	all, err := b.requests(t.Context(), pool)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range all {
		if r.Spec.Gang.Name != "larger" { // the requests of the first gang were deleted with it
			t.Errorf("nodes were requested for %s: %+v", r.Spec.Gang.Name, r.Spec.Nodes)
		}
	}
	b.remove(t, gpuRayCluster(pool, "larger", pool, 6))
	eventually(t, 2*time.Minute, "the idle nodes of "+pool+" to be removed",
		func(context.Context) (bool, string, error) {
			left := b.nodeNames(t, pool)
			return len(left) == 0, fmt.Sprint(left), nil
		})
}

// runsOneOfTwoGangs creates two gangs of 3 for a node group of at most 4 nodes. The other one uses the same nodes
// afterwards.
func (b *autoscalerEnv) runsOneOfTwoGangs(t *testing.T) {
	const pool = "small"
	b.createGang(t, pool, 3)
	b.create(t, gpuRayCluster(pool, "other", pool, 3))
	running, waiting := pool, "other"
	eventually(t, 2*time.Minute, "one of two gangs to be ready", func(ctx context.Context) (bool, string, error) {
		first, err := b.rayCluster(ctx, pool, pool)
		if err != nil || ready(first) {
			return err == nil, "", err
		}
		second, err := b.rayCluster(ctx, pool, "other")
		if err == nil && ready(second) {
			running, waiting = waiting, running
			return true, "", nil
		}
		return false, "none is", err
	})
	// Cluster Autoscaler refuses the second request. If it processed that one first, the nodes went to the older
	// request, and the second gang waits until the provisionTimeout.
	b.waitForReason(t, pool, waiting, time.Minute, plan.CapacityUnavailable, plan.WaitingForNodes)
	b.waitForAnswers(t, pool)
	nodes := b.nodeNames(t, pool)
	if len(nodes) != 3 {
		t.Errorf("%d nodes for a gang of 3 and one that does not fit", len(nodes))
	}
	b.remove(t, gpuRayCluster(pool, running, pool, 3))
	b.waitForReady(t, pool, waiting, time.Minute)
	if after := b.nodeNames(t, pool); !slices.Equal(after, nodes) {
		t.Errorf("the second gang has the nodes %v, want those of the first, %v", after, nodes)
	}
}

// waitForAnswers waits until Cluster Autoscaler has granted or refused all ProvisioningRequests of a namespace. If it first saw a request
// while a gang is being deleted, it would count on the free nodes and add the rest.
func (b *autoscalerEnv) waitForAnswers(t *testing.T, namespace string) {
	t.Helper()
	isOpen := func(r v1.ProvisioningRequest) bool {
		return meta.FindStatusCondition(r.Status.Conditions, v1.Provisioned) == nil
	}
	eventually(t, time.Minute, "the answers of Cluster Autoscaler", func(ctx context.Context) (bool, string, error) {
		requests := &v1.ProvisioningRequestList{}
		err := b.direct.List(ctx, requests, client.InNamespace(namespace))
		return err == nil && !slices.ContainsFunc(requests.Items, isOpen), fmt.Sprint(requests.Items), err
	})
}

// nodeNames returns the sorted names of the nodes of a node group.
func (b *autoscalerEnv) nodeNames(t *testing.T, pool string) []string {
	t.Helper()
	nodes := &corev1.NodeList{}
	err := b.Client.List(t.Context(), nodes, client.MatchingLabels{"node-restriction.kubernetes.io/pool": pool})
	if err != nil {
		t.Fatal(err)
	}
	names := make([]string, 0, len(nodes.Items))
	for _, n := range nodes.Items {
		names = append(names, n.Name)
	}
	slices.Sort(names)
	return names
}
