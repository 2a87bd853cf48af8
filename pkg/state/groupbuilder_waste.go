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
)

// This file reads from the CapacityRequests which instances were bought in vain.

const (
	// wasteReset is the time without failures after which they are counted anew. It is longer than the longest pause.
	wasteReset = 48 * time.Hour
	// minOutageFailures is the number of failed purchases that make an outage. One may be bad luck.
	minOutageFailures = 2
)

func (b *groupBuilder) addWaste(changed []*snapshot.Node) {
	b.observeLaunches(changed)
	if slices.ContainsFunc(b.requests, isWasted) {
		b.addFailedPodSets()
		b.addOutages()
	}
}

func (b *groupBuilder) observeLaunches(changed []*snapshot.Node) {
	for _, g := range b.snapshot.NodeGroups {
		l, isKnown := b.memory.Launches[g.Name]
		if g.ObservationError != "" {
			continue
		}
		version := b.groups.observed[g.Name].LaunchVersion
		if isKnown && version != l.Version {
			l.ChangedAt = b.snapshot.Now.Truncate(time.Second) // The API server stores whole seconds.
		}
		l.Version = version
		for k := 0; k < len(g.Instances) && len(changed) > 0; k++ {
			if i := &g.Instances[k]; i.Launched.After(l.LastUsable) && b.snapshot.Node(i.Node) != nil && b.snapshot.Node(i.Node).Usable {
				l.LastUsable = i.Launched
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

// addOutages leaves out the groups of external autoscalers, from which no node can be bought without a pod.
func (b *groupBuilder) addOutages() {
	type image struct {
		nodePool string
		hasGPUs  bool
	}
	alike := map[image][]*snapshot.NodeGroup{}
	for _, g := range b.snapshot.NodeGroups {
		if g.Template != nil && !g.HidesInstances && !g.NeedsPods {
			key := image{b.groups.nodePoolOf(g.Name), g.Template.Allocatable.MilliGPU > 0}
			alike[key] = append(alike[key], g)
		}
	}
	for _, groups := range alike {
		outage := b.outageOf(groups)
		if outage == nil {
			continue
		}
		// If one group works, the image is not broken for all. The outage then concerns only the groups that have failed.
		isWide := !b.mayWorkSince(groups, 0, outage.First)
		for _, g := range groups {
			if _, hasFailed := outage.ByGroup[g.Name]; isWide || hasFailed {
				g.Outage = outage
			}
		}
	}
}

// mayWorkSince reports whether one of some groups has got a usable node or another node class since a request was created. Groups below
// a price do not count, because a small type that works is no reason to risk many large nodes again.
func (b *groupBuilder) mayWorkSince(groups []*snapshot.NodeGroup, minPrice snapshot.Dollars, created time.Time) bool {
	return slices.ContainsFunc(groups, func(g *snapshot.NodeGroup) bool {
		l := b.memory.Launches[g.Name]
		return g.Price >= minPrice && (!created.After(l.LastUsable) || created.Before(l.ChangedAt))
	})
}

// outageOf returns the current outage of some node groups, or nil.
func (b *groupBuilder) outageOf(groups []*snapshot.NodeGroup) *snapshot.Outage {
	o, failures := &snapshot.Outage{ByGroup: map[string]time.Time{}}, 0
	for _, r := range b.requests {
		created := r.CreationTimestamp.Time
		if isSpare(r) || !isWasted(r) {
			continue
		}
		for _, f := range b.wasteOf(r) {
			g := b.snapshot.NodeGroup(f.Group)
			wasInterrupted := g.IsSpot() && failureOf(r) == v1alpha1.ReasonNodeLost && !isCanary(r)
			if !f.TimedOut || wasInterrupted || !slices.Contains(groups, g) || b.mayWorkSince(groups, g.Price, created) {
				continue
			}
			if b.isForgotten(o, groups, f.Last) {
				o, failures = &snapshot.Outage{ByGroup: map[string]time.Time{}}, 0
			}
			if failures++; !created.Before(o.Last) {
				o.Count++
			}
			o.First, o.Last, o.Said, o.ByGroup[f.Group] = cmp.Or(o.First, created), f.Last, f.Said, f.Last
		}
	}
	if failures < minOutageFailures || b.isForgotten(o, groups, b.snapshot.Now) {
		return nil
	}
	return o
}

// isForgotten reports whether the last failure of an outage is too old to matter. Nodes are tested only while work waits for them, so a time
// without failures means little unless some node has worked.
func (b *groupBuilder) isForgotten(o *snapshot.Outage, groups []*snapshot.NodeGroup, at time.Time) bool {
	if b.mayWorkSince(groups, 0, o.First) {
		return at.Sub(o.Last) > launchFailureReset
	}
	return at.Sub(o.Last) > wasteReset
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
