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

// runHistory records the actual runtimes of GPU workloads that declare no runtime. A series consists of the runs of one
// recurring workload.
type runHistory struct {
	series map[string]Series // See seriesKey for the key.
}

// run holds what is remembered about a gang until it ends.
type run struct {
	series  string
	earlier snapshot.Runtimes
	started time.Time // This is zero while the gang does not run.
}

// Series holds the latest runs of one recurring workload.
type Series struct {
	Runtimes snapshot.Runtimes `json:"runtimes"`
	Ended    time.Time         `json:"ended"` // Ended is when the last run ended.
}

const (
	// maxSeries limits the size of the saved state. Beyond it, the series whose last run is the oldest is dropped.
	maxSeries = 500
	// saveSeriesAfter delays saving a series, so that not every finished job causes a write.
	saveSeriesAfter = 10 * time.Minute
)

func newRunHistory() runHistory {
	return runHistory{series: map[string]Series{}}
}

// observeRuns records which of the changed gangs have started or ended, and tells each gang the runtimes of its earlier
// runs.
func (b *gangBuilder) observeRuns(removed, added []*snapshot.Gang) {
	h := b.runs
	for _, g := range removed {
		if record := b.records.byID[g.ID]; record != nil && record.run != nil && b.last.gang(string(g.ID)) == nil {
			h.end(record.run, b.snapshot.Now)
		}
	}
	for _, g := range added {
		r := b.trackRun(g)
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

// trackRun returns the run of a gang, and starts to track it if it is new. It returns nil if there is nothing to learn
// from the gang.
func (b *gangBuilder) trackRun(g *snapshot.Gang) *run {
	if record := b.records.byID[g.ID]; record != nil && record.run != nil {
		return record.run
	}
	series := b.seriesKey(g)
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

// isSaved reports whether the saved series are up to date, apart from runs that have only just ended.
func (h *runHistory) isSaved(saved map[string]Series, now time.Time) bool {
	for key, s := range h.series {
		if !s.Ended.Equal(saved[key].Ended) && now.Sub(s.Ended) >= saveSeriesAfter {
			return false
		}
	}
	return true
}

// seriesKey returns a key that is the same for all runs of one workload with the same number of GPUs. It returns "" if
// there is nothing to learn. That includes clusters without node groups, in which knowing a runtime saves no money.
func (b *gangBuilder) seriesKey(g *snapshot.Gang) string {
	gpus := int64(0)
	for _, grp := range g.Groups {
		gpus += int64(max(1, grp.Min)) * grp.Request.MilliGPU
	}
	if gpus == 0 || g.ExpectedRuntime > 0 && !g.EndsByDeadline || len(b.config.NodeGroups) == 0 ||
		slices.Contains([]string{Deployment, StatefulSet, "RayService", "LeaderWorkerSet"}, g.RootOwner.Kind) {
		return ""
	}
	work := b.workloadIdentity(g)
	if work == "" {
		return ""
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\n%s\n%d\n%s", g.Namespace, g.Kind, gpus, work))
	return hex.EncodeToString(sum[:8])
}

// workloadIdentity returns a name that identifies a recurring workload across its runs. It uses the entrypoint and image of a
// RayJob, or else an owner such as a CronJob, or else the gang's name without a generated or numeric suffix.
func (b *gangBuilder) workloadIdentity(g *snapshot.Gang) string {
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
