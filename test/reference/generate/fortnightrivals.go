package generate

import (
	"fmt"
	"math"
	"time"
)

// compete turns research and dev into two teams with equal quotas. Each may use the GPUs of both, but together they get no more than that.
func (t *team) compete(d dice) {
	quota := min(16, max(4, t.research))
	t.competes, t.gpus, t.research, t.dev = true, t.prod+2*quota, quota, quota
	rivals := []object{{"name": "research"}, {"name": "dev"}}
	for _, q := range rivals {
		q["quota"], q["gpus"] = quota, 2*quota
		if d.chance(0.2) {
			q["reclaimMinRuntime"] = oneOf(d, "20m", "1h")
		}
	}
	if d.chance(0.25) { // The smaller budget is spent in the second week.
		rivals[1]["maxMonthlyCost"] = fmt.Sprint(quota * oneOf(d, 200, 600, 3000))
	}
	if t.hasIdlePolicy = d.chance(0.3); t.hasIdlePolicy {
		rivals[1]["idlePolicy"] = fmt.Sprintf("{action: %s, after: 1h}", oneOf(d, "Reclaim", "ReclaimWhenNeeded"))
	}
	queues := append([]object{{"name": "prod", "quota": t.prod, "gpus": 2 * t.prod}}, rivals...)
	delete(t.config, "queues")
	child(t.config, "defaults")["scaling"] = object{}

	switch d.between(1, 3) {
	case 1:
		t.useFixedNodes(oneOf(d, 4, 4, 8))
	case 2:
		t.config["limits"] = object{"maxHourlyCost": math.Ceil(float64(t.gpus) * oneOf(d, 1.02, 1.25))}
	case 3:
		queues = append(queues, object{"name": "department", "quota": 2 * quota, "gpus": 2 * quota})
		rivals[0]["parent"], rivals[1]["parent"] = "department", "department"
		t.config["limits"] = object{"maxHourlyCost": 2 * budgetFor(t.gpus)}
	}
	t.cluster["queues"] = queues
}

// useFixedNodes replaces the node groups with nodes of one size that have room for all quotas.
func (t *team) useFixedNodes(gpus int) {
	t.groups, t.hasSpot = nil, false
	delete(t.config, "nodeGroups")
	delete(t.config, "limits")
	delete(t.cluster, "cloud")
	nodes := []object{t.cpuNode()}
	for k := 0; k*gpus < t.gpus; k++ {
		instanceType := map[int]string{4: "g5.12xlarge", 8: "g5.48xlarge"}[gpus]
		nodes = append(nodes, object{"name": fmt.Sprint("gpu-", k+1), "type": instanceType, "taints": []string{"nvidia.com/gpu:NoSchedule"}})
	}
	t.cluster["nodes"] = nodes
}

// drawRivalWork returns the work that makes dev compete with research: trainings of its own, and a cluster that somebody forgets.
func (t team) drawRivalWork(d dice) (all []episode) {
	all = t.drawTrainings(d, "dev", "traind")
	if t.hasIdlePolicy || d.chance(0.2) {
		at := d.span(time.Hour, 9*day)
		e := withFile("scratch", object{"rayClusters": []object{{
			"name": "scratch", "queue": "dev", "workers": []object{{"name": "gpu", "replicas": 2, "min": 2, "cpu": 3, "memory": "12Gi", "gpus": 1}},
		}}})
		e.at(at, "create scratch")
		e.at(at, "activity raycluster/scratch gpu-tasks")
		e.at(at+d.span(time.Hour, 6*time.Hour), "activity raycluster/scratch idle")
		e.at(at+d.span(day, 4*day), "delete raycluster/scratch")
		all = append(all, e)
	}
	return all
}
