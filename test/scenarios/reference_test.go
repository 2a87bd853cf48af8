package scenarios

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/reference"
)

// These tests check the reference itself. They give it states and plans that were made by hand, so their results do not
// depend on how well capmgr decides.

const twoZones = `
cloud: {g5: {type: g5.xlarge, zone: us-east-1b}}
nodes:
- {name: node-a, cpu: 8, memory: 32Gi, gpus: 2, labels: {topology.kubernetes.io/zone: us-east-1a}}
- {name: node-b, cpu: 8, memory: 32Gi, gpus: 1, labels: {topology.kubernetes.io/zone: us-east-1b}}
queues: [{name: vision, quota: 2}, {name: speech, quota: 0}, {name: small, gpus: 1}]
`

// judged returns the cluster twoZones after some events, with a judge. Only the queue speech may buy the one node of
// its node group. The events can create the files first and second.
func judged(t *testing.T, events, first, second string) *scenario {
	t.Helper()
	s, _ := runScenario(t, &txtar.Archive{Files: []txtar.File{
		{Name: configFile, Data: []byte(`{apiVersion: config.capmgr.io/v1alpha1, kind: CapacityManagerConfiguration,
  nodeGroups: [{name: g5, provider: aws, aws: {autoScalingGroup: g5}, maxNodes: 1}], queues: {speech: {scaling: {}}}}`)},
		{Name: clusterFile, Data: []byte(twoZones)},
		{Name: "first", Data: []byte(first)},
		{Name: "second", Data: []byte(second)},
		{Name: eventsFile, Data: []byte(events + "\njudge")},
	}})
	return s
}

func rulesOf(violations []reference.Violation) (rules []string) {
	for _, v := range violations {
		rules = append(rules, v.Rule)
	}
	return rules
}

// gpuJob returns a gang of pods with one GPU each.
func gpuJob(name, queue string, pods int, annotations string) string {
	return fmt.Sprintf(`apiVersion: batch/v1
kind: Job
metadata: {name: %s, labels: {kai.scheduler/queue: %s}, annotations: {kai.scheduler/batch-min-member: "%d", %s}}
spec:
  parallelism: %[3]d
  template:
    metadata: {labels: {kai.scheduler/queue: %[2]s}}
    spec: {schedulerName: capmgr, containers: [{name: main, resources: {requests: {nvidia.com/gpu: 1}}}]}
`, name, queue, pods, annotations)
}

func TestReferenceFindsExactlyTheWaysThatExist(t *testing.T) {
	const oneZone = "capmgr.io/zones: single"
	for name, c := range map[string]struct {
		running, waiting string
		want             []string
	}{
		"free nodes":            {"", gpuJob("new", "vision", 3, ""), []string{"a gang could start"}},
		"too few GPUs":          {"", gpuJob("new", "vision", 4, ""), nil},
		"too few in one zone":   {"", gpuJob("new", "vision", 3, oneZone), nil},
		"beyond the limit":      {"", gpuJob("new", "small", 2, ""), nil},
		"free and bought nodes": {"", gpuJob("new", "speech", 4, ""), []string{"a gang could start by buying"}},
		"too few to buy":        {"", gpuJob("new", "speech", 5, ""), nil},
		"bought in other zone":  {"", gpuJob("new", "speech", 3, oneZone), nil},
		"within its quota": {
			gpuJob("old", "speech", 3, ""), gpuJob("new", "vision", 2, ""), []string{"a gang could start by evicting"},
		},
		"beyond its quota":        {gpuJob("old", "speech", 3, ""), gpuJob("new", "vision", 3, ""), nil},
		"victim within its quota": {gpuJob("old", "vision", 2, ""), gpuJob("new", "speech", 3, ""), nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := judged(t, "create first\nrun\ncreate second", c.running, c.waiting)
			if err := s.judge.CheckRest(&plan.Plan{}); err != nil {
				t.Fatal(err)
			}
			if got := rulesOf(s.violations()); !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %q", s.violations(), c.want)
			}
		})
	}
}

func TestReferenceJudgesEvictions(t *testing.T) {
	// The victim runs on two of the three GPUs.
	for pods, want := range map[int][]string{
		1: {"a victim is superfluous"},
		2: nil,
		4: {"an eviction does not let its beneficiary start", "work of another queue is evicted without a right"},
	} {
		s := judged(t, "create first\nrun\ncreate second", gpuJob("old", "speech", 2, ""), gpuJob("new", "vision", pods, ""))
		job := func(name string) snapshot.ObjectRef {
			return snapshot.ObjectRef{Kind: "Job", Namespace: namespace, Name: name}
		}
		eviction := plan.Evict{Gang: job("old"), Beneficiary: job("new")}
		for _, p := range s.world.Pods() {
			if p.Spec.NodeName != "" {
				eviction.Pods = append(eviction.Pods, plan.PodRef{UID: string(p.UID)})
			}
		}
		err := s.judge.CheckPlan(&plan.Plan{
			Steps:    []plan.Step{eviction},
			Statuses: []*plan.Status{{Gang: job("new"), Reason: plan.WaitingForPreemption}},
		})
		if got := rulesOf(s.violations()); err != nil || !slices.Equal(got, want) {
			t.Errorf("for a gang of %d pods, got %v and error %v, want %q", pods, s.violations(), err, want)
		}
	}
}
