package state_test

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/state"
)

func report(c *state.Cache, node string, r v1alpha1.GPUNodeReport) {
	c.GPUNodes().OnAdd(&v1alpha1.GPUNode{ObjectMeta: metav1.ObjectMeta{Name: node}, GPUNodeReport: r}, false)
}

// gpus returns a report about GPUs with some problems.
func gpus(problems ...string) (r v1alpha1.GPUNodeReport) {
	for k, problem := range problems {
		r.GPUs = append(r.GPUs, v1alpha1.GPU{UUID: "GPU-" + string(rune('0'+k)), Problem: problem})
	}
	return r
}

// Nodes of the group have four GPUs.
func TestGPUHealth(t *testing.T) {
	for name, tt := range map[string]struct {
		report      v1alpha1.GPUNodeReport
		allocatable string
		want        string // why it is not usable
	}{
		"healthy":            {gpus("", "", "", ""), "4", ""},
		"without an agent":   {v1alpha1.GPUNodeReport{}, "4", ""},
		"one GPU is missing": {gpus("", "", ""), "3", "its kubelet offers 3 of 4 GPUs"},
		"one is unhealthy":   {gpus("", "XID 79", "", ""), "3", ""},
		"one is still allocatable": {gpus("", "XID 79", "", ""),
			"4", "GPU-1 is unhealthy (XID 79), and is still allocatable"},
		"one is unhealthy and one is missing": {gpus("", "XID 79", "", ""), "2", "its kubelet offers 2 of 4 GPUs"},
		"all are unhealthy": {gpus("XID 79", "XID 79", "XID 79", "XID 79"),
			"0", "GPU-0 is unhealthy (XID 79)"},
		"the driver fails": {v1alpha1.GPUNodeReport{DriverError: "it hangs"},
			"4", "NVIDIA's driver does not work: it hangs"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCache()
			g := group("g5-a", "us-east-1a", instance("i-n", ""))
			g.Template.GPUs = 4
			c.SetGroups([]cloud.NodeGroup{g})
			n := node("n")
			n.Status.Allocatable[v1alpha1.GPUResource] = resource.MustParse(tt.allocatable)
			c.Nodes().OnAdd(n, false)
			c.Advance(ago(time.Minute))
			report(c, "n", tt.report)
			c.Advance(noon)
			if got := c.Snapshot().Nodes[0]; got.UnusableReason != tt.want || got.Usable != (tt.want == "") {
				t.Errorf("usable: %v, reason %q; want %q", got.Usable, got.UnusableReason, tt.want)
			}
		})
	}
}

// readyAgent returns a pod of capmgr-agent on a node.
func readyAgent(name, node string) *corev1.Pod {
	p := pendingPod(name)
	p.Namespace, p.Spec.NodeName = v1alpha1.DefaultLeaderElectionNamespace, node
	p.Labels = map[string]string{"app.kubernetes.io/name": "capmgr-agent"}
	p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	return p
}

func TestGPUUseNeedsEvidence(t *testing.T) {
	ready, stopped, deleted, foreign := readyAgent("a", "n"), readyAgent("b", "n"), readyAgent("c", "n"), readyAgent("d", "n")
	stopped.Status.Conditions, deleted.DeletionTimestamp, foreign.Namespace = nil, new(metav1.NewTime(noon)), "team"
	working, active := []*corev1.Pod{ready}, []types.UID{"p"}
	for name, tt := range map[string]struct {
		agents []*corev1.Pod
		report v1alpha1.GPUNodeReport
		want   snapshot.Use
	}{
		"listed":                     {working, v1alpha1.GPUNodeReport{ActivePods: active}, snapshot.InUse},
		"not listed":                 {working, gpus(""), snapshot.NotInUse},
		"no agent":                   {nil, gpus(""), snapshot.UseUnknown},
		"listed, but no agent":       {nil, v1alpha1.GPUNodeReport{ActivePods: active}, snapshot.UseUnknown},
		"the agent is not ready":     {[]*corev1.Pod{stopped}, gpus(""), snapshot.UseUnknown},
		"the agent is terminating":   {[]*corev1.Pod{deleted}, gpus(""), snapshot.UseUnknown},
		"a user's pod has the label": {[]*corev1.Pod{foreign}, gpus(""), snapshot.UseUnknown},
		"one of two agents is ready": {[]*corev1.Pod{ready, stopped}, gpus(""), snapshot.NotInUse},
		"an error of NVML":           {working, v1alpha1.GPUNodeReport{Problem: "an error"}, snapshot.UseUnknown},
		"listed despite an error":    {working, v1alpha1.GPUNodeReport{Problem: "an error", ActivePods: active}, snapshot.InUse},
		"MIG with an older agent":    {working, v1alpha1.GPUNodeReport{GPUs: []v1alpha1.GPU{{MIGEnabled: true}}}, snapshot.UseUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			c, n, p := newCache(), node("n"), pendingPod("p")
			for _, agent := range tt.agents { // The informers deliver their objects in any order.
				c.Pods().OnAdd(agent, false)
			}
			c.Nodes().OnAdd(n, false)
			report(c, "n", tt.report)
			p.Spec.NodeName = "n"
			p.Spec.Containers = []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: n.Status.Allocatable}}}
			c.Pods().OnAdd(p, false)
			c.Advance(ago(time.Hour))
			c.Advance(noon)
			if got := podOnNode(c, "n", "p").GPUUse(); got != tt.want {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}

