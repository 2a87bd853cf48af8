package scenarios

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

// fourGPUs has the places for a limit that allows four g5.xlarge nodes.
var fourGPUs = map[string]tightLimit{
	"parent Queue":    {parent: "gpus: 4"},
	"nodes of group":  {group: "4"},
	"cost of cluster": {config: "limits: {maxHourlyCost: 4.1}"},
}

var lossesOfTraining = map[string]struct{ kind, events string }{
	"retry":         {"RayJob", "fail rayjob/work"},
	"slow retry":    {"RayJob", "operator stopped; node-gone g5-01; node-gone g5-02; node-gone g5-03; pass 10m; operator running"},
	"vanished node": {"RayJob", "node-gone g5-01"},
	"hanging node":  {"RayJob", "lose g5-01; pass 6m; fail rayjob/work; pass 20m"},
	"unseen loss":   {"RayJob", "fail rayjob/work; restart"},
	"interruption":  {"JobSet", "interrupt g5-01"},
	"all nodes":     {"JobSet", "node-gone g5-01; node-gone g5-02; node-gone g5-03"},
	"slow pod":      {"JobSet", "hang POD 4m"},
}

// playExposure lets a workload use the three GPUs of its team's quota, so that one more fits within a limit. It then plays some events,
// which can create an owner that needs two GPUs, and a borrower of the team that needs one. POD is the pod on node g5-01.
func playExposure(t *testing.T, limit tightLimit, work, borrowerQueue string, events ...string) {
	t.Parallel()
	config := fmt.Sprintf(`{apiVersion: config.capmgr.io/v1alpha1, kind: CapacityManagerConfiguration, defaults: {scaling: {}},
  nodeGroups: [{name: g5, provider: aws, aws: {autoScalingGroup: g5}, maxNodes: %s}], %s}`, orDefault(limit.group, "8"), limit.config)
	cluster := fmt.Sprintf(`cloud: {g5: {type: g5.xlarge, taints: ['nvidia.com/gpu:NoSchedule']}}
nodes: [{name: cpu-1, type: m5.4xlarge}]
queues: [{name: org, quota: 5, %s}, {name: other, parent: org, quota: 2}, {name: lab, parent: org, quota: 3},
  {name: team, parent: lab, quota: 3}, {name: sibling, parent: lab, quota: 0}]`, limit.parent)
	create := "create work"
	if work == threeGPUs["JobSet"] {
		create = "submit work"
	}
	s, _ := runScenario(t, &txtar.Archive{Files: []txtar.File{
		{Name: configFile, Data: []byte(config)},
		{Name: clusterFile, Data: []byte(cluster)},
		{Name: "work", Data: []byte(work)},
		{Name: "owner", Data: []byte("rayJobs: [{name: owner, queue: other, workers: [{name: gpu, replicas: 2, min: 2, cpu: 2, gpus: 1}]}]")},
		{Name: "small-owner", Data: []byte("pods: [{name: owner, queue: other, cpu: 2, gpus: 1}]")},
		{Name: "borrower", Data: fmt.Appendf(nil, "pods: [{name: borrower, queue: %s, cpu: 2, gpus: 1}]", borrowerQueue)},
		{Name: eventsFile, Data: []byte("submit-jobs\n" + create + "\npass 5h\nexpect-on work g5 3")},
	}})
	playOnFirstNode(t, s, strings.Join(events, "; "))
}

// While a training is between two attempts, its quota looks unused. A borrower that started then would let the owner take its place.
func TestLossLetsNoBorrowerExposeWork(t *testing.T) {
	const waiting = "create owner; pass 5m; create borrower; pass 10m; expect-bound borrower 0"
	for limitName, limit := range fourGPUs {
		for _, borrowerQueue := range []string{"team", "sibling"} {
			for name, loss := range lossesOfTraining {
				t.Run(limitName+"/"+borrowerQueue+"/"+name, func(t *testing.T) {
					playExposure(t, limit, threeGPUs[loss.kind], borrowerQueue, waiting, loss.events, "pass 20m; expect-on work g5 3; expect-bound borrower 0")
				})
			}
		}
	}
}

func TestBorrowerStartsDuringALossThatNobodyCanExploit(t *testing.T) {
	const loss = "operator stopped; node-gone g5-01; pass 1m"
	for limitName, limit := range fourGPUs {
		t.Run(limitName, func(t *testing.T) {
			playExposure(t, limit, threeGPUs["RayJob"], "team", loss, "create borrower; pass 6m; expect-bound borrower 1")
		})
	}
}

// The node that boots for a borrower is enough for the owner. It is no reason to take the place of lost pods instead.
func TestOwnerTakesABootingNodeBeforeAKeptPlace(t *testing.T) {
	for limitName, limit := range fourGPUs {
		for name, loss := range lossesOfTraining {
			t.Run(limitName+"/"+name, func(t *testing.T) {
				playExposure(t, limit, threeGPUs[loss.kind], "team", "create borrower; pass 1m; create small-owner", loss.events,
					"pass 20m; expect-on work g5 3; expect-on owner g5 1; expect-bound borrower 0")
			})
		}
	}
}

// The team of a lost replica is within its quota, so the replica gets the node that boots for another team's borrower.
func TestLostPodTakesABootingNode(t *testing.T) {
	for limitName, limit := range fourGPUs {
		for _, kind := range []string{"Deployment", "StatefulSet", "RayJob"} {
			t.Run(limitName+"/"+kind, func(t *testing.T) {
				playExposure(t, limit, threeGPUs[kind], "sibling", "create borrower; pass 1m; refuse g5 insufficient capacity; interrupt g5-01",
					"pass 10m; expect-on work g5 3; expect-evictions pod/borrower 0")
			})
		}
	}
}

func TestLossLetsNoOwnWorkerExposeAJob(t *testing.T) {
	const elastic = "rayClusters: [{name: work, queue: team, priority: train, workers: [{name: gpu, replicas: 3, min: 3, max: 6, cpu: 2, gpus: 1}]}]"
	for limitName, limit := range fourGPUs {
		for name, events := range map[string]string{"vanished node": "node-gone g5-01", "slow pod": "hang POD 4m", "interruption": "interrupt g5-01"} {
			t.Run(limitName+"/"+name, func(t *testing.T) {
				playExposure(t, limit, elastic, "team", "create owner; pass 5m; scale raycluster/work gpu 4; pass 5m", events,
					"pass 20m; expect-on work g5 3; expect-bound owner 0")
			})
		}
	}
}
