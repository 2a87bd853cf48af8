package simulate

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// scheduleEnds adds the known ends of running gangs to the clock. An end that has already passed is ignored, because it says nothing about
// when the gang will really end.
func (f *Forecast) scheduleEnds() {
	for _, g := range f.World.Decided().Gangs {
		end := g.ExpectedEnd
		if !end.After(f.World.Now) || f.ends[g.ID].Equal(end) {
			continue
		}
		f.ends[g.ID] = end
		f.Clock.At(end, func() error {
			running := f.World.Snapshot().Gang(g.ID)
			if running == nil || !running.ExpectedEnd.Equal(end) {
				return nil // The gang has been evicted in the meantime.
			}
			f.lastEnd = knownEnd{plan.EndOf(g), end}
			return f.World.EndGang(running)
		})
	}
}

// endUnknown ends one of the running gangs whose end is unknown, choosing it with endsBefore. It returns false if there is no such gang, or
// if no gang is waiting any more.
func (f *Forecast) endUnknown() (bool, error) {
	var oldest *snapshot.Gang
	for _, g := range f.World.Snapshot().Gangs {
		if _, tried := f.ends[g.ID]; !tried && MayEnd(g) && (oldest == nil || endsBefore(g, oldest)) {
			oldest = g
		}
	}
	if oldest == nil {
		return false, nil
	}
	f.ends[oldest.ID] = f.World.Now
	f.unknownEnd, f.limit = oldest.Ref().String(), f.World.Now.Add(horizon)
	if err := f.World.EndGang(oldest); err != nil {
		return false, err
	}
	err := f.Clock.Schedule()
	return err == nil && f.waiting > 0, err
}

// MayEnd reports whether a gang is running and will end at some point. Services do not end, because their pods are replaced.
func MayEnd(g *snapshot.Gang) bool {
	return !slices.Contains([]string{"Deployment", "StatefulSet", "RayService", "LeaderWorkerSet"}, g.RootOwner.Kind) &&
		slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node != "" && !p.Terminating })
}

// endsBefore orders the gangs without a known end, oldest first. Gangs without GPUs come last, because few others wait for them.
func endsBefore(a, b *snapshot.Gang) bool {
	without := func(g *snapshot.Gang) int {
		if slices.ContainsFunc(g.Members,
			func(p *snapshot.Pod) bool { return p.Node != "" && p.Request.MilliGPU > 0 }) {
			return 0
		}
		return 1
	}
	return cmp.Or(cmp.Compare(without(a), without(b)), a.Created.Compare(b.Created), cmp.Compare(a.ID, b.ID)) < 0
}

// EndGang finishes the work of a gang.
func (w *World) EndGang(g *snapshot.Gang) error {
	switch o := g.Ref(); o.Kind {
	case "Job":
		return w.CompleteJob(o.Namespace, o.Name)
	case "RayJob":
		return w.EndRayJob(o.Namespace, o.Name, false)
	case "RayCluster":
		return w.DeleteRayCluster(o.Namespace, o.Name)
	}
	for _, p := range g.Members {
		if err := with(w, p.Namespace, p.Name, func(p *corev1.Pod) { w.CompletePod(p) }); err != nil {
			return err
		}
	}
	return nil
}
