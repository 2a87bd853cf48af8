package state

import (
	"cmp"
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// launchFailureReset is the time without failures after which the next failure starts a new series.
const launchFailureReset = 2 * time.Hour

// launchScope identifies what a launch failure applies to. That is either a combination of instance type, zone and
// capacity type, or a quota, or a fault of the account, or a node group. Node groups in the same scope share their failures.
type launchScope struct{ instanceType, zone, capacityType, quota, group, nodePool, fault string }

// failureScope returns what a launch failure applies to. An exceeded quota applies to every zone. If it counts vCPUs, it applies
// only to the refused instance type, because a smaller one may still fit. An invalid launch template or a missing permission applies to the
// whole node group.
func (c *cloudCache) failureScope(f *v1alpha1.LaunchFailure, group, message string) launchScope {
	affectsAllTypes := f.InstanceType == "" && f.Reason == v1alpha1.ReasonProviderRefused && c.nodePoolOf(group) != ""
	switch {
	case affectsAllTypes && f.Zone != "" && f.CapacityType == "":
		return launchScope{fault: snapshot.SubnetFull, nodePool: c.nodePoolOf(group), zone: f.Zone}
	case affectsAllTypes && f.Zone == "" && f.CapacityType != "":
		return launchScope{fault: snapshot.NoSpotRole, nodePool: c.nodePoolOf(group), capacityType: f.CapacityType}
	case f.InstanceType == "":
	case f.Reason == v1alpha1.ReasonInsufficientCapacity:
		return launchScope{instanceType: f.InstanceType, zone: f.Zone, capacityType: f.CapacityType}
	case f.Reason == v1alpha1.ReasonQuotaExceeded && catalog.NamesOtherQuota(message):
		return launchScope{quota: cmp.Or(c.observed[group].Quota, f.InstanceType), capacityType: f.CapacityType}
	case f.Reason == v1alpha1.ReasonQuotaExceeded:
		return launchScope{fault: snapshot.QuotaExceeded, instanceType: f.InstanceType, capacityType: f.CapacityType}
	}
	return launchScope{group: group}
}

// launchScopes returns the scopes that a node group belongs to in one of its zones. Pass an empty zone for a group that
// has only one.
func (c *cloudCache) launchScopes(group, zone string) [6]launchScope {
	g := c.observed[group]
	return [6]launchScope{
		{instanceType: g.InstanceType, zone: cmp.Or(zone, c.zoneOf(group)), capacityType: g.CapacityType},
		{quota: cmp.Or(g.Quota, g.InstanceType), capacityType: g.CapacityType},
		{fault: snapshot.QuotaExceeded, instanceType: g.InstanceType, capacityType: g.CapacityType},
		{group: group},
		{fault: snapshot.SubnetFull, nodePool: c.nodePoolOf(group), zone: cmp.Or(zone, c.zoneOf(group))},
		{fault: snapshot.NoSpotRole, nodePool: c.nodePoolOf(group), capacityType: g.CapacityType},
	}
}

// vcpuQuotaOf returns the quota of a node group. For an instance type outside the catalog, rounding the allocatable CPU up is usually
// enough, because the kubelet reserves less than one vCPU by default.
func vcpuQuotaOf(g cloud.NodeGroup) snapshot.VCPUQuota {
	if g.Quota == "" {
		return snapshot.VCPUQuota{}
	}
	listed, _ := catalog.Lookup(g.InstanceType)
	vcpus := cmp.Or(listed.VCPUs, (g.Template.MilliCPU+999)/1000)
	return snapshot.VCPUQuota{Name: catalog.QuotaName(catalog.QuotaOf(g.InstanceType), g.CapacityType == "spot"), PerNode: int(vcpus)}
}

// nodePoolOf returns "" unless a node group has the provider karpenter.
func (c *cloudCache) nodePoolOf(group string) string {
	if g := c.NodeGroup(group); g != nil && g.Karpenter != nil {
		return g.Karpenter.NodePool
	}
	return ""
}

// findLaunchFailures reads the launch failures from the CapacityRequests. Lost nodes and interrupted Spot instances do
// not count as launch failures.
func (b *groupBuilder) findLaunchFailures() {
	b.launchFailures = map[launchScope]snapshot.LaunchFailure{}
	for _, r := range b.requests { // The oldest comes first.
		for _, st := range r.Status.Nodes {
			for _, launch := range launchOutcomes(st) {
				if launch.LaunchFailure != nil {
					b.addLaunchFailure(r, st, launch)
				}
			}
		}
	}
	if len(b.launchFailures) == 0 {
		return
	}
	for _, r := range b.requests {
		c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionProvisioned)
		if c == nil || !isTrue(r, v1alpha1.ConditionProvisioned) {
			continue
		}
		for _, n := range r.Spec.Launches() {
			for _, scope := range b.groups.launchScopes(n.NodeGroup, n.Zone) {
				if known, ok := b.launchFailures[scope]; ok && c.LastTransitionTime.After(known.Last) {
					delete(b.launchFailures, scope)
				}
			}
		}
	}
}

