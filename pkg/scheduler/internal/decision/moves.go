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
	resumes := g.Kind != "RayCluster" && !g.IsNeverRestarted && len(g.Running) <= MaxRestartedPods
	return saves && resumes && d.Snapshot.Scheduling.MovesCheckpointedWork
}

// MaxRestartedPods is the size of the largest gang that is restarted for a node that could stay.
const MaxRestartedPods = 256

func IsOutdated(n *snapshot.Node) bool { return !n.OutdatedSince.IsZero() }

// ServiceOf returns the UID of the object that has all replicas of a service.
func ServiceOf(g *gang.Info) string { return cmp.Or(g.RootOwner.UID, g.UID) }
