package webhook

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// GetOwner gets a Ray object by kind, namespace and name; nil if it does not exist.
type GetOwner func(ctx context.Context, kind, namespace, name string) (*unstructured.Unstructured, error)

// ownerKinds are the kinds that can control a Ray object of a kind.
var ownerKinds = map[string][]string{"RayCluster": {"RayJob", "RayService"}, "RayJob": {"RayCronJob"}}

// controllerOf returns the Ray object of one of some kinds that controls o, nil if there is none. It must exist with
// the UID of the reference, because users can write owner references.
func (get GetOwner) controllerOf(
	ctx context.Context, namespace string, o metav1.Object, kinds ...string,
) (*unstructured.Unstructured, error) {
	ref := metav1.GetControllerOf(o)
	if ref == nil || !isRay(ref.APIVersion) || !slices.Contains(kinds, ref.Kind) {
		return nil, nil
	}
	owner, err := get(ctx, ref.Kind, namespace, ref.Name)
	if err != nil {
		return nil, fmt.Errorf("get %s %s/%s: %w", ref.Kind, namespace, ref.Name, err)
	}
	if owner == nil || owner.GetUID() != ref.UID {
		return nil, nil
	}
	return owner, nil
}

// settingsOf returns what holds for a RayCluster or RayJob by its owners, itself and its pod templates.
func (get GetOwner) settingsOf(
	ctx context.Context, namespace string, o *unstructured.Unstructured,
) (ray.Settings, error) {
	var owners []metav1.Object
	for next := o; next != nil; {
		owners = slices.Insert(owners, 0, metav1.Object(next))
		var err error
		next, err = get.controllerOf(ctx, namespace, next, ownerKinds[next.GetKind()]...)
		if err != nil {
			return ray.Settings{}, err
		}
	}
	return ray.SettingsOf(owners, templatesOf(o)), nil
}

// templatesOf returns the pod templates of a RayCluster or RayJob. They are not decoded, because decoding a quantity
// such as 1E-2000000000 never finishes.
func templatesOf(o *unstructured.Unstructured) (templates []metav1.Object) {
	spec, _ := o.Object["spec"].(map[string]any)
	if ofJob, ok := spec["rayClusterSpec"].(map[string]any); ok {
		spec = ofJob
	}
	workers, _ := spec["workerGroupSpecs"].([]any)
	for _, group := range append([]any{spec["headGroupSpec"]}, workers...) {
		fields, _ := group.(map[string]any)
		template, _ := fields["template"].(map[string]any)
		templates = append(templates, &unstructured.Unstructured{Object: template})
	}
	return templates
}

func isRay(apiVersion string) bool {
	return apiVersion == "ray.io/v1" || apiVersion == "ray.io/v1alpha1"
}
