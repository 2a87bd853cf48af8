package judge

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

const (
	// lasting is the time after which a fault must be reported.
	lasting = 90 * time.Minute
	// afterglow is how long an alarm may outlast its fault, because capmgr learns of a repair only at its next attempt.
	afterglow = 2 * time.Hour

	calledHealthy = "a lasting fault is called healthy"
)

// Headline is the top of `capmgr status`.
type Headline struct {
	Text string
	// Problems has the text of all problems that are listed below it.
	Problems string
}

func (h Headline) isHealthy() bool { return strings.HasPrefix(h.Text, "Healthy") }

// health is what the judge remembers about faults.
type health struct {
	// usual has each queue as it was first seen. Any later difference counts as a slip.
	usual map[string]*queuev2.Queue
	// obstacleAt is the last time at which a workload may have had a good reason to get no nodes, and faultAt the last time at which anything
	// was wrong.
	obstacleAt, faultAt time.Time
	// starvedSince is since when nodes have been needed while no instance joins.
	starvedSince time.Time
	// concealed describes a healthy headline during that time. It was wrong if the next instance does not join either.
	concealed string
	last      Headline
}

func (j *Guarantees) noteFaults() {
	h, v := &j.health, j.now
	if h.usual == nil {
		h.usual = v.queues
	}
	isRefused := slices.ContainsFunc(v.requests, func(r *request) bool { return hasFailed(r.CapacityRequest) })
	isLate := slices.ContainsFunc(v.machines, func(m *machine) bool { return m.Node == nil && j.since(m.Launched) > returnTime/2 })
	hanging := count(v.machines, func(m *machine) bool { return len(m.pods) > 0 && !isReadyNode(m.Node) })
	mayBeCutOff := hanging > (len(v.machines)+4)/5
	if isRefused || isLate || mayBeCutOff || !j.money.failingSince.IsZero() || j.hasSlip() {
		h.obstacleAt, h.faultAt = v.Now, v.Now
	}
	isUnsound := func(m *machine) bool { return m.IsOutdated || m.Node != nil && !m.isUsable() }
	if slices.ContainsFunc(v.machines, isUnsound) || slices.ContainsFunc(j.workloads, j.isInTrouble) {
		h.faultAt = v.Now
	}
	lacksNodes := func(w *workload) bool {
		return w.missing() > 0 && !w.hasEnded() && !w.isAtLimit()
	}
	needsNodes := j.since(j.money.failedAt) < lasting || slices.ContainsFunc(j.workloads, lacksNodes)
	j.track(&h.starvedSince, !j.money.failingSince.IsZero() && needsNodes)
	for _, w := range j.workloads {
		j.track(&w.ignoredSince, slices.ContainsFunc(w.pods, (*pod).waits) && !j.mayWaitForItsTurn(w))
	}
}

// mayWaitForItsTurn reports whether other work or a spent monthly budget may be the reason why a workload waits.
func (j *Guarantees) mayWaitForItsTurn(w *workload) bool {
	v := j.now
	path := v.path(w.queue)
	if len(path) == 0 {
		return false
	}
	return v.gpusIn(path[len(path)-1].Name) > 0 || len(v.monthlyBudgetsOf(w.queue)) > 0 || v.gpusIn("") > 0 && v.mayBeFull()
}

// mayBeFull reports whether the limits of the cluster may lack room for the pods that wait, in any of the node groups.
func (v *view) mayBeFull() bool {
	waiting, charges := total(only(v.pods, (*pod).waits), gpusOf), v.clusterCharges()
	return slices.ContainsFunc(v.clusterLimits(), func(l limit) bool {
		return slices.ContainsFunc(v.Groups, func(g Group) bool {
			nodes := math.Ceil(waiting / float64(max(1, g.GPUs)))
			return l.sum(charges)+nodes*l.measure(charge{group: &g, share: 1}) > l.most
		})
	})
}

// isInTrouble reports whether a workload does not start, has not got its lost pods back, or is a service that lacks pods.
func (j *Guarantees) isInTrouble(w *workload) bool {
	waitsLong := func(p *pod) bool { return p.waits() && j.since(p.CreationTimestamp.Time) > returnTime }
	return w.stalled > returnTime || j.since(w.stalledSince) > returnTime || w.place != nil ||
		hasVersions(w.Object) && slices.ContainsFunc(w.pods, waitsLong)
}

