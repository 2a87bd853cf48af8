package state

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// This file reads from the CapacityRequests which instances were bought in vain.

// wasteReset is the time without failures after which they are counted anew. It is longer than the longest pause.
const wasteReset = 48 * time.Hour

func (b *groupBuilder) addWaste(changed []*snapshot.Node) {
	b.observeLaunches(changed)
	if slices.ContainsFunc(b.requests, isWasted) {
		b.addFailedPodSets()
		b.recordZoneFailures()
	}
	b.addOutages()
}

func (b *groupBuilder) observeLaunches(changed []*snapshot.Node) {
	for _, g := range b.snapshot.NodeGroups {
		l, isKnown := b.memory.Launches[g.Name]
		l.Refusals = b.currentRefusals(l.Refusals)
		if g.Refusals = l.Refusals; g.ObservationError != "" {
			continue
		}
		version := b.groups.observed[g.Name].LaunchVersion
		if isKnown && version != l.Version {
			l.ChangedAt = b.snapshot.Now.Truncate(time.Second) // The API server stores whole seconds.
		}
		l.Version = version
		if len(l.Zones) == 0 { // An earlier release has not noted in which zones its nodes worked.
			l.Zones = map[string]memory.ZoneLaunches{}
			for _, zone := range launchZones(g) {
				l.Zones[zone] = memory.ZoneLaunches{LastUsable: l.LastUsable}
			}
		}
		for k := 0; k < len(g.Instances) && len(changed) > 0; k++ {
			i := &g.Instances[k]
			zone := cmp.Or(i.Zone, g.Zone)
			if z := l.Zones[zone]; i.Launched.After(z.LastUsable) && b.snapshot.Node(i.Node) != nil && b.snapshot.Node(i.Node).Usable {
				z.LastUsable = i.Launched
				l.Zones[zone], l.LastUsable = z, times.Latest(l.LastUsable, i.Launched)
			}
		}
		b.memory.Launches[g.Name] = l
	}
}

// failedSeries is a series of failures, with the number of nodes that its last request has asked of the node group.
type failedSeries struct {
	snapshot.FailedPodSet
	nodes int
}

// endsWith reports whether a request shows that what has failed works now. If the pods were not to blame, it may be another workload's.
func (f failedSeries) endsWith(r *v1alpha1.CapacityRequest) bool {
	if r.Labels[v1alpha1.PodSetLabel] == f.PodSetHash {
		return f.Partial != nil || nodesIn(r, f.Group) > 0
	}
	return (f.Partial != nil || f.TimedOut) && int(nodesIn(r, f.Group)) >= f.nodes && isTrue(r, v1alpha1.ConditionReady)
}

func nodesIn(r *v1alpha1.CapacityRequest, group string) (count int32) {
	for _, n := range r.Spec.Nodes {
		if n.NodeGroup == group {
			count += n.Count
		}
	}
	return count
}

// addFailedPodSets finds the pod sets that the instances of each group have not served, since they last did or the node class changed.
func (b *groupBuilder) addFailedPodSets() {
	all := map[string]failedSeries{} // The key has the pod set and the node group.
	for _, r := range b.requests {   // The oldest comes first.
		if hasServed(r) {
			maps.DeleteFunc(all, func(_ string, f failedSeries) bool { return f.endsWith(r) })
		}
		if !isWasted(r) || isCanary(r) || !b.purchases.exists(r) {
			continue
		}
		for _, f := range b.acrossQuota(r, b.wasteOf(r)) {
			key, nodes := f.PodSetHash+"/"+f.Group, int(nodesIn(r, f.Group))
			if f.Partial != nil && f.Partial.Cause == snapshot.QuotaExceeded {
				nodes = max(nodes, f.Partial.Launched+1)
			}
			all[key] = failedSeries{continueSeries(all[key].FailedPodSet, f, r), nodes}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if f := all[key]; f.Count > 0 && b.snapshot.Now.Sub(f.Last) < wasteReset {
			g := b.snapshot.NodeGroup(f.Group)
			g.FailedPodSets = append(g.FailedPodSets, f.FailedPodSet)
		}
	}
}

// continueSeries counts the failure f of a request, given the earlier ones.
func continueSeries(earlier, f snapshot.FailedPodSet, r *v1alpha1.CapacityRequest) snapshot.FailedPodSet {
	isFirst := f.Last.Sub(earlier.Last) > wasteReset
	isSameRound := f.Last.Sub(earlier.Last) < min(earlier.Pause(), snapshot.LaunchRound)
	if !isFirst && f.Zone != earlier.Zone {
		f.Zone = ""
	}
	switch {
	case isFirst && failureOf(r) == v1alpha1.ReasonNodeLost: // Any instance can be lost once, and is replaced at once.
	case isFirst:
		f.Count = 1
	case f.Partial != nil && earlier.Partial != nil && isSameRound: // Other zones and sizes get their turn.
		f.Count, f.Last = earlier.Count, earlier.Last
	case r.CreationTimestamp.Time.Before(earlier.Last):
		f.Count = earlier.Count
	default:
		f.Count = earlier.Count + 1
	}
	return f
}

// wasteOf returns a failure for each node group that is to blame for a wasted request.
func (b *groupBuilder) wasteOf(r *v1alpha1.CapacityRequest) (all []snapshot.FailedPodSet) {
	c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionFailed)
	for _, n := range r.Spec.Nodes {
		f := snapshot.FailedPodSet{
			PodSetHash: r.Labels[v1alpha1.PodSetLabel], Group: n.NodeGroup, Last: c.LastTransitionTime.Time,
			Said: snapshot.Quotation{Namespace: r.Namespace, Text: c.Message},
		}
		isToBlame := true
		switch {
		case isPartlyFilled(r):
			f.Partial = partialLaunch(r, n.NodeGroup)
			isToBlame = b.keptInstances(r, n.NodeGroup, "") < f.Partial.Launched
		case c.Reason != v1alpha1.ReasonNodeDidNotFit:
			f.TimedOut = true
			if zones := b.blamedZones(r, n.NodeGroup); len(zones) == 1 {
				f.Zone = zones[0]
			}
			isToBlame = c.Reason != v1alpha1.ReasonProvisionTimeout || !slices.Contains(b.memory.BootedLaunches[requestKey(r).String()], n.NodeGroup)
		}
		isCurrent := b.snapshot.NodeGroup(n.NodeGroup) != nil && !r.CreationTimestamp.Time.Before(b.memory.Launches[n.NodeGroup].ChangedAt)
		if isToBlame && isCurrent {
			all = append(all, f)
		}
	}
	return all
}

