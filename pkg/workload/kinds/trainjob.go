package kinds

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// TrainJob is the workload kind of Kubeflow Trainer. Its gang is a JobSet, which the operator creates from a training runtime.
var TrainJob = schema.GroupKind{Group: "trainer.kubeflow.org", Kind: "TrainJob"}

// trainerNode is the name of the replicated job that trains, and of its container.
const trainerNode = "node"

// JobSetOf returns the JobSet that Kubeflow Trainer would create for a TrainJob, as far as it matters for scheduling. objects must
// include the job's training runtime.
func JobSetOf(
	job *unstructured.Unstructured, objects []*unstructured.Unstructured,
) (*unstructured.Unstructured, error) {
	top := field{object: job.Object, value: runtime.DeepCopyJSON(job.Object)}
	kind := cmp.Or(top.at("spec.runtimeRef.kind").text(), "ClusterTrainingRuntime")
	name := top.at("spec.runtimeRef.name").text()
	k := slices.IndexFunc(objects, func(u *unstructured.Unstructured) bool {
		return u.GetKind() == kind && u.GetName() == name
	})
	if k < 0 {
		return nil, fmt.Errorf("spec.runtimeRef: its pods are described by %s %s; pass that too: "+
			"kubectl get %s %s -o yaml | capmgr plan -f - -f FILE", kind, name, strings.ToLower(kind), name)
	}
	base := field{value: runtime.DeepCopyJSON(objects[k].Object)}
	template := merge(map[string]any{}, base.at("spec.template").value)
	for _, patch := range top.all("spec.runtimePatches.*") {
		template = merge(template, patch.at("trainingRuntimeSpec.template").value)
	}
	set := &unstructured.Unstructured{}
	set.Object, _ = template.(map[string]any)
	r := &reader{}
	nodes := r.count(top.at("spec.trainer.numNodes"), r.count(base.at("spec.mlPolicy.numNodes"), 1))
	resized := []any{trainerJob(trainerNode, nodes, top)}
	if base.holds("spec.mlPolicy.mpi.runLauncherAsNode=true") {
		resized = []any{trainerJob(trainerNode, max(1, nodes-1), top), trainerJob("launcher", 1, top)}
	}
	set.Object, _ = merge(set.Object, map[string]any{
		"spec": map[string]any{"replicatedJobs": resized},
	}).(map[string]any)
	set.SetAPIVersion("jobset.x-k8s.io/v1alpha2")
	set.SetKind("JobSet")
	set.SetNamespace(job.GetNamespace())
	set.SetName(job.GetName())
	set.SetGenerateName(job.GetGenerateName())
	set.SetLabels(labels.Merge(job.GetLabels(), set.GetLabels()))
	// In a real cluster, BatchMinMemberAnnotation has an effect only on the JobSet itself.
	inherited := OwnAnnotations(job.GetAnnotations(), v1alpha1.BatchMinMemberAnnotation)
	set.SetAnnotations(labels.Merge(inherited, set.GetAnnotations()))
	return set, r.err
}

// trainerJob returns the patch that a TrainJob applies to a replicated job.
func trainerJob(name string, pods int, job field) map[string]any {
	container := map[string]any{"name": trainerNode, "resources": job.at("spec.trainer.resourcesPerNode").value}
	return map[string]any{"name": name, "template": map[string]any{"spec": map[string]any{
		"parallelism": int64(pods),
		"completions": int64(pods),
		"template":    map[string]any{"spec": map[string]any{"containers": []any{container}}},
	}}}
}

// merge applies a patch to a value, modifying the value in place. List entries are matched by name. An entry without a match is
// appended.
func merge(value, patch any) any {
	switch patch := patch.(type) {
	case nil:
		return value
	case map[string]any:
		merged, is := value.(map[string]any)
		if !is {
			merged = map[string]any{}
		}
		for key, v := range patch {
			if v != nil {
				merged[key] = merge(merged[key], v)
			}
		}
		return merged
	case []any:
		merged, _ := value.([]any)
		nameOf := func(entry any) string { return field{value: entry}.child("name").text() }
		for _, entry := range patch {
			name := nameOf(entry)
			if k := slices.IndexFunc(merged, func(old any) bool { return name != "" && nameOf(old) == name }); k >= 0 {
				merged[k] = merge(merged[k], entry)
			} else {
				merged = append(merged, merge(nil, entry))
			}
		}
		return merged
	}
	return patch
}
