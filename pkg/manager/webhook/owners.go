package webhook

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/pkg/workload/owners"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// GetOwner gets a Ray object by kind, namespace and name. It returns nil if the object does not exist.
type GetOwner func(ctx context.Context, kind, namespace, name string) (*unstructured.Unstructured, error)

// ownerKinds lists, for each kind of Ray object, the kinds that can control it.
var ownerKinds = map[string][]string{"RayCluster": {"RayJob", "RayService"}, "RayJob": {"RayCronJob"}}

// lookup returns a function for walking up the owners of an object. Its first call accepts a controller of one of the given
// kinds. Each later call accepts the Ray kinds that can control the previous owner. The function keeps state, so it can be used
// for only one walk.
func (get GetOwner) lookup(ctx context.Context, namespace string, kinds []string) owners.Lookup[*unstructured.Unstructured] {
	return func(ref *metav1.OwnerReference) (*unstructured.Unstructured, error) {
		if !isRay(ref.APIVersion) || !slices.Contains(kinds, ref.Kind) {
			return nil, nil
		}
		kinds = ownerKinds[ref.Kind]
		owner, err := get(ctx, ref.Kind, namespace, ref.Name)
		if err != nil {
			return nil, fmt.Errorf("get %s %s/%s: %w", ref.Kind, namespace, ref.Name, err)
		}
		return owner, nil
	}
}

// controllerOf returns the controller of an object if it is a Ray object of the given kind, and nil otherwise.
func (get GetOwner) controllerOf(ctx context.Context, namespace string, o metav1.Object, kind string) (*unstructured.Unstructured, error) {
	return owners.Controller(o, get.lookup(ctx, namespace, []string{kind}))
}

// isControlledByCluster reports whether the controller of an object is a RayCluster, which need not exist.
func isControlledByCluster(o metav1.Object) bool {
	ref := metav1.GetControllerOfNoCopy(o)
	return ref != nil && ref.Kind == "RayCluster" && isRay(ref.APIVersion)
}

// settingsOf returns the settings of a RayCluster or RayJob. They come from its owners, the object itself and its pod
// templates.
func (get GetOwner) settingsOf(ctx context.Context, namespace string, o *unstructured.Unstructured) (ray.Settings, error) {
	chain, err := owners.Walk(o, get.lookup(ctx, namespace, ownerKinds[o.GetKind()]))
	if err != nil {
		return ray.Settings{}, err
	}
	var topDown []metav1.Object
	for _, owner := range slices.Backward(chain) {
		topDown = append(topDown, owner)
	}
	return ray.SettingsOf(append(topDown, o), templatesOf(o)), nil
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
