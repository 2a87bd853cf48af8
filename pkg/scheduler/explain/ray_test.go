package explain

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// newRayFixture returns a fixture whose gang is a Ray cluster. Its head and its worker have been idle since 11:50.
func newRayFixture() (f *fixture, head, worker *snapshot.Pod) {
	f = newFixture()
	f.addRunningPod()
	f.Groups = []snapshot.Subgroup{{Name: "head", Min: 1}, {Name: "w", Min: 1, Workers: &snapshot.WorkerGroup{Hosts: 1}}}
	f.Ray = snapshot.RayWorkload{ReplicasOwner: snapshot.ReplicasOwnerCapmgr, Status: &snapshot.RayStatus{Fresh: true, Drivers: snapshot.NotInUse}}
	for _, p := range f.Running {
		p.Started, p.RayNode = noon.Add(-time.Hour), &snapshot.RayNode{IdleSince: noon.Add(-10 * time.Minute)}
	}
	f.Running[0].Group = "head"
	return f, f.Running[0], f.Running[1]
}

func TestWaitingRayWork(t *testing.T) {
	for want, status := range map[string]snapshot.RayStatus{
		"Running: its 2 pods are scheduled. Ray work is waiting for resources: a task or actor that needs 1 GPU.": {
			Fresh: true, PendingDemand: "a task or actor that needs 1 GPU",
		},
		"Running: its 2 pods are scheduled. Some Ray work fits no worker group, even at maxReplicas: a task or actor that " +
			"needs 2 GPUs. Change what that work requests, or the worker groups.": {
			Fresh: true, InfeasibleDemand: "a task or actor that needs 2 GPUs",
		},
		"Running: its 2 pods are scheduled.": {PendingDemand: "an outdated report"},
	} {
		f, _, _ := newRayFixture()
		f.Ray.Status = &status
		checkWording(t, f.status(), want)
	}
}

func TestIdleRayCluster(t *testing.T) {
	for want, change := range map[string]func(f *fixture, head, worker *snapshot.Pod){
		"Its workers have been idle since 11:50 UTC. It is scaled down to its minimum after 30m without work. " +
			"It is suspended after 1h without work.": func(*fixture, *snapshot.Pod, *snapshot.Pod) {},
		"Its workers have been idle since 11:50 UTC. It is scaled down to its minimum after 30m without work. " +
			"It is not suspended while tasks or actors run on its head. " +
			"Run \"ray list actors\" to see them. Ray Data leaves some behind.": func(_ *fixture, head, _ *snapshot.Pod) {
			head.RayNode.IdleSince = time.Time{}
		},
		"Its workers have been idle since 11:50 UTC. It is suspended after 1h without work.": func(f *fixture, _, _ *snapshot.Pod) {
			f.Ray.ReplicasOwner = snapshot.ReplicasOwnerRay
		},
		"[It is not idle, because its workers are in use.]": func(_ *fixture, _, worker *snapshot.Pod) {
			worker.RayNode.IdleSince = time.Time{}
		},
		"Its workers have been idle since 11:50 UTC. It is not suspended while capmgr cannot get the list of its Ray jobs. " +
			"Run \"ray list jobs\" to see its drivers.": func(f *fixture, _, _ *snapshot.Pod) {
			f.Ray.ReplicasOwner, f.Ray.Status.Drivers = snapshot.ReplicasOwnerRay, snapshot.UseUnknown
		},
		"[It is not idle, because Ray work is waiting.]": func(f *fixture, _, _ *snapshot.Pod) { f.Ray.Status.HasPendingDemand = true },
		"[It is not idle, because a program has asked for workers with request_resources.]": func(f *fixture, head, _ *snapshot.Pod) {
			head.RayNode.IdleSince, f.Ray.Status.RequestsResources = time.Time{}, true
		},
		"[It is not idle, because capmgr has no recent report from its head.]": func(f *fixture, _, _ *snapshot.Pod) { f.Ray.Status = nil },
		"[It is not idle, because its head does not report on all of its pods.]": func(_ *fixture, _, worker *snapshot.Pod) {
			worker.RayNode = nil
		},
	} {
		f, head, worker := newRayFixture()
		f.Ray.IdleTimeout, f.Ray.Suspendable.UID = 30*time.Minute, "rc"
		change(f, head, worker)
		checkWording(t, f.status(), "Running: its 2 pods are scheduled. "+want)
	}
}

// The head stays idle while a driver waits for the workers that it has asked for.
func TestDriverRequestsResources(t *testing.T) {
	f, head, worker := newRayFixture()
	f.Ray.IdleTimeout, f.Ray.Cluster.UID = 30*time.Minute, "rc"
	f.Ray.Status.Drivers, f.Ray.Status.RequestsResources = snapshot.InUse, true
	checkWording(t, f.status(),
		"Running: its 2 pods are scheduled. [It is not idle, because a program has asked for workers with request_resources.]")

	head.GPUsUnusedSince, worker.GPUsUnusedSince = noon, noon
	if idle := f.Idleness(); idle.Since.IsZero() || idle.Confirmed {
		t.Errorf("got %+v, want the unused GPUs to be reported but not reclaimed", idle)
	}
}
