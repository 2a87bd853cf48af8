package simulate

import (
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// restoreReports lets the first decisions of a restored World see what the real manager saw.
func (w *World) restoreReports(reports state.Reports) {
	w.manager.cache.RestoreReports(reports)
	w.reportsExpireAt = w.Now.Add(gcs.FreshWithin)
}

// expireReports makes the activity of programs unknown once the simulation has left the moment of its snapshot. Nothing renews the
// reports, so a job would otherwise use its GPUs even after its end, and a simulated pod would never use any.
func (w *World) expireReports() {
	if w.reportsExpireAt.IsZero() || !w.Now.After(w.reportsExpireAt) {
		return
	}
	w.reportsExpireAt = time.Time{}
	w.manager.cache.ForgetActivity()
	for _, n := range store.List[*v1alpha1.GPUNode](w.Objects) {
		if n.Problem == "" { // A broken GPU stays broken.
			w.Delete(n)
		}
	}
}
