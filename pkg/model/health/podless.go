package health

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// WithPodless returns copies of a snapshot and its plan that also have some workloads whose pods are not being created. The scheduler does
// not know them, but they are judged like any other.
func WithPodless(s *snapshot.Snapshot, p *plan.Plan, podless []*snapshot.Gang) (*snapshot.Snapshot, *plan.Plan) {
	if len(podless) == 0 {
		return s, p
	}
	statuses, inTransit := map[*snapshot.Gang]*plan.Status{}, map[snapshot.GangID]time.Time{}
	maps.Copy(inTransit, s.InTransit)
	for k, g := range s.Gangs {
		statuses[g] = p.Statuses[k]
	}
	for _, g := range podless {
		if s.Gang(g.ID) == nil { // The status of a Job counts its pods with a delay.
			statuses[g], inTransit[g.ID] = statusOfPodless(s, g), g.WaitingSince()
		}
	}
	s, p = new(*s), new(*p)
	s.Gangs = slices.SortedFunc(maps.Keys(statuses), func(a, b *snapshot.Gang) int { return cmp.Compare(a.ID, b.ID) })
	s.InTransit, p.Statuses = inTransit, nil
	for _, g := range s.Gangs {
		p.Statuses = append(p.Statuses, statuses[g])
	}
	return s, p
}

func statusOfPodless(s *snapshot.Snapshot, g *snapshot.Gang) *plan.Status {
	status := plan.StatusOf(g)
	status.Reason, status.Obstacle.NeedsAction = plan.GangIncomplete, true
	if since := g.WaitingSince(); s.Now.Sub(since) < s.Patience && !failsToCreatePods(g, since) {
		explainPause(g, &status)
		return &status
	}
	status.Message = message.Plain("its pods are not being created")
	status.Advice = message.Format("Check the events of the %s for a missing ServiceAccount, a ResourceQuota or a refusal by a webhook", g.Kind)
	if g.LosesScheduler {
		status.Advice = ScheduleNamespaceAdvice(g.Namespace)
	}
	return &status
}

// explainPause completes the status of a workload whose controller may still create its pods.
func explainPause(g *snapshot.Gang, s *plan.Status) {
	s.Message, s.Health = message.Plain("its pods have not been created yet"), g.Health
	s.NextAction = message.Plain("Its controller creates them, which can take ten minutes after an eviction or a failure")
	s.Advice = message.Format("If this lasts, check the events of the %s", g.Kind)
	switch {
	case g.Failure != nil:
		s.Message = s.Message.Then("In its last attempt, %s", g.Failure.Text(g.Namespace, "failed"))
		s.Advice = plan.InspectionAdvice(g.Namespace, &g.Failure.PodError)
	case g.FailedStarts != nil:
		s.Message = s.Message.Then("In its last attempt, %s", g.FailedStarts.Last.Text(g.Namespace, "failed"))
	case g.PreemptedFor != "":
		s.PreemptedFor = snapshot.Mention(g.PreemptedFor)
		s.Message = s.Message.Then("It was preempted for %s", s.PreemptedFor)
	}
}

// ScheduleNamespaceAdvice names the setting that gives the Ray workloads of a namespace to capmgr.
func ScheduleNamespaceAdvice(namespace string) message.Text {
	return message.Format("Ask an administrator to add %s to ray.namespaces in the capmgr configuration", namespace)
}