// launchOutcomes returns the outcome of each launch in a node group. If the status does not list zones, it has one
// outcome without a zone.
func launchOutcomes(st v1alpha1.NodeStatus) []v1alpha1.ZoneStatus {
	if len(st.Zones) > 0 {
		return st.Zones
	}
	return []v1alpha1.ZoneStatus{{Launched: int32(len(st.Instances)), LaunchFailure: st.LaunchFailure}} //nolint:gosec // at most 1000
}

// addLaunchFailure adds a failed launch to its series.
func (b *groupBuilder) addLaunchFailure(r *v1alpha1.CapacityRequest, st v1alpha1.NodeStatus, launch v1alpha1.ZoneStatus) {
	group := st.NodeGroup
	scope := b.groups.failureScope(launch.LaunchFailure, group, st.Message)
	f, at := b.launchFailures[scope], launch.LaunchFailure.At.Time
	switch {
	case f.Count == 0 || at.Sub(f.Last) > launchFailureReset:
		f.Count, f.First = 1, at
	case r.CreationTimestamp.After(f.Last): // Launches that were requested together count once.
		f.Count++
	}
	kept := b.keptInstances(r, group, launch.Zone)
	requested := 0
	for _, n := range r.Spec.Launches() {
		if n.NodeGroup == group && (launch.Zone == "" || n.Zone == launch.Zone) {
			requested += int(n.Count)
		}
	}
	// Times are stored in whole seconds. Among the failures of one second, the smallest launch says most about what the cloud lacks.
	if at.After(f.Last) || at.Equal(f.Last) && requested <= f.Requested {
		f.InstanceType, f.OfOtherQuota = launch.LaunchFailure.InstanceType, scope.quota != ""
		f.Cause, f.Last = cmp.Or(scope.fault, launch.LaunchFailure.Reason), at
		f.Launched, f.Requested = int(launch.Launched), requested
		f.Kept, f.RememberedUntil = min(f.Launched, kept), time.Time{}
		isShortage := f.Cause == snapshot.InsufficientCapacity || f.Cause == snapshot.QuotaExceeded
		if memory := b.Traits(group).RefusalMemory; memory > 0 && isShortage {
			f.RememberedUntil = at.Add(memory)
		}
		f.Said = snapshot.Quotation{}
		// If several zones have failed, the request has only the message of the first one.
		if first := st.LaunchFailure; first != nil && first.Zone == launch.LaunchFailure.Zone {
			f.Said = snapshot.Quotation{Namespace: r.Namespace, Text: st.Message}
		}
	}
	b.launchFailures[scope] = f
}

// launchFailuresOf returns the launch failures that apply to a node group in its Zone.
func (b *groupBuilder) launchFailuresOf(g *snapshot.NodeGroup) (failures []snapshot.LaunchFailure) {
	for _, scope := range b.groups.launchScopes(g.Name, g.Zone) {
		f, found := b.launchFailures[scope]
		if f.Cause == snapshot.InsufficientCapacity && scope.group != "" && !g.HidesInstances {
			f.Cause = snapshot.NodeGroupFull
		}
		if found {
			failures = append(failures, f)
		}
	}
	return failures
}

// interruptionRetention is how long the interruption of a Spot instance is remembered.
const interruptionRetention = time.Hour

// earlyInterruption is the age below which the interruption of an instance shows that new ones will not last either.
const earlyInterruption = 15 * time.Minute

// earlySuffix turns the key of a pool in Memory.InterruptedPools into the key for its early interruptions.
const earlySuffix = "/early"

// isYoung reports whether the instance of a node was launched within earlyInterruption.
func (b *groupBuilder) isYoung(n *snapshot.Node) bool {
	g := b.snapshot.NodeGroup(n.Group)
	if g == nil {
		return false
	}
	i := g.Instance(n.InstanceID)
	return i != nil && b.snapshot.Now.Sub(i.Launched) < earlyInterruption
}

// markInterruptedGroups marks the groups and zones whose spot instances the cloud is taking back.
func (b *groupBuilder) markInterruptedGroups(changed []*snapshot.Node) {
	seen, now := b.memory.InterruptedPools, b.snapshot.Now
	pool := func(group, zone string) string {
		s := b.groups.launchScopes(group, zone)[0]
		return s.capacityType + "/" + s.instanceType + "/" + s.zone
	}
	for _, n := range changed {
		if n.Interruption == cloud.SpotInterruption && n.Group != "" {
			seen[pool(n.Group, n.Zone)] = now
			if b.isYoung(n) {
				seen[pool(n.Group, n.Zone)+earlySuffix] = now
			}
		}
	}
	maps.DeleteFunc(seen, func(_ string, at time.Time) bool { return now.Sub(at) >= interruptionRetention })
	if len(seen) == 0 {
		return
	}
	for _, g := range b.snapshot.NodeGroups {
		g.InterruptedAt = seen[pool(g.Name, g.Zone)]
		_, g.InterruptedEarly = seen[pool(g.Name, g.Zone)+earlySuffix]
		for k := range g.Zones {
			g.Zones[k].InterruptedAt = seen[pool(g.Name, g.Zones[k].Name)]
			_, g.Zones[k].InterruptedEarly = seen[pool(g.Name, g.Zones[k].Name)+earlySuffix]
		}
	}
}
