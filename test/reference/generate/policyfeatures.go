package generate

import "fmt"

// This file has the policies of queues that depend on the past.

// monthlyBudget gives a queue or the cluster a budget that lasts for minutes, hours or weeks.
func monthlyBudget(s *scene, _ *sceneGroup, d dice) bool {
	dollars, name := oneOf(d, 1, 5, 20, 500), drawQueue(s, d)
	switch d.between(1, 4) {
	case 1:
		child(s.config, "limits")["maxMonthlyCost"] = dollars
	case 2:
		child(s.config, "defaults", "scaling")["maxMonthlyCost"] = dollars
	case 3:
		child(s.config, "queues", name, "scaling")["maxMonthlyCost"] = dollars
	case 4:
		s.topQueueOf(name)["maxMonthlyCost"] = fmt.Sprint(dollars)
	}
	return true
}

// budgetOfParent gives the parent queue a budget that its children spend within hours. It adds the parent if there is none.
func budgetOfParent(s *scene, _ *sceneGroup, d dice) bool {
	if s.queues[0]["parent"] == nil {
		queueHierarchy(s, d)
	}
	s.topQueueOf(parentQueue)["maxMonthlyCost"] = oneOf(d, "1", "3", "10")
	return true
}

// topQueueOf returns the parent of a leaf queue, or the queue itself if it has none.
func (s *scene) topQueueOf(name string) object {
	q, _ := find(s.queues, func(q object) bool { return nameOf(q) == name })
	if parent, ok := find(s.queues, func(p object) bool { return nameOf(p) == q["parent"] }); ok {
		return parent
	}
	return q
}

// idlePolicy puts a RayCluster under a policy, and lets its program go through some phases. Most of these only look idle
// to Ray or to the agent.
func idlePolicy(s *scene, g *gang, d dice) bool {
	action, after := oneOf(d, "Report", "ReclaimWhenNeeded", "ReclaimWhenNeeded", "Reclaim", "Reclaim"), oneOf(d, "1m", "30m", "2h")
	if d.chance(0.5) {
		child(s.config, "defaults")["idlePolicy"] = object{"action": action, "after": after, "maxRuntime": oneOf(d, "0s", "0s", "3h")}
	} else {
		s.topQueueOf(g.queue)["idlePolicy"] = fmt.Sprintf("{action: %s, after: %s}", action, after)
	}
	if d.chance(0.9) {
		s.setup = append(s.setup, "install-agent")
	}
	at := g.arrival
	for range d.between(1, 3) {
		activity := oneOf(d, "idle", "idle", "idle", "idle", "idle",
			"training", "cpu-tasks", "submitted-job", "head-actors", "driver-only", "outside-ray", "silent")
		s.at(at, "activity %s %s", g.ref(), activity)
		at += drawDelay(d)
	}
	return true
}

func timeBasedFairShare(s *scene, d dice) bool {
	child(s.config, "scheduling")["timeBasedFairShare"] = object{"kValue": oneOf(d, 1, 10), "windowSize": oneOf(d, "2h", "168h")}
	return true
}
