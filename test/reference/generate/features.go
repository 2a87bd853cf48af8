package generate

import "time"

// Feature is the name of something that a cluster may have beyond plain nodes, queues and workloads.
type Feature string

// features has everything that the generator draws. Features are applied in this order, so those that add roles come
// before those that constrain them. Zones, racks, quotas and priorities are not here, because every cluster has them.
var features = []feature{
	// The owner of a gang, and its roles.
	onWorkload("ray-job", rayJob, rayCluster),
	onWorkload("ray-service", rayService).among((*Cluster).clustersWithoutJob),
	onWorkload("unequal-roles", unequalRoles, kindsWithLeader...),
	onWorkload("later-roles", laterRoles, mpiJob, jobSet, leaderWorkerSet),
	onWorkload("multi-host-replicas", multiHostReplicas, rayCluster),
	onWorkload("elastic-group", elasticGroup, job, rayCluster, pyTorchJob, jobSet),
	onWorkload("awaited-elastic-role", awaitedElasticRole, mpiJob, jobSet),
	onWorkload("several-elastic-groups", severalElasticGroups, rayCluster),
	onWorkload("ray-autoscaler", rayAutoscaler, rayCluster),

	// What its pods request.
	onWorkload("shared-gpus", sharedGPUs, allKinds...),
	onWorkload("device-claims", deviceClaims, allKinds...),
	onWorkload("host-ports", hostPorts, allKinds...),

	// Where its pods may run.
	onWorkload("single-zone", singleZone, gangKinds...),
	onWorkload("single-instance-type", singleInstanceType, gangKinds...),
	onWorkload("required-topology", requiredTopology, gangKinds...),
	onWorkload("segments", segments, pyTorchJob, mpiJob),
	onWorkload("exclusive-topology", exclusiveTopology, jobSet, leaderWorkerSet),
	onWorkload("pod-affinity", podAffinity, gangKinds...),
	onWorkload("pod-anti-affinity", podAntiAffinity, gangKinds...),
	onWorkload("anti-affinity-to-others", antiAffinityToOthers, allKinds...),
	onWorkload("topology-spread", topologySpread, gangKinds...),
	onWorkload("node-selector", nodeSelector, allKinds...),
	onWorkload("volumes", volumes, allKinds...),

	// What happens to it.
	onWorkload("disruption-budget", disruptionBudget, allKinds...),
	onWorkload("non-preemptible", nonPreemptible, allKinds...),
	onWorkload("scheduling-gates", schedulingGates, allKinds...),
	onWorkload("resize-in-place", resizeInPlace, pod, rayCluster),
	onWorkload("declared-runtime", declaredRuntime, allKinds...),
	onWorkload("checkpoints", checkpoints, allKinds...),
	onWorkload("other-scheduler", otherScheduler, rayCluster, job),
	onWorkload("rollout", rollout).among((*Cluster).services),
	onWorkload("early-end", earlyEnd, gangKinds...), // An evicted Pod would be gone before its end.
	onWorkload("finished-job", finishedJob, rayCluster),
	onCluster("punctual-ends", punctualEnds),

	// Queues.
	onQueue("queue-limit", queueLimit),
	onQueue("cpu-quota", cpuQuota),
	onQueue("memory-quota", memoryQuota),
	onQueue("reserve-after", reserveAfter),
	onCluster("queue-hierarchy", queueHierarchy),
	onQueue("minimum-runtime", minimumRuntime),
	onCluster("gpu-models", gpuModels),

	// Node groups.
	onGroup("group-in-two-zones", groupInTwoZones),
	onGroup("dra", dra),
	onGroup("reserved-capacity", reservedCapacity),
	onGroup("karpenter", karpenter).among((*Cluster).groupsWithoutReservation),
	onGroup("spot", spot),
	onGroup("warm-minimum", warmMinimum),
	onGroup("buffer", buffer),
	onGroup("spare-gpus", spareGPUs),
	onGroup("scaling-limit", scalingLimit),
	onWorkload("ebs-volumes", ebsVolumes, allKinds...),

	// Policies that depend on the past.
	onGroup("monthly-budget", monthlyBudget),
	onGroup("budget-of-parent", budgetOfParent),
	onWorkload("idle-policy", idlePolicy, rayCluster),
	onCluster("time-based-fair-share", timeBasedFairShare),

	// Faults and delays.
	onGroup("cloud-refusal", cloudRefusal),
	onGroup("slow-boot", slowBoot),
	onNode("lost-node", lostNode),
	onGroup("hung-node", hungNode),
	onGroup("drift", drift),
	onNode("refused-binds", refusedBinds),
	onWorkload("lost-gpu-holders", lostGPUHolders, allKinds...),
	onCluster("pods-one-by-one", podsOneByOne),
	onCluster("restart", restart),

	// Mistakes of an administrator.
	onCluster("queue-slip", queueSlip),
	onWorkload("priority-class-slip", priorityClassSlip, allKinds...),
}

