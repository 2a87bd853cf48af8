package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file concludes from the nodes that have not become usable whether a zone or the machine image is to blame.

// minOutageFailures is the number of failed purchases that make an outage. One may be bad luck.
const minOutageFailures = 2

// family has node groups that are likely to have the same machine image and subnets.
type family []*snapshot.NodeGroup

// bootFailure is the part of a request in one node group whose nodes have not become usable.
type bootFailure struct {
	snapshot.FailedPodSet
	created time.Time
	zones   []string
}

// families leaves out the groups of external autoscalers, from which no node can be bought without a pod.
func (b *groupBuilder) families() map[familyKey]family {
	all := map[familyKey]family{}
	for _, g := range b.snapshot.NodeGroups {
		if g.Template != nil && !g.HidesInstances && !g.NeedsPods {
			key := familyKey{b.groups.nodePoolOf(g.Name), g.Template.Allocatable.MilliGPU > 0}
			all[key] = append(all[key], g)
		}
	}
	return all
}

type familyKey struct {
	nodePool string
	hasGPUs  bool
}

// launchZones returns the zones in which a group launches nodes.
func launchZones(g *snapshot.NodeGroup) (zones []string) {
	if len(g.Zones) == 0 {
		return []string{g.Zone}
	}
	for _, z := range g.Zones {
		if !z.NotSold {
			zones = append(zones, z.Name)
		}
	}
	return zones
}

// hasChoiceOfZones reports whether a purchase could avoid a zone.
func (f family) hasChoiceOfZones() bool {
	var zones []string
	for _, g := range f {
		if g.Max > 0 {
			zones = append(zones, launchZones(g)...)
		}
	}
	return !slices.Contains(zones, "") && len(slices.Compact(zones)) > 1
}

// blamedZones returns the zones in which a failed request has launched nodes of a group. If there are several, it leaves out those in which
// a node has become usable since.
func (b *groupBuilder) blamedZones(r *v1alpha1.CapacityRequest, group string) (zones []string) {
	for _, n := range r.Spec.Launches() {
		if n.NodeGroup == group {
			zones = append(zones, cmp.Or(n.Zone, b.groups.zoneOf(group)))
		}
	}
	hasWorked := func(zone string) bool { return !r.CreationTimestamp.After(b.memory.Launches[group].UsableIn(zone)) }
	if failed := slices.DeleteFunc(slices.Clone(zones), hasWorked); len(failed) > 0 {
		return failed
	}
	return zones
}

// bootFailuresOf returns the parts of a request whose nodes have not become usable, other than by a Spot interruption.
func (b *groupBuilder) bootFailuresOf(r *v1alpha1.CapacityRequest) (all []bootFailure) {
	if !isWasted(r) {
		return nil
	}
	for _, f := range b.wasteOf(r) {
		wasInterrupted := b.snapshot.NodeGroup(f.Group).IsSpot() && failureOf(r) == v1alpha1.ReasonNodeLost && !isCanary(r)
		if f.TimedOut && !wasInterrupted {
			all = append(all, bootFailure{f, r.CreationTimestamp.Time, b.blamedZones(r, f.Group)})
		}
	}
	return all
}

func (b *groupBuilder) recordZoneFailures() {
	for _, r := range b.requests {
		for _, f := range b.bootFailuresOf(r) {
			known := b.memory.Launches[f.Group].Zones
			for _, zone := range f.zones {
				if z := known[zone]; known != nil && f.created.After(z.LastFailed) {
					z.LastFailed = f.created
					known[zone] = z
				}
			}
		}
	}
}

// failedZones returns the value of NodeGroup.FailedZones for a family.
func (b *groupBuilder) failedZones(groups family) (failed map[string]time.Time) {
	for _, g := range groups {
		for zone, z := range b.memory.Launches[g.Name].Zones {
			isRecent := b.snapshot.Now.Sub(z.LastFailed) < wasteReset
			if isRecent && z.LastFailed.After(failed[zone]) && !b.mayWorkSince(groups, zone, 0, z.LastFailed) {
				if failed == nil {
					failed = map[string]time.Time{}
				}
				failed[zone] = z.LastFailed
			}
		}
	}
	return failed
}