// acrossQuota extends the failures of a request that the vCPU quota has cut short to all node groups of that quota. The launch has shown how
// many vCPUs are left, so repeating it with another size or zone would only cost money again.
func (b *groupBuilder) acrossQuota(r *v1alpha1.CapacityRequest, failures []snapshot.FailedPodSet) []snapshot.FailedPodSet {
	if len(failures) == 0 || failures[0].Partial == nil {
		return failures
	}
	first, short := failures[0], r.Status.Nodes[slices.IndexFunc(r.Status.Nodes, hasShortage)]
	refused := b.snapshot.NodeGroup(short.NodeGroup)
	if first.Partial.Cause != snapshot.QuotaExceeded || first.Partial.OfOtherQuota || refused == nil || refused.Quota.PerNode == 0 {
		return failures
	}
	sharesQuota := func(group string) bool {
		g := b.snapshot.NodeGroup(group)
		return g != nil && g.Quota.Name == refused.Quota.Name && g.Quota.PerNode > 0
	}
	left := 0
	for _, st := range r.Status.Nodes {
		if sharesQuota(st.NodeGroup) {
			left += len(st.Instances) * b.snapshot.NodeGroup(st.NodeGroup).Quota.PerNode
		}
	}
	failures = slices.DeleteFunc(failures, func(f snapshot.FailedPodSet) bool { return sharesQuota(f.Group) })
	for _, g := range b.snapshot.NodeGroups {
		if sharesQuota(g.Name) && g.Quota.PerNode <= left { // A larger instance is refused at no cost.
			f, partial := first, *first.Partial
			partial.InstanceType, partial.Launched = g.InstanceType, left/g.Quota.PerNode
			f.Group, f.Partial = g.Name, &partial
			failures = append(failures, f)
		}
	}
	return failures
}

func partialLaunch(r *v1alpha1.CapacityRequest, group string) *snapshot.LaunchFailure {
	short := r.Status.Nodes[slices.IndexFunc(r.Status.Nodes, hasShortage)]
	f := short.LaunchFailure
	return &snapshot.LaunchFailure{
		Cause: f.Reason, InstanceType: f.InstanceType, First: f.At.Time, Last: f.At.Time, Count: 1,
		OfOtherQuota: catalog.NamesOtherQuota(short.Message),
		Requested:    int(r.Spec.TotalNodes()), Launched: len(statusInstances(r, group)),
		Said: snapshot.Quotation{Namespace: r.Namespace, Text: short.Message},
	}
}

// isSpare reports whether no workload needs the nodes of a request, not even to move there.
func isSpare(r *v1alpha1.CapacityRequest) bool {
	isForMove := r.Spec.Gang.ReplacesNode() && r.Labels[v1alpha1.PodSetLabel] != snapshot.WarmPodSet
	return r.Spec.Gang.KeepsWarm() && !isForMove && !isCanary(r)
}

func isCanary(r *v1alpha1.CapacityRequest) bool {
	return r.Labels[v1alpha1.PodSetLabel] == snapshot.CanaryPodSet
}

// failureOf returns the reason for which a request has failed, or "" if it has not.
func failureOf(r *v1alpha1.CapacityRequest) string {
	if c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionFailed); c != nil {
		return c.Reason
	}
	return ""
}

// isWasted reports whether a request has failed after instances were launched for it.
func isWasted(r *v1alpha1.CapacityRequest) bool {
	switch failureOf(r) {
	case "":
		return false
	case v1alpha1.ReasonNodeDidNotFit, v1alpha1.ReasonNodeFailed, v1alpha1.ReasonProvisionTimeout, v1alpha1.ReasonNodeLost:
		return true
	}
	return isPartlyFilled(r)
}

func hasServed(r *v1alpha1.CapacityRequest) bool {
	c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReleased)
	return c != nil && (c.Reason == v1alpha1.ReasonGangPlaced || c.Reason == v1alpha1.ReasonNodesUsable)
}

// isPartlyFilled reports whether the cloud has launched some instances of a request, and lacked the capacity or quota for the others.
func isPartlyFilled(r *v1alpha1.CapacityRequest) bool {
	hasInstances := func(st v1alpha1.NodeStatus) bool { return len(st.Instances) > 0 }
	return slices.ContainsFunc(r.Status.Nodes, hasShortage) && slices.ContainsFunc(r.Status.Nodes, hasInstances)
}

func hasShortage(st v1alpha1.NodeStatus) bool {
	f := st.LaunchFailure
	return f != nil && (f.Reason == v1alpha1.ReasonInsufficientCapacity || f.Reason == v1alpha1.ReasonQuotaExceeded)
}
