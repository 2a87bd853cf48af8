package replay

import (
	"hash/fnv"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// Refusal is a period in which the cloud has no capacity except for reserved instances.
type Refusal struct {
	Where       string        // Where is a zone or a node group.
	From, Until time.Duration // Both times are relative to the start of the trace.
}

// refuses reports whether the cloud has no capacity for a node group in a zone.
func (r *Replay) refuses(group, zone string, now time.Time) bool {
	at := now.Sub(traceStart)
	return r.isPoolEmpty(group, at) || slices.ContainsFunc(r.Refusals, func(r Refusal) bool {
		return (r.Where == zone || r.Where == group) && r.From <= at && at < r.Until
	})
}

// TraceGroups is like simulate.GroupsOf, but for a replay. The trace is taken to begin at the time of the snapshot, so all
// reservations are shifted by the difference between that time and traceStart.
func TraceGroups(config *v1alpha1.Config, cluster *simulate.ClusterSnapshot, types map[string]string) (map[string]*simulate.Group, error) {
	groups, err := simulate.GroupsOf(config, cluster, types)
	if err != nil || cluster == nil {
		return groups, err
	}
	for _, g := range groups {
		for k := range g.Reservations {
			r := &g.Reservations[k]
			for _, at := range []*time.Time{&r.Start, &r.End, &r.ReclaimAt} {
				if !at.IsZero() {
					*at = at.Add(traceStart.Sub(cluster.Time))
				}
			}
		}
	}
	return groups, nil
}

// groups returns the node groups for the run of one system.
func (r *Replay) groups() map[string]*simulate.Group {
	groups := r.Groups()
	for name, g := range groups {
		g.Serial = firstSerial
		g.OutOfCapacity = func(zone string, at time.Time) bool { return r.refuses(g.Name, zone, at) }
		if r.SpotLifetimes[name] > 0 {
			g.CapacityType = v1alpha1.CapacityTypeSpot
		}
		if r.Spot != "" {
			g.Shape.Labels = labels.Merge(g.Shape.Labels, labels.Set{capacityTypeLabel: capacityTypeOf(g)})
		}
	}
	return groups
}

// noteSpot records in the result of a run whether it has launched Spot instances in a node group.
func (r *Replay) noteSpot(result *Result, g *simulate.Group) {
	if hasLaunched := g.Serial > firstSerial; !hasLaunched || g.CapacityType != v1alpha1.CapacityTypeSpot {
		return
	}
	result.UsesSpot = true
	if r.SpotLifetimes[g.Name] == 0 {
		result.UninterruptedSpot = append(result.UninterruptedSpot, g.Name)
	}
}

// capacityTypeOf returns the capacity type of a node group. Reserved instances count as on-demand.
func capacityTypeOf(g *simulate.Group) string {
	if g.CapacityType == v1alpha1.CapacityTypeSpot {
		return g.CapacityType
	}
	return v1alpha1.CapacityTypeOnDemand
}

// BootTimes returns a function that gives the boot time of an instance. It varies the configured time by up to percent in
// either direction, based on a hash of the instance ID.
func BootTimes(config *v1alpha1.Config, percent int) func(*simulate.Group, *simulate.Instance) time.Duration {
	expected := map[string]time.Duration{}
	for _, g := range config.NodeGroups {
		expected[g.Name] = g.ExpectedBootTime.Duration
	}
	return func(g *simulate.Group, i *simulate.Instance) time.Duration {
		h := fnv.New32a()
		_, _ = h.Write([]byte(i.ID)) // Writing to a hash never fails.
		deviation := (float64(h.Sum32()%2001)/1000 - 1) * float64(percent) / 100
		return time.Duration(float64(expected[g.Name]) * (1 + deviation)).Round(time.Second)
	}
}
