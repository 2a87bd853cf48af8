package scenarios

import (
	"fmt"
	"slices"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestReferenceSparesOnlyAServiceWithoutAClass(t *testing.T) {
	const (
		service  = "rayServices: [{name: api, queue: vision, priority: %q, workers: [{name: gpu, replicas: 3, min: %d, max: 3, cpu: 1, gpus: 1}]}]"
		notebook = "pods: [{name: notebook, queue: %s, priority: build-preemptible, cpu: 1, gpus: 1}]"
	)
	evicting := []string{"a gang could start by evicting"}
	for name, c := range map[string]struct {
		class   string
		minimum int
		queue   string
		want    []string
	}{
		"no class":        {"", 3, "vision", nil},
		"a class":         {"train", 3, "vision", evicting},
		"elastic workers": {"", 2, "vision", evicting},
		"another queue":   {"", 3, "small", evicting},
	} {
		t.Run(name, func(t *testing.T) {
			s := judged(t, "roll-out\ncreate first\npass 1m\ncreate second", fmt.Sprintf(service, c.class, c.minimum), fmt.Sprintf(notebook, c.queue))
			if err := s.judge.CheckRest(&plan.Plan{}); err != nil {
				t.Fatal(err)
			}
			if got := rulesOf(s.violations()); !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %q", s.violations(), c.want)
			}
		})
	}
}

func TestReferenceLetsOnlyASurvivingProgramRunBelowItsMinimum(t *testing.T) {
	const (
		cluster = "rayClusters: [{name: lab, queue: vision, workers: [{name: gpu, replicas: 3, min: 3, max: 3, cpu: 1, gpus: 1}]}]"
		loss    = "cordon node-b\ndelete pod/lab-gpu-worker-1\npass 1h"
	)
	untrue := []string{"Running without the minimum"}
	for name, c := range map[string]struct {
		activity, events string
		want             []string
	}{
		"tasks":              {"gpu-tasks", loss, nil},
		"a training":         {"training", loss, untrue},
		"an unknown program": {"silent", loss, untrue},
		"a free GPU":         {"gpu-tasks", loss + "\nuncordon node-b", []string{"a gang could regain its minimum"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := judged(t, "activity raycluster/lab "+c.activity+"\ncreate first\npass 1m\n"+c.events, cluster, "")
			running := &plan.Status{Gang: snapshot.ObjectRef{Kind: "RayCluster", Namespace: namespace, Name: "lab"}, Reason: plan.Running}
			if err := s.judge.CheckRest(&plan.Plan{Statuses: []*plan.Status{running}}); err != nil {
				t.Fatal(err)
			}
			if got := rulesOf(s.violations()); !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %q", s.violations(), c.want)
			}
		})
	}
}
