package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// inventory describes the schedulers, operators and pods that were found in the cluster.
func (c *Cluster) inventory() []string {
	kai := c.kai()
	found := []string{describe("KAI Scheduler", kai[0], slices.ContainsFunc(kai, runs))}
	for _, d := range c.kubeRays() {
		found = append(found, describe("KubeRay", d, runs(d)))
	}
	if d := c.Manager(); d != nil {
		found = append(found, describe("capmgr", d, runs(d)))
	}
	pods := c.scheduledPods()
	pending := 0
	for _, p := range pods {
		if p.Spec.NodeName == "" {
			pending++
		}
	}
	return append(found, fmt.Sprintf("%s with the scheduler name %s, %d of them pending",
		plan.Count(len(pods), "pod"), c.schedulerName(), pending))
}

func describe(program string, d *appsv1.Deployment, running bool) string {
	text := strings.TrimSpace(program+" "+versionOf(d)) + " in namespace " + d.Namespace
	if !running {
		text += ", stopped"
	}
	return text
}

func (c *Cluster) scheduledPods() []*corev1.Pod {
	name := c.schedulerName()
	return c.podsWith(func(p *corev1.Pod) bool { return p.Spec.SchedulerName == name })
}

// unchanged describes what keeps working with capmgr without any change.
func (c *Cluster) unchanged() (items []string) {
	if len(c.Queues) > 0 {
		items = append(items, plan.Count(len(c.Queues), "queue")+": "+some(c.Queues))
	}
	classes := slices.DeleteFunc(slices.Clone(c.PriorityClasses), func(name string) bool {
		return strings.HasPrefix(name, "system-") || name == "capmgr-critical"
	})
	if len(classes) > 0 {
		items = append(items, "priority classes: "+some(classes))
	}
	if counts := c.workloads(nothing); len(counts) > 0 {
		items = append(items, "workloads: "+strings.Join(counts, ", "))
	}
	if used, _ := c.holders(sharing.ReservedGroup); len(used) > 0 {
		items = append(items, plan.Count(len(used), "shared GPU")+
			": capmgr takes over each reservation pod, and deletes it after its last pod")
	}
	return items
}

// withoutGangs are the API groups of Grove, Dynamo and Knative. KAI Scheduler treats their workloads as gangs, but capmgr does not.
var withoutGangs = []string{"grove.io", "nvidia.com", "serving.knative.dev"}

// loss is a feature that a workload has with KAI Scheduler, but not with capmgr.
type loss int

const (
	nothing loss = iota
	gang
	ownerLabels // capmgr has no permission to read the workload's top owner.
	topology    // The workload's pods are scheduled one by one.
)

// lossOf returns what the pods of a top owner lose. Their PodGroup may be nil.
func lossOf(owner metav1.OwnerReference, podGroup map[string]any, table kinds.Table) loss {
	kind := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()
	constraint, _, _ := unstructured.NestedString(podGroup, "spec", "topologyConstraint", "topology")
	switch {
	case slices.Contains(withoutGangs, kind.Group):
		return gang
	case table[kind] == nil && !slices.Contains([]string{"", "apps", "batch", "ray.io"}, kind.Group):
		return ownerLabels
	case constraint != "" && kind.Group == "apps" && kind.Kind != "Deployment": // KAI puts each pod of a Deployment into a group of its own.
		return topology
	}
	return nothing
}

