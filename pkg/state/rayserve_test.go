package state_test

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

func TestServeStatus(t *testing.T) {
	for name, tt := range map[string]struct {
		otherPod, version string
		age               time.Duration
		want              snapshot.ServeStatus
	}{
		"all replicas run": {"b", "2.60.0", 0, snapshot.ServeStatus{IsComplete: true}},
		"older Ray":        {"b", "2.59.0", 0, snapshot.ServeStatus{IsComplete: true, IgnoresDrains: true}},
		"old report":       {"b", "2.60.0", time.Minute, snapshot.ServeStatus{}},
		"a pod is gone":    {"gone", "2.60.0", 0, snapshot.ServeStatus{}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			rc := c.cluster("rc", nil, "")
			c.pod("a", rc, "RayCluster", "w")
			c.pod("b", rc, "RayCluster", "w")
			c.SetHeadStatus("rc-uid", gcs.HeadStatus{At: c.now.Add(-tt.age), State: demand.State{
				Version: tt.version, Serve: demand.Serve{Known: true, Complete: true, ShutdownTime: time.Minute},
				Nodes: []demand.Node{
					{ID: "1", Pod: "a", Group: "w", Work: demand.Work{Serves: true, HasLastReplica: true}},
					{ID: "2", Pod: tt.otherPod, Group: "w", Work: demand.Work{Serves: true}},
				},
			}})
			g := c.only()
			if tt.want.IsKnown, tt.want.ShutdownTime = true, time.Minute; g.Ray.Program.Serve != tt.want {
				t.Errorf("got %+v, want %+v", g.Ray.Program.Serve, tt.want)
			}
			if a, b := g.Members[0].RayWork, g.Members[1].RayWork; !a.HasLastReplica || b.HasLastReplica {
				t.Errorf("got %+v and %+v, want a last replica only on the first worker", a, b)
			}
		})
	}
}
