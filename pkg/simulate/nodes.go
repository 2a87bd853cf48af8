package simulate

import (
	"fmt"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// ChangeGroup changes a node group and lets the manager see the change.
func (w *World) ChangeGroup(name string, change func(*Group)) error {
	g := w.Groups[name]
	if g == nil {
		return fmt.Errorf("change node group %s: not found", name)
	}
	change(g)
	w.manager.pollCloud()
	return nil
}

// Boot registers nodes for the oldest instances that have none. The nodes are Ready, but do not advertise their GPUs yet. If adjust is not
// nil, it can change each node before it registers.
func (w *World) Boot(group string, count int, adjust func(*corev1.Node)) ([]string, error) {
	g := w.Groups[group]
	if g == nil {
		return nil, fmt.Errorf("boot in node group %s: not found", group)
	}
	if g.external != nil {
		g.addExternalNodes(w.Now, count)
	}
	var names []string
	for _, i := range g.Instances {
		if i.Node != "" || len(names) == count {
			continue
		}
		names = append(names, w.register(g, i, adjust))
	}
	if len(names) < count {
		return names, fmt.Errorf("boot %d in node group %s: only %d instances have no node", count, group, len(names))
	}
	w.manager.pollCloud()
	return names, nil
}

// register creates the node of an instance, and returns its name. For adjust, see Boot.
func (w *World) register(g *Group, i *Instance, adjust func(*corev1.Node)) string {
	i.Node = strings.TrimPrefix(i.ID, "i-")
	n := g.node(i)
	if len(g.Zones) > 0 {
		maps.Copy(n.Labels, fit.ZoneLabels(i.Zone))
	}
	if adjust != nil {
		adjust(n)
	}
	w.Put(n)
	w.startDaemons(g, n)
	return n.Name
}

// ExpectNodes makes new nodes look as capmgr expects them to, from the configuration and from earlier nodes of their
// groups. That is the best guess for a cluster that is only known from a snapshot.
func (w *World) ExpectNodes() {
	for _, listed := range w.Snapshot().NodeGroups {
		if g, t := w.Groups[listed.Name], listed.Template; t != nil {
			g.expected, g.DRA, g.Shape.GPUs = t.Object, len(t.Slices) > 0, t.Allocatable.MilliGPU/1000
		}
	}
}

// node returns the node of an instance, without GPUs.
func (g *Group) node(i *Instance) *corev1.Node {
	if g.expected != nil {
		n := g.expected.DeepCopy()
		n.Name, n.UID, n.Labels[corev1.LabelHostname], n.Spec.ProviderID = i.Node, "", i.Node, i.ProviderID
		delete(n.Status.Capacity, v1alpha1.GPUResource)
		delete(n.Status.Allocatable, v1alpha1.GPUResource)
		return n
	}
	var taints []corev1.Taint
	for _, t := range g.Shape.Taints {
		taints = append(taints, corev1.Taint{Key: t.Key, Value: t.Value, Effect: corev1.TaintEffect(t.Effect)})
	}
	n := fit.Template(i.Node, fit.NodeTemplate{
		InstanceType: g.InstanceType,
		Zone:         g.Zone,
		Labels:       g.Shape.Labels,
		Taints:       taints,
		Allocatable:  snapshot.Resources{MilliCPU: g.Shape.MilliCPU, Memory: g.Shape.Memory},
		MaxPods:      int(g.Shape.Pods),
	})
	storage, err := resource.ParseQuantity(g.Shape.Resources[string(corev1.ResourceEphemeralStorage)])
	if err == nil { // Other extended resources need a device plugin.
		n.Status.Allocatable[corev1.ResourceEphemeralStorage] = storage
	}
	if adapters, err := resource.ParseQuantity(g.Shape.Resources[catalog.EFAResource]); err == nil && i.hasEFA {
		n.Status.Allocatable[catalog.EFAResource] = adapters
	}
	n.UID = ""
	n.Spec.ProviderID = i.ProviderID
	return n
}

// daemonSet is the only DaemonSet. It runs where Group.Daemons is set.
var daemonSet = &metav1.PartialObjectMetadata{
	ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "daemon", UID: "daemonset"},
}

func (w *World) startDaemons(g *Group, n *corev1.Node) {
	if g.Daemons == nil {
		return
	}
	w.Put(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "kube-system",
			Name:      "daemon-" + n.Name,
			OwnerReferences: []metav1.OwnerReference{
				{
					APIVersion: "apps/v1",
					Kind:       "DaemonSet",
					Name:       daemonSet.Name,
					UID:        daemonSet.UID,
					Controller: new(true),
				},
			},
		},
		Spec: corev1.PodSpec{NodeName: n.Name, Containers: []corev1.Container{{
			Name:      "daemon",
			Resources: corev1.ResourceRequirements{Requests: g.Daemons},
		}}},
	})
}

// Advertise makes the device plugin or the DRA driver of a node announce its GPUs.
func (w *World) Advertise(node string) error {
	g := w.GroupOf(node)
	if g == nil {
		return fmt.Errorf("advertise GPUs of node %s: not in a node group", node)
	}
	w.advertise(g, node)
	return nil
}

func (w *World) advertise(g *Group, node string) {
	if g.DRA {
		w.PublishDevices(node, g.Shape.GPUs)
		return
	}
	n := w.Node(node).DeepCopy()
	setGPUs(n, g.Shape.GPUs)
	w.Put(n)
}

func setGPUs(n *corev1.Node, gpus int64) {
	if gpus == 0 {
		return
	}
	q := *resource.NewQuantity(gpus, resource.DecimalSI)
	n.Status.Capacity[v1alpha1.GPUResource] = q
	n.Status.Allocatable[v1alpha1.GPUResource] = q
}

// GroupOf returns the node group of a node, or nil.
func (w *World) GroupOf(node string) *Group {
	if n := w.Node(node); n != nil {
		return w.findGroup(n.Spec.ProviderID)
	}
	return nil
}

// DeleteNode deletes a node, its pods and its instance.
func (w *World) DeleteNode(name string) error {
	return with(w, "", name, func(n *corev1.Node) {
		w.Delete(n)
		for _, g := range w.Groups {
			g.RemoveInstance(n.Spec.ProviderID)
		}
		w.manager.pollCloud()
		w.Reconcile()
	})
}
