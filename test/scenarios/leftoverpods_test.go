package scenarios

import (
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/ledger"
)

const retriedRayJob = `-- config.yaml --
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
-- cluster.yaml --
nodes:
- {name: gpu-1, cpu: 48, memory: 192Gi, gpus: 2}
queues:
- {name: team}
rayJobs:
- {name: train, backoffLimit: 1, queue: team, workers: [{name: gpu, replicas: 2, cpu: 1, memory: 1Gi, gpus: 1}]}
`

// The pods of a RayJob's previous attempt have gangs of their own, but users must see only the RayJob.
func TestRetriedRayJobIsOneWorkload(t *testing.T) {
	s, err := newScenario(txtar.Parse([]byte(retriedRayJob)))
	if err != nil {
		t.Fatal(err)
	}
	play := func(events string) {
		if _, err := s.runAll([]byte(events)); err != nil {
			t.Fatal(err)
		}
	}
	for _, events := range []string{"pass 1h\nfail rayjob/train\nrun\ndecide", "pass 10s\ndecide"} { // The old pods run, and then terminate.
		play(events)
		in := overview.Input{Now: s.world.Now, Snapshot: s.world.Decided(), Plan: s.plan, History: &overview.History{}}
		if len(in.Snapshot.Gangs) == 1 {
			t.Fatal("the old pods are already gone")
		}
		viewer := overview.Administrator()
		for page, listed := range map[string][]overview.Workload{
			"workloads": overview.Workloads(in, viewer), "node": overview.NodeOf(in, viewer, "gpu-1").Workloads,
		} {
			if len(listed) != 1 || listed[0].Name.String() != "train" {
				t.Errorf("the page of the %s lists %d workloads, want only the RayJob: %v", page, len(listed), listed)
			}
		}
		if w := overview.WorkloadOf(in, viewer, "ml", "rayjob", "train"); w == nil || w.Running {
			t.Errorf("the page of the RayJob does not show its waiting attempt: %+v", w)
		}
	}
	play("pass 1h")
	if charged := s.world.Ledger().Workloads(ledger.Query{}); len(charged) != 1 || charged[0].Ref.Kind != "RayJob" {
		t.Errorf("the ledger has %d workloads, want only the RayJob: %+v", len(charged), charged)
	}
}
