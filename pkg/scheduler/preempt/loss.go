package preempt

import (
	"cmp"
	"math"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Lost work is the time that a victim loses, multiplied by its size. It orders victims and their sets, determines the wait for a fair
// share, and is a part of the price of an eviction.

const (
	// restartTime is the time that a pod needs to terminate and start again. Even the youngest pod loses that much.
	restartTime = time.Minute
	// resubmissionTime is how long it may take a person to notice that work has not come back, and to submit it again.
	resubmissionTime = 12 * time.Hour
)

// loss describes how much progress a victim loses, depending on when it is evicted. The zero value loses nothing.
type loss struct {
	since       time.Time     // The work since this time has to be repeated. It is zero if there is none.
	least, most time.Duration // These are the bounds that checkpoints put on that work.
}

func lossOf(v *Victim) (l loss) {
	g := v.Gang
	if v.cost[activity] == runsNothing || g.Serves() {
		return l
	}
	for _, p := range v.Pods {
		switch {
		case p.Request.Dominant() != v.Request.Dominant(): // A head may be much older than the work of its GPU workers.
		case SavesWhenEvicted(g, p):
			l.least = g.CheckpointTime
		case !p.Started.IsZero() && (l.since.IsZero() || p.Started.Before(l.since)):
			l.since = p.Started
		}
	}
	l.most = math.MaxInt64
	if g.CheckpointInterval > 0 { // The time of the last checkpoint is unknown, so assume the worst case.
		l.most = g.CheckpointInterval
	}
	return l
}

const (
	// Each earlier restart adds at least minRestartHardship and at most maxRestartHardship to the loss of a victim.
	minRestartHardship = time.Hour
	maxRestartHardship = 24 * time.Hour
	// endHardship is added for work that would not come back. It is less than resubmissionTime, because no GPU repeats that time.
	endHardship = 4 * time.Hour
)

// hardshipOf returns what is added to the lost time of a victim when it is compared with others. It is no rank, because a small job
// would then be spared at the expense of a training of days.
//
// A restart makes a gang the youngest, so it would be evicted again and again. Each restart therefore counts as twice the time by which the
// gang has been delayed so far, which puts it behind its equals.
func hardshipOf(v *Victim) time.Duration {
	g := v.Gang
	delay := max(0, cmp.Or(v.Started, g.Created).Sub(g.Created))
	hardship := time.Duration(v.cost[restarts]) * min(minRestartHardship+2*min(delay, maxRestartHardship), maxRestartHardship)
	if v.losesWork() && g.End == nil && !g.Serves() && !v.comesBack() {
		hardship += endHardship
	}
	return hardship
}

// progressAt returns the progress that an eviction at some time destroys.
func (l *loss) progressAt(t time.Time) time.Duration {
	if l.since.IsZero() {
		return l.least
	}
	return max(l.least, min(l.most, time.Duration(t.Unix()-l.since.Unix())*time.Second))
}

// losesWork reports whether the eviction of a victim stops a program that is under way.
func (v *Victim) losesWork() bool {
	return v.stopsProgram() && !v.IsUnused() && v.cost[activity] != runsNothing
}

// timeLostAt returns the time that a victim has to make up for if it is evicted at t.
func (v *Victim) timeLostAt(t time.Time) time.Duration {
	if v.IsUnused() {
		return 0
	}
	return v.loss.progressAt(t) + restartTime
}

// TimeLost returns how much later a victim ends because of its eviction, apart from its wait for capacity. If the victim may not come back
// by itself, that includes the time until somebody submits it again. This part is a reason to buy nodes instead, but it does not count
// for a fair share, because teams could then keep capacity by forbidding restarts.
func (c Cluster) TimeLost(v *Victim) time.Duration {
	if v.IsUnused() || c.comesBack(v) {
		return v.timeLostAt(c.Now) + v.outagePenalty()
	}
	return v.timeLostAt(c.Now) + resubmissionTime
}

// SavesWhenEvicted reports whether the grace period of a pod is long enough for the checkpoint of its gang.
func SavesWhenEvicted(g *gang.Info, p *snapshot.Pod) bool {
	return g.CheckpointTime > 0 && g.CheckpointTime <= p.TerminationGracePeriod()
}
