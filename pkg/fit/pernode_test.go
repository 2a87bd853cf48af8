package fit

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const (
	hostname = corev1.LabelHostname
	zone     = corev1.LabelTopologyZone

	excluded       = "the anti-affinity of another pod excludes this one"
	antiAffinity   = "pod anti-affinity excludes pods that run there"
	noAffinity     = "pod affinity does not match"
	spreadExceeded = "topology spread constraints do not allow another pod there"
)

// TestPerNodeChecks checks a pod on several nodes, in both orders.
func TestPerNodeChecks(t *testing.T) {
	web := withLabel("app", "web")
	apart := withAntiAffinity("app", "web", hostname)
	type question struct {
		pod     *snapshot.Pod
		nodes   []*snapshot.Node
		check   []*snapshot.Node // default: nodes
		changes []snapshot.PlannedChange
	}
	terminating := func(p *snapshot.Pod) *snapshot.Pod {
		p.Terminating = true
		return p
	}
	cases := map[string]struct {
		make func() question
		want []string
		soon []string // when terminating and evicted pods have gone; default: want
	}{
		"anti-affinity": {
			make: func() question {
				return question{
					pod:   newPod("p", web, apart),
					nodes: []*snapshot.Node{with(newNode("a"), newPod("w", web)), newNode("b")},
				}
			},
			want: []string{antiAffinity, ""},
		},
		"anti-affinity to a planned pod": {
			make: func() question {
				a, b := newNode("a"), newNode("b")
				return question{
					pod: newPod("p", web, apart), nodes: []*snapshot.Node{a, b},
					changes: []snapshot.PlannedChange{{Pod: newPod("q", web, apart), Node: b}},
				}
			},
			want: []string{"", antiAffinity},
		},
		"anti-affinity in a zone": {
			make: func() question {
				return question{
					pod: newPod("p", withAntiAffinity("app", "web", zone)), nodes: []*snapshot.Node{
						with(newNode("a"), newPod("w", web)), newNode("b"), newNode("c", withZone("b")),
					},
				}
			},
			want: []string{antiAffinity, antiAffinity, ""},
		},
		"affinity in a zone": {
			make: func() question {
				return question{
					pod: newPod("p", withAffinity("app", "web", zone)), nodes: []*snapshot.Node{
						with(newNode("a"), newPod("w", web)), newNode("b"), newNode("c", withZone("b")),
					},
				}
			},
			want: []string{"", "", noAffinity},
		},
		"affinity to a planned pod": {
			make: func() question {
				a, b := newNode("a"), newNode("b", withZone("b"))
				return question{
					pod: newPod("p", withAffinity("app", "web", zone)), nodes: []*snapshot.Node{a, b},
					changes: []snapshot.PlannedChange{{Pod: newPod("w", web), Node: b}},
				}
			},
			want: []string{noAffinity, ""},
		},
		"topology spread": {
			make: func() question {
				return question{
					pod:   newPod("p", web, withSpread("app", "web", zone, corev1.DoNotSchedule)),
					nodes: []*snapshot.Node{with(newNode("a"), newPod("w", web)), newNode("b", withZone("b"))},
				}
			},
			want: []string{spreadExceeded, ""},
		},
		"topology spread with planned pods": {
			make: func() question {
				a, b := with(newNode("a"), newPod("w", web)), newNode("b", withZone("b"))
				return question{
					pod:   newPod("p", web, withSpread("app", "web", zone, corev1.DoNotSchedule)),
					nodes: []*snapshot.Node{a, b},
					changes: []snapshot.PlannedChange{
						{Pod: newPod("x", web), Node: b},
						{Pod: newPod("y", web), Node: b},
					},
				}
			},
			want: []string{"", spreadExceeded},
		},
		"topology spread without the node label": {
			make: func() question {
				return question{
					pod:   newPod("p", web, withSpread("app", "web", "rack", corev1.DoNotSchedule)),
					nodes: []*snapshot.Node{newNode("a"), newNode("b", withNodeLabel("rack", "1"))},
				}
			},
			want: []string{"the topology label of a spread constraint is missing", ""},
		},
		"host port": {
			make: func() question {
				return question{
					pod:   newPod("p", withHostPort(9000), withHostPort(8080)),
					nodes: []*snapshot.Node{with(newNode("a"), newPod("w", withHostPort(8080))), newNode("b")},
				}
			},
			want: []string{"host port 8080 is in use", ""},
		},
		"host port of a planned pod": {
			make: func() question {
				a := newNode("a")
				return question{
					pod: newPod("p", withHostPort(8080)), nodes: []*snapshot.Node{a},
					changes: []snapshot.PlannedChange{{Pod: newPod("q", withHostPort(8080)), Node: a}},
				}
			},
			want: []string{"host port 8080 is in use"},
		},
		"host port of an evicted pod": {
			make: func() question {
				w := newPod("w", withHostPort(8080))
				return question{
					pod: newPod("p", withHostPort(8080)), nodes: []*snapshot.Node{with(newNode("a"), w)},
					changes: []snapshot.PlannedChange{{Pod: w}},
				}
			},
			want: []string{"host port 8080 is in use"},
			soon: []string{""},
		},
		"host port of a pod that is not evicted after all": {
			make: func() question {
				a, w := newNode("a"), newPod("w", withHostPort(8080))
				return question{
					pod: newPod("p", withHostPort(8080)), nodes: []*snapshot.Node{with(a, w)},
					changes: []snapshot.PlannedChange{{Pod: w}, {Pod: w, Node: a}},
				}
			},
			want: []string{"host port 8080 is in use"},
		},
		"host port of a moved pod": {
			make: func() question {
				a, b, w := newNode("a"), newNode("b"), newPod("w", withHostPort(8080))
				return question{
					pod: newPod("p", withHostPort(8080)), nodes: []*snapshot.Node{with(a, w), b},
					changes: []snapshot.PlannedChange{{Pod: w}, {Pod: w, Node: b}},
				}
			},
			want: []string{"host port 8080 is in use", "host port 8080 is in use"},
			soon: []string{"", "host port 8080 is in use"},
		},
		"host port of a pod that is moved twice": {
			make: func() question {
				a, b, c, w := newNode("a"), newNode("b"), newNode("c"), newPod("w", withHostPort(8080))
				return question{
					pod: newPod("p", withHostPort(8080)), nodes: []*snapshot.Node{with(a, w), b, c},
					changes: []snapshot.PlannedChange{{Pod: w}, {Pod: w, Node: b}, {Pod: w}, {Pod: w, Node: c}},
				}
			},
			want: []string{"host port 8080 is in use", "", "host port 8080 is in use"},
			soon: []string{"", "", "host port 8080 is in use"},
		},
		"host port of a terminating pod": {
			make: func() question {
				return question{
					pod:   newPod("p", withHostPort(8080)),
					nodes: []*snapshot.Node{with(newNode("a"), terminating(newPod("w", withHostPort(8080))))},
				}
			},
			want: []string{"host port 8080 is in use"},
			soon: []string{""},
		},
		"a place in which another pod will run": {
			make: func() question {
				a := with(newNode("a"), terminating(newPod("w", withHostPort(8080))))
				return question{
					pod: newPod("p", withHostPort(8080)), nodes: []*snapshot.Node{a},
					changes: []snapshot.PlannedChange{{Pod: newPod("q", withHostPort(8080)), Node: a}},
				}
			},
			want: []string{"host port 8080 is in use"},
		},
		"the pod itself": {
			make: func() question {
				p := newPod("p", web, apart, withHostPort(8080))
				return question{pod: p, nodes: []*snapshot.Node{with(newNode("a"), p), newNode("b")}}
			},
			want: []string{"", ""},
		},
		"resources": {
			make: func() question {
				return question{
					pod: newPod("p", withHostPort(80), withRequests("cpu", "4", "nvidia.com/gpu", "1")),
					nodes: []*snapshot.Node{
						with(newNode("a"), newPod("w", withRequests("cpu", "6", "nvidia.com/gpu", "1"))), newNode("b"),
					},
				}
			},
			want: []string{"not enough cpu and not enough gpu", ""},
		},
		"ephemeral storage": {
			make: func() question {
				disk := withAllocatable("ephemeral-storage", "10Gi")
				return question{pod: newPod("p", withRequests("ephemeral-storage", "6Gi")), nodes: []*snapshot.Node{
					with(newNode("a", disk), newPod("w", withRequests("ephemeral-storage", "6Gi"))), newNode("b", disk),
				}}
			},
			want: []string{"not enough ephemeral-storage", ""},
		},
		"network adapters of a terminating pod": {
			make: func() question {
				efa := withRequests("vpc.amazonaws.com/efa", "1")
				return question{
					pod: newPod("p", efa), nodes: []*snapshot.Node{
						with(newNode("a", withAllocatable("vpc.amazonaws.com/efa", "1")),
							terminating(newPod("w", efa))),
					},
				}
			},
			want: []string{"not enough vpc.amazonaws.com/efa"},
			soon: []string{""},
		},
		"anti-affinity of another pod": {
			make: func() question {
				return question{
					pod: newPod("p", withLabel("noisy", "yes")), nodes: []*snapshot.Node{
						with(newNode("a"), newPod("quiet", withAntiAffinity("noisy", "yes", hostname))), newNode("b"),
					},
				}
			},
			want: []string{excluded, ""},
		},
		"anti-affinity of a planned pod": {
			make: func() question {
				a, b := newNode("a"), newNode("b")
				return question{
					pod: newPod("p", withLabel("noisy", "yes")), nodes: []*snapshot.Node{a, b},
					changes: []snapshot.PlannedChange{
						{Pod: newPod("quiet", withAntiAffinity("noisy", "yes", hostname)), Node: b},
					},
				}
			},
			want: []string{"", excluded},
		},
		"anti-affinity of an evicted pod": {
			make: func() question {
				q := newPod("quiet", withAntiAffinity("noisy", "yes", hostname))
				return question{
					pod: newPod("p", withLabel("noisy", "yes")), nodes: []*snapshot.Node{with(newNode("a"), q)},
					changes: []snapshot.PlannedChange{{Pod: q}},
				}
			},
			want: []string{excluded},
			soon: []string{""},
		},
		"anti-affinity in another namespace": {
			make: func() question {
				return question{
					pod: newPod("p", withLabel("noisy", "yes"), withNamespace("other")), nodes: []*snapshot.Node{
						with(newNode("a"), newPod("quiet", withAntiAffinity("noisy", "yes", hostname))),
					},
				}
			},
			want: []string{""},
		},
		"anti-affinity in all namespaces": {
			make: func() question {
				q := newPod("quiet", withAntiAffinity("noisy", "yes", hostname), func(p *corev1.Pod) {
					terms := p.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
					terms[0].NamespaceSelector = &metav1.LabelSelector{}
				})
				return question{
					pod:   newPod("p", withLabel("noisy", "yes"), withNamespace("other")),
					nodes: []*snapshot.Node{with(newNode("a"), q)},
				}
			},
			want: []string{excluded},
		},
		"anti-affinity of a DaemonSet on a new node": {
			make: func() question {
				return question{
					pod: newPod("p", withLabel("noisy", "yes")), check: []*snapshot.Node{
						with(newNode("new"), newPod("quiet", withAntiAffinity("noisy", "yes", hostname))),
					},
				}
			},
			want: []string{excluded},
		},
		"new nodes": {
			make: func() question {
				return question{
					pod:   newPod("p", web, apart),
					nodes: []*snapshot.Node{with(newNode("a"), newPod("w", web))},
					check: []*snapshot.Node{
						newNode("new-1"), newNode("new-2", withTaint("t", "", corev1.TaintEffectNoSchedule)),
					},
				}
			},
			want: []string{"", "taint t:NoSchedule is not tolerated"},
		},
		"planned pods on new nodes": {
			make: func() question {
				n1, n2 := newNode("new-1"), newNode("new-2")
				return question{
					pod: newPod("p", web, apart), check: []*snapshot.Node{n1, n2},
					changes: []snapshot.PlannedChange{{Pod: newPod("q", web), Node: n1}},
				}
			},
			want: []string{antiAffinity, ""},
		},
		"topology spread after a check of a new node": {
			make: func() question {
				a := with(newNode("a"), newPod("w", web))
				return question{
					pod:   newPod("p", web, withSpread("app", "web", zone, corev1.DoNotSchedule)),
					nodes: []*snapshot.Node{a}, check: []*snapshot.Node{a, newNode("new", withZone("b")), a},
				}
			},
			want: []string{"", "", ""},
		},
		"planned pods that share an object": {
			make: func() question {
				a, template := newNode("a"), newPod("", withRequests("cpu", "3"), withHostPort(80))
				template.Object.Spec.Containers[0].Ports = nil
				q, r := *template, *template
				return question{
					pod: newPod("p", withHostPort(80), withRequests("cpu", "3")), nodes: []*snapshot.Node{a},
					changes: []snapshot.PlannedChange{{Pod: &q, Node: a}, {Pod: &r, Node: a}},
				}
			},
			want: []string{"not enough cpu"},
		},
		"starting node": {
			make: func() question {
				starting := with(newNode("a", withTaint("node.kubernetes.io/not-ready",
					"", corev1.TaintEffectNoSchedule)), newPod("w", withHostPort(8080)))
				ready := *starting
				ready.Object = starting.Object.DeepCopy()
				ready.Object.Spec.Taints = nil
				return question{
					pod: newPod("p", withHostPort(8080)), nodes: []*snapshot.Node{starting},
					check: []*snapshot.Node{starting, &ready},
				}
			},
			want: []string{
				"taint node.kubernetes.io/not-ready:NoSchedule is not tolerated", "host port 8080 is in use",
			},
		},
		"hostname": {
			make: func() question {
				return question{
					pod:   newPod("p", withNodeSelector(hostname, "b")),
					nodes: []*snapshot.Node{newNode("a"), newNode("b")},
				}
			},
			want: []string{"node selector kubernetes.io/hostname does not match", ""},
		},
		"node name": {
			make: func() question {
				named := corev1.NodeSelectorTerm{
					MatchFields: []corev1.NodeSelectorRequirement{
						{Key: "metadata.name", Operator: corev1.NodeSelectorOpIn, Values: []string{"b"}},
					},
				}
				return question{
					pod: newPod("p", withNodeAffinity(named)), nodes: []*snapshot.Node{newNode("a"), newNode("b")},
				}
			},
			want: []string{"only certain nodes are possible", ""},
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			q := tc.make()
			if q.check == nil {
				q.check = q.nodes
			}
			c := newChecker(t)
			c.Begin(snapshotOf(q.nodes...))
			if tc.soon == nil {
				tc.soon = tc.want
			}
			for soon, want := range map[bool][]string{false: tc.want, true: tc.soon} {
				got := checkAllAt(t, c, q.pod, q.check, q.changes, soon)
				if got, want := strings.Join(got, "\n"), strings.Join(want, "\n"); got != want {
					t.Errorf("soon: %t\ngot:\n%s\nwant:\n%s", soon, got, want)
				}
				// The answers are the same in another order and after other checks.
				checkAllAt(t, c, q.pod, q.check, nil, soon)
				for i, node := range slices.Backward(q.check) {
					if got := fitsAt(t, c, q.pod, node, q.changes, soon); got != want[i] {
						t.Errorf("soon: %t, in reverse order, %s: got %q, want %q", soon, node.Name, got, want[i])
					}
				}
			}
		})
	}
}

