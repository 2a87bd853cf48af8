package cli

import (
	"context"
	"slices"

	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/lint"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// mistakesIn returns warnings about the labels, annotations and scheduler names of a target, and of the objects that carry its
// statuses. A target without any status is checked too, because a misspelled label may be the reason. Objects that cannot be
// read are skipped.
func mistakesIn(ctx context.Context, c cluster, namespace string, target Target, statuses []plan.Status) (warnings []string) {
	classes, schedulers := priorityClasses(ctx, c), schedulersToCheck(c, statuses)
	check := func(kind schema.GroupVersionKind, name string) {
		o := &unstructured.Unstructured{}
		o.SetGroupVersionKind(kind)
		if c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, o) == nil {
			warnings = slices.Concat(warnings, lint.Workload(o, classes), ray.Risks(o), ray.Mistakes(o), lint.MisspelledSchedulers(o, schedulers))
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

// schedulersToCheck returns capmgr's scheduler names, or the default names if the user may not read the configuration. It returns
// nil if the statuses show that capmgr has the pods, because their scheduler name must then be correct.
func schedulersToCheck(c cluster, statuses []plan.Status) []string {
	if slices.ContainsFunc(statuses, func(s plan.Status) bool { return s.Reason != "" && s.Reason != plan.GangIncomplete }) {
		return nil
	}
	if config, err := c.config(); err == nil {
		return config.SchedulerNames
	}
	return v1alpha1.DefaultSchedulerNames()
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
