package scenarios

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

// smallAndLarge has a queue that uses one small node. Its arguments are the limits, a workload that needs two GPUs, and the events.
const smallAndLarge = `
-- config.yaml --
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
%s
nodeGroups:
- {name: small, provider: karpenter, karpenter: {nodePool: gpu}, instanceType: g5.xlarge, maxNodes: 8}
- {name: large, provider: karpenter, karpenter: {nodePool: gpu}, instanceType: g5.48xlarge, maxNodes: 8}
-- cluster.yaml --
cloud:
  small: {type: g5.xlarge, taints: ['nvidia.com/gpu:NoSchedule']}
  large: {type: g5.48xlarge, taints: ['nvidia.com/gpu:NoSchedule']}
nodes: [{name: cpu-1, type: m5.4xlarge}]
queues: [{name: team, quota: 8}]
pods: [{name: other, queue: team, priority: inference, cpu: 1, gpus: 1}]
-- work --
%s
-- rival --
pods: [{name: rival, queue: team, priority: inference, cpu: 1, gpus: 1}]
-- events --
submit-jobs
pass 10m
%s
`

const (
	gangOfTwo    = "rayClusters: [{name: w, queue: team, workers: [{name: gpu, replicas: 2, min: 2, max: 2, cpu: 1, gpus: 1}]}]"
	serviceOfTwo = "rayServices: [{name: w, queue: team, autoscaling: true, workers: [{name: gpu, replicas: 2, min: 0, max: 2, cpu: 1, gpus: 1}]}]"
)

// Each limit allows two more small nodes, but no large one.
func TestLimitHidesNoFailingNodeGroup(t *testing.T) {
	limits := map[string]string{
		"GPUs of the queue":   "defaults: {scaling: {maxGPUs: 4}}",
		"GPUs that are left":  "defaults: {scaling: {maxGPUs: 8}}",
		"cost of the queue":   "defaults: {scaling: {maxHourlyCost: 5}}",
		"cost of the cluster": "defaults: {scaling: {}}\nlimits: {maxHourlyCost: 5}",
	}
	const waits = "\ncreate work\npass 40m"
	for _, c := range []struct{ name, work, events, headline string }{
		{"shortage", gangOfTwo, "refuse small insufficient capacity" + waits, "has no capacity for g5.xlarge"},
		{"partial launch", gangOfTwo, "deliver small 1 insufficient capacity" + waits, "has no capacity for g5.xlarge"},
		{"quota", gangOfTwo, "refuse small quota exceeded" + waits, "quota for on-demand G instances is used up"},
		{"broken image", gangOfTwo, "boot-time small 1000h" + waits, "No new node becomes usable"},
		{"rejected pods", gangOfTwo, rejectOnNewNodes(), "kubelets of node group small rejected similar pods"},
		{"service in a shortage", serviceOfTwo, "refuse small insufficient capacity" + waits, "does not get all the pods"},
		{"growth at the quota", serviceOfTwo, "deliver small 1 quota exceeded" + waits, "does not get all the pods"},
	} {
		for name, limit := range limits {
			t.Run(c.name+"/"+name, func(t *testing.T) {
				playSmallAndLarge(t, limit, c.work, c.events+"\nexpect-headline "+c.headline)
			})
		}
	}
}

// The gang would have to wait for the other pod even if the cloud had nodes.
func TestShortageBeyondALimitIsHealthy(t *testing.T) {
	playSmallAndLarge(t, "defaults: {scaling: {maxGPUs: 2}}", gangOfTwo, `refuse small insufficient capacity
create rival
create work
pass 1m
expect-headline 1 workload is waiting for 1 GPU
delete pod/rival
pass 10s
expect-text raycluster/w insufficient capacity
expect-headline Healthy`)
}

// rejectOnNewNodes returns the events of 90 minutes in which every new node rejects the workers.
func rejectOnNewNodes() string {
	var rejections strings.Builder
	for node := 2; node < 12; node++ {
		fmt.Fprintf(&rejections, "reject small-%02d gpus UnexpectedAdmissionError\n", node)
	}
	return "create work\nrepeat 90\nafter 1m\nrun\nready-all small\nrun\n" + rejections.String() + "end\nrun"
}

func playSmallAndLarge(t *testing.T, limits, work, events string) {
	t.Helper()
	archive := txtar.Parse(fmt.Appendf(nil, smallAndLarge, limits, work, events))
	s, err := newScenario(archive)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.runAll(eventsOf(archive)); err != nil {
		t.Error(err)
	}
}
