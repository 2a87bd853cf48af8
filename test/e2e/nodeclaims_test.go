package e2e

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestNodeClaims runs the provider karpenter with the real Karpenter, which simulates only the cloud.
func TestNodeClaims(t *testing.T) {
	if os.Getenv("CAPMGR_KARPENTER") == "" {
		t.Skip("requires Karpenter: run make test-karpenter")
	}
	k := newKarpenterEnv(t)
	t.Run("killed", k.survivesACrash) // It runs alone, because the other cases need the manager.
	for name, test := range map[string]func(*testing.T){
		"fallback": k.fallsBack, "outdated": k.replacesOutdatedNodes, "limited": k.keepsToTheLimitsOfTheNodePool,
		"spot": k.replacesInterruptedNodes, "warm": k.keepsAWarmNode,
	} {
		t.Run(name, func(t *testing.T) { t.Parallel(); test(t) })
	}
}

// karpenterEnv is a cluster with Karpenter and capmgr.
type karpenterEnv struct{ *autoscalerEnv }

// nodePool has the settings in which the NodePools of the cases differ.
type nodePool struct{ name, instanceTypes, capacityTypes, limits, expireAfter, image string }

// apply creates or changes a NodePool whose nodes Karpenter would disrupt at the first opportunity.
func (p nodePool) apply(t *testing.T, s *testEnv) {
	t.Helper()
	err := s.ApplyText(t.Context(), fmt.Sprintf(`
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: {name: %[1]s}
spec:
  limits: {%[4]s}
  disruption: {consolidationPolicy: WhenEmptyOrUnderutilized, consolidateAfter: 0s, budgets: [{nodes: 100%%}]}
  template:
    metadata: {labels: {e2e/for: %[1]s, e2e/image: %[6]s}}
    spec:
      nodeClassRef: {group: karpenter.kwok.sh, kind: KWOKNodeClass, name: default}
      expireAfter: %[5]s
      requirements:
      - {key: node.kubernetes.io/instance-type, operator: In, values: [%[2]s]}
      - {key: karpenter.sh/capacity-type, operator: In, values: [%[3]s]}
      - {key: topology.kubernetes.io/zone, operator: In, values: [us-east-1a]}
`, p.name, cmp.Or(p.instanceTypes, "g5.xlarge"), cmp.Or(p.capacityTypes, "on-demand"), p.limits,
		cmp.Or(p.expireAfter, "720h"), cmp.Or(p.image, "first")))
	if err != nil {
		t.Fatal(err)
	}
}

func newKarpenterEnv(t *testing.T) karpenterEnv {
	t.Helper()
	_, share, err := localcluster.Output()
	if err != nil {
		t.Fatal(err)
	}
	testdata := filepath.Join("testdata", "nodeclaims")
	s := newEnvFrom(t, testdata, stack.Options{
		CRDs: []string{filepath.Join(share, "karpenter", "crds"), filepath.Join(share, "karpenter", "crds-kwok")},
	})
	s.applyFile(t, filepath.Join(testdata, "karpenter.yaml"))
	if kubernetesMinor(t) >= 36 {
		s.applyFile(t, filepath.Join(testdata, "sold-out.yaml"))
	}
	s.bindClusterRole(t, "capmgr-karpenter")
	s.bindClusterRole(t, "kwok-node-classes")
	for _, pool := range []nodePool{
		{name: "fallback", instanceTypes: "g5.xlarge, g6.xlarge"}, {name: "killed"}, {name: "outdated"}, {name: "warm"},
		{name: "limited", instanceTypes: "g5.xlarge, g5.2xlarge", limits: "nvidia.com/gpu: 3"},
		{name: "spot", capacityTypes: "spot, on-demand"},
	} {
		pool.apply(t, s)
	}
	k := karpenterEnv{&autoscalerEnv{testEnv: s}}
	k.startKarpenter(t, testdata)
	s.runManager(t, stack.ManagerProcess)
	return k
}

