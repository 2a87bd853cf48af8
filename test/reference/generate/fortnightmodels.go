package generate

import (
	"fmt"
	"strings"
	"time"
)

// scarceType has four L40S.
const scarceType = "g6e.12xlarge"

// addModels gives a team a few L40S, which the queues divide, and sometimes L4s as a third model. The A10Gs stay open to everybody.
func (t *team) addModels(d dice) {
	nodes := d.between(1, 2)
	t.scarce = 4 * nodes
	if len(t.groups) > 0 && d.chance(0.5) {
		t.addGroup("l40s", scarceType, "reserved", nodes, object{"reserved": object{"count": nodes}})
	} else {
		t.addNodes("l40s", scarceType, nodes)
	}
	owned := oneOf(d, t.scarce, t.scarce, t.scarce/2)
	entries := map[string][]string{"research": {fmt.Sprintf("L40S: {quota: %d}", owned)}}
	entries["dev"] = []string{fmt.Sprintf("L40S: {quota: %d, limit: %d}", t.scarce-owned, oneOf(d, 4, t.scarce))}
	if d.chance(0.5) {
		t.addL4s()
		entries["dev"] = append(entries["dev"], oneOf(d, "L4: {quota: 2, limit: 4}", "L4: {limit: 2}"))
	}
	queues, _ := t.cluster["queues"].([]object)
	for _, q := range queues {
		if own := entries[fmt.Sprint(q["name"])]; own != nil {
			q["gpuModels"] = "{" + strings.Join(own, ", ") + "}"
		}
	}
}

// addL4s adds GPUs that cost less than the A10Gs. If they are bought, they share the troubles of the cloud.
func (t *team) addL4s() {
	if len(t.groups) == 0 {
		t.addNodes("l4", "g6.12xlarge", 1)
		return
	}
	t.addGroup("g6-xlarge", "g6.xlarge", "on-demand", 100, object{"zones": []string{"us-east-1a", "us-east-1b"}})
	t.groups = append(t.groups, market{"g6-xlarge", "xlarge", "on-demand"})
}

func (t *team) addNodes(prefix, instanceType string, count int) {
	nodes, _ := t.cluster["nodes"].([]object)
	for k := range count {
		nodes = append(nodes, object{"name": fmt.Sprint(prefix, "-", k+1), "type": instanceType, "taints": []string{"nvidia.com/gpu:NoSchedule"}})
	}
	t.cluster["nodes"] = nodes
}

func (t *team) addGroup(name, instanceType, capacityType string, maxNodes int, inCloud object) {
	configured, _ := t.config["nodeGroups"].([]object)
	t.config["nodeGroups"] = append(configured, object{
		"name": name, "provider": "karpenter", "instanceType": instanceType, "maxNodes": maxNodes,
		"karpenter": object{"nodePool": "gpu", "capacityType": capacityType},
	})
	inCloud["type"], inCloud["labels"] = instanceType, object{capacityTypeLabel: capacityType}
	inCloud["taints"] = []string{"nvidia.com/gpu:NoSchedule"}
	child(t.cluster, "cloud")[name] = inCloud
}

// drawWorkForScarceModel returns jobs of both teams that run only on L40S. All other work may borrow these too.
func (t team) drawWorkForScarceModel(d dice) (all []episode) {
	for k := 0; t.scarce > 0 && k < 2*len(workdays); k++ {
		name, queue, program := fmt.Sprint("tune", k+1), oneOf(d, "research", "research", "dev"), "training"
		replicas := oneOf(d, 1, 2, 4)
		least := replicas
		if d.chance(0.3) {
			program, least = "tasks", 1
		}
		workers := rayWorkers("gpu", least, replicas, replicas, 1)
		child(workers, "template", "spec", "nodeSelector")["node.kubernetes.io/instance-type"] = scarceType
		e := withFile(name, rayJobOf(name, queue, 3, workers))
		at := time.Duration(workdays[k/2])*day + d.span(time.Minute, 9*time.Hour)
		e.at(at, "run-job %s %s %s", name, program, formatDuration(d.span(30*time.Minute, 8*time.Hour)))
		all = append(all, e)
	}
	return all
}
