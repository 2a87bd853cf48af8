package replay

import (
	"time"

	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// scanInterval is the time between two scans of Cluster Autoscaler. It is the default value of --scan-interval.
const scanInterval = 10 * time.Second

// clusterAutoscaler models Cluster Autoscaler. It removes nodes that have been empty for their idle time. A scale-up does
// not delay the removal, and running jobs are never moved.
type clusterAutoscaler struct {
	*baseline

	// changed is true if something has changed since the last scan.
	changed bool
	// waitingPods are the pods that were pending after the last change. An empty node on which one of them fits counts as needed.
	waitingPods demand
	// neededUntil records, for each pool, the last time at which a waiting pod would have fit on one of its nodes.
	neededUntil map[*pool]time.Time
}

func (a *clusterAutoscaler) notice() {
	if a.neededUntil == nil {
		a.neededUntil = map[*pool]time.Time{}
	}
	for _, g := range a.pools {
		if a.waitingPods.fits(g) {
			a.neededUntil[g] = a.now
		}
	}
	a.changed, a.waitingPods = true, a.pendingPods()
}

func (a *clusterAutoscaler) next() (next time.Time) {
	if a.mayNeedNodes() && a.changed {
		next = a.now
	}
	for _, m := range a.nodes {
		if due := a.removalOf(m); !due.IsZero() {
			next = timeline.Earliest(next, timeline.Latest(a.now, due))
		}
	}
	return tickAfter(next, scanInterval)
}

// act runs one scan. Removing a node counts as a change, because it may make room for a node in another group.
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
	if !m.ready || m.used > 0 || m.hasPlaceholder || m.reserved || len(g.Instances) <= int(g.config.MinNodes) || a.waitingPods.fits(g) {
		return time.Time{}
	}
	return timeline.Latest(m.lastPodEvent, a.neededUntil[g]).Add(g.idleTime)
}

// tickAfter returns when a periodic loop first runs after the given time. It returns zero if that time is zero.
func tickAfter(at time.Time, period time.Duration) time.Time {
	if at.IsZero() {
		return at
	}
	return at.Truncate(period).Add(period)
}
