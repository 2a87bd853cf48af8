package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/snapshot"
)

// backoff doubles from a first to a longest duration.
type backoff struct{ first, longest time.Duration }

// after returns how long to wait after a number of failures in a row.
func (b backoff) after(failures int) time.Duration {
	const maxDoublings = 10 // more than any backoff here needs
	return min(b.longest, b.first<<min(failures-1, maxDoublings))
}

// Nothing is launched for a while after the cloud has refused a launch. Insufficient capacity lasts for minutes (Karpenter
// caches it for three); quotas and permissions are changed by people.
var (
	capacityBackoff      = backoff{3 * time.Minute, 30 * time.Minute}
	throttlingBackoff    = backoff{time.Minute, 10 * time.Minute}
	configurationBackoff = backoff{15 * time.Minute, time.Hour}
)

// launchFailureReset is how long after a failure the next one counts as the first.
const launchFailureReset = 2 * time.Hour

// launchScope is what a launch failure applies to: an instance type in a zone and of a capacity type, a quota, or a node
// group. Node groups with the same instance type share what is known of it.
type launchScope struct{ instanceType, zone, capacityType, quota, group string }

// launchBackoff has the launch failures of a scope since the last successful launch.
type launchBackoff struct {
	first    time.Time
	latest   v1alpha1.LaunchFailure
	failures int // in a row
}

// scopeOf returns what a launch failure applies to. A quota applies to every zone, and an invalid launch template or a
// missing permission to the group.
func scopeOf(f *v1alpha1.LaunchFailure, group, quota string) launchScope {
	switch {
	case f.InstanceType == "":
	case f.Reason == v1alpha1.ReasonInsufficientCapacity:
		return launchScope{instanceType: f.InstanceType, zone: f.Zone, capacityType: f.CapacityType}
	case f.Reason == v1alpha1.ReasonQuotaExceeded:
		return launchScope{quota: cmp.Or(quota, f.InstanceType), capacityType: f.CapacityType}
	}
	return launchScope{group: group}
}

// launchScopes returns the scopes that a group is in, in one of its zones; "": in its only one.
func (b *builder) launchScopes(group, zone string) [3]launchScope {
	g := b.cache.groups.observed[group]
	return [3]launchScope{
		{instanceType: g.InstanceType, zone: cmp.Or(zone, b.cache.zoneOf(group)), capacityType: g.CapacityType},
		{quota: cmp.Or(g.Quota, g.InstanceType), capacityType: g.CapacityType},
		{group: group},
	}
}

// groupFull is the BackoffCause of a node group of the cloud that has no room for more instances.
const groupFull = "NodeGroupFull"

// findLaunchBackoffs reads the launch failures from CapacityRequests. Lost nodes and interrupted spot instances are no
// launch failures.
func (b *builder) findLaunchBackoffs() {
	b.launchBackoffs = map[launchScope]launchBackoff{}
	for _, r := range b.requests { // oldest first
		for _, st := range r.Status.Nodes {
			if st.LaunchFailure == nil {
				continue
			}
			scope := scopeOf(st.LaunchFailure, st.NodeGroup, b.cache.groups.observed[st.NodeGroup].Quota)
			known := b.launchBackoffs[scope]
			switch {
			case known.failures == 0 || st.LaunchFailure.At.Sub(known.latest.At.Time) > launchFailureReset:
				known.failures, known.first = 1, st.LaunchFailure.At.Time
			case r.CreationTimestamp.After(known.latest.At.Time): // otherwise they were requested together, and count once
				known.failures++
			}
			if known.latest.At.Before(&st.LaunchFailure.At) {
				known.latest = *st.LaunchFailure
			}
			b.launchBackoffs[scope] = known
		}
	}
	for _, r := range b.requests {
		c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionProvisioned)
		if c == nil || !isTrue(r, v1alpha1.ConditionProvisioned) {
			continue
		}
		for _, n := range r.Spec.Nodes {
			for _, scope := range b.launchScopes(n.NodeGroup, n.Zone) {
				if known, ok := b.launchBackoffs[scope]; ok && c.LastTransitionTime.After(known.latest.At.Time) {
					delete(b.launchBackoffs, scope)
				}
			}
		}
	}
}

// setLaunchBackoff sets the longest back-off of the scopes of a group.
func (b *builder) setLaunchBackoff(g *snapshot.NodeGroup) {
	for _, scope := range b.launchScopes(g.Name, g.Zone) {
		known, ok := b.launchBackoffs[scope]
		if !ok {
			continue
		}
		if until := known.latest.At.Add(known.duration()); b.snapshot.Now.Before(until) && until.After(g.BackoffUntil) {
			provider := "the cloud"
			if g.HidesInstances {
				provider = "its autoscaler"
			}
			g.BackoffUntil, g.BackoffReason = until, provider+" refused: "+known.String()
			g.BackoffCause, g.BackoffSince = known.latest.Reason, known.first
			if known.latest.Reason == v1alpha1.ReasonInsufficientCapacity && known.latest.InstanceType == "" && !g.HidesInstances {
				g.BackoffReason = "it has no room for more instances: its maximum size, the addresses of its subnet or its capacity reservation are used up"
				g.BackoffCause = groupFull
			}
		}
	}
}

