package cli

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// notFoundHint points to a workload of the same name in another namespace. If there is none, or if the user may not list all namespaces,
// it points to the ledger.
func notFoundHint(ctx context.Context, c client.Client, namespace string, target Target) string {
	kind, err := findKind(target.Kind)
	if err != nil {
		return PastCostHint
	}
	mapping, err := c.RESTMapper().RESTMapping(schema.GroupKind{Group: kind.group, Kind: kind.kind})
	if err != nil {
		return PastCostHint
	}
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(mapping.GroupVersionKind)
	if c.List(ctx, list, client.MatchingFields{"metadata.name": target.Name}, client.Limit(maxCompletions)) != nil {
		return PastCostHint
	}
	// If the target itself exists, the missing object is one that it refers to.
	isTarget := func(o metav1.PartialObjectMetadata) bool { return o.Namespace == namespace }
	k := slices.IndexFunc(list.Items, func(o metav1.PartialObjectMetadata) bool { return o.Name == target.Name })
	if k < 0 || slices.ContainsFunc(list.Items, isTarget) {
		return PastCostHint
	}
	return fmt.Sprintf("Did you mean %s/%s/%s?", target.Kind, list.Items[k].Namespace, target.Name)
}
