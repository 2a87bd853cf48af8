package memory

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// A workload can start to work while no manager is watching, and after a crash, nobody knows how long that was. A record that it has never
// worked therefore outlasts an outage only if its pods confirm it.

// MayHaveWorkedInOutage reports whether the minimum of a gang may have stayed ready before this leader took over. The gang must be new to
// this leader. created is the field of the same name in Checkup.
func (m *Memory) MayHaveWorkedInOutage(g *snapshot.Gang, created time.Time) bool {
	if !m.followsOutage() || g.Created.After(m.TakenOverAt) || len(g.Members) == 0 && g.Ray.SuspendedByCapmgr {
		return false
	}
	earliest := created.Add(containers.WorksAfter)
	if r := m.FailedStarts[workloadKey(g)]; r != nil {
		earliest = r.RetryAt.Add(containers.WorksAfter)
	}
	return !m.TakenOverAt.Before(earliest) && !isKeptFromWorking(g, func(p *snapshot.Pod) bool {
		if p.Node == "" { // A later pod may be the replacement for one that has worked.
			return p.Created.Before(earliest)
		}
		return m.TakenOverAt.Sub(p.Started) < containers.WorksAfter || hasNeverStayedReady(p)
	})
}

// hasNeverStayedReady reports whether a bound pod shows that it has not been ready since its first minutes.
func hasNeverStayedReady(p *snapshot.Pod) bool {
	changed := containers.ReadinessChangedAt(p.Object)
	return !p.Ready && !changed.IsZero() && changed.Sub(p.Started) < containers.WorksAfter
}

// isKeptFromWorking reports whether a gang cannot work without one of the chosen pods.
func isKeptFromWorking(g *snapshot.Gang, chosen func(*snapshot.Pod) bool) bool {
	return slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool {
		all, without := 0, 0
		for _, p := range g.Members {
			if p.Group != grp.Name {
				continue
			}
			if all++; chosen(p) {
				without++
			}
		}
		return max(all, grp.Desired)-without < neededIn(g, &grp)
	})
}
