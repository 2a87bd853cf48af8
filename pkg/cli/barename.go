package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Candidate is an object that a name without a type may stand for.
type Candidate struct {
	metav1.Object

	Kind string
}

// ResolveName returns the only workload that has a name, and sets --namespace for it. It prefers the user's namespace, and looks nowhere else
// if that flag was given.
func ResolveName(cmd *cobra.Command, namespace, name string, candidates []Candidate) (Target, error) {
	var here, elsewhere []string
	for _, c := range candidates {
		kind, err := findKind(c.Kind)
		owner := metav1.GetControllerOf(c)
		// A RayJob's submitter, for example, is a Job with the same name.
		isPart := owner != nil && owner.Name == name && slices.ContainsFunc(candidates, func(o Candidate) bool { return o.GetUID() == owner.UID })
		switch full := kind.name() + "/" + c.GetNamespace() + "/" + name; {
		case err != nil, c.GetName() != name, c.GetNamespace() == "", isPart:
		case c.GetNamespace() == namespace:
			here = append(here, full)
		case !cmd.Flags().Changed("namespace"):
			elsewhere = append(elsewhere, full)
		}
	}
	found := here
	if len(found) == 0 {
		found = elsewhere
	}
	slices.Sort(found)
	switch {
	case len(found) == 0:
		return Target{}, fmt.Errorf("found no workload named %q in namespace %s. %s. For anything else, write TYPE/NAME, such as queue/team-a",
			name, namespace, PastCostHint)
	case len(found) > 1:
		return Target{}, fmt.Errorf("%d workloads are named %q: choose one, such as %s or %s", len(found), name, found[0], found[1])
	}
	target, err := ParseTarget(found[0])
	return target, cmp.Or(err, target.selectNamespace(cmd))
}

// objectsNamed returns the objects with a name, among the kinds that the cluster has and that the user may list.
func objectsNamed(ctx context.Context, c client.Client, namespace, name string) (all []Candidate, _ error) {
	for _, kind := range targetKinds {
		list, byName := &metav1.PartialObjectMetadataList{}, client.MatchingFields{"metadata.name": name}
		mapping, err := c.RESTMapper().RESTMapping(schema.GroupKind{Group: kind.group, Kind: kind.kind})
		if err == nil {
			list.SetGroupVersionKind(mapping.GroupVersionKind)
			if err = c.List(ctx, list, byName); apierrors.IsForbidden(err) {
				err = c.List(ctx, list, byName, client.InNamespace(namespace))
			}
		}
		if err != nil && !meta.IsNoMatchError(err) && !apierrors.IsForbidden(err) {
			return nil, fmt.Errorf("look for a %s named %q: %w", kind.kind, name, err)
		}
		for k := range list.Items {
			all = append(all, Candidate{&list.Items[k], kind.kind})
		}
	}
	return all, nil
}
