package execute_test

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// podConditions returns by pod the status and reason of its condition PodScheduled, and after an arrow its nominated
// node.
func (b *externalEnv) podConditions() map[string]string {
	b.t.Helper()
	out := map[string]string{}
	pods, err := b.kube.CoreV1().Pods("default").List(b.t.Context(), metav1.ListOptions{})
	if err != nil {
		b.t.Fatal(err)
	}
	for _, p := range pods.Items {
		out[p.Name] = ""
		for _, c := range p.Status.Conditions {
			if c.Type == corev1.PodScheduled {
				out[p.Name] = string(c.Status) + " " + c.Reason
			}
		}
		if node := p.Status.NominatedNodeName; node != "" {
			out[p.Name] += " -> " + node
		}
	}
	return out
}

// ownedBy changes the owner of a pod, or removes it.
func ownedBy(owner string) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		p.OwnerReferences[0].Name, p.OwnerReferences[0].UID = owner, "uid-"+p.OwnerReferences[0].UID
		if owner == "" {
			p.OwnerReferences = nil
		}
	}
}

func unschedulable(p *corev1.Pod) {
	p.Status.Conditions = []corev1.PodCondition{
		{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable},
	}
}

// Pods are Unschedulable while nodes are being purchased for them, so that the external autoscaler adds these nodes.
func TestUnschedulablePods(t *testing.T) {
	waits := &plan.Status{
		Gang: snapshot.ObjectRef{
			APIVersion: "ray.io/v1", Kind: "RayCluster", Namespace: "default", Name: "other", UID: "uid-u",
		},
		Reason: plan.WaitingForQuota, Message: message.Plain("quota exceeded"),
	}
	buys := &plan.Status{Gang: train, Reason: plan.WaitingForNodes, Message: message.Plain("0 of 2 nodes are usable")}
	statuses := []*plan.Status{waits, buys}
	testExternal(t, v1alpha1.ProviderUnschedulablePods, func(b *externalEnv) {
		b.pod("c", ownedBy("other"))
		b.runCycle(statuses, b.purchaseSteps()...)
		check := func(what string, want map[string]string) {
			b.t.Helper()
			if diff := cmp.Diff(want, b.podConditions()); diff != "" {
				b.t.Errorf("%s (-want +got):\n%s", what, diff)
			}
		}
		check("pods of the purchase", map[string]string{
			"a": "False Unschedulable", "b": "False Unschedulable", "c": "False WaitingForQuota",
		})

		// Another client writes the condition.
		p, _ := b.kube.CoreV1().Pods("default").Get(b.t.Context(), "a", metav1.GetOptions{})
		p.Status.Conditions = nil
		_, err := b.kube.CoreV1().Pods("default").UpdateStatus(b.t.Context(), p, metav1.UpdateOptions{})
		if err != nil {
			b.t.Fatal(err)
		}
		b.syncCache(b.t.Context())
		b.runCycle(statuses)
		check("condition removed by another client", map[string]string{
			"a": "False Unschedulable", "b": "False Unschedulable", "c": "False WaitingForQuota",
		})

		b.node("n1", nil)
		b.runCycle(statuses)
		check("node of pod a registered", map[string]string{
			"a": "False Unschedulable -> n1", "b": "False Unschedulable", "c": "False WaitingForQuota",
		})

		b.runCycle(statuses, plan.UpdateCapacityRequest{
			Namespace: "default", Request: "x", State: plan.RequestFailed,
			Reason: v1alpha1.ReasonProvisionTimeout, Message: message.Plain("late"),
		})
		buys.Reason, buys.Message = plan.BackingOff, message.Plain("nodes were bought for it and did not become usable in time")
		b.runCycle([]*plan.Status{waits, buys})
		check("purchase failed", map[string]string{
			"a": "False BackingOff", "b": "False BackingOff", "c": "False WaitingForQuota",
		})

		buys.Reason, buys.Message = plan.Running, message.Plain("2 of 3 pods are bound")
		b.runCycle([]*plan.Status{waits, buys})
		check("pods above the minimum of a running gang", map[string]string{
			"a": "False Waiting", "b": "False Waiting", "c": "False WaitingForQuota",
		})
	})
}

