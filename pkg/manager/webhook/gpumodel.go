package webhook

import (
	"cmp"
	"reflect"
	"slices"

	"gomodules.xyz/jsonpatch/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// keepOffOtherGPUs returns the patch that tells the cluster's own autoscaler which GPU model a worker needs. It would otherwise add a node
// that capmgr does not use for the pod.
func keepOffOtherGPUs(p *corev1.Pod, cluster *unstructured.Unstructured) []jsonpatch.Operation {
	rc, err := ray.DecodeCluster(cluster)
	if err != nil {
		return nil // The status of the cluster says what is wrong with it.
	}
	model := ray.GPUModelOfPod(rc, p)
	if !models.IsKnown(model) {
		return nil
	}
	others := corev1.NodeSelectorRequirement{
		Key: corev1.LabelInstanceTypeStable, Operator: corev1.NodeSelectorOpNotIn, Values: models.InstanceTypesWithout(model),
	}
	affinity := cmp.Or(ptr.Deref(p.Spec.Affinity, corev1.Affinity{}).NodeAffinity.DeepCopy(), &corev1.NodeAffinity{})
	required := cmp.Or(affinity.RequiredDuringSchedulingIgnoredDuringExecution, &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{}}})
	affinity.RequiredDuringSchedulingIgnoredDuringExecution = required
	isAdded := func(r corev1.NodeSelectorRequirement) bool { return reflect.DeepEqual(r, others) } // A webhook may be called twice.
	for k := range required.NodeSelectorTerms {
		if term := &required.NodeSelectorTerms[k]; !slices.ContainsFunc(term.MatchExpressions, isAdded) {
			term.MatchExpressions = append(term.MatchExpressions, others)
		}
	}
	if p.Spec.Affinity == nil {
		return []jsonpatch.Operation{jsonpatch.NewOperation("add", "/spec/affinity", &corev1.Affinity{NodeAffinity: affinity})}
	}
	return []jsonpatch.Operation{jsonpatch.NewOperation("add", "/spec/affinity/nodeAffinity", affinity)}
}
