package state_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scheduler"
)

// Pods block the removal of their node while a PodDisruptionBudget that selects them allows no eviction, in whatever
// order informers deliver the two.
func TestPodDisruptionBudgets(t *testing.T) {
	c := newCache()
	pod := func(name, app string) *corev1.Pod {
		yes := true
		return &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "ml", Name: name, UID: types.UID(name), Labels: map[string]string{"app": app},
				OwnerReferences: []metav1.OwnerReference{{Kind: "ReplicaSet", Name: "x", UID: "x", Controller: &yes}},
			}, Spec: corev1.PodSpec{NodeName: "n"},
		}
	}
	budget := func(app string, allowed int32) *policyv1.PodDisruptionBudget {
		return &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "b"},
			Spec: policyv1.PodDisruptionBudgetSpec{
				Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": app}},
			},
			Status: policyv1.PodDisruptionBudgetStatus{DisruptionsAllowed: allowed}}
	}
	c.Nodes().OnAdd(node("n"), false)
	c.Pods().OnAdd(pod("before", "x"), false)
	expect := func(when string, want ...string) {
		t.Helper()
		var got []string
		c.Advance(noon)
		for _, p := range c.Snapshot().Node("n").Pods {
			if p.BlocksNodeRemoval != "" {
				got = append(got, p.Name)
			}
		}
		slices.Sort(got)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: pods that block the removal of their node (-want +got):\n%s", when, diff)
		}
	}
	expect("no budget")
	none := budget("x", 0)
	c.PodDisruptionBudgets().OnAdd(none, false)
	c.Pods().OnAdd(pod("after", "x"), false)
	c.Pods().OnAdd(pod("other", "y"), false)
	elsewhere := pod("elsewhere", "x")
	elsewhere.Namespace = "other"
	c.Pods().OnAdd(elsewhere, false)
	expect("no eviction allowed", "after", "before")
	one := budget("x", 1)
	c.PodDisruptionBudgets().OnUpdate(none, one)
	expect("one eviction allowed")
	c.PodDisruptionBudgets().OnUpdate(one, none)
	otherSelector := budget("y", 0)
	c.PodDisruptionBudgets().OnUpdate(none, otherSelector)
	expect("selector changed", "other")
	c.PodDisruptionBudgets().OnDelete(otherSelector)
	expect("budget deleted")
}

// The API server rejects the binding of a pod with scheduling gates.
func TestSchedulingGates(t *testing.T) {
	w := newTestCluster(t)
	rc := w.cluster("rc", nil, "")
	w.Nodes().OnAdd(node("n"), true)
	w.pod("head", rc, "RayCluster", "headgroup")
	gated := w.pod("a", rc, "RayCluster", "w").DeepCopy()
	gated.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "example.com/quota"}}
	w.Pods().OnUpdate(nil, gated)
	w.expect("a gated pod is not a member", "RayCluster/rc q: headgroup[head] w[]")
	if got := w.BindObstacle(gated.UID, "n"); got != "the pod has scheduling gates" {
		t.Errorf("bind obstacle: got %q", got)
	}
	if got := w.PendingPods(rc.UID); len(got) != 1 || got[0].Name != "head" {
		t.Errorf("pending pods: got %d, want only the head", len(got))
	}

	w.queue("q")
	w.Advance(w.now)
	p := scheduler.New(anyNodeFits{}).Decide(w.Snapshot())
	if len(p.Steps) != 0 {
		t.Errorf("steps for a gang whose minimum has a gated pod: got %v, want none", p.Steps)
	}
	if got := p.Statuses[0].Reason; got != plan.GangIncomplete {
		t.Errorf("reason: got %s, want %s", got, plan.GangIncomplete)
	}
	if got := w.only().SchedulingGates; !slices.Equal(got, []string{"example.com/quota"}) {
		t.Errorf("scheduling gates of the gang: got %v, want the gate of its pod", got)
	}

	ungated := gated.DeepCopy()
	ungated.Spec.SchedulingGates = nil
	w.Pods().OnUpdate(gated, ungated)
	w.expect("the gate is removed", "RayCluster/rc q: headgroup[head] w[a]")
	if g := w.only(); len(g.SchedulingGates) != 0 || g.Groups[1].Template == nil {
		t.Errorf("the gate is removed: got gates %v and template %v", g.SchedulingGates, g.Groups[1].Template)
	}
}

// Pods that the webhook did not assign to capmgr are counted. They are not part of the gang.
func TestUnmanagedPods(t *testing.T) {
	w := newTestCluster(t)
	rc := w.cluster("rc", nil, "")
	w.pod("head", rc, "RayCluster", "headgroup")
	foreign := func(name, scheduler string) *corev1.Pod {
		p := w.pod(name, rc, "RayCluster", "w").DeepCopy()
		p.Spec.SchedulerName = scheduler
		w.Pods().OnUpdate(nil, p)
		return p
	}
	unmanaged := foreign("a", corev1.DefaultSchedulerName)
	foreign("b", "chosen-by-the-user")
	w.expect("pods of other schedulers are not members", "RayCluster/rc q: headgroup[head] w[]")
	if got := w.only().Ray.UnmanagedPods; got != 1 {
		t.Errorf("got %d unmanaged pods, want 1", got)
	}
	w.Pods().OnDelete(unmanaged)
	if got := w.only().Ray.UnmanagedPods; got != 0 {
		t.Errorf("the pod is deleted: got %d unmanaged pods", got)
	}
}

// A gated pod without an owner still becomes a waiting gang, so that it gets a status that explains the wait.
func TestSchedulingGatesOfSinglePod(t *testing.T) {
	w := newTestCluster(t)
	w.Nodes().OnAdd(node("n"), true)
	w.queue("q")
	p := pendingPod("p")
	p.Labels = map[string]string{"kai.scheduler/queue": "q"}
	p.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "example.com/quota"}}
	w.Pods().OnAdd(p, false)
	w.Advance(w.now)
	d := scheduler.New(anyNodeFits{}).Decide(w.Snapshot())
	if len(d.Steps) != 0 || len(d.Statuses) != 1 || d.Statuses[0].Reason != plan.GangIncomplete {
		t.Errorf("got steps %v and statuses %v, want no steps and GangIncomplete", d.Steps, d.Statuses)
	}
	ungated := p.DeepCopy()
	ungated.Spec.SchedulingGates = nil
	w.Pods().OnUpdate(p, ungated)
	w.Advance(w.now)
	if d := scheduler.New(anyNodeFits{}).Decide(w.Snapshot()); len(d.Steps) != 1 {
		t.Errorf("the gate is removed: got steps %v, want one bind", d.Steps)
	}
}
