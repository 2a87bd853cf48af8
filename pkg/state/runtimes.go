package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// runHistory has how long GPU work without a declared runtime has run. A series is the runs of the same work.
type runHistory struct {
	series map[string]Series // See seriesOf for the key.
}

// run is what is remembered of a gang until it ends.
type run struct {
	series  string
	earlier snapshot.Runtimes
	started time.Time // This is zero while the gang does not run.
}

// Series has the last runs of the same work.
type Series struct {
	Runtimes snapshot.Runtimes `json:"runtimes"`
	Ended    time.Time         `json:"ended"` // When the last run ended.
}

const (
	// maxSeries bounds the size of the saved state. The series that ended first is dropped.
	maxSeries = 500
	// saveSeriesAfter keeps the end of each job from causing a write.
	saveSeriesAfter = 10 * time.Minute
)

func newRunHistory() runHistory {
	return runHistory{series: map[string]Series{}}
}

// observeRuns records the starts and ends among the gangs that have changed, and sets their earlier runtimes.
func (b *gangBuilder) observeRuns(removed, added []*snapshot.Gang) {
	h := b.runs
	for _, g := range removed {
		if record := b.records.byID[g.ID]; record != nil && record.run != nil && b.last.gang(string(g.ID)) == nil {
			h.end(record.run, b.snapshot.Now)
		}
	}
	for _, g := range added {
		r := b.runOf(g)
		if r == nil {
			continue
		}
		g.EarlierRuntimes = r.earlier
		running := slices.IndexFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node != "" && !p.Terminating })
		switch {
		case g.End != nil: // Its pods may stay for much longer.
			h.end(r, cmp.Or(g.End.At, b.snapshot.Now))
			r.started = time.Time{}
		case running >= 0:
			r.started = cmp.Or(r.started, g.Members[running].Started)
		case g.PreemptedFor != "" || g.Suspended ||
			slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node == "" }):
			r.started = time.Time{} // The gang was stopped, and will start from the beginning.
		}
	}
}

// runOf returns the run of a gang, and starts to follow it if it is new. It returns nil if there is nothing to learn
// from the gang.
func (b *gangBuilder) runOf(g *snapshot.Gang) *run {
	if record := b.records.byID[g.ID]; record != nil && record.run != nil {
		return record.run
	}
	series := b.seriesOf(g)
	if series == "" {
		return nil
	}
	r := &run{series: series, earlier: b.runs.series[series].Runtimes}
	b.records.edit(g.ID, func(record *gangRecord) { record.run = r })
	return r
}

// end adds a run to its series.
func (h *runHistory) end(r *run, now time.Time) {
	if r.started.IsZero() || !now.After(r.started) {
		return
	}
	before := h.series[r.series].Runtimes
	h.series[r.series] = Series{snapshot.Runtimes{now.Sub(r.started), before[0], before[1]}, now}
	if len(h.series) <= maxSeries {
		return
	}
	oldest, ended := r.series, now
	for key, s := range h.series {
		if cmp.Or(s.Ended.Compare(ended), cmp.Compare(key, oldest)) < 0 {
			oldest, ended = key, s.Ended
		}
	}
	delete(h.series, oldest)
}

// isSaved reports whether the saved series lack only runs that have just ended.
func (h *runHistory) isSaved(saved map[string]Series, now time.Time) bool {
	for key, s := range h.series {
		if !s.Ended.Equal(saved[key].Ended) && now.Sub(s.Ended) >= saveSeriesAfter {
			return false
		}
	}
	return true
}

// seriesOf returns a key that is equal for runs of the same work with the same number of GPUs, or "" if there is
// nothing to learn. Without node groups, runtimes save no money.
func (b *gangBuilder) seriesOf(g *snapshot.Gang) string {
	gpus := int64(0)
	for _, grp := range g.Groups {
		gpus += int64(max(1, grp.Min)) * grp.Request.MilliGPU
	}
	if gpus == 0 || g.ExpectedRuntime > 0 && !g.EndsByDeadline || len(b.config.NodeGroups) == 0 ||
		slices.Contains([]string{Deployment, StatefulSet, "RayService", "LeaderWorkerSet"}, g.RootOwner.Kind) {
		return ""
	}
	work := b.workOf(g)
	if work == "" {
		return ""
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\n%s\n%d\n%s", g.Namespace, g.Kind, gpus, work))
	return hex.EncodeToString(sum[:8])
}

// workOf names what a gang does: by the entrypoint and image of a RayJob, by its owner, such as a CronJob, or by its
// name without a generated or numeric suffix.
func (b *gangBuilder) workOf(g *snapshot.Gang) string {
	uid, o := types.UID(cmp.Or(g.Controller, g.UID)), &metav1.ObjectMeta{Name: g.Name}
	switch j := b.ray.jobs[uid]; {
	case j != nil && j.Spec.Entrypoint != "" && j.Spec.RayClusterSpec != nil:
		parts := []string{j.Spec.Entrypoint}
		for _, c := range j.Spec.RayClusterSpec.HeadGroupSpec.Template.Spec.Containers {
			parts = append(parts, c.Image)
		}
		return strings.Join(parts, "\n")
	case b.owners.jobs[uid] != nil:
		o = &b.owners.jobs[uid].ObjectMeta
	case g.Kind == "Pod" && len(g.Members) > 0:
		o = &g.Members[0].Object.ObjectMeta
	}
	if owner := metav1.GetControllerOfNoCopy(o); owner != nil {
		return owner.Kind + "/" + owner.Name
	}
	return strings.TrimRight(cmp.Or(o.GenerateName, o.Name), "-.0123456789")
}
