package fit

import (
	"strconv"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestFitsByClass(t *testing.T) {
	gpuTaint := withTaint("nvidia.com/gpu", "present", corev1.TaintEffectNoSchedule)
	cases := map[string]struct {
		pod  *snapshot.Pod
		node *snapshot.Node
		want string
	}{
		"pod fits": {
			pod: newPod("p"), node: newNode("n"),
		},
		"resources used by other pods are ignored": {
			pod:  newPod("p", withRequests("cpu", "8")),
			node: with(newNode("n"), newPod("other", withRequests("cpu", "8"))),
		},
		"taint": {
			pod: newPod("p"), node: newNode("n", gpuTaint),
			want: "taint nvidia.com/gpu=present:NoSchedule is not tolerated",
		},
		"first of two taints in alphabetical order": {
			pod: newPod("p"), node: newNode("n", withTaint("b", "", corev1.TaintEffectNoExecute),
				withTaint("a", "1", corev1.TaintEffectNoSchedule)),
			want: "taint a=1:NoSchedule is not tolerated",
		},
		"one of two taints tolerated": {
			pod: newPod("p", withToleration(corev1.Toleration{Key: "a", Operator: corev1.TolerationOpExists})),
			node: newNode("n", withTaint("b", "", corev1.TaintEffectNoExecute),
				withTaint("a", "1", corev1.TaintEffectNoSchedule)),
			want: "taint b:NoExecute is not tolerated",
		},
		"taint tolerated": {
			pod: newPod("p", withToleration(corev1.Toleration{
				Key: "nvidia.com/gpu", Operator: corev1.TolerationOpExists,
			})),
			node: newNode("n", gpuTaint),
		},
		"PreferNoSchedule taint": {
			pod: newPod("p"), node: newNode("n", withTaint("a", "1", corev1.TaintEffectPreferNoSchedule)),
		},
		"node selector": {
			pod:  newPod("p", withNodeSelector("disk", "ssd"), withNodeSelector("arch", "arm")),
			node: newNode("n", withNodeLabel("arch", "arm")),
			want: "node selector disk=ssd does not match",
		},
		"node affinity": {
			pod: newPod("p", withNodeAffinity(term("zone", corev1.NodeSelectorOpIn, "x"),
				term("zone", corev1.NodeSelectorOpIn, "y"))),
			node: newNode("n", withNodeLabel("zone", "z")),
			want: "node affinity does not match",
		},
		"taint of a node that is not selected": {
			pod: newPod("p", withNodeSelector("disk", "ssd")), node: newNode("n", gpuTaint),
			want: "node selector disk=ssd does not match",
		},
		"cordoned node": {
			pod: newPod("p"), node: newNode("n", func(n *corev1.Node) { n.Spec.Unschedulable = true }),
			want: "the node is cordoned",
		},
		"node too small": {
			pod: newPod("p", withRequests("cpu", "1", "nvidia.com/gpu", "4")), node: newNode("n"),
			want: "not enough gpu, even on an empty node",
		},
		"node too small for two resources": {
			pod: newPod("p", withRequests("memory", "100Gi", "cpu", "9")), node: newNode("n"),
			want: "not enough cpu and not enough memory, even on an empty node",
		},
		"node accepts no pods": {
			pod: newPod("p"), node: newNode("n", withAllocatable("pods", "0")),
			want: "too many pods, even on an empty node",
		},
		"pod bound to another node": {
			pod: newPod("p", func(p *corev1.Pod) { p.Spec.NodeName = "elsewhere" }), node: newNode("n"),
		},
		"undeclared node feature": {
			pod: newPod("p", withHostNetworkUserNamespace), node: newNode("n", withFeatures("Another")),
			want: "the node does not declare a feature that the pod needs",
		},
		"declared node feature": {
			pod:  newPod("p", withHostNetworkUserNamespace),
			node: newNode("n", withFeatures("UserNamespacesHostNetworkSupport")),
		},
	}
	c := newChecker(t)
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c.Begin(snapshotOf(tc.node))
			for range 2 { // the second answer comes from the cache
				if got := fits(t, c, tc.pod, tc.node, nil); got != tc.want {
					t.Errorf("Fits: got %q, want %q", got, tc.want)
				}
			}
		})
	}
}

