package ray

import (
	"fmt"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/pkg/gpu/models"
)

// initializingTimeout is the annotation after whose time KubeRay fails a RayService that has never been ready.
const initializingTimeout = "ray.io/initializing-timeout"

// Decode returns a RayCluster, RayJob or RayService with its Go type, and any other object as it is.
func Decode(u *unstructured.Unstructured) (runtime.Object, error) {
	switch u.GroupVersionKind().GroupKind().String() {
	case "RayCluster.ray.io":
		return DecodeCluster(u)
	case "RayJob.ray.io":
		return DecodeJob(u)
	case "RayService.ray.io":
		return DecodeService(u)
	}
	return u, nil
}

// Mistakes warns about settings of a Ray object that do not work with capmgr as their author expects.
func Mistakes(o runtime.Object) []string {
	if u, is := o.(*unstructured.Unstructured); is {
		decoded, err := Decode(u)
		if err != nil {
			return nil
		}
		o = decoded
	}
	switch o := o.(type) {
	case *rayv1.RayCluster:
		return unknownModels(&o.Spec)
	case *rayv1.RayJob:
		return unknownModels(o.Spec.RayClusterSpec)
	case *rayv1.RayService:
		warnings := unknownModels(&o.Spec.RayClusterSpec)
		if o.Annotations[initializingTimeout] != "" && !meta.IsStatusConditionTrue(o.Status.Conditions, string(rayv1.RayServiceReady)) {
			warnings = append(warnings, "the annotation "+initializingTimeout+" also counts the wait for quota and nodes, "+
				"and KubeRay then fails this RayService for good: remove it, or allow for that wait")
		}
		return warnings
	}
	return nil
}

func unknownModels(spec *rayv1.RayClusterSpec) (warnings []string) {
	if spec == nil {
		return nil
	}
	groups := append([]rayv1.WorkerGroupSpec{*headAsGroup(spec)}, spec.WorkerGroupSpecs...)
	for k := range groups {
		g := &groups[k]
		if model := GPUModelOf(g); model != "" && !models.IsKnown(model) {
			warnings = append(warnings, fmt.Sprintf("group %.63q may get any GPU, because capmgr does not know the model %.63q: "+
				"use a node selector, or one of %s", g.GroupName, model, strings.Join(models.Known(), ", ")))
		}
	}
	return warnings
}