var (
	kindsWithLeader = []kind{rayCluster, pyTorchJob, mpiJob, jobSet, leaderWorkerSet}
	gangKinds       = append([]kind{job}, kindsWithLeader...)
	allKinds        = append([]kind{pod, deployment}, gangKinds...)
)

// AllFeatures returns the features that the generator draws.
func AllFeatures() []Feature {
	var names []Feature
	for _, f := range features {
		names = append(names, f.name)
	}
	return names
}

// feature is an entry of the table of features.
type feature struct {
	name Feature
	// candidates returns the names of the parts that can have the feature. It may add such a part to the cluster.
	candidates func(*Cluster, dice) []string
	// apply gives the feature to one part. If that is not possible, it changes nothing and returns false.
	apply func(s *scene, target string, d dice) bool
}

// among returns the same feature with other candidates.
func (f feature) among(candidates func(*Cluster, dice) []string) feature {
	f.candidates = candidates
	return f
}

// change gives a feature to a part of a scene, as feature.apply does.
type change[Part any] func(*scene, Part, dice) bool

func onWorkload(name Feature, apply change[*gang], kinds ...kind) feature {
	candidates := func(c *Cluster, d dice) []string { return c.workloadsOf(d, kinds) }
	return feature{name, candidates, func(s *scene, target string, d dice) bool {
		g, ok := find(s.gangs, func(g *gang) bool { return g.name == target })
		return ok && apply(s, g, d)
	}}
}

func onGroup(name Feature, apply change[*sceneGroup]) feature {
	return feature{name, (*Cluster).groupNames, func(s *scene, target string, d dice) bool {
		g, ok := find(s.groups, func(g *sceneGroup) bool { return g.name == target })
		return ok && apply(s, g, d)
	}}
}

func onQueue(name Feature, apply change[object]) feature {
	return feature{name, (*Cluster).queueNames, func(s *scene, target string, d dice) bool {
		q, ok := find(s.queues, func(q object) bool { return q["name"] == target })
		return ok && apply(s, q, d)
	}}
}

func onNode(name Feature, apply change[string]) feature {
	return feature{name, (*Cluster).nodeNames, apply}
}

func onCluster(name Feature, apply func(*scene, dice) bool) feature {
	candidates := func(*Cluster, dice) []string { return []string{""} }
	return feature{name, candidates, func(s *scene, _ string, d dice) bool { return apply(s, d) }}
}

// drawDelay returns the time between two related events. It may be shorter than a grace period or a boot, or longer
// than most timeouts.
func drawDelay(d dice) time.Duration {
	return oneOf(d, 10*time.Second, time.Minute, 3*time.Minute, 20*time.Minute, 2*time.Hour)
}

// drawMoment returns the time of a fault. It follows one of the times at which workloads arrive, so that the fault meets
// work in every stage.
func drawMoment(d dice) time.Duration { return oneOf(d, arrivals...) + drawDelay(d) }