// Karpenter ignores nominated pods and considers the capacity of their nodes free. So that it adds enough nodes, a pod
// is nominated for an existing node only while other pods terminate there, because Karpenter does not use that
// capacity.
func TestPodsForExistingNodes(t *testing.T) {
	testExternal(t, v1alpha1.ProviderUnschedulablePods, func(b *externalEnv) {
		b.node("idle", nil)
		b.pod("c")
		b.pod("leaving", func(p *corev1.Pod) {
			p.Spec.NodeName, p.DeletionTimestamp = "vacated", &metav1.Time{Time: time.Now()}
		})
		b.node("vacated", nil)
		p := plan.RequestedNodes{Group: "external", Count: 1, Token: "token", Pods: []plan.PlannedPod{
			{PodRef: plan.PodRef{Namespace: "default", Name: "a", UID: "uid-a"}},
			{PodRef: plan.PodRef{Namespace: "default", Name: "b", UID: "uid-b"}, ExistingNode: "idle"},
			{PodRef: plan.PodRef{Namespace: "default", Name: "c", UID: "uid-c"}, ExistingNode: "vacated"}}}
		time.Sleep(time.Second) // nodes that are older than the request do not belong to it
		b.runCycle(nil, plan.CreateCapacityRequest{
			Gang: train, Queue: "team-a", Request: "x", Attempt: 1, Purchases: []plan.RequestedNodes{p},
		})
		got := b.podConditions()
		delete(got, "leaving")
		want := map[string]string{
			"a": "False Unschedulable", "b": "False Unschedulable", "c": "False Unschedulable -> vacated",
		}
		if diff := cmp.Diff(want, got); diff != "" {
			b.t.Errorf("-want +got:\n%s", diff)
		}
	})
}

// The condition of a single pod is written for its purchase and for its status.
func TestUnschedulableSinglePod(t *testing.T) {
	testExternal(t, v1alpha1.ProviderUnschedulablePods, func(b *externalEnv) {
		b.pod("single", ownedBy(""))
		owner := snapshot.ObjectRef{
			APIVersion: "v1", Kind: "Pod", Namespace: "default", Name: "single", UID: "uid-single",
		}
		buys := &plan.Status{Gang: owner, Reason: plan.WaitingForNodes, Message: message.Plain("its node is not usable yet")}
		p := plan.RequestedNodes{
			Group: "external", Count: 1, Token: "token",
			Pods: []plan.PlannedPod{{PodRef: plan.PodRef{Namespace: "default", Name: "single", UID: "uid-single"}}},
		}
		b.runCycle([]*plan.Status{buys},
			plan.CreateCapacityRequest{
				Gang: owner, Queue: "team-a", Request: "x", Attempt: 1, Purchases: []plan.RequestedNodes{p},
			})
		if got := b.podConditions()["single"]; got != "False Unschedulable" {
			b.t.Errorf("purchase open: got condition %q, want Unschedulable", got)
		}
		b.runCycle([]*plan.Status{buys}, plan.UpdateCapacityRequest{
			Namespace: "default", Request: "x", State: plan.RequestReleased,
			Reason: v1alpha1.ReasonNotNeeded, Message: message.Plain("fits on existing nodes"),
		})
		b.runCycle([]*plan.Status{buys})
		if got := b.podConditions()["single"]; got != "False WaitingForNodes" {
			b.t.Errorf("purchase released: got condition %q, want WaitingForNodes", got)
		}
	})
}

// Without a node group for unschedulable pods, capmgr only replaces the reason Unschedulable of its pods.
func TestPodConditionsWithoutExternalAutoscaler(t *testing.T) {
	waits := &plan.Status{Gang: train, Reason: plan.WaitingForQuota, Message: message.Plain("quota exceeded")}
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.pod("unschedulable", unschedulable)
		b.pod("unowned", unschedulable, ownedBy("unknown"))
		b.pod("bound", unschedulable, func(p *corev1.Pod) { p.Spec.NodeName = "n" })
		b.pod("foreign", unschedulable, func(p *corev1.Pod) { p.Spec.SchedulerName = "default-scheduler" })
		b.runCycle([]*plan.Status{waits})
		want := map[string]string{
			"a": "", "b": "", "unschedulable": "False WaitingForQuota", "unowned": "False Waiting",
			"bound": "False Unschedulable", "foreign": "False Unschedulable",
		}
		if diff := cmp.Diff(want, b.podConditions()); diff != "" {
			b.t.Errorf("-want +got:\n%s", diff)
		}
	})
}

