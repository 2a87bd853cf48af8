package lint

import (
	"maps"
	"slices"
	"strings"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
)

// AllowedNamespaces returns the namespaces that may use a queue in sorted order, or nil if all may use it.
func AllowedNamespaces(q *queuev2.Queue) []string {
	text, set := q.Annotations[v1alpha1.AllowedNamespacesAnnotation]
	if !set {
		return nil
	}
	names := []string{}
	for name := range strings.SplitSeq(text, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ClaimedNamespaces returns the namespaces whose default queue a queue wants to be.
func ClaimedNamespaces(q *queuev2.Queue) []string {
	if q == nil || q.Annotations[v1alpha1.NamespaceDefaultAnnotation] != "true" {
		return nil
	}
	return AllowedNamespaces(q)
}

// Claimants returns the sorted names of the queues that claim each namespace. More than one is a mistake.
func Claimants(queues map[string]*queuev2.Queue) map[string][]string {
	claimants := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(queues)) {
		for _, namespace := range ClaimedNamespaces(queues[name]) {
			claimants[namespace] = append(claimants[namespace], name)
		}
	}
	return claimants
}

// UnscheduledNamespaces returns the namespaces of a queue whose Ray workloads capmgr leaves to kube-scheduler. The configuration may be nil.
func UnscheduledNamespaces(q *queuev2.Queue, config *v1alpha1.Config) (names []string) {
	for _, name := range AllowedNamespaces(q) {
		if config != nil && !config.Ray.Schedules(name) {
			names = append(names, QuoteIfInvalid(name))
		}
	}
	return names
}

// UnscheduledTexts returns what follows for a queue from such namespaces, and the remedy.
func UnscheduledTexts(namespaces []string) (effect, remedy string) {
	list := strings.Join(namespaces, " and ")
	return "Ray workloads in " + list + " bypass the queue, or are denied their GPU pods if the policies are enforced",
		"Add " + list + " to ray.namespaces in the capmgr configuration, or correct " + v1alpha1.AllowedNamespacesAnnotation
}