// addOutages blames the machine image if nodes have failed in two zones, or twice in the only zone. Otherwise, it blames their zone.
func (b *groupBuilder) addOutages() {
	var failures []bootFailure
	for _, r := range b.requests {
		if isWasted(r) && !isSpare(r) {
			failures = append(failures, b.bootFailuresOf(r)...)
		}
	}
	for _, groups := range b.families() {
		own := slices.DeleteFunc(slices.Clone(failures), func(f bootFailure) bool {
			return !slices.Contains(groups, b.snapshot.NodeGroup(f.Group))
		})
		hasChoice := groups.hasChoiceOfZones()
		if o := b.outageOf(groups, "", own); o != nil && (!hasChoice || len(o.Zones) > 1) {
			for _, g := range b.affectedBy(o, groups, "") {
				g.Outage = o
			}
		}
		if hasChoice {
			b.addZoneOutage(groups, own)
			failed := b.failedZones(groups)
			for _, g := range groups {
				g.FailedZones = failed
			}
		}
	}
}

// addZoneOutage looks at the failures since the last one in another zone. Purchases avoid a zone after its first failure, so a later failure
// there shows that some workload has no other zone. Without an outage, each such workload would try every size again and again.
func (b *groupBuilder) addZoneOutage(groups family, failures []bootFailure) {
	if len(failures) == 0 || failures[len(failures)-1].Zone == "" {
		return
	}
	zone, from := failures[len(failures)-1].Zone, len(failures)
	for from > 0 && failures[from-1].Zone == zone {
		from--
	}
	o := b.outageOf(groups, zone, failures[from:])
	if o == nil || o.Count < minOutageFailures {
		return
	}
	o.IsOfZone = true
	for _, g := range b.affectedBy(o, groups, zone) {
		switch {
		case g.Outage != nil || !slices.Contains(launchZones(g), zone):
		case len(g.Zones) == 0:
			g.Outage = o
		default:
			g.ZoneOutage = o
		}
	}
}

// affectedBy returns the groups that an outage concerns. If one group works, the image is not broken for all. The outage then concerns only
// the groups that have failed.
func (b *groupBuilder) affectedBy(o *snapshot.Outage, groups family, zone string) family {
	if !b.mayWorkSince(groups, zone, 0, o.First) {
		return groups
	}
	return slices.DeleteFunc(slices.Clone(groups), func(g *snapshot.NodeGroup) bool { return o.ByGroup[g.Name].IsZero() })
}

// mayWorkSince reports whether one of some groups has got a usable node in a zone or another node class since a request was created. The
// empty zone stands for all. Groups below a price do not count, because a small type that works is no reason to risk many large nodes again.
func (b *groupBuilder) mayWorkSince(groups family, zone string, minPrice snapshot.Dollars, created time.Time) bool {
	return slices.ContainsFunc(groups, func(g *snapshot.NodeGroup) bool {
		l := b.memory.Launches[g.Name]
		return g.Price >= minPrice && (!created.After(l.UsableIn(zone)) || created.Before(l.ChangedAt))
	})
}

// outageOf returns the current outage that some failures amount to, or nil. Only nodes that have worked in the given zone refute a failure.
func (b *groupBuilder) outageOf(groups family, zone string, failures []bootFailure) *snapshot.Outage {
	var o *snapshot.Outage
	count := 0
	for _, f := range failures {
		if b.mayWorkSince(groups, zone, b.snapshot.NodeGroup(f.Group).Price, f.created) {
			continue
		}
		if o == nil || b.isForgotten(o, groups, f.Last) {
			o, count = &snapshot.Outage{First: f.created, ByGroup: map[string]time.Time{}}, 0
		}
		if count++; !f.created.Before(o.Last) {
			o.Count++
		}
		o.Last, o.Group, o.Said, o.ByGroup[f.Group] = f.Last, f.Group, f.Said, f.Last
		o.Zones = append(o.Zones, f.zones...)
	}
	if count < minOutageFailures || b.isForgotten(o, groups, b.snapshot.Now) {
		return nil
	}
	slices.Sort(o.Zones)
	o.Zones = slices.Compact(o.Zones)
	return o
}

// isForgotten reports whether the last failure of an outage is too old to matter. Nodes are tested only while work waits for them, so a time
// without failures means little unless some node has worked.
func (b *groupBuilder) isForgotten(o *snapshot.Outage, groups family, at time.Time) bool {
	if b.mayWorkSince(groups, "", 0, o.First) {
		return at.Sub(o.Last) > launchFailureReset
	}
	return at.Sub(o.Last) > wasteReset
}
