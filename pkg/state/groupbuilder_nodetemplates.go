package state

import (
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/dra"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

// discoveryPrefixes are the prefixes of the labels that GPU Feature Discovery and Node Feature Discovery add to a running node, and of
// those by which Karpenter describes an instance type. Other labels are not learned from a node, because
// they may be specific to that one node.
var discoveryPrefixes = []string{"nvidia.com/", "feature.node.kubernetes.io/", "karpenter.k8s.aws/instance-", "eks.amazonaws.com/instance-"}

func discoveredLabels(labels map[string]string) map[string]string {
	discovered := maps.Clone(labels)
	maps.DeleteFunc(discovered, func(key, _ string) bool {
		return !slices.ContainsFunc(discoveryPrefixes, func(prefix string) bool {
			return strings.HasPrefix(key, prefix)
		})
	})
	return discovered
}

// templateRetention is how long a template stays in use after its last node was observed. After that, the DaemonSets may have changed.
const templateRetention = 7 * 24 * time.Hour

// observeNodeTemplates records what the first usable node of each group offers, and reports whether any of that is new.
func (b *groupBuilder) observeNodeTemplates() (hasLearned bool) {
	seen := map[string]bool{}
	for _, n := range b.snapshot.Nodes {
		if len(seen) == len(b.snapshot.NodeGroups) {
			break
		}
		if n.Group == "" || seen[n.Group] || !n.Usable || len(n.UnhealthyGPUs) > 0 || n.Object == nil {
			continue
		}
		if b.isSettling(n) {
			continue
		}
		seen[n.Group] = true
		t := memory.NodeTemplate{
			LaunchVersion: b.groups.observed[n.Group].LaunchVersion,
			Allocatable:   n.Object.Status.Allocatable,
			Features:      n.Object.Status.DeclaredFeatures,
			Labels:        discoveredLabels(n.Object.Labels),
			ObservedAt:    b.snapshot.Now,
		}
		t.InstanceType = b.groups.observed[n.Group].InstanceType
		if n.GPUsByClaim {
			t.GPU = dra.Classes(b.snapshot.DeviceClasses).TemplateOf(n.Slices)
		}
		for _, p := range n.Pods {
			if p.BelongsToNode && p.Sharing.HeldGroup == "" {
				t.DaemonPods = append(t.DaemonPods, p.Request)
			}
		}
		old := b.memory.NodeTemplates[n.Group]
		if old.OffersSameAs(t) && b.snapshot.Now.Sub(old.ObservedAt) < templateRetention/2 {
			continue // A new time alone is not worth saving.
		}
		b.memory.NodeTemplates[n.Group], hasLearned = t, true
	}
	return hasLearned
}

// observedTemplate returns the observed template of a group for nodes of a launch version, or nil if there is none.
func (b *groupBuilder) observedTemplate(group, launchVersion string) *memory.NodeTemplate {
	t, known := b.memory.NodeTemplates[group]
	// Nodes are observed only when they change, so an old observation is still valid as long as the group has nodes.
	isOutdated := b.snapshot.Now.Sub(t.ObservedAt) > templateRetention && len(b.groups.observed[group].Instances) == 0
	if !known || t.LaunchVersion != launchVersion || isOutdated || len(t.Allocatable) == 0 {
		return nil
	}
	return &t
}

// earlierTemplate returns what an earlier node of a group offered, whatever its launch version. The result is empty if the group's instance
// type has changed since.
func (b *groupBuilder) earlierTemplate(group string) memory.NodeTemplate {
	t := b.memory.NodeTemplates[group]
	if t.InstanceType != "" && t.InstanceType != b.groups.observed[group].InstanceType {
		return memory.NodeTemplate{}
	}
	return t
}

// expectedResources returns what new nodes offer besides CPU, memory, GPUs and pods. The configuration takes precedence over what the cloud
// declares, which takes precedence over what an earlier node offered.
func (b *groupBuilder) expectedResources(config *v1alpha1.NodeGroup, group cloud.NodeGroup) corev1.ResourceList {
	list := corev1.ResourceList{}
	maps.Copy(list, b.earlierTemplate(group.Name).Allocatable)
	for name, text := range group.Template.Resources {
		if amount, err := resource.ParseQuantity(text); err == nil && amount.Sign() >= 0 {
			list[corev1.ResourceName(name)] = amount
		}
	}
	maps.Copy(list, config.Resources)
	delete(list, v1alpha1.GPUResource)
	return list
}

// modelLabels are the labels of GPU Feature Discovery that depend only on the GPU model.
var modelLabels = []string{"nvidia.com/gpu.present", "nvidia.com/gpu.product", "nvidia.com/gpu.family", gpuMemoryLabel,
	"nvidia.com/gpu.compute.major", "nvidia.com/gpu.compute.minor"}

// gpuLabels returns the modelLabels of an earlier node of a group, or else of another group with the same GPUs.
func (b *groupBuilder) gpuLabels(group cloud.NodeGroup) map[string]string {
	known, model := b.earlierTemplate(group.Name).Labels, group.Template.GPUModel
	for k := 0; k < len(b.config.NodeGroups) && len(known) == 0 && model != ""; k++ {
		if other := b.config.NodeGroups[k].Name; b.groups.observed[other].Template.GPUModel == model {
			known = b.earlierTemplate(other).Labels
		}
	}
	labels := maps.Clone(known)
	maps.DeleteFunc(labels, func(key, _ string) bool { return !slices.Contains(modelLabels, key) })
	return labels
}

// newTemplate describes a node of a group as it will be once it is usable. It uses what earlier nodes of the group offered, if that has
// been observed. Otherwise it uses what the cloud and the configuration declare, and what has been observed in similar groups.
func (b *groupBuilder) newTemplate(name string, g *snapshot.NodeGroup, config *v1alpha1.NodeGroup, group cloud.NodeGroup) *snapshot.Node {
	observed := b.observedTemplate(g.Name, group.LaunchVersion)
	t := fit.NodeTemplate{
		InstanceType: group.InstanceType,
		Zone:         g.Zone,
		Labels:       b.memory.ZoneLabels(g.Zone),
		Allocatable: snapshot.Resources{
			MilliCPU: group.Template.MilliCPU,
			Memory:   group.Template.Memory,
			MilliGPU: group.Template.GPUs * 1000,
		},
		MaxPods: int(group.Template.Pods),
	}
	if observed == nil {
		maps.Copy(t.Labels, b.gpuLabels(group))
	}
	maps.Copy(t.Labels, group.Template.Labels)
	maps.Copy(t.Labels, group.Template.ZoneLabels[g.Zone])
	maps.Copy(t.Labels, config.Labels)
	for _, taint := range group.Template.Taints {
		t.Taints = append(t.Taints, corev1.Taint{
			Key:    taint.Key,
			Value:  taint.Value,
			Effect: corev1.TaintEffect(taint.Effect),
		})
	}
	t.Taints = append(t.Taints, config.Taints...)
	t.Taints = slices.DeleteFunc(t.Taints, func(t corev1.Taint) bool { return isStartupTaint(t.Key, config) })
	t.Others = b.expectedResources(config, group)
	var daemonPods []*snapshot.Pod
	if observed != nil {
		observed.ApplyTo(&t)
		daemonPods = observed.DaemonStandIns()
	} else if similar := b.similarTemplate(config, group); similar != nil {
		similar.Limit(&t)
		daemonPods = similar.DaemonStandIns()
	}
	for _, missing := range g.MissingResources {
		delete(t.Others, corev1.ResourceName(missing.Name))
	}
	gpu := dra.Classes(b.snapshot.DeviceClasses).ExpectedTemplate(group.Template.GPUModel, group.Template.GPUMemory)
	if observed != nil {
		gpu = observed.GPU
	}
	var slices []*resourcev1.ResourceSlice
	if gpu != nil && t.Allocatable.MilliGPU > 0 {
		slices = gpu.Slices(t.Allocatable.MilliGPU / 1000)
	}
	object, class := b.groups.templates.Get(name, t, slices)
	allocatable, maxPods := fit.Allocatable(object)
	earlier := b.earlierTemplate(group.Name)
	return withGPUModel(&snapshot.Node{
		Name:        name,
		Group:       g.Name,
		Class:       class,
		Zone:        g.Zone,
		Allocatable: allocatable,
		MaxPods:     maxPods,
		Pods:        daemonPods,
		Slices:      slices,
		Object:      object,
		GPUMemory:   b.gpus.gpuMemoryOf(object, g.Name),
		GPUsByClaim: observed != nil && observed.GPU != nil,
		HasMIG:      allocatable.MilliGPU > t.Allocatable.MilliGPU,

		MayLackDRADriver: observed == nil && len(slices) > 0 && len(earlier.Allocatable) > 0 && earlier.GPU == nil,
	})
}

// isSettling reports whether a new node lacks labels or resources that an earlier node of its group had, and may still get them.
func (b *groupBuilder) isSettling(n *snapshot.Node) bool {
	if b.snapshot.Now.Sub(b.memory.Boots[n.Name].ReadySince) >= settleTime {
		return false
	}
	earlier := b.earlierTemplate(n.Group)
	for key := range earlier.Labels {
		if !metav1.HasLabel(n.Object.ObjectMeta, key) {
			return true
		}
	}
	return len(missingResources(n.Object, earlier.Allocatable)) > 0
}