// workloads counts, for each kind, the top owners whose pods have the given loss. The top owner of a pod is found as the owner of its
// KAI PodGroup.
func (c *Cluster) workloads(lost loss) (counts []string) {
	table, podGroups := kinds.BuiltIn().With(c.Config.WorkloadKinds), map[string]unstructured.Unstructured{}
	for _, g := range c.PodGroups {
		podGroups[g.GetNamespace()+"/"+g.GetName()] = g
	}
	seen, byKind := map[string]bool{}, map[string]int{}
	for _, p := range c.scheduledPods() {
		owner := metav1.OwnerReference{Kind: "Pod", Name: p.Name}
		podGroup := podGroups[p.Namespace+"/"+p.Annotations[podGroupAnnotation]]
		if owners := podGroup.GetOwnerReferences(); len(owners) > 0 {
			owner = owners[0]
		} else if controller := metav1.GetControllerOf(p); controller != nil {
			owner = *controller
		}
		key := p.Namespace + "/" + owner.Kind + "/" + owner.Name
		if !seen[key] && lossOf(owner, podGroup.Object, table) == lost {
			seen[key] = true
			byKind[owner.Kind]++
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		counts = append(counts, plan.Count(byKind[kind], kind))
	}
	return counts
}

// shardFeatures are the fields of a SchedulingShard that have no equivalent in capmgr.
var shardFeatures = []struct {
	field           []string
	feature, remedy string
}{
	{[]string{"partitionLabelValue"}, "Node pools",
		"Give its pods a node selector for the label of the pool. Quotas count the nodes of all pools."},
	{[]string{"plugins", "numa"}, "NUMA-aware placement",
		"Set the Topology Manager of kubelets to best-effort: with stricter policies, they may reject pods."},
	{[]string{"plugins"}, "Configured plugins", "Compare the decisions with `capmgr plan` before you move."},
	{[]string{"actions"}, "Configured actions", "Compare the decisions with `capmgr plan` before you move."},
	{[]string{"minRuntime"}, "Minimum runtimes for all queues",
		"Set preemptMinRuntime and reclaimMinRuntime in the top Queues."},
}

// differences returns the features in use that capmgr lacks.
func (c *Cluster) differences() (found []Difference) {
	for _, shard := range c.Shards {
		spec, _, _ := unstructured.NestedMap(shard.Object, "spec")
		place := ", in schedulingshard/" + shard.GetName() + ": missing in capmgr."
		for _, f := range shardFeatures {
			value, _, _ := unstructured.NestedFieldNoCopy(spec, f.field...)
			fields, isObject := value.(map[string]any)
			if value != nil && value != "" && (!isObject || len(fields) > 0) {
				found = append(found, Difference{f.feature + place, f.remedy})
			}
		}
		if usageDB, _, _ := unstructured.NestedMap(spec, "usageDBConfig"); len(usageDB) > 0 {
			found = append(found, Difference{
				"Time-based fair share, in schedulingshard/" + shard.GetName() + ": off in capmgr, and the history is not moved.",
				"Copy kValue, windowSize and halfLifePeriod to scheduling.timeBasedFairShare in the configuration.",
			})
		}
		if strategy, _, _ := unstructured.NestedString(spec, "placementStrategy", "gpu"); strategy == "spread" {
			found = append(found, Difference{"Spreading of pods" + place, "Give pods topologySpreadConstraints."})
		}
	}
	return slices.Concat(found, c.podDifferences(), c.settingDifferences())
}

// podFeatures are what pods can use with KAI Scheduler, and not with capmgr.
var podFeatures = []struct {
	isUsedBy        func(*corev1.Pod) bool
	feature, remedy string
}{
	{func(p *corev1.Pod) bool { return p.Annotations["mps"] == "true" }, "MPS",
		"The annotation mps is ignored. Pods that mount the pipe of an MPS server on their node keep using it."},
	{func(p *corev1.Pod) bool { return hasVariable(p, "CUDA_DEVICE_MEMORY_LIMIT") }, "Memory limits by HAMi-core",
		"Let programs limit their memory, or use MIG devices."},
	{func(p *corev1.Pod) bool {
		return p.Labels["project"] != "" && p.Labels[v1alpha1.QueueLabel] == "" && p.Labels["runai/queue"] == ""
	}, "Queues by the label project", "Unless their owners have the label " + v1alpha1.QueueLabel + ", add it."},
}

var losses = []struct {
	loss
	feature, remedy string
}{
	{gang, "Gangs", "Their pods start one by one. Give their queues a quota for all of them."},
	{ownerLabels, "Queue and priority labels",
		"Add their resources to the chart's value workloadResources, or label their pods."},
	{topology, "Topology constraints", "Their pods start one by one. Let them name a PodGroup with the constraint."},
}

func (c *Cluster) podDifferences() (found []Difference) {
	for _, f := range podFeatures {
		pods := slices.DeleteFunc(c.scheduledPods(), func(p *corev1.Pod) bool { return !f.isUsedBy(p) })
		if len(pods) > 0 {
			found = append(found, Difference{f.feature + ", in " + somePods(pods) + ": missing in capmgr.", f.remedy})
		}
	}
	for _, l := range losses {
		if counts := c.workloads(l.loss); len(counts) > 0 {
			feature := l.feature + " of " + strings.Join(counts, ", ")
			found = append(found, Difference{feature + ": missing in capmgr.", l.remedy})
		}
	}
	return found
}

func (c *Cluster) settingDifferences() (found []Difference) {
	if key := c.kaiFlag("queue-label-key"); key != "" && key != v1alpha1.QueueLabel && key != "runai/queue" {
		found = append(found, Difference{"Queues by the label " + key + ": missing in capmgr.",
			"Add the label " + v1alpha1.QueueLabel + " to workloads before you move."})
	}
	if name := c.kaiFlag("default-priorities-configmap-name"); name != "" {
		found = append(found, Difference{
			"Default priority classes in configmap/" + name + ": capmgr does not read them.",
			"Copy them to workloadKinds in the configuration."})
	}
	if name := c.kaiFlag("resource-reservation-namespace"); name != "" && name != sharing.ReservationNamespace {
		found = append(found, Difference{"Reservation pods in namespace " + name + ": capmgr does not take them over.",
			"Wait until no pod shares a GPU before you move, and delete those that remain."})
	}
	if c.Config.Webhook == nil && slices.ContainsFunc(c.scheduledPods(), func(p *corev1.Pod) bool {
		return sharing.IsRequested(p.Annotations)
	}) {
		found = append(found, Difference{"New pods cannot share GPUs without capmgr's webhook.",
			"Add `webhook: {}` to the configuration."})
	}
	if values, _ := c.overrides(); len(values) > 0 && c.Manager() != nil && releaseOf(c.Manager()) == "" {
		found = append(found, Difference{"capmgr is not from a Helm chart, so no step changes its configuration.",
			"Put " + c.schedulerName() + " first in schedulerNames, and set defaultQueue: " + c.defaultQueue() + "."})
	}
	return append(found, Difference{
		"Users get a warning for queues and priority classes that no role lets them use. Nothing is refused.",
		"Grant the verb `use` before you set policies.enforce: see docs/admin/security.md#enforce-the-policies"})
}

func hasVariable(p *corev1.Pod, name string) bool {
	return slices.ContainsFunc(p.Spec.Containers, func(c corev1.Container) bool {
		return slices.ContainsFunc(c.Env, func(v corev1.EnvVar) bool { return v.Name == name && v.ValueFrom != nil })
	})
}

func somePods(pods []*corev1.Pod) string {
	names := make([]string, 0, len(pods))
	for _, p := range pods {
		names = append(names, "pod/"+p.Namespace+"/"+p.Name)
	}
	return some(names)
}

// some joins the first few names, and says how many more there are.
func some(names []string) string {
	const most = 6
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}
