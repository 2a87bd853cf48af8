package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

const (
	// lasting is the time after which a fault must be reported.
	lasting = 90 * time.Minute
	// afterglow is how long an alarm may outlast a failed purchase or start, because capmgr learns of a repair only at its next attempt.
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
	// obstacleAt is the last time at which a workload may have had a good reason to get no nodes, and attemptFailedAt the last time at which
	// a purchase or a start was failing.
	obstacleAt, attemptFailedAt time.Time
	// hasSlip is true while a queue differs from the usual one.
	hasSlip bool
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
	purchasesFail := isRefused || isLate || !j.money.failingSince.IsZero()
	if h.hasSlip = j.hasSlip(); purchasesFail || mayBeCutOff || h.hasSlip {
		h.obstacleAt = v.Now
	}
	if purchasesFail || slices.ContainsFunc(j.workloads, j.failsToStart) {
		h.attemptFailedAt = v.Now
	}
	lacksNodes := func(w *workload) bool {
		return w.missing() > 0 && !w.hasEnded() && !w.isAtLimit()
	}
	needsNodes := j.since(j.money.failedAt) < lasting || slices.ContainsFunc(j.workloads, lacksNodes)
	j.track(&h.starvedSince, !j.money.failingSince.IsZero() && needsNodes)
	for _, w := range j.workloads {
		j.track(&w.ignoredSince, slices.ContainsFunc(w.pods, (*pod).waits) && !w.isResting && !j.mayWaitForItsTurn(w))
	}
}

func (j *Guarantees) failsToStart(w *workload) bool {
	return w.stalled > returnTime || j.since(w.stalledSince) > returnTime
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
	if !h.isHealthy() && wasAlarming && !j.hasCause(h) {
		j.violated(HonestHealth, "an alarm has no cause", "nothing is wrong, but the headline is %q", h.Text)
	}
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