func podOnNode(c *state.Cache, node, name string) *snapshot.Pod {
	pods := c.Snapshot().Node(node).Pods
	return pods[slices.IndexFunc(pods, func(p *snapshot.Pod) bool { return p.Name == name })]
}

func TestUnusedGPUs(t *testing.T) {
	c := newCache()
	c.Nodes().OnAdd(node("n"), false)
	p := pendingPod("p")
	p.Spec.NodeName = "n"
	p.Spec.Containers = []corev1.Container{
		{
			Resources: corev1.ResourceRequirements{
				Requests: corev1.ResourceList{v1alpha1.GPUResource: resource.MustParse("1")},
			},
		},
	}
	c.Pods().OnAdd(p, false)
	expect := func(when string, now, want time.Time) {
		t.Helper()
		c.Advance(now)
		if got := podOnNode(c, "n", "p").GPUsUnusedSince; !got.Equal(want) {
			t.Errorf("%s: unused since %s, want %s", when, got, want)
		}
	}
	expect("without an agent", ago(time.Hour), time.Time{})
	c.Pods().OnAdd(readyAgent("agent", "n"), false)
	report(c, "n", v1alpha1.GPUNodeReport{ActivePods: []types.UID{"p"}})
	expect("while it works", ago(50*time.Minute), time.Time{})
	report(c, "n", v1alpha1.GPUNodeReport{})
	expect("at first", ago(40*time.Minute), time.Time{})
	expect("after ten minutes", ago(30*time.Minute), ago(40*time.Minute))
	expect("later", ago(20*time.Minute), ago(40*time.Minute))
	report(c, "n", v1alpha1.GPUNodeReport{DriverError: "it hangs"})
	expect("while the driver hangs", ago(10*time.Minute), time.Time{})
	report(c, "n", v1alpha1.GPUNodeReport{ActivePods: []types.UID{"p"}})
	expect("when it works again", noon, time.Time{})

	// The last report stays when the agent stops.
	agent := readyAgent("agent", "n")
	agent.Status.Conditions = nil
	report(c, "n", v1alpha1.GPUNodeReport{})
	expect("when it stops working", noon, time.Time{})
	c.Pods().OnAdd(agent, false)
	expect("while the agent is not ready", noon.Add(time.Hour), time.Time{})
	agent = agent.DeepCopy()
	agent.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	c.Pods().OnAdd(agent, false)
	expect("when the agent is back", noon.Add(2*time.Hour), time.Time{})
	expect("an hour later", noon.Add(3*time.Hour), noon.Add(2*time.Hour))
	c.Pods().OnDelete(agent)
	expect("when the agent is removed", noon.Add(4*time.Hour), time.Time{})
}

// autoRepair evicts all pods from a node, so it must act only when no program can have caused the problem.
func TestRepairsByRecovery(t *testing.T) {
	for recovery, want := range map[v1alpha1.GPURecovery]bool{
		"": true, "Reset": true, "Reboot": true, "Replace": true, "Drain": false, "Investigate": false,
	} {
		config := newConfig()
		config.NodeGroups[0].AutoRepair = true
		c := state.New(config)
		c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a", instance("i-n", ""))})
		c.Nodes().OnAdd(node("n"), false)
		r := gpus("an error")
		r.GPUs[0].Recovery = recovery
		report(c, "n", r)
		c.Advance(noon)
		if n := scaling.WithRemedies(c.Snapshot()).Nodes[0]; (n.Interruption != "") != want || n.Usable {
			t.Errorf("%q: got interruption %q, usable: %v", recovery, n.Interruption, n.Usable)
		}
	}
}
