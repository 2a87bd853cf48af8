package state

import (
	"cmp"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// setDelays sets the staleness grace period and the preemption delay of a gang by annotations, unless it has them. It
// is called for the owners first, and then for a pod. Invalid values are ignored, as in KAI Scheduler.
func setDelays(g *snapshot.Gang, annotations map[string]string) {
	if annotations[v1alpha1.StalenessGraceAnnotation] != "" {
		g.BelowMinimumGrace = cmp.Or(g.BelowMinimumGrace, belowMinimumGrace(annotations))
	}
	if text := annotations[v1alpha1.PreemptionDelayAnnotation]; text != "" && g.PreemptionDelay == 0 {
		if delay, err := time.ParseDuration(text); err == nil && delay >= 0 {
			g.PreemptionDelay, g.HasPreemptionDelay = delay, true
		}
	}
}
