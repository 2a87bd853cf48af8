package state_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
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
		if got := c.Snapshot().Nodes[0].Pods[0].GPUsUnusedSince; !got.Equal(want) {
			t.Errorf("%s: unused since %s, want %s", when, got, want)
		}
	}
	expect("without an agent", ago(time.Hour), time.Time{})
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
	agent := pendingPod("z-agent")
	agent.Labels, agent.Spec.NodeName = map[string]string{"app.kubernetes.io/name": "capmgr-agent"}, "n"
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
