package state

import (
	"cmp"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/snapshot"
)

// defaultPriorities are the values of priority classes that count even if the PriorityClass does not exist.
var defaultPriorities = map[string]int32{
	v1alpha1.PriorityClassTrain:            v1alpha1.PriorityTrain,
	v1alpha1.PriorityClassBuildPreemptible: v1alpha1.PriorityBuildPreemptible,
	v1alpha1.PriorityClassBuild:            v1alpha1.PriorityBuild,
	v1alpha1.PriorityClassInference:        v1alpha1.PriorityInference,
}

// setPriority sets the priority of a gang by the labels of its owner, or else by one of its pods, which may be nil. The
// default is inference for pods of a ReplicaSet, and train for all others.
func (b *builder) setPriority(g *snapshot.Gang, labels map[string]string, pod *corev1.Pod) {
	name := cmp.Or(labels[v1alpha1.RayPriorityClassLabel], labels[v1alpha1.PriorityClassLabel])
	preemptibility := labels[v1alpha1.PreemptibilityLabel]
	if pod != nil {
		name = cmp.Or(name, pod.Labels[v1alpha1.PriorityClassLabel], pod.Spec.PriorityClassName)
		if ref := metav1.GetControllerOf(pod); name == "" && ref != nil && ref.Kind == ReplicaSet {
			name = v1alpha1.PriorityClassInference
		}
		preemptibility = cmp.Or(preemptibility, pod.Labels[v1alpha1.PreemptibilityLabel])
	}
	name = cmp.Or(name, v1alpha1.PriorityClassTrain)
	value, known := defaultPriorities[name]
	if class := b.cache.owners.priorityClasses[name]; class != nil {
		value, known = class.Value, true
		g.NeverPreempts = class.PreemptionPolicy != nil && *class.PreemptionPolicy == corev1.PreemptNever
	}
	if !known && g.Invalid == "" {
		g.Invalid = "the priority class " + name + " does not exist"
	}
	g.Priority = value
	g.NonPreemptible = value >= v1alpha1.NonPreemptiblePriority
	switch preemptibility {
	case "preemptible":
		g.NonPreemptible = false
	case "non-preemptible":
		g.NonPreemptible = true
	}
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

// setExpectedRuntime sets how long a gang is expected to run: by an annotation of its owner, or else until its deadline.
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