func checkAll(
	t *testing.T, c *Checker, pod *snapshot.Pod, nodes []*snapshot.Node, changes []snapshot.PlannedChange,
) []string {
	return checkAllAt(t, c, pod, nodes, changes, false)
}

func checkAllAt(
	t *testing.T, c *Checker, pod *snapshot.Pod, nodes []*snapshot.Node, changes []snapshot.PlannedChange, soon bool,
) []string {
	out := make([]string, 0, len(nodes))
	for _, n := range nodes {
		out = append(out, fitsAt(t, c, pod, n, changes, soon))
	}
	return out
}

func TestClusterIsUpdated(t *testing.T) {
	c := newChecker(t)
	p, q := newPod("p", withHostPort(8080)), newPod("q", withHostPort(8080))
	ask := func(step string, s *snapshot.Snapshot, name, want string) {
		t.Helper()
		c.Begin(s)
		n := s.Node(name)
		if n == nil {
			n = newNode(name)
		}
		if got := fits(t, c, p, n, nil); got != want {
			t.Errorf("%s: got %q, want %q", step, got, want)
		}
	}
	a, b := newNode("a"), newNode("b")
	free := snapshotOf(a, b)
	aWithQ := *a
	taken := snapshotOf(with(&aWithQ, q), b)

	ask("free", free, "a", "")
	ask("another pod is bound", taken, "a", "host port 8080 is in use")
	ask("the other node has not changed", taken, "b", "")
	ask("nothing changed", taken, "a", "host port 8080 is in use")
	ask("the node is deleted, and a new one has its name", snapshotOf(b), "a", "")
	ask("the other pod is deleted", free, "a", "")

	b2 := asNode(Template("b", NodeTemplate{
		Allocatable: b.Allocatable, MaxPods: 20,
		Taints: []corev1.Taint{{Key: "t", Effect: corev1.TaintEffectNoSchedule}},
	}))
	ask("the node changed", snapshotOf(a, b2), "b", "taint t:NoSchedule is not tolerated")
	ask("node without an object", snapshotOf(a, &snapshot.Node{Name: "b"}), "a", "")
}

