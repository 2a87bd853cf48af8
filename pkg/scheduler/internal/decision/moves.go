package decision

import (
	"cmp"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

// ResumesAfterMove reports whether a gang may be restarted as a whole, because it saves checkpoints.
func (d *Decision) ResumesAfterMove(g *gang.Info, p *snapshot.Pod) bool {
	saves := g.CheckpointInterval > 0 || preempt.SavesWhenEvicted(g, p)
	resumes := g.Kind != "RayCluster" && g.ComesBack() && len(g.Running) <= MaxRestartedPods
	return saves && resumes && d.Snapshot.Scheduling.MovesCheckpointedWork
}

// MaxRestartedPods is the size of the largest gang that is restarted for a node that could stay.
const MaxRestartedPods = 256

// ServiceOf returns the UID of the object that has all replicas of a service.
func ServiceOf(g *gang.Info) string { return cmp.Or(g.RootOwner.UID, g.UID) }

// findReplacements returns the gangs that take the place of moved pods. Each replica of a Deployment is a gang, and any number of them may
// be waiting, so only one counts for each replica that was moved.
func (d *Decision) findReplacements() map[*gang.Info]bool {
	found := map[*gang.Info]bool{}
	for _, r := range d.Snapshot.Relocations {
		unreplaced := r.Unreplaced()
		for _, g := range d.Ordered {
			switch {
			case found[g] || !r.BelongsTo(g.Gang):
			case g.Kind != "Pod":
				found[g] = true
			case len(unreplaced) > 0 && len(g.Missing) > 0 && !g.Deleted:
				found[g], unreplaced = true, unreplaced[1:]
			}
		}
	}
	return found
}
