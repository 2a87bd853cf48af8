package memory

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// followUnreadyPods keeps the time for the pods that are replaced before they have become ready. Otherwise, no pod would ever be old enough
// to be reported. The series ends when any pod becomes ready, or when no replacement comes.
func (h *Health) followUnreadyPods(c *Checkup) {
	g := c.Gang
	for _, p := range runningOnlyIn(cmp.Or(c.Before, g), g) {
		if since := c.UnreadySince(c.Before, p); !since.IsZero() {
			h.UnreadySince, h.UnreadyLeftAt = times.Earliest(h.UnreadySince, since), c.Now
		}
	}
	if h.UnreadySince.IsZero() {
		return
	}
	hasBecomeReady := func(p *snapshot.Pod) bool {
		return p.Ready && containers.ReadinessChangedAt(p.Object).After(h.UnreadySince)
	}
	isUnready := func(p *snapshot.Pod) bool { return !c.UnreadySince(g, p).IsZero() }
	goesOn := slices.ContainsFunc(g.Members, isUnready) || c.IsBefore(h.UnreadyLeftAt.Add(replacementTimeout))
	if !goesOn || g.Suspended || g.Finishing || slices.ContainsFunc(g.Members, hasBecomeReady) {
		h.UnreadySince, h.UnreadyLeftAt = time.Time{}, time.Time{}
	}
}
