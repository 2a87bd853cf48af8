package state

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file reads from the CapacityRequests whether the cloud still refuses the nodes of a gang.

// currentRefusals brings some refusals up to date with the later purchases. It returns the same slice if nothing has changed.
func (b *groupBuilder) currentRefusals(saved []snapshot.Refusal) []snapshot.Refusal {
	var current []snapshot.Refusal
	for _, refusal := range saved {
		if !b.isRefuted(refusal) {
			current = append(current, b.afterCanary(refusal))
		}
	}
	if slices.Equal(current, saved) {
		return saved
	}
	return current
}

// afterCanary notes that a canary has been launched since the end of the pause. If its node has not become usable, the turn was in vain.
func (b *groupBuilder) afterCanary(refusal snapshot.Refusal) snapshot.Refusal {
	from := refusal.NextHold().Truncate(time.Second) // The API server stores whole seconds.
	for _, r := range b.requests {
		if !isCanary(r) || r.CreationTimestamp.Time.Before(from) {
			continue
		}
		if isWasted(r) && b.nodesLike(refusal.Group, r) > 0 {
			refusal.Count, refusal.Last, refusal.HasCanary = refusal.Count+1, r.CreationTimestamp.Time, false
			refusal.Cause, refusal.VCPUs = "", 0
			break
		}
		refusal.HasCanary = refusal.HasCanary || isWasted(r) || isTrue(r, v1alpha1.ConditionProvisioned)
	}
	return refusal
}

// isRefuted reports whether a later purchase has got as many working nodes of the same kind as a refused gang needs. A canary does not
// count, because the turn that it begins lasts only as long as the refusal.
func (b *groupBuilder) isRefuted(refusal snapshot.Refusal) bool {
	return slices.ContainsFunc(b.requests, func(r *v1alpha1.CapacityRequest) bool {
		hasWorked := r.CreationTimestamp.After(refusal.Last) && isTrue(r, v1alpha1.ConditionReady) && !isCanary(r)
		return hasWorked && b.nodesLike(refusal.Group, r) >= max(1, refusal.Nodes)
	})
}

// nodesLike counts the nodes of a request that have the instance type and capacity type of a group.
func (b *groupBuilder) nodesLike(group string, r *v1alpha1.CapacityRequest) (nodes int) {
	like := b.groups.observed[group]
	for _, n := range r.Spec.Nodes {
		if g := b.groups.observed[n.NodeGroup]; g.InstanceType == like.InstanceType && g.CapacityType == like.CapacityType {
			nodes += int(n.Count)
		}
	}
	return nodes
}
