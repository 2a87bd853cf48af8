package fit

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestPodClass(t *testing.T) {
	seconds := int64(30)
	exists := corev1.Toleration{Key: "a", Operator: corev1.TolerationOpExists}
	cases := map[string]struct {
		a, b    []podOption
		same    bool
		perNode bool // of b
	}{
		"name, labels and binding": {
			b: []podOption{withLabel("a", "b"), func(p *corev1.Pod) {
				p.Name, p.Spec.NodeName, p.Spec.Priority = "q", "n", new(int32)
			}},
			same: true,
		},
		"namespace": {b: []podOption{withNamespace("other")}},
		"equal requests": {
			a:    []podOption{withRequests("cpu", "1", "memory", "1Gi")},
			b:    []podOption{withRequests("cpu", "1000m", "memory", "1024Mi", "nvidia.com/gpu", "0")},
			same: true,
		},
		"different requests": {b: []podOption{withRequests("cpu", "2")}},
		"large init container": {
			b: []podOption{func(p *corev1.Pod) {
				p.Spec.InitContainers = []corev1.Container{
					{Resources: corev1.ResourceRequirements{Requests: resourceList("cpu", "3")}},
				}
			}},
		},
		"small init container": {
			b: []podOption{func(p *corev1.Pod) {
				p.Spec.InitContainers = []corev1.Container{
					{Resources: corev1.ResourceRequirements{Requests: resourceList("cpu", "100m")}},
				}
			}},
			same: true,
		},
		"overhead": {
			b: []podOption{func(p *corev1.Pod) { p.Spec.Overhead = resourceList("cpu", "250m") }},
		},
		"node selector": {
			a: []podOption{withNodeSelector("a", "1")}, b: []podOption{withNodeSelector("a", "2")},
		},
		"order of tolerations": {
			a: []podOption{withToleration(exists), withToleration(corev1.Toleration{Key: "b"})}, b: []podOption{
				withToleration(corev1.Toleration{Key: "b", Operator: corev1.TolerationOpEqual}),
				withToleration(exists), withToleration(exists),
			}, same: true,
		},
		"tolerationSeconds": {
			a: []podOption{withToleration(exists)}, b: []podOption{
				withToleration(corev1.Toleration{
					Key: "a", Operator: corev1.TolerationOpExists, TolerationSeconds: &seconds,
				}),
			}, same: true,
		},
		"effect of a toleration": {
			a: []podOption{withToleration(exists)}, b: []podOption{
				withToleration(corev1.Toleration{
					Key: "a", Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoExecute,
				}),
			},
		},
		"order of node affinity": {
			a: []podOption{
				withNodeAffinity(term("a", corev1.NodeSelectorOpIn, "1", "2"), term("b", corev1.NodeSelectorOpExists)),
			},
			b: []podOption{
				withNodeAffinity(term("b", corev1.NodeSelectorOpExists), term("a", corev1.NodeSelectorOpIn, "2", "1")),
			},
			same: true,
		},
		"quotes in node affinity": {
			a: []podOption{withNodeAffinity(term("a", corev1.NodeSelectorOpIn, "1", "2"))},
			b: []podOption{withNodeAffinity(term("a", corev1.NodeSelectorOpIn, `1" "2`))},
		},
		"node affinity without terms": {b: []podOption{withNodeAffinity()}},
		"preferred affinity": {
			b: []podOption{func(p *corev1.Pod) {
				affinity(p).NodeAffinity = &corev1.NodeAffinity{
					PreferredDuringSchedulingIgnoredDuringExecution: []corev1.PreferredSchedulingTerm{
						{Weight: 1, Preference: term("a", corev1.NodeSelectorOpExists)},
					},
				}
				affinity(p).PodAntiAffinity = &corev1.PodAntiAffinity{
					PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{
						{Weight: 1, PodAffinityTerm: podTerm("a", "b", "zone")},
					},
				}
			}},
			same: true,
		},
		"topology spread with ScheduleAnyway": {
			b: []podOption{withSpread("a", "b", "zone", corev1.ScheduleAnyway)}, same: true,
		},
		"topology spread": {
			b: []podOption{withSpread("a", "b", "zone", corev1.DoNotSchedule)}, perNode: true,
		},
		"pod affinity":      {b: []podOption{withAffinity("a", "b", "zone")}, perNode: true},
		"pod anti-affinity": {b: []podOption{withAntiAffinity("a", "b", "zone")}, perNode: true},
		"host port":         {b: []podOption{withHostPort(80)}, perNode: true},
		"different host ports": {
			a: []podOption{withHostPort(80)}, b: []podOption{withHostPort(81)}, perNode: true,
		},
		"volume claim":        {b: []podOption{withClaim("data")}, perNode: true},
		"unknown volume type": {b: []podOption{withVolume(corev1.VolumeSource{})}, perNode: true},
		"CSI volume": {
			b: []podOption{withVolume(corev1.VolumeSource{CSI: &corev1.CSIVolumeSource{Driver: "d"}})}, perNode: true,
		},
		"emptyDir and configMap volumes": {
			b: []podOption{
				withVolume(corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}),
				withVolume(corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{}}),
			}, same: true,
		},
		"ephemeral storage": {
			b: []podOption{withRequests("cpu", "1", "memory", "1Gi", "ephemeral-storage", "1Gi")}, perNode: true,
		},
		"node feature": {b: []podOption{withHostNetworkUserNamespace}},
		"node selector for the hostname": {
			b: []podOption{withNodeSelector(corev1.LabelHostname, "n")}, perNode: true,
		},
		"node affinity for other hostnames": {
			b:       []podOption{withNodeAffinity(term(corev1.LabelHostname, corev1.NodeSelectorOpNotIn, "n"))},
			perNode: true,
		},
		"node affinity for the node name": {
			b: []podOption{
				withNodeAffinity(corev1.NodeSelectorTerm{
					MatchFields: []corev1.NodeSelectorRequirement{
						{Key: "metadata.name", Operator: corev1.NodeSelectorOpIn, Values: []string{"n"}},
					},
				}),
			}, perNode: true,
		},
		"labels of a pod with anti-affinity": {
			a: []podOption{withAntiAffinity("a", "b", "zone")},
			b: []podOption{withAntiAffinity("a", "b", "zone"), withLabel("a", "b")}, perNode: true,
		},
		"namespace of a pod with anti-affinity": {
			a: []podOption{withAntiAffinity("a", "b", "zone")},
			b: []podOption{withAntiAffinity("a", "b", "zone"), withNamespace("other")}, perNode: true,
		},
		"replicas with anti-affinity": {
			a: []podOption{withAntiAffinity("a", "b", "zone")},
			b: []podOption{withAntiAffinity("a", "b", "zone")}, same: true, perNode: true,
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			a, b := newPod("p", tc.a...), newPod("p", tc.b...)
			if got := a.Class == b.Class; got != tc.same {
				t.Errorf("classes equal: got %t, want %t", got, tc.same)
			}
			if b.NeedsPerNodeCheck != tc.perNode {
				t.Errorf("needs a per-node check: got %t, want %t", b.NeedsPerNodeCheck, tc.perNode)
			}
		})
	}
}