// Many pods with other conditions do not delay those that need nodes.
func TestUnschedulablePodsFirst(t *testing.T) {
	waits := &plan.Status{
		Gang: snapshot.ObjectRef{
			APIVersion: "ray.io/v1", Kind: "RayCluster", Namespace: "default", Name: "other", UID: "uid-u",
		},
		Reason: plan.WaitingForQuota, Message: message.Plain("quota exceeded"),
	}
	testExternal(t, v1alpha1.ProviderUnschedulablePods, func(b *externalEnv) {
		for k := range 300 {
			b.pod("z"+time.Duration(k).String(), ownedBy("other"))
		}
		b.runCycle([]*plan.Status{waits}, b.purchaseSteps()...)
		conditions := b.podConditions()
		if conditions["a"] != "False Unschedulable" || conditions["b"] != "False Unschedulable" {
			b.t.Errorf("got conditions %q and %q, want Unschedulable", conditions["a"], conditions["b"])
		}
		b.runCycle([]*plan.Status{waits})
		for name, text := range b.podConditions() {
			if text == "" {
				b.t.Errorf("pod %s has no condition", name)
			}
		}
	})
}

// A condition that was decided before the pod was bound must not replace PodScheduled=True.
func TestPodConditionAfterBind(t *testing.T) {
	e, _ := newExecutor(t, &fakeCloud{})
	pending := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "single", UID: "single", ResourceVersion: "1"},
		Spec:       corev1.PodSpec{SchedulerName: "capmgr"},
	}
	e.Cache.Pods().OnAdd(pending, false)
	bound := pending.DeepCopy()
	bound.ResourceVersion, bound.Spec.NodeName = "2", "n"
	bound.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionTrue}}
	kube := fake.NewClientset(bound)
	patches := 0
	kube.PrependReactor("patch", "pods", func(a clienttesting.Action) (bool, runtime.Object, error) {
		patches++
		var patch corev1.Pod
		if err := json.Unmarshal(a.(clienttesting.PatchAction).GetPatch(), &patch); err != nil {
			return true, nil, err
		}
		if patch.ResourceVersion != "" && patch.ResourceVersion != bound.ResourceVersion {
			return true, nil, apierrors.NewConflict(corev1.Resource("pods"),
				"single", errors.New("the object has been modified"))
		}
		return false, nil, nil
	})
	e.Kube = kube
	waits := &plan.Status{
		Gang:   snapshot.ObjectRef{APIVersion: "v1", Kind: "Pod", Namespace: "default", Name: "single", UID: "single"},
		Reason: plan.WaitingForQuota, Message: message.Plain("quota exceeded"),
	}
	if err := e.Execute(t.Context(), &plan.Plan{Statuses: []*plan.Status{waits}}); err != nil {
		t.Fatal(err)
	}
	e.Wait()
	p, err := kube.CoreV1().Pods("default").Get(t.Context(), "single", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if c := p.Status.Conditions; patches != 1 || len(c) != 1 || c[0].Status != corev1.ConditionTrue {
		t.Errorf("conditions after %d patches: %+v", patches, c)
	}
}

// The cluster's own autoscaler sees a pod for exactly as long as the plans name it.
func TestPodsForTheClustersAutoscaler(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.runPlan(&plan.Plan{
			Statuses:      []*plan.Status{{Gang: train, Reason: plan.WaitingForNodes}},
			Unschedulable: []plan.UnschedulablePod{{PodRef: plan.PodRef{UID: "uid-a"}, ExistingNode: "n"}},
		})
		if diff := cmp.Diff(map[string]string{"a": "False Unschedulable", "b": ""}, b.podConditions()); diff != "" {
			b.t.Errorf("while the gang waits for nodes (-want +got):\n%s", diff)
		}
		b.runCycle([]*plan.Status{{Gang: train, Reason: plan.WaitingForQuota}})
		if diff := cmp.Diff(map[string]string{"a": "False WaitingForQuota", "b": ""}, b.podConditions()); diff != "" {
			b.t.Errorf("when the gang exceeds a limit (-want +got):\n%s", diff)
		}
	})
}
