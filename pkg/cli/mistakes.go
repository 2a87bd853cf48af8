package cli

import (
	"context"
	"slices"

	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// mistakesIn returns warnings about the labels and annotations of a target, and of the objects that carry its statuses. A
// target without any status is checked too, because a misspelled label may be the reason. Objects that cannot be read are
// skipped.
func mistakesIn(ctx context.Context, c client.Client, namespace string, target Target, statuses []plan.Status) (warnings []string) {
	classes := priorityClasses(ctx, c)
	check := func(kind schema.GroupVersionKind, name string) {
		o := &unstructured.Unstructured{}
		o.SetGroupVersionKind(kind)
		if c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, o) == nil {
			warnings = append(warnings, lint.Workload(o, classes)...)
		}
	}
	if kind, err := groupKindOfTarget(c, target.Kind); err == nil {
		if mapping, err := c.RESTMapper().RESTMapping(kind); err == nil {
			check(mapping.GroupVersionKind, target.Name)
		}
	}
	for _, s := range statuses {
		if s.Gang.Name != "" && s.Gang.String() != target.Kind+"/"+namespace+"/"+target.Name {
			check(schema.FromAPIVersionAndKind(s.Gang.APIVersion, s.Gang.Kind), s.Gang.Name)
		}
	}
	slices.Sort(warnings)
	return slices.Compact(warnings)
}

// priorityClasses returns the names of the cluster's PriorityClasses, or nil if they cannot be listed.
func priorityClasses(ctx context.Context, c client.Client) lint.PriorityClasses {
	list := &schedulingv1.PriorityClassList{}
	if c.List(ctx, list) != nil {
		return nil
	}
	names := lint.PriorityClasses{}
	for _, class := range list.Items {
		names = append(names, class.Name)
	}
	return names
}
