package state

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// LaunchNeeds returns what the pods of a request ask of the nodes of a group, as of the last snapshot. The resources that the
// configuration declares are always needed, so that nodes which are kept warm have them too.
func (c *Cache) LaunchNeeds(r *v1alpha1.CapacityRequest, group string) (needs cloud.Needs) {
	s := c.Snapshot()
	if s == nil || !c.Traits(group).EquipsForPods {
		return needs
	}
	resources, labels := map[string]bool{}, map[string]bool{}
	for name, amount := range c.NodeGroup(group).Resources {
		resources[string(name)] = !amount.IsZero()
	}
	pods := describedPods(buyerOf(s, r))
	if t := s.NodeGroup(group).Template; t != nil {
		for name := range t.Object.Status.Allocatable { // The pods that need anything else get their nodes from another group.
			resources[string(name)] = resources[string(name)] ||
				slices.ContainsFunc(pods, func(p *snapshot.Pod) bool { return requestsResource(p.Object, name) })
		}
	}
	for _, p := range pods {
		addSelectedLabels(labels, &p.Object.Spec)
	}
	maps.DeleteFunc(resources, func(_ string, isNeeded bool) bool { return !isNeeded })
	return cloud.Needs{Resources: slices.Sorted(maps.Keys(resources)), Labels: slices.Sorted(maps.Keys(labels))}
}

// buyerOf returns the gang or the CapacityBuffer that a request is for, or nil if there is none.
func buyerOf(s *snapshot.Snapshot, r *v1alpha1.CapacityRequest) *snapshot.Gang {
	for _, b := range s.Buffers {
		if b.Ref().UID == string(r.Spec.Gang.UID) {
			return b.Gang
		}
	}
	return s.Gang(gangOf(r))
}

// describedPods returns the pods and templates of a gang that have an object. The gang may be nil.
func describedPods(g *snapshot.Gang) []*snapshot.Pod {
	if g == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Collect(podsAndTemplates(g)), func(p *snapshot.Pod) bool { return p == nil || p.Object == nil })
}

func requestsResource(p *corev1.Pod, name corev1.ResourceName) bool {
	requests := func(c corev1.Container) bool {
		request, limit := c.Resources.Requests[name], c.Resources.Limits[name]
		return !request.IsZero() || !limit.IsZero()
	}
	return slices.ContainsFunc(p.Spec.Containers, requests) || slices.ContainsFunc(p.Spec.InitContainers, requests)
}

func addSelectedLabels(keys map[string]bool, p *corev1.PodSpec) {
	for key := range p.NodeSelector {
		keys[key] = true
	}
	if p.Affinity == nil || p.Affinity.NodeAffinity == nil || p.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution == nil {
		return
	}
	for _, term := range p.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms {
		for _, r := range term.MatchExpressions {
			keys[r.Key] = true
		}
	}
}
