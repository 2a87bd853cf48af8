package replay

import (
	"time"

	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// scanInterval is the time between two scans of Cluster Autoscaler, which is the default of --scan-interval.
const scanInterval = 10 * time.Second

// clusterAutoscaler has the rules of Cluster Autoscaler. It removes the nodes that have been empty for scaleDownAfterIdle. A
// scale-up does not delay that, and running jobs are not moved.
type clusterAutoscaler struct {
	*baseline

	// changed is set if the last scan has not seen the present state.
	changed bool
	// waitingPods are the pods that were pending after the last change. An empty node on which one of them fits counts as needed.
	waitingPods demand
	// neededUntil has the last time at which that applied to the nodes of each pool.
	neededUntil map[*pool]time.Time
}

func (a *clusterAutoscaler) notice() {
	if a.neededUntil == nil {
		a.neededUntil = map[*pool]time.Time{}
	}
	for _, g := range a.pools {
		if a.waitingPods.fits(g.slots) {
			a.neededUntil[g] = a.now
		}
	}
	a.changed, a.waitingPods = true, a.pendingPods()
}

func (a *clusterAutoscaler) next() (next time.Time) {
	if len(a.pending) > 0 && a.changed {
		next = a.now
	}
	for _, m := range a.nodes {
		if due := a.removalOf(m); !due.IsZero() {
			next = timeline.Earliest(next, timeline.Latest(a.now, due))
		}
	}
	return tickAfter(next, scanInterval)
}

// act is one scan. A removal is a change, because it may make room for a node of another group.
func (a *clusterAutoscaler) act() {
	a.scaleUp()
	a.changed = a.terminateIf(func(m *machine) bool {
		due := a.removalOf(m)
		return !due.IsZero() && !a.now.Before(due)
	})
}

// removalOf returns when a node may be terminated, or zero if it has to stay for now.
func (a *clusterAutoscaler) removalOf(m *machine) time.Time {
	g := m.pool
	if !m.ready || m.used > 0 || m.reserved || len(g.Instances) <= int(g.config.MinNodes) || a.waitingPods.fits(g.slots) {
		return time.Time{}
	}
	return timeline.Latest(m.lastPodEvent, a.neededUntil[g]).Add(idleTime(g.config))
}

// tickAfter returns the first run of a periodic loop after a time, or zero if that time is zero.
func tickAfter(at time.Time, period time.Duration) time.Time {
	if at.IsZero() {
		return at
	}
	return at.Truncate(period).Add(period)
}
