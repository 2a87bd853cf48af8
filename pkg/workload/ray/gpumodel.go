package ray

import (
	"slices"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

// GPUModelOf returns the GPU model that a worker group declares to Ray, as a label or as a resource. It returns "" if there is none.
func GPUModelOf(g *rayv1.WorkerGroupSpec) string {
	var found []string
	note := func(resources map[string]float64) {
		for name, amount := range resources {
			if model, is := strings.CutPrefix(name, demand.AcceleratorPrefix); is && amount > 0 {
				found = append(found, model)
			}
		}
	}
	note(applyGroupResources(map[string]string{}, g.Resources))
	if text := g.RayStartParams["resources"]; text != "" {
		note(parseCustom(text))
	}
	if label := declaredLabels(g)[models.Label]; label != "" {
		found = append(found, label)
	}
	if len(found) == 0 {
		return g.Template.Labels[models.Label] // Ray does not read the labels of a pod, but the fit check does.
	}
	// A100-80G narrows A100 down. A group that claims different models wants to take the work for all of them, and has named none.
	if model := slices.Max(found); model == slices.Min(found) || strings.HasPrefix(model, slices.Min(found)+"-") {
		return model
	}
	return ""
}

// headAsGroup returns the fields that the head has in common with a worker group, because it can have GPUs too.
func headAsGroup(spec *rayv1.RayClusterSpec) *rayv1.WorkerGroupSpec {
	h := &spec.HeadGroupSpec
	return &rayv1.WorkerGroupSpec{GroupName: HeadGroup, Labels: h.Labels, Resources: h.Resources, RayStartParams: h.RayStartParams, Template: h.Template}
}

// GPUModelOfPod returns the model that the group of a pod names, or "" if it names none. The cluster may be nil.
func GPUModelOfPod(rc *rayv1.RayCluster, p *corev1.Pod) string {
	if rc != nil && p.Labels[NodeTypeLabel] == string(rayv1.HeadNode) {
		return GPUModelOf(headAsGroup(&rc.Spec))
	}
	for k := 0; rc != nil && k < len(rc.Spec.WorkerGroupSpecs); k++ {
		if g := &rc.Spec.WorkerGroupSpecs[k]; g.GroupName == p.Labels[GroupLabel] {
			return GPUModelOf(g)
		}
	}
	return ""
}

// WithGPUModel returns a pod with the label from which the fit check reads its model. KubeRay sets it only for one of Ray's ways to name a
// model. The pod is copied if it has to change.
func WithGPUModel(p *corev1.Pod, model string) *corev1.Pod {
	if model == "" || p.Labels[models.Label] == model {
		return p
	}
	p = new(*p)
	p.Labels = labels.Merge(p.Labels, labels.Set{models.Label: model})
	return p
}
