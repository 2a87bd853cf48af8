package memory

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// ExplainPause tells a Job without pods what has become of its last ones. Its controller pauses after each failure and eviction, and the
// Job has no gang during that time.
func (m *Memory) ExplainPause(job *snapshot.Gang, now time.Time) {
	for _, key := range []string{string(job.ID), job.Namespace + "/" + job.UID} { // See workloadKey.
		// An exit gets its times only when the next pod exists.
		if x := m.Exits[key]; x.Repeats && (x.Last.At.IsZero() || x.Last.HoldsAt(now)) {
			job.Health, job.Failure = snapshot.Failing, &snapshot.Failure{PodError: x.Last.PodError, Since: cmp.Or(x.LoopSince, x.Since)}
		}
		if r := m.FailedStarts[key]; r != nil && r.Count > 0 {
			job.FailedStarts = new(r.FailedStarts)
		}
	}
	if stopped := m.StoppedControllers[types.UID(job.UID)]; !now.After(stopped.replacedBy()) {
		job.PreemptedFor = stopped.Cause.Other
	}
}
