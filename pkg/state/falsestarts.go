package state

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/backoff"
)

// A gang makes a false start if its first pods are bound, and are evicted again because its later pods do not fit. capmgr plans for these
// pods from their template, but an admission webhook may add constraints when they are created. Every start would then end in the same way,
// so the pauses between them grow.

// falseStarts counts the false starts of a gang since it last had its minimum.
type falseStarts struct {
	count int
	// latest is the time from which the gang was below its minimum. It keeps a repeated eviction from counting twice.
	latest time.Time
}

// RecordStop records that a whole gang is evicted, and not for the sake of another one. The first false start causes no pause, because other
// pods may simply have taken the capacity.
func (h *history) RecordStop(gang snapshot.GangID, at time.Time) {
	g := h.last.gang(string(gang))
	if g == nil || g.BelowMinimumSince.IsZero() || g.WasComplete {
		return
	}
	h.changeGang(gang, func(r *gangRecord) {
		if r.falseStarts.latest.Equal(g.BelowMinimumSince) {
			return
		}
		r.falseStarts = falseStarts{r.falseStarts.count + 1, g.BelowMinimumSince}
		if repeated := r.falseStarts.count - 1; repeated > 0 {
			pause := backoff.Doubling{First: time.Minute, Max: time.Hour}.After(repeated)
			r.startBackoff = &startBackoff{at.Add(pause), snapshot.StartFailure{Action: snapshot.ReachMinimum}}
		}
	})
}

// forgetFalseStarts is called for a gang that has its minimum. Pods that are only expected do not count for that.
func (r *gangRecord) forgetFalseStarts(g *snapshot.Gang) {
	if !slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool { return len(grp.Expected) > 0 }) {
		r.falseStarts = falseStarts{}
	}
}
