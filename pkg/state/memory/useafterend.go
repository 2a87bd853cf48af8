package memory

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const (
	// traceOfJob is how long after the end of a job the measurements may still show the job's own work.
	traceOfJob = snapshot.InUseFor + time.Minute
	// pauseInUse is how long the cluster of a finished job still counts as being in use after the last sign of that. It bridges the time
	// between two programs, a head that is too busy to answer, and a restart of the manager.
	pauseInUse = 5 * time.Minute
)

// setUseAfterEnd judges whether somebody still uses the cluster that a finished RayJob has left behind.
func (r *Gang) setUseAfterEnd(g *snapshot.Gang, seen *Observations, now time.Time, isBefore func(time.Time) bool) {
	if g.End == nil || g.Ray.Cluster.UID == "" || g.Suspended {
		r.UsedAfterEnd, r.GPUsUsedAfterEnd, r.AnsweredAfterEnd = false, false, false
		r.UsedUntil, r.EndSeenAt = time.Time{}, time.Time{}
		return
	}
	if g.End.At.IsZero() {
		r.EndSeenAt = cmp.Or(r.EndSeenAt, now)
	}
	ended := cmp.Or(g.End.At, r.EndSeenAt)
	traceEnds := ended.Add(traceOfJob)
	usesGPUs := func(p *snapshot.Pod) bool {
		hasStopped := p.GPUUtilization.Measured && p.GPUUtilization.Percent == 0
		mayBeTrace := hasStopped && isBefore(traceEnds)
		return p.GPUsInUse && !mayBeTrace
	}
	// Work that was measured has not ended just because the measurements have.
	isUnmeasured := func(p *snapshot.Pod) bool { return p.Node != "" && p.Request.MilliGPU > 0 && !p.GPUsMeasured }
	mayGoOn := r.GPUsUsedAfterEnd && now.After(traceEnds) && slices.ContainsFunc(g.Members, isUnmeasured)
	r.GPUsUsedAfterEnd = mayGoOn || slices.ContainsFunc(g.Members, usesGPUs)
	switch {
	case g.RayShowsUse() || r.GPUsUsedAfterEnd:
		r.UsedAfterEnd, r.UsedUntil = true, time.Time{}
	case r.UsedAfterEnd:
		r.UsedAfterEnd, r.UsedUntil = false, now
	}
	mayContinue := r.UsedUntil.After(traceEnds) || !g.RayAnswers()
	isPaused := mayContinue && isBefore(r.UsedUntil.Add(pauseInUse))
	// A new leader decides before the heads and the exporters have answered.
	r.AnsweredAfterEnd = r.AnsweredAfterEnd || g.RayAnswers()
	isSilent := r.AnsweredAfterEnd && !g.RayAnswers()
	isUnjudged := ended.After(seen.HandedOverAt) && (!g.RayAnswers() || slices.ContainsFunc(g.Members, isUnmeasured))
	awaitsReadings := (isSilent || isUnjudged) && ended.Before(seen.TakenOverAt) && isBefore(seen.FirstReadingsDue())
	g.Ray.UsedAfterEnd = r.UsedAfterEnd || isPaused || awaitsReadings
	if !g.Ray.UsedAfterEnd {
		g.Ray.AbandonedSince = seen.Watched(cmp.Or(r.UsedUntil, ended))
	}
}