func TestAntiAffinityIndex(t *testing.T) {
	c := newChecker(t)
	p := newPod("p", withLabel("noisy", "yes"))
	a := newNode("a")
	quiet := *a
	with(&quiet, newPod("quiet", withAntiAffinity("noisy", "yes", hostname)))
	for _, step := range []struct {
		node *snapshot.Node
		want string
	}{{a, ""}, {&quiet, excluded}, {a, ""}, {&quiet, excluded}} {
		c.Begin(snapshotOf(step.node))
		if got := fits(t, c, p, step.node, nil); got != step.want {
			t.Errorf("Fits: got %q, want %q", got, step.want)
		}
	}
}

func TestVolumes(t *testing.T) {
	immediate, wait := storagev1.VolumeBindingImmediate, storagev1.VolumeBindingWaitForFirstConsumer
	class := func(name string, mode *storagev1.VolumeBindingMode, provisioner string) *storagev1.StorageClass {
		return &storagev1.StorageClass{
			ObjectMeta: metav1.ObjectMeta{Name: name}, VolumeBindingMode: mode, Provisioner: provisioner,
		}
	}
	pvc := func(name, class, volume string) *corev1.PersistentVolumeClaim {
		c := &corev1.PersistentVolumeClaim{
			ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name},
			Spec:       corev1.PersistentVolumeClaimSpec{StorageClassName: &class, VolumeName: volume},
		}
		if volume != "" {
			c.Annotations = map[string]string{"pv.kubernetes.io/bind-completed": "yes"}
			c.Status.Phase = corev1.ClaimBound
		}
		return c
	}
	inA := &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: "vol-a"},
		Spec: corev1.PersistentVolumeSpec{
			ClaimRef: &corev1.ObjectReference{Namespace: "ns", Name: "in-a"},
			NodeAffinity: &corev1.VolumeNodeAffinity{
				Required: &corev1.NodeSelector{
					NodeSelectorTerms: []corev1.NodeSelectorTerm{term(zone, corev1.NodeSelectorOpIn, "a")},
				},
			},
		},
	}
	c := newChecker(t,
		class("now", &immediate, "ebs"), class("later", &wait, "ebs"), inA,
		pvc("in-a", "now", "vol-a"), pvc("unbound", "now", ""), pvc("wait", "later", ""),
	)
	a, b := newNode("a"), newNode("b", withZone("b"))
	c.Begin(snapshotOf(a, b))
	cases := map[string]struct {
		claim string
		want  []string // on a and b
	}{
		"claim bound in a zone": {claim: "in-a", want: []string{"", "the volume of claim in-a is in zone a"}},
		"unbound claim": {
			claim: "unbound", want: []string{"a volume claim is not bound yet", "a volume claim is not bound yet"},
		},
		"claim with WaitForFirstConsumer": {claim: "wait", want: []string{"", ""}},
		"missing claim": {
			claim: "none", want: []string{
				`persistentvolumeclaim "none" not found`, `persistentvolumeclaim "none" not found`,
			},
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			for kind, nodes := range map[string][]*snapshot.Node{
				"existing": {a, b}, "purchased": {newNode("new-a"), newNode("new-b", withZone("b"))},
			} {
				got := checkAll(t, c, newPod("p-"+tc.claim, withClaim(tc.claim)), nodes, nil)
				if strings.Join(got, "\n") != strings.Join(tc.want, "\n") {
					t.Errorf("%s nodes\ngot:  %q\nwant: %q", kind, got, tc.want)
				}
			}
			// What is in the way on all nodes is also said of full ones, for which only the class is checked.
			if got := c.FitsClass(newPod("p-"+tc.claim, withClaim(tc.claim)), b); got != tc.want[0] {
				t.Errorf("class of node b: got %q, want %q", got, tc.want[0])
			}
		})
	}
}

