package state

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// defaultPriorities are the values of priority classes that count even if the PriorityClass does not exist.
var defaultPriorities = map[string]int32{
	v1alpha1.PriorityClassTrain:            v1alpha1.PriorityTrain,
	v1alpha1.PriorityClassBuildPreemptible: v1alpha1.PriorityBuildPreemptible,
	v1alpha1.PriorityClassBuild:            v1alpha1.PriorityBuild,
	v1alpha1.PriorityClassInference:        v1alpha1.PriorityInference,
}

// setRights sets the queue and priority of a gang by the labels of its owners and of one of its pods, in the order of
// their precedence.
func (b *builder) setRights(g *snapshot.Gang, labels []map[string]string, pod *corev1.Pod, owners lineage) {
	for _, l := range labels {
		g.Queue = cmp.Or(g.Queue, ray.Queue(l))
	}
	var defaults []*v1alpha1.WorkloadKind
	for _, o := range slices.Backward(owners) {
		if row := b.cache.owners.table[o.kind]; row != nil {
			defaults = append(defaults, row)
		}
	}
	if row := b.cache.owners.table[podKind]; row != nil && len(owners) == 0 {
		defaults = append(defaults, row)
	}
	b.choosePriority(g, labels, pod, defaults)
}

// setPriority sets the priority of a Ray gang by the labels of its owner, or else by one of its pods, which may be nil.
func (b *builder) setPriority(g *snapshot.Gang, labels map[string]string, pod *corev1.Pod) {
	all := []map[string]string{labels}
	if pod != nil {
		all = append(all, pod.Labels)
	}
	var defaults []*v1alpha1.WorkloadKind
	for _, kind := range []string{g.RootOwner.Kind, g.Kind} {
		if row := b.cache.owners.table[schema.GroupKind{Group: "ray.io", Kind: kind}]; row != nil {
			defaults = append(defaults, row)
		}
	}
	b.choosePriority(g, all, pod, defaults)
}

// choosePriority takes the first priority class that exists, as KAI Scheduler does: of the labels, of the spec of the
// pod, of the kinds of its owners, and train.
func (b *builder) choosePriority(
	g *snapshot.Gang, labels []map[string]string, pod *corev1.Pod, defaults []*v1alpha1.WorkloadKind,
) {
	name, preemptibility := "", preemptibilityOf(labels)
	consider := func(class string) {
		_, builtIn := defaultPriorities[class]
		if name == "" && (builtIn || b.cache.owners.priorityClasses[class] != nil) {
			name = class
		}
	}
	for _, l := range labels {
		consider(l[v1alpha1.RayPriorityClassLabel])
		consider(l[v1alpha1.PriorityClassLabel])
	}
	if pod != nil {
		consider(pod.Spec.PriorityClassName)
	}
	for _, row := range defaults {
		consider(row.PriorityClassName)
		preemptibility = cmp.Or(preemptibility, row.Preemptibility)
	}
	consider(v1alpha1.PriorityClassTrain)
	g.Priority = defaultPriorities[name]
	if class := b.cache.owners.priorityClasses[name]; class != nil {
		g.Priority = class.Value
		g.NeverPreempts = class.PreemptionPolicy != nil && *class.PreemptionPolicy == corev1.PreemptNever
	}
	g.NonPreemptible = preemptibility == v1alpha1.NonPreemptible ||
		preemptibility == "" && g.Priority >= v1alpha1.NonPreemptiblePriority
}

// preemptibilityOf returns the first valid preemptibility in some labels, "" if there is none.
func preemptibilityOf(labels []map[string]string) string {
	for _, l := range labels {
		if value := l[v1alpha1.PreemptibilityLabel]; value == v1alpha1.Preemptible || value == v1alpha1.NonPreemptible {
			return value
		}
	}
	return ""
}

// belowMinimumGrace returns how long a gang may run below its minimum by the annotations of its owner, 0 if they do not
// say.
func belowMinimumGrace(annotations map[string]string) time.Duration {
	d, err := time.ParseDuration(annotations[v1alpha1.StalenessGraceAnnotation])
	if err != nil {
		return 0
	}
	return d
}

// setExpectedRuntime sets how long a gang is expected to run: by an annotation of its owner, or else until its
// deadline.
func setExpectedRuntime[T int32 | int64](g *snapshot.Gang, annotations map[string]string, deadlineSeconds *T) {
	setCheckpoints(g, annotations)
	g.ExpectedRuntime = expectedRuntime(annotations)
	if g.ExpectedRuntime == 0 && deadlineSeconds != nil {
		g.ExpectedRuntime, g.EndsByDeadline = time.Duration(*deadlineSeconds)*time.Second, true
	}
}

// expectedRuntime returns how long a gang is expected to run by the annotations of its owner, 0 if they do not say.
func expectedRuntime(annotations map[string]string) time.Duration {
	d, err := time.ParseDuration(annotations[v1alpha1.ExpectedRuntimeAnnotation])
	if err != nil {
		return 0
	}
	return max(0, d)
}

// setPlacement sets what the annotations of its owner require of the nodes of a gang.
func setPlacement(g *snapshot.Gang, annotations map[string]string) {
	g.SingleZone = annotations[v1alpha1.ZonesAnnotation] == v1alpha1.ZonesSingle
	g.EqualNodes = annotations[v1alpha1.InstanceTypesAnnotation] == v1alpha1.InstanceTypesSingle
	g.Topology = topologyOf("", annotations)
}

// setExpectedEnd sets when a running gang is expected to end: its expected runtime after its minimum was running.
func setExpectedEnd(g *snapshot.Gang) {
	if g.ExpectedRuntime == 0 || g.End != nil { // The pods that finished work leaves behind do not end by themselves.
		return
	}
	var starts []time.Time
	for _, p := range g.Members {
		switch {
		case p.Node == "" || p.Terminating:
		case p.Started.IsZero():
			return // the API server has not recorded the binding yet
		default:
			starts = append(starts, p.Started)
		}
	}
	if len(starts) == 0 {
		return
	}
	slices.SortFunc(starts, time.Time.Compare)
	g.ExpectedEnd = starts[max(min(g.MinMember(), len(starts)), 1)-1].Add(g.ExpectedRuntime)
}