func (l launchBackoff) duration() time.Duration {
	switch l.latest.Reason {
	case v1alpha1.ReasonInsufficientCapacity:
		return capacityBackoff.after(l.failures)
	case v1alpha1.ReasonThrottled:
		return throttlingBackoff.after(l.failures)
	}
	return configurationBackoff.after(l.failures)
}

// String describes the failure for users.
func (l launchBackoff) String() string {
	text, instances := "invalid request or missing permission", l.latest.CapacityType+" "+l.latest.InstanceType
	switch l.latest.Reason {
	case v1alpha1.ReasonInsufficientCapacity:
		text = "insufficient capacity"
		if l.latest.InstanceType != "" { // external autoscalers do not say of what
			text += " for " + instances
		}
		if l.latest.Zone != "" {
			text += " in " + l.latest.Zone
		}
	case v1alpha1.ReasonQuotaExceeded:
		text = "quota exceeded for " + instances
	case v1alpha1.ReasonThrottled:
		text = "too many API calls"
	}
	if l.failures > 1 {
		text += fmt.Sprintf(", %d times in a row", l.failures)
	}
	return text
}

// interruptionPause is how long after the interruption of a spot instance others of its type and zone are the last
// choice. They are not ruled out: a gang that gets no replacement is stopped.
const interruptionPause = 10 * time.Minute

// markInterruptedGroups marks the groups and zones whose spot instances the cloud is taking back.
func (b *builder) markInterruptedGroups(changed []*snapshot.Node) {
	seen, now := b.cache.groups.interrupted, b.snapshot.Now
	pool := func(group, zone string) string {
		s := b.launchScopes(group, zone)[0]
		return s.capacityType + "/" + s.instanceType + "/" + s.zone
	}
	for _, n := range changed {
		if n.Interruption == cloud.SpotInterruption && n.Group != "" {
			seen[pool(n.Group, n.Zone)] = now
		}
	}
	maps.DeleteFunc(seen, func(_ string, at time.Time) bool { return now.Sub(at) >= interruptionPause })
	if len(seen) == 0 {
		return
	}
	for _, g := range b.snapshot.NodeGroups {
		_, g.Interrupted = seen[pool(g.Name, g.Zone)]
		for k := range g.Zones {
			_, g.Zones[k].Interrupted = seen[pool(g.Name, g.Zones[k].Name)]
		}
	}
}

// podSetBackoff is the back-off for a pod set and a node group whose nodes did not fit the pods, or did not become
// usable in time.
var podSetBackoff = backoff{5 * time.Minute, time.Hour}

// addFailedPodSets reads from failed CapacityRequests which pod sets the nodes of a group did not serve.
func (b *builder) addFailedPodSets() {
	type key struct{ group, podSet string }
	type history struct {
		failures int
		latest   time.Time
		timedOut bool
	}
	failed := map[key]history{}
	for _, r := range b.cache.purchases.requests {
		c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionFailed)
		if c == nil || !slices.Contains([]string{v1alpha1.ReasonNodeDidNotFit, v1alpha1.ReasonNodeFailed, v1alpha1.ReasonProvisionTimeout}, c.Reason) {
			continue
		}
		for _, n := range r.Spec.Nodes {
			k := key{n.NodeGroup, r.Labels[v1alpha1.PodSetLabel]}
			h := failed[k]
			h.failures++
			if c.LastTransitionTime.After(h.latest) {
				h.latest, h.timedOut = c.LastTransitionTime.Time, c.Reason != v1alpha1.ReasonNodeDidNotFit
			}
			failed[k] = h
		}
	}
	for k, h := range failed {
		until := h.latest.Add(podSetBackoff.after(h.failures))
		if g := b.snapshot.NodeGroup(k.group); g != nil && b.snapshot.Now.Before(until) {
			g.FailedPodSets = append(g.FailedPodSets, snapshot.FailedPodSet{PodSetHash: k.podSet, Until: until, TimedOut: h.timedOut})
		}
	}
	for _, g := range b.snapshot.NodeGroups {
		slices.SortFunc(g.FailedPodSets, func(x, y snapshot.FailedPodSet) int { return cmp.Compare(x.PodSetHash, y.PodSetHash) })
	}
}
