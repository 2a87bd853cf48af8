package generate

import (
	"fmt"
	"math"
)

const capacityTypeLabel = "karpenter.sh/capacity-type"

// team has a queue for its services, one for trainings and one for small work. Karpenter sells it g5 nodes in several zones.
type team struct {
	// gpus is the size of the team, and prod, research and dev are the GPUs that each queue can use.
	gpus, prod, research, dev int
	groups                    []market
	config, cluster           object

	// scarce is the number of L40S, which is 0 for a team with one GPU model.
	scarce int

	hasSpot, removesOldest, forbidsMoves bool
	// competes is true if research and dev are equal teams that borrow from each other, and hasIdlePolicy if dev gives up idle GPUs.
	competes, hasIdlePolicy bool
}

// market is a node group.
type market struct {
	name, size, capacityType string
}

func (m market) hasOneGPU() bool { return m.size != "12xlarge" && m.size != "48xlarge" }

func drawTeam(d dice) team {
	t := team{gpus: oneOf(d, 10, 12, 16, 16, 20, 24, 32, 32, 48, 100), hasSpot: d.chance(0.6), removesOldest: d.chance(0.7)}
	t.prod, t.research = min(12, max(4, t.gpus/4)), t.gpus/8*4
	t.dev = t.gpus - t.prod - t.research
	t.config = object{"apiVersion": "config.capmgr.io/v1alpha1", "kind": "CapacityManagerConfiguration"}
	t.cluster = object{"nodes": []object{t.cpuNode()}}
	sizes, zones := []string{"xlarge", "12xlarge", "48xlarge"}, []string{"us-east-1a", "us-east-1b"}
	if d.about("choice").chance(0.1) { // Such a fortnight takes several times as long to play.
		sizes, zones = append(sizes, "2xlarge", "4xlarge"), append(zones, "us-east-1c")
	}
	for _, size := range sizes {
		if t.groups = append(t.groups, market{"g5-" + size, size, "on-demand"}); t.hasSpot && size != "48xlarge" {
			t.groups = append(t.groups, market{"spot-" + size, size, "spot"})
		}
	}
	var configured []object
	for _, g := range t.groups {
		configured = append(configured, object{
			"name": g.name, "provider": "karpenter", "instanceType": "g5." + g.size, "maxNodes": 100,
			"karpenter": object{"nodePool": "gpu", "capacityType": g.capacityType},
		})
		child(t.cluster, "cloud")[g.name] = object{
			"type": "g5." + g.size, "spot": g.capacityType == "spot", "zones": zones,
			"labels": object{capacityTypeLabel: g.capacityType}, "taints": []string{"nvidia.com/gpu:NoSchedule"},
		}
	}
	t.config["nodeGroups"] = configured
	t.config["limits"] = object{"maxHourlyCost": budgetFor(t.gpus+t.prod) * oneOf(d, 1.0, 1, 2)}
	child(t.config, "defaults")["scaling"] = drawScaling(d, max(2*t.prod, t.research, t.dev))
	t.cluster["queues"] = []object{
		t.drawQueue(d, "prod", t.prod, 2*t.prod), // An upgrade needs room for two versions.
		t.drawQueue(d, "research", t.research, t.research),
		t.drawQueue(d, "dev", t.dev, t.dev*oneOf(d, 1, 1, 2)),
	}
	if d.seed%3 != 0 { // Unlike a chance, this also holds for the few fortnights that CI plays.
		t.compete(d.about("competition"))
	}
	if d.seed%3 == 2 {
		t.addModels(d.about("models"))
	}
	return t
}

func (team) cpuNode() object { return object{"name": "cpu-1", "cpu": 96, "memory": "384Gi"} }

// budgetFor returns the hourly dollars that just pay for some GPUs on g5.12xlarge.
func budgetFor(gpus int) float64 { return math.Ceil(1.42 * float64(gpus)) }

func drawScaling(d dice, gpus int) object {
	return oneOf(d, object{"maxGPUs": gpus}, object{"maxHourlyCost": budgetFor(gpus)}, object{"maxHourlyCost": 3 * budgetFor(gpus)})
}

// drawQueue returns a queue whose scaling limits are in its annotation, in the configuration or in the defaults.
func (t team) drawQueue(d dice, name string, quota, most int) object {
	q := object{"name": name, "quota": quota, "gpus": most * oneOf(d, 1, 1, 2)}
	switch scaling := drawScaling(d, most); d.between(1, 3) {
	case 1:
		for key, value := range scaling {
			q["scaling"] = fmt.Sprintf("{%s: %v}", key, value)
		}
	case 2:
		child(t.config, "queues", name)["scaling"] = scaling
	}
	return q
}

func (t team) setup() (e episode) {
	e.at(0, "judge-guarantees")
	e.at(0, "submit-jobs")
	e.at(0, "roll-out")
	e.at(0, "karpenter-has-queue")
	if t.removesOldest {
		e.at(0, "remove-oldest-workers")
	}
	if t.forbidsMoves {
		for _, g := range t.groups {
			e.at(0, "disruption %s 1000 0", g.name)
		}
	}
	return e
}
