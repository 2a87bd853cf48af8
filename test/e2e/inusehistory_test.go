package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/informers"
	toolscache "k8s.io/client-go/tools/cache"
	resourcehelper "k8s.io/component-helpers/resource"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// clusterHistory watches pods, nodes and NodeClaims, so that it also notices harm that lasts only for a moment.
type clusterHistory struct {
	mu   sync.Mutex
	pods map[types.UID]*corev1.Pod
	// lost has the pods that the story itself has removed, and stopped has the other pods of workloads that lost their node.
	lost    map[types.UID]bool
	stopped []string
	// occupancies has the pods on a node right after each binding.
	occupancies [][]*corev1.Pod
	allocatable map[string]corev1.ResourceList
	claims      map[string]claimRecord // Deleted NodeClaims are kept.
	replicas    *replicaHistory        // It is nil unless a service is being followed.
}

type claimRecord struct {
	nodeKind
	pool, node string
	isGone     bool
}

type nodeKind struct{ buyer, instanceType, image string }

func watchCluster(t *testing.T, s *testEnv) *clusterHistory {
	t.Helper()
	h := &clusterHistory{
		pods: map[types.UID]*corev1.Pod{}, lost: map[types.UID]bool{},
		allocatable: map[string]corev1.ResourceList{}, claims: map[string]claimRecord{},
	}
	core := informers.NewSharedInformerFactory(s.Kube, 0).Core().V1()
	claims := dynamicinformer.NewDynamicSharedInformerFactory(dynamic.NewForConfigOrDie(s.Config), 0).
		ForResource(karpenter.NodeClaimKind.GroupVersion().WithResource("nodeclaims"))
	for _, informer := range []toolscache.SharedIndexInformer{core.Pods().Informer(), core.Nodes().Informer(), claims.Informer()} {
		_, err := informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
			AddFunc:    func(o any) { h.record(o, false) },
			UpdateFunc: func(_, o any) { h.record(o, false) },
			DeleteFunc: func(o any) { h.record(o, true) },
		})
		if err != nil {
			t.Fatal(err)
		}
		go informer.RunWithContext(t.Context())
	}
	return h
}

func (h *clusterHistory) record(object any, isGone bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if missed, ok := object.(toolscache.DeletedFinalStateUnknown); ok {
		object = missed.Obj
	}
	switch o := object.(type) {
	case *corev1.Pod:
		h.recordPod(o, isGone || o.Status.Phase == corev1.PodSucceeded || o.Status.Phase == corev1.PodFailed)
	case *corev1.Node:
		h.allocatable[o.Name] = o.Status.Allocatable
	case *unstructured.Unstructured:
		claim := claimRecord{pool: o.GetLabels()[karpenterPoolLabel], isGone: isGone}
		claim.nodeKind = nodeKind{"Karpenter", o.GetLabels()[corev1.LabelInstanceTypeStable], o.GetLabels()[imageLabel]}
		claim.node, _, _ = unstructured.NestedString(o.Object, "status", "nodeName")
		if o.GetLabels()[v1alpha1.LaunchedLabel] != "" {
			claim.buyer = "capmgr"
		}
		h.claims[o.GetName()] = claim
	}
}

func (h *clusterHistory) recordPod(p *corev1.Pod, hasEnded bool) {
	h.recordReplica(p, hasEnded)
	if hasEnded {
		delete(h.pods, p.UID)
		if p.Namespace == "default" && p.Spec.NodeName != "" && !h.lost[p.UID] {
			h.stopped = append(h.stopped, fmt.Sprintf("%s %v", p.Name, p.Status.Conditions))
		}
		return
	}
	wasBound := h.pods[p.UID] != nil && h.pods[p.UID].Spec.NodeName != ""
	h.pods[p.UID] = p
	if p.Spec.NodeName != "" && !wasBound {
		isElsewhere := func(other *corev1.Pod) bool { return other.Spec.NodeName != p.Spec.NodeName }
		h.occupancies = append(h.occupancies, slices.DeleteFunc(slices.Collect(maps.Values(h.pods)), isElsewhere))
	}
}

func (h *clusterHistory) expectLoss(p *corev1.Pod) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lost[p.UID] = true
}

// selectPods returns the selected pods that are neither lost nor terminating.
func (h *clusterHistory) selectPods(selects func(*corev1.Pod) bool) (pods []corev1.Pod) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range h.pods {
		if p.DeletionTimestamp == nil && !h.lost[p.UID] && selects(p) {
			pods = append(pods, *p)
		}
	}
	return pods
}

func (h *clusterHistory) podsOf(workload string) []corev1.Pod {
	return h.selectPods(func(p *corev1.Pod) bool { return strings.HasPrefix(p.Name, workload+"-") })
}

func (h *clusterHistory) workersOf(workload string) []corev1.Pod {
	return slices.DeleteFunc(h.podsOf(workload), func(p corev1.Pod) bool { return p.Labels[ray.NodeTypeLabel] != "worker" })
}

func (h *clusterHistory) allClaims() map[string]claimRecord {
	h.mu.Lock()
	defer h.mu.Unlock()
	return maps.Clone(h.claims)
}

func (h *clusterHistory) claimOf(node string) claimRecord {
	for _, claim := range h.allClaims() {
		if claim.node == node {
			return claim
		}
	}
	return claimRecord{}
}

// checkNoHarm checks that no pod was stopped, and that no node ever had more pods than fit. A kubelet would reject such pods, but KWOK
// runs them. On the day without capmgr, kube-scheduler does stop pods: it preempts them for the RayServices.
func (c *usedCluster) checkNoHarm(t *testing.T) {
	t.Helper()
	h := c.history
	h.mu.Lock()
	defer h.mu.Unlock()
	if c.hasCapmgr && len(h.stopped) > 0 {
		t.Errorf("these pods were stopped:\n%s", strings.Join(h.stopped, "\n"))
	}
	for _, pods := range h.occupancies {
		node := pods[0].Spec.NodeName
		for name, free := range h.allocatable[node].DeepCopy() {
			var users []string
			for _, p := range pods {
				free.Sub(resourcehelper.PodRequests(p, resourcehelper.PodResourcesOptions{})[name])
				users = append(users, p.Name+" of "+p.Spec.SchedulerName)
			}
			if free.Sign() < 0 {
				t.Errorf("node %s had too little %s for %s", node, name, strings.Join(users, ", "))
			}
		}
	}
}