func TestNodeClass(t *testing.T) {
	base := func(options ...nodeOption) []nodeOption { return options }
	cases := map[string]struct {
		a, b []nodeOption
		same bool
	}{
		"labels that differ in a node group": {
			a: base(withNodeLabel("alpha.eksctl.io/instance-id", "i-1"),
				withNodeLabel("nvidia.com/gfd.timestamp", "1")),
			b: base(withNodeLabel("alpha.eksctl.io/instance-id", "i-2"),
				withNodeLabel("nvidia.com/gfd.timestamp", "2")),
			same: true,
		},
		"fields that no plugin reads": {
			b: base(func(n *corev1.Node) {
				n.Annotations = map[string]string{"a": "b"}
				n.Status.Images = []corev1.ContainerImage{{Names: []string{"i"}}}
				n.Status.Conditions = nil
				n.Status.Capacity = nil
			}),
			same: true,
		},
		"zone": {b: base(withZone("b"))},
		"taint value": {
			a: base(withTaint("a", "1", corev1.TaintEffectNoSchedule)),
			b: base(withTaint("a", "2", corev1.TaintEffectNoSchedule)),
		},
		"order of taints": {
			a: base(withTaint("a", "", corev1.TaintEffectNoSchedule),
				withTaint("b", "", corev1.TaintEffectNoSchedule)),
			b: base(withTaint("b", "", corev1.TaintEffectNoSchedule),
				withTaint("a", "", corev1.TaintEffectNoSchedule)),
			same: true,
		},
		"PreferNoSchedule taint": {
			b: base(withTaint("a", "", corev1.TaintEffectPreferNoSchedule)), same: true,
		},
		"timeAdded of a taint": {
			a: base(withTaint("a", "", corev1.TaintEffectNoExecute)),
			b: base(withTaint("a", "", corev1.TaintEffectNoExecute), func(n *corev1.Node) {
				n.Spec.Taints[0].TimeAdded = &metav1.Time{}
			}), same: true,
		},
		"cordoned":                           {b: base(func(n *corev1.Node) { n.Spec.Unschedulable = true })},
		"allocatable memory":                 {b: base(withAllocatable("memory", "31Gi")), same: true},
		"allocatable CPU":                    {b: base(withAllocatable("cpu", "3"))},
		"extended resource":                  {b: base(withAllocatable("vpc.amazonaws.com/efa", "1"))},
		"extended resource with the value 0": {b: base(withAllocatable("vpc.amazonaws.com/efa", "0")), same: true},
		"declared features":                  {b: base(withFeatures("UserNamespacesHostNetworkSupport"))},
		"equal quantities": {
			b: base(func(n *corev1.Node) { n.Status.Allocatable["cpu"] = apiresource.MustParse("8000m") }), same: true,
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			a, b := newNode("a", tc.a...), newNode("b", tc.b...)
			if got := a.Class == b.Class; got != tc.same {
				t.Errorf("classes equal: got %t, want %t", got, tc.same)
			}
		})
	}
}