// fallsBack gets three of four nodes of the cheaper instance type. They are kept, and the fourth is of the other type.
func (k karpenterEnv) fallsBack(t *testing.T) {
	requireKubernetes(t, 36, "MutatingAdmissionPolicies")
	const pool = "fallback"
	k.createGang(t, pool, 4)
	refused := k.waitForRequestCondition(t, pool, 1, v1alpha1.ConditionFailed, v1alpha1.ReasonPartialFill, time.Minute)
	if !strings.Contains(refused.Message, "sold-out") {
		t.Errorf("the request does not quote Karpenter's event: %s", refused.Message)
	}
	k.waitForReady(t, pool, pool, time.Minute)
	nodes := map[string]int{}
	for _, c := range k.waitForClaims(t, pool, 4) {
		nodes[c.GetLabels()[corev1.LabelInstanceTypeStable]]++
	}
	if nodes["g6.xlarge"] != 3 || nodes["g5.xlarge"] != 1 {
		t.Errorf("the instance types are %v", nodes)
	}
	if all := k.checkRequests(t, pool, 2); len(all) == 2 {
		t.Logf("the second request followed the first after %s", all[1].CreationTimestamp.Sub(all[0].CreationTimestamp.Time))
	}
	used := k.workerNodes(t, pool, pool)
	k.remove(t, gpuRayCluster(pool, pool, pool, 4))
	k.waitForClaims(t, pool, 0)
	if left := slices.DeleteFunc(k.nodesOf(t, pool), func(n string) bool { return !slices.Contains(used, n) }); len(left) > 0 {
		t.Errorf("the nodes %v are left", left)
	}
}

// survivesACrash kills the manager when the first NodeClaim exists.
func (k karpenterEnv) survivesACrash(t *testing.T) {
	const pool = "killed"
	k.createGang(t, pool, 4)
	var first string
	eventually(t, time.Minute, "a NodeClaim", func(ctx context.Context) (bool, string, error) {
		claims, err := k.claims(ctx, pool)
		if len(claims) > 0 {
			first = string(claims[0].GetUID())
		}
		return len(claims) > 0, "none", err
	})
	if err := k.Process(stack.ManagerProcess).Kill(); err != nil {
		t.Fatal(err)
	}
	k.waitForReady(t, pool, pool, 2*time.Minute)
	if !slices.ContainsFunc(k.waitForClaims(t, pool, 4), func(c unstructured.Unstructured) bool { return string(c.GetUID()) == first }) {
		t.Error("the first NodeClaim was replaced")
	}
	k.checkRequests(t, pool, 1)
}

// replacesOutdatedNodes lets the nodes of a running gang drift and expire. They stay until the gang ends, and no longer.
func (k karpenterEnv) replacesOutdatedNodes(t *testing.T) {
	const pool = "outdated"
	k.createGang(t, pool, 2)
	k.waitForReady(t, pool, pool, time.Minute)
	old := k.workerNodes(t, pool, pool)
	nodePool{name: pool, image: "second", expireAfter: "1s"}.apply(t, k.testEnv)
	eventually(t, 3*time.Minute, "Karpenter to leave a drifted node alone for a minute", func(ctx context.Context) (bool, string, error) {
		claims, err := k.claims(ctx, pool)
		isYoung := func(c unstructured.Unstructured) bool {
			return !strings.Contains(fmt.Sprint(c.Object["status"]), "NodePoolDrifted") || time.Since(c.GetCreationTimestamp().Time) < time.Minute
		}
		return !slices.ContainsFunc(claims, isYoung), fmt.Sprint(claims), err
	})
	if now := k.workerNodes(t, pool, pool); !slices.Equal(now, old) {
		t.Fatalf("the gang has moved from %v to %v", old, now)
	}
	nodePool{name: pool, image: "second"}.apply(t, k.testEnv)
	k.remove(t, gpuRayCluster(pool, pool, pool, 2))
	k.waitForClaims(t, pool, 0) // scaleDownAfterIdle would take much longer.
}

// keepsToTheLimitsOfTheNodePool asks for four GPUs, which two instance types could provide together, but the NodePool allows three.
func (k karpenterEnv) keepsToTheLimitsOfTheNodePool(t *testing.T) {
	const pool = "limited"
	k.createGang(t, pool, 4)
	status := k.waitForReason(t, pool, pool, time.Minute, plan.ScalingLimitReached)
	if text := fmt.Sprint(status); !strings.Contains(text, "limits.nvidia.com/gpu of NodePool limited") {
		t.Errorf("the status does not name the limit: %s", text)
	}
	k.checkRequests(t, pool, 0)
	nodePool{name: pool, instanceTypes: "g5.xlarge, g5.2xlarge", limits: "nvidia.com/gpu: 4"}.apply(t, k.testEnv)
	k.waitForReady(t, pool, pool, time.Minute)
	k.waitForClaims(t, pool, 4)
}

