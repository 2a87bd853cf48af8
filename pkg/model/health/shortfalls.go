package health

import (
	"cmp"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// longestAttempt is how long it may take until another attempt to add a pod fails, because the pod may need a new node first.
const longestAttempt = 15 * time.Minute

// ShortfallsAfter returns what becomes of the shortfalls with a plan. The age of a pod cannot tell how long one has lasted, because a Ray
// worker that could not start is removed, and created again for the next attempt.
func ShortfallsAfter(before map[snapshot.GangID]snapshot.Shortfall, p *plan.Plan) map[snapshot.GangID]snapshot.Shortfall {
	after := map[snapshot.GangID]snapshot.Shortfall{}
	for id, s := range before {
		if s.ClearedAt = cmp.Or(s.ClearedAt, p.Now); p.Now.Sub(s.ClearedAt) < longestAttempt {
			after[id] = s
		}
	}
	for _, status := range p.Statuses {
		if reason := status.Obstacle.ToGrowth; reason != "" && !MayLast(reason) {
			id := status.Gang.GangID()
			after[id] = snapshot.Shortfall{Since: cmp.Or(after[id].Since, p.Now)}
		}
	}
	return after
}

// lengthOfShortfall returns 0 if a gang has none.
func lengthOfShortfall(s *snapshot.Snapshot, g *snapshot.Gang) time.Duration {
	return s.Now.Sub(cmp.Or(s.Shortfalls[g.ID].Since, s.Now))
}
