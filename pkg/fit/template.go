package fit

import (
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// NodeTemplate describes a node that does not exist yet.
type NodeTemplate struct {
	InstanceType string
	Zone         string
	Labels       map[string]string
	Taints       []corev1.Taint
	Allocatable  snapshot.Resources
	MaxPods      int
	Others       corev1.ResourceList // These are further allocatable resources, such as ephemeral storage.

	DeclaredFeatures []string // These are the features that the kubelet declares.
}

// ZoneLabels returns the well-known labels that name the zone of a node.
//
// The EBS CSI driver adds its own label to every node, and the volumes that it created before version 1.33 require it.
// A pod with such a volume may be waiting for the first node, so the label cannot be learned from existing ones.
func ZoneLabels(zone string) map[string]string {
	return map[string]string{
		corev1.LabelTopologyZone:          zone,
		corev1.LabelFailureDomainBetaZone: zone,
		"topology.ebs.csi.aws.com/zone":   zone,
	}
}

// Template returns a usable node, which is always the same for the same name and template. Unlike Cluster Autoscaler's template nodes,
// it has no random name or UID, so that a plan can be reproduced.
func Template(name string, t NodeTemplate) *corev1.Node {
	labels := map[string]string{
		corev1.LabelOSStable:                "linux",
		corev1.LabelArchStable:              "amd64",
		corev1.LabelInstanceTypeStable:      t.InstanceType,
		corev1.LabelInstanceType:            t.InstanceType,
		corev1.LabelFailureDomainBetaRegion: t.Labels[corev1.LabelTopologyRegion],
	}
	maps.Copy(labels, ZoneLabels(t.Zone))
	maps.DeleteFunc(labels, func(_, value string) bool { return value == "" })
	maps.Copy(labels, t.Labels)
	labels[corev1.LabelHostname] = name

	allocatable := t.resourceList()
	return &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID("template/" + name), Labels: labels},
		Spec:       corev1.NodeSpec{Taints: slices.Clone(t.Taints)},
		Status: corev1.NodeStatus{
			Capacity:    allocatable,
			Allocatable: allocatable.DeepCopy(),
			Conditions:  []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},

			DeclaredFeatures: t.DeclaredFeatures,
		},
	}
}

// Templates has the latest node that was built under each name. Every snapshot needs a node for each zone of each node group, and these
// rarely change.
type Templates map[string]*builtTemplate

type builtTemplate struct {
	template NodeTemplate
	devices  []*resourcev1.ResourceSlice
	node     *corev1.Node
	class    string
}

// Get returns the results of Template and NodeClass. Neither its arguments nor the node may be modified afterwards.
func (c Templates) Get(name string, t NodeTemplate, devices []*resourcev1.ResourceSlice) (node *corev1.Node, class string) {
	b := c[name]
	if b == nil || !b.template.equal(t) || !reflect.DeepEqual(b.devices, devices) {
		node = Template(name, t)
		b = &builtTemplate{t, devices, node, NodeClass(node, devices...)}
		c[name] = b
	}
	return b.node, b.class
}

func (t NodeTemplate) equal(o NodeTemplate) bool {
	return t.InstanceType == o.InstanceType && t.Zone == o.Zone && maps.Equal(t.Labels, o.Labels) && slices.Equal(t.Taints, o.Taints) &&
		t.Allocatable == o.Allocatable && t.MaxPods == o.MaxPods && maps.Equal(t.Others, o.Others) &&
		slices.Equal(t.DeclaredFeatures, o.DeclaredFeatures)
}

func (t NodeTemplate) resourceList() corev1.ResourceList {
	list := t.Others.DeepCopy()
	if list == nil {
		list = corev1.ResourceList{}
	}
	list[corev1.ResourceCPU] = *apiresource.NewMilliQuantity(t.Allocatable.MilliCPU, apiresource.DecimalSI)
	list[corev1.ResourceMemory] = *apiresource.NewQuantity(t.Allocatable.Memory, apiresource.BinarySI)
	list[corev1.ResourcePods] = *apiresource.NewQuantity(int64(t.MaxPods), apiresource.DecimalSI)
	if devices := t.Allocatable.MilliGPU / 1000; devices > 0 {
		list[gpu] = *apiresource.NewQuantity(devices, apiresource.DecimalSI)
	}
	return list
}