func TestErrors(t *testing.T) {
	c := newChecker(t)
	n := newNode("n")
	c.Begin(snapshotOf(n))
	p := newPod("p", withHostPort(80))
	for _, unknown := range []struct {
		pod  *snapshot.Pod
		node *snapshot.Node
	}{{&snapshot.Pod{Name: "p"}, n}, {p, &snapshot.Node{Name: "n"}}} {
		if _, err := c.Fits(unknown.pod, unknown.node, nil, false); err == nil {
			t.Error("unknown object: got no error")
		}
	}
	// An invalid change does not affect later checks.
	_, err := c.Fits(p, n, []snapshot.PlannedChange{{Pod: &snapshot.Pod{Name: "q"}, Node: n}}, false)
	if err == nil || err.Error() != "apply a planned change: the pod's object is unknown" {
		t.Errorf("got error %v", err)
	}
	if got := fits(t, c, p, n, nil); got != "" {
		t.Errorf("after an error: got %q, want none", got)
	}
	// The plugin returns an error for an invalid selector.
	bad := newPod("bad", func(p *corev1.Pod) {
		p.Spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{
			MaxSkew: 1, TopologyKey: zone, WhenUnsatisfiable: corev1.DoNotSchedule,
			LabelSelector: &metav1.LabelSelector{
				MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "a", Operator: "Nonsense"}},
			},
		}}
	})
	if _, err := c.Fits(bad, n, nil, false); err == nil {
		t.Error("invalid selector: got no error")
	}
}
