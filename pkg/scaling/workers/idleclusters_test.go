package workers_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/workers"
)

func TestClustersToSuspend(t *testing.T) {
	for name, test := range map[string]struct {
		change   func(rayCluster)
		suspends bool
		next     time.Duration // from now; 0: never by time alone
	}{
		"idle for twice the timeout": {
			change: func(rayCluster) {}, suspends: true,
		},
		"idle for the timeout": {
			change: func(c rayCluster) { c.Ray.IdleTimeout = 6 * time.Minute }, next: 2*time.Minute + time.Second,
		},
		"idle for less than the timeout": {
			change: func(c rayCluster) { c.Ray.IdleTimeout = 15 * time.Minute }, next: 5*time.Minute + time.Second,
		},
		"without timeout": {change: func(c rayCluster) { c.Ray.IdleTimeout = 0 }},
		"the head is busy": {
			change: func(c rayCluster) { c.Members[0].RayNode.IdleSince = time.Time{} },
		},
		"the head is busy, and the workers are due to be scaled down": {
			change: func(c rayCluster) { c.Members[0].RayNode.IdleSince, c.Ray.IdleTimeout = time.Time{}, 15*time.Minute },
			next:   5*time.Minute + time.Second,
		},
		"a removed worker still drains": {change: func(c rayCluster) { c.Ray.Status.HasWork = true }},
		"the drivers are unknown":       {change: func(c rayCluster) { c.Ray.Status.Drivers = snapshot.UseUnknown }},
		"the head uses a GPU":           {change: func(c rayCluster) { c.Members[0].GPUsInUse = true }},
		"not scaled down yet":           {change: func(c rayCluster) { c.workers.Replicas = 2 }},
		"workers are being deleted":     {change: func(c rayCluster) { c.workers.DeletedByCapmgr = []string{"b"} }},
		"the head does not answer":      {change: func(c rayCluster) { c.Ray.Status.Fresh = false }},
		"the head is not queried":       {change: func(c rayCluster) { c.Ray.Status = nil }},
		"there is no object to suspend": {change: func(c rayCluster) { c.Ray.Suspendable = snapshot.ObjectRef{} }},
		"another client writes its fields": {
			change: func(c rayCluster) { c.Ray.FieldConflictUntil = now.Add(time.Hour) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newRayCluster(1, 1, 8).pods("head idle", "a idle") // for 10 minutes
			c.ID, c.Members[0].Group = c.Ref().GangID(), "headgroup"
			c.Ray.Suspendable, c.Ray.IdleTimeout = c.Ray.Cluster, 4*time.Minute
			test.change(c)
			s := &snapshot.Snapshot{Now: now, Gangs: []*snapshot.Gang{c.Gang}}
			steps, next := workers.ClustersToSuspend(s, s.Gangs)
			var wantSteps []plan.Step
			if test.suspends {
				wantSteps = append(wantSteps, plan.Suspend{Gang: c.Ref(), Object: c.Ray.Cluster, Mode: snapshot.SuspendedIdle})
			}
			if diff := cmp.Diff(wantSteps, steps); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
			want := time.Time{}
			if test.next > 0 {
				want = now.Add(test.next)
			}
			if !next.Equal(want) {
				t.Errorf("next suspension: got %s, want %s", next, want)
			}
		})
	}
}