func TestCacheByClass(t *testing.T) {
	c := newChecker(t)
	n1, n2 := newNode("n1"), newNode("n2")
	c.Begin(snapshotOf(n1, n2))
	for _, p := range []*snapshot.Pod{newPod("a"), newPod("b", withLabel("x", "y"))} {
		for _, n := range []*snapshot.Node{n1, n2} {
			if why := fits(t, c, p, n, nil); why != "" {
				t.Errorf("Fits(%s, %s): %s", p.Name, n.Name, why)
			}
		}
	}
	if len(c.answers) != 1 {
		t.Errorf("%d answers are cached for one pair of classes, want 1", len(c.answers))
	}
}

func TestCacheWithDifferentMemory(t *testing.T) {
	c, p := newChecker(t), newPod("p", withRequests("memory", "1050Ki"))
	for kib := 1000; kib < 1100; kib++ {
		n := newNode("n", withAllocatable("memory", strconv.Itoa(kib)+"Ki"))
		c.Begin(snapshotOf(n))
		if why := fits(t, c, p, n, nil); (why == "") != (kib >= 1050) {
			t.Errorf("got reason %q for a node with %d KiB", why, kib)
		}
	}
	if len(c.answers) != 2 {
		t.Errorf("%d answers are cached, want one for nodes with enough memory and one for the others", len(c.answers))
	}
}

func TestCacheIsLimited(t *testing.T) {
	c := newChecker(t)
	p, n := newPod("p"), newNode("n", withTaint("a", "", corev1.TaintEffectNoSchedule))
	c.Begin(snapshotOf(n))
	for i := range maxAnswers {
		c.answers[classes{pod: strconv.Itoa(i)}] = ""
	}
	full := len(c.answers)
	for range 2 {
		if got := fits(t, c, p, n, nil); got != "taint a:NoSchedule is not tolerated" {
			t.Errorf("got %q", got)
		}
	}
	if len(c.answers) > full {
		t.Errorf("%d answers are cached, want at most %d", len(c.answers), full)
	}
}

func TestFitsWithoutClasses(t *testing.T) {
	c := newChecker(t)
	p, tainted, plain := newPod("p"), newNode("n", withTaint("a", "", corev1.TaintEffectNoSchedule)), newNode("m")
	p.Class = ""
	c.Begin(snapshotOf(plain, tainted))
	if got := fits(t, c, p, plain, nil); got != "" {
		t.Errorf("got %q", got)
	}
	if got := fits(t, c, p, tainted, nil); got == "" {
		t.Error("the pod fits a node with a taint, want the answer not to be cached without a class")
	}
}

func TestKubeletRejections(t *testing.T) {
	c := newChecker(t)
	p, other, bad, good := newPod("p"), newPod("other", withRequests("cpu", "7")), newNode("bad"), newNode("good")
	c.Begin(snapshotOf(bad, good))
	if fits(t, c, p, bad, nil) != "" {
		t.Fatal("without a rejection: the pod does not fit")
	}
	bad.KubeletRejections, bad.Class = []snapshot.KubeletRejection{{Class: p.Class}}, bad.Class+" without "+p.Class
	for _, reasonFor := range []func(*snapshot.Pod, *snapshot.Node) string{
		func(p *snapshot.Pod, n *snapshot.Node) string { return fits(t, c, p, n, nil) }, c.FitsClass,
	} {
		if got := reasonFor(p, bad); got != kubeletRejected {
			t.Errorf("rejected class: got %q", got)
		}
		if why := reasonFor(p, good) + reasonFor(other, bad); why != "" {
			t.Errorf("other node and other class: got %q, want none", why)
		}
	}
}

// A full node is not examined further, so that the class has to say that the pod would not fit there either if the node
// were empty.
func TestFitsClassOfPerNodePods(t *testing.T) {
	c := newChecker(t)
	n := newNode("n")
	c.Begin(snapshotOf(n))
	for _, tt := range []struct {
		selector string
		want     string
	}{
		{"pool", "node selector pool=a does not match"},
		{corev1.LabelHostname, ""}, // nodes of the same class have others
	} {
		if got := c.FitsClass(newPod("p", withHostPort(80), withNodeSelector(tt.selector, "a")), n); got != tt.want {
			t.Errorf("node selector %s: got %q, want %q", tt.selector, got, tt.want)
		}
	}
}