// replacesInterruptedNodes deletes a NodeClaim, as Karpenter does when it gets a Spot notice.
func (k karpenterEnv) replacesInterruptedNodes(t *testing.T) {
	const pool = "spot"
	k.createGang(t, pool, 2)
	k.waitForReady(t, pool, pool, time.Minute)
	k.remove(t, &k.waitForClaims(t, pool, 2)[0])
	k.waitForRequestCondition(t, pool, 2, v1alpha1.ConditionReleased, v1alpha1.ReasonGangPlaced, 2*time.Minute)
	all, err := k.requests(t.Context(), pool)
	if err != nil || all[0].Spec.Nodes[0].NodeGroup != "spot-g5-xlarge-spot" || all[1].Spec.Nodes[0].NodeGroup != "steady" {
		t.Errorf("want Spot instances, and then others: %+v, %v", all, err)
	}
}

// keepsAWarmNode waits until Karpenter has wanted to remove the empty node, and then replaces it.
func (k karpenterEnv) keepsAWarmNode(t *testing.T) {
	const pool = "warm"
	first := k.waitForClaims(t, pool, 1)[0]
	// Karpenter reports one obstacle for a node every two minutes, and the first one may be that the node is not ready.
	eventually(t, 3*time.Minute, "Karpenter to say that it may not disrupt the node", func(ctx context.Context) (bool, string, error) {
		events := &corev1.EventList{}
		err := k.Client.List(ctx, events, client.MatchingFields{"involvedObject.name": first.GetName(), "reason": "DisruptionBlocked"})
		return strings.Contains(fmt.Sprint(events.Items), v1alpha1.DoNotDisruptAnnotation), fmt.Sprint(events.Items), err
	})
	k.remove(t, &first)
	eventually(t, time.Minute, "another node", func(ctx context.Context) (bool, string, error) {
		claims, err := k.claims(ctx, pool)
		return len(claims) == 1 && claims[0].GetUID() != first.GetUID(), fmt.Sprint(len(claims), " NodeClaims"), err
	})
}

func (k karpenterEnv) claims(ctx context.Context, pool string) ([]unstructured.Unstructured, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(karpenter.NodeClaimKind)
	err := k.Client.List(ctx, list, client.MatchingLabels{"karpenter.sh/nodepool": pool})
	return list.Items, err
}

// waitForClaims waits until a NodePool has a number of NodeClaims, none of which Karpenter may have created itself.
func (k karpenterEnv) waitForClaims(t *testing.T, pool string, want int) (claims []unstructured.Unstructured) {
	t.Helper()
	eventually(t, 30*time.Second, fmt.Sprintf("%d NodeClaims of %s", want, pool), func(ctx context.Context) (_ bool, _ string, err error) {
		claims, err = k.claims(ctx, pool)
		for _, c := range claims {
			if c.GetLabels()[v1alpha1.LaunchedLabel] == "" {
				t.Fatalf("Karpenter has created %s", c.GetName())
			}
		}
		return len(claims) == want, fmt.Sprint(len(claims)), err
	})
	return claims
}

func (k karpenterEnv) checkRequests(t *testing.T, namespace string, want int) []v1alpha1.CapacityRequest {
	t.Helper()
	all, err := k.requests(t.Context(), namespace)
	if err != nil || len(all) != want {
		t.Errorf("want %d CapacityRequests: %+v, %v", want, all, err)
	}
	return all
}

// workerNodes returns the sorted names of the nodes on which the workers of a RayCluster run.
func (k karpenterEnv) workerNodes(t *testing.T, namespace, name string) (nodes []string) {
	t.Helper()
	workers, err := k.workers(t.Context(), namespace, name)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range workers {
		nodes = append(nodes, p.Spec.NodeName)
	}
	slices.Sort(nodes)
	return nodes
}

func (k karpenterEnv) nodesOf(t *testing.T, pool string) (names []string) {
	t.Helper()
	nodes := &corev1.NodeList{}
	if err := k.Client.List(t.Context(), nodes, client.MatchingLabels{isolation: pool}); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes.Items {
		names = append(names, n.Name)
	}
	return names
}