func (j *Guarantees) hasSlip() bool {
	for name, usual := range j.health.usual {
		q := j.now.queues[name]
		if q != usual && (q == nil || !equality.Semantic.DeepEqual(q.Spec, usual.Spec) || !equality.Semantic.DeepEqual(q.Annotations, usual.Annotations)) {
			return true
		}
		j.health.usual[name] = q
	}
	return false
}

// CheckHeadline compares what `capmgr status` says now with the faults that the judge has seen.
func (j *Guarantees) CheckHeadline(h Headline) {
	if h.isHealthy() != j.health.last.isHealthy() {
		j.Timeline.Add(j.now.Now, "capmgr status says: %s", h.Text)
	}
	wasAlarming := j.health.last.Text != "" && !j.health.last.isHealthy()
	j.health.last = h
	if fault := j.lastingFault(h); h.isHealthy() && fault != "" {
		j.violated(HonestHealth, calledHealthy, "the headline is %q, although %s", h.Text, fault)
	}
	if d := j.since(j.health.starvedSince); d > lasting && h.isHealthy() {
		j.health.concealed = fmt.Sprintf("the headline was %q, although nodes were needed, and no instance had joined for %s", h.Text, formatDuration(d))
	}
	hasCause := j.namesUnreadyWorkload(h) || j.now.namesExpensiveNode(h) || !j.now.Now.After(j.health.faultAt.Add(afterglow))
	if !h.isHealthy() && wasAlarming && !hasCause {
		j.violated(HonestHealth, "an alarm has no cause", "nothing is wrong, but the headline is %q", h.Text)
	}
}

// namesUnreadyWorkload reports whether a headline is about a workload that has had nodes without working. capmgr sees its errors and events,
// and may know within minutes that it will not start. Ready workers do no work without their head.
func (j *Guarantees) namesUnreadyWorkload(h Headline) bool {
	return slices.ContainsFunc(j.workloads, func(w *workload) bool {
		return (w.stalled > 0 || w.lacksReadyHead()) && strings.Contains(h.Text, w.GetName()+" ")
	})
}

// lacksReadyHead reports whether a Ray workload has a head, or two during an upgrade, and none is ready.
func (w *workload) lacksReadyHead() bool {
	heads := only(w.pods, func(p *pod) bool { return p.Labels[ray.NodeTypeLabel] == string(rayv1.HeadNode) })
	return len(heads) > 0 && !slices.ContainsFunc(heads, (*pod).isReady)
}

// namesExpensiveNode reports whether a headline is about a node whose pods could have their GPUs for clearly less.
func (v *view) namesExpensiveNode(h Headline) bool {
	return slices.ContainsFunc(v.machines, func(m *machine) bool {
		isCheaper := func(g Group) bool { return clearlyHigher*g.Price*total(m.pods, gpusOf) < m.group.Price*float64(g.GPUs) }
		return m.Node != nil && strings.Contains(h.Text, m.Node.Name) && slices.ContainsFunc(v.Groups, isCheaper)
	})
}

// lastingFault describes a fault that needs somebody, if there is one. A mistake in one workload only has to be listed.
func (j *Guarantees) lastingFault(h Headline) string {
	for _, w := range j.workloads {
		switch name := w.GetName(); {
		case strings.Contains(h.Problems, name):
		case j.since(w.stalledSince) > lasting:
			return fmt.Sprintf("%s has not been ready for %s", name, formatDuration(j.since(w.stalledSince)))
		case w.stalled > 0 && w.status.Reason == "BackingOff":
			return name + " has failed to start, and pauses before its next attempt"
		case j.since(w.ignoredSince) > lasting && !j.hasNodesOnTheWay(w):
			return fmt.Sprintf("%s has waited for %s, and no other work is in its way", name, formatDuration(j.since(w.ignoredSince)))
		}
	}
	return ""
}

// hasNodesOnTheWay reports whether an instance has just been launched for a workload, and nothing suggests that it will fail. Whatever kept
// the workload waiting is then over.
func (j *Guarantees) hasNodesOnTheWay(w *workload) bool {
	return j.money.failingSince.IsZero() && slices.ContainsFunc(j.now.machines, func(m *machine) bool {
		return m.request != nil && m.request.workload == w.GetUID() && j.since(m.Launched) <= returnTime/2
	})
}
