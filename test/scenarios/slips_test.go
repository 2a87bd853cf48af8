package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

func slip(s *scenario, args []string) (_ string, err error) {
	switch kind, _, name := parseObject(args[0]); kind {
	case "queue":
		s.corrections[args[0]], err = s.world.SlipQueue(name, args[1])
	case "priorityclass":
		s.corrections[args[0]], err = s.world.SlipPriorityClass(name, args[1])
	default:
		err = fmt.Errorf("%q is neither a queue nor a priorityclass", args[0])
	}
	return "", err
}

func correct(s *scenario, args []string) (string, error) {
	if s.corrections[args[0]] == nil {
		return "", fmt.Errorf("%s has no slip", args[0])
	}
	s.corrections[args[0]]()
	delete(s.corrections, args[0])
	return "", nil
}

func boundByOther(s *scenario, args []string) (string, error) {
	count, err := strconv.Atoi(args[1])
	if err == nil {
		s.world.CreditToOtherScheduler(args[0], count)
	}
	return "", err
}

const (
	slipConfig = `{apiVersion: config.capmgr.io/v1alpha1, kind: CapacityManagerConfiguration, limits: {maxSparePercent: 0},
  nodeGroups: [{name: g5, provider: aws, aws: {autoScalingGroup: g5}, maxNodes: 8}], queues: {team: {scaling: {}}}}`
	slipQueues = `queues: [{name: org}, {name: team, parent: org, quota: 8}, {name: rival, quota: 0, weight: 0}, {name: child}]`
)

// TestQueueSlipsLoseNothing makes each mistake in a Queue while nodes boot for a workload, and corrects it a few minutes later. Another
// team waits for any capacity that the workload gives up.
func TestQueueSlipsLoseNothing(t *testing.T) {
	team := func(fields string) string { return "queues: [{name: team, parent: org, " + fields + "}]" }
	// With a short duration, the correction comes before the nodes are usable. After that, the nodes that are not used would be released.
	slips := map[string]struct{ event, objects, duration string }{
		"deleted":           {event: "delete queue/team"},
		"parent deleted":    {event: "delete queue/org"},
		"no GPUs":           {event: "limit team gpus 0"},
		"limit at the use":  {event: "limit team gpus 2"},
		"one more GPU":      {event: "limit team gpus 3", duration: "30s"},
		"no CPUs":           {event: "limit team cpus 0"},
		"limit of parent":   {event: "limit org gpus 1"},
		"invalid limit":     {event: "limit team gpus -2"},
		"no quota":          {objects: team("quota: 0")},
		"mistyped parent":   {objects: "queues: [{name: team, parent: typo}]"},
		"cycle":             {objects: "queues: [{name: org, parent: team}]"},
		"child added":       {objects: "queues: [{name: child, parent: team}]"},
		"no scaling":        {objects: team("scaling: '{maxGPUs: 0}'")},
		"invalid scaling":   {objects: team("scaling: '{maxGPUz: 8}'")},
		"short maxRuntime":  {objects: team("idlePolicy: '{maxRuntime: 1m}'")},
		"no budget":         {objects: team("maxMonthlyCost: '0'"), duration: "30s"},
		"without resources": {objects: "apiVersion: scheduling.run.ai/v2\nkind: Queue\nmetadata: {name: team}"},
		"other namespace": {objects: `apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: org, annotations: {capmgr.io/allowed-namespaces: typo}}
spec: {resources: {gpu: {quota: -1, limit: -1}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}}`},
	}
	const grow = "pass 1h\nscale raycluster/work gpu 4"
	stages := map[string]struct {
		fields, events    string
		workers, launched int
	}{
		"starting":        {"", "", 4, 4},
		"non-preemptible": {"priority: inference,", "", 4, 4},
		"growing":         {"", grow, 2, 4},
		"autoscaling":     {"autoscaling: true,", grow, 2, 4},
		"below minimum":   {"", "pass 1h\nnode-gone g5-01", 4, 5},
	}
	cluster := func(name, queue, fields string, workers int) string {
		return fmt.Sprintf("rayClusters: [{name: %s, queue: %s, %s workers: [{name: gpu, replicas: %d, min: %[4]d, max: 4, cpu: 2, gpus: 1}]}]",
			name, queue, fields, workers)
	}
	for slipName, slip := range slips {
		for stageName, stage := range stages {
			t.Run(slipName+"/"+stageName, func(t *testing.T) {
				half := "pass " + orDefault(slip.duration, "2m30s")
				events := []string{
					"create queues", "create work", stage.events, "pass 1m", "create rival",
					orDefault(slip.event, "create slip"), half, "restart", half, "create queues", "pass 3m",
					"expect-bound work-gpu 4", "expect-evictions raycluster/work 0", fmt.Sprint("expect-purchases g5 ", stage.launched),
				}
				rival := 1
				if stageName == "below minimum" {
					rival = 3 // Only a gang that uses all the remaining GPUs may replace it.
				}
				s, _ := runScenario(t, &txtar.Archive{Files: []txtar.File{
					{Name: configFile, Data: []byte(slipConfig)},
					{Name: clusterFile, Data: []byte("cloud: {g5: {type: g5.xlarge}}\nnodes: [{name: cpu-1, type: m5.2xlarge}]")},
					{Name: "queues", Data: []byte(slipQueues)},
					{Name: "slip", Data: []byte(slip.objects)},
					{Name: "work", Data: []byte(cluster("work", "team", stage.fields, stage.workers))},
					{Name: "rival", Data: []byte(cluster("rival", "rival", "", rival))},
					{Name: eventsFile, Data: []byte(strings.Join(events, "\n"))},
				}})
				for _, p := range s.plans {
					if k := slices.IndexFunc(p.Steps, stopsPods); k >= 0 {
						t.Errorf("a step stops running pods: %s", p.Steps[k])
					}
				}
			})
		}
	}
}

func stopsPods(step plan.Step) bool {
	switch s := step.(type) {
	case plan.Evict, plan.Suspend:
		return true
	case plan.ResizeWorkerGroup:
		return slices.ContainsFunc(s.RemovedWorkers, func(w plan.RemovedWorker) bool { return w.Bound })
	}
	return false
}
