package generate

import "time"

// This file has the changes to Queues and PriorityClasses that an administrator takes back within a minute.

// queueSlip makes a mistake in a leaf queue or in a parent.
func queueSlip(s *scene, d dice) bool {
	if len(s.queues) == 0 {
		return false
	}
	mistake := oneOf(d, "deleted", "deleted", "one-gpu", "one-gpu", "no-quota", "only-gpus", "parent", "namespaces", "scaling", "budget", "runtime")
	s.slip(d, drawMoment(d), "queue/"+nameOf(oneOf(d, s.queues...)), mistake)
	return true
}

// priorityClassSlip gives a workload a class of its own, which is later deleted or gets a lower value.
func priorityClassSlip(s *scene, g *gang, d dice) bool {
	g.priority = "class-of-" + g.name
	s.addObject("scheduling.k8s.io/v1", "PriorityClass", g.priority, object{"value": oneOf(d, 20, 80, 200, 200)})
	s.slip(d, g.arrival+drawDelay(d), "priorityclass/"+g.priority, oneOf(d, "deleted", "lowered"))
	return true
}

// slip adds a mistake and its correction. Sometimes, the manager restarts in between.
func (s *scene) slip(d dice, at time.Duration, target, mistake string) {
	s.at(at, "slip %s %s", target, mistake)
	if d.chance(0.3) {
		s.at(at+oneOf(d, 0, 2*time.Second), "restart")
	}
	s.at(at+oneOf(d, 5*time.Second, 30*time.Second, time.Minute), "correct %s", target)
}
