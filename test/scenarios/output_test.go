package scenarios

import (
	"fmt"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file formats the output of scenarios. It reads only the fields of a plan that hold facts, and calls no String
// method of a step, so that rewording a message changes no scenario.

// formatSteps returns a line for each step of a plan.
func formatSteps(p *plan.Plan) string {
	var b strings.Builder
	for _, step := range p.Steps {
		fmt.Fprintln(&b, formatStep(step))
	}
	return b.String()
}

func formatStep(step plan.Step) string {
	switch s := step.(type) {
	case plan.CreateCapacityRequest:
		return fmt.Sprintf("create capacity request %s for %s: %s (%s/h)",
			s.Request, s.Gang, join(s.Purchases, formatPurchase), s.HourlyCost)
	case plan.UpdateCapacityRequest:
		return fmt.Sprintf("set capacity request %s/%s to %s, %s", s.Namespace, s.Request, s.State, s.Reason)
	case plan.Bind:
		return fmt.Sprintf("bind %s: %s",
			s.Gang, join(s.Assignments, func(a plan.Assignment) string { return a.Pod + " to " + a.Node }))
	case plan.Evict:
		return formatEviction(s)
	case plan.Suspend:
		return fmt.Sprintf("suspend %s%s", s.Object, formatBeneficiaries(s.Beneficiary))
	case plan.Resume:
		return fmt.Sprintf("resume %s", s.Object)
	case plan.ResizeWorkerGroup:
		return formatResize(s) + formatBeneficiaries(s.Beneficiaries...) + formatCause(s.Cause)
	case plan.SetMaxReplicas:
		if s.From == s.To {
			return fmt.Sprintf("set the scale gate of group %s of %s to %t", s.Name, s.Cluster, s.ScaleGate)
		}
		return fmt.Sprintf("set maxReplicas of group %s of %s from %d to %d", s.Name, s.Cluster, s.From, s.To)
	case plan.TerminateNode:
		return fmt.Sprintf("terminate %s (%s) of %s%s", s.Instance, orDefault(s.Node, "no node"), s.Group, formatCause(s.Cause))
	}
	panic(fmt.Sprintf("formatStep has no case for %T", step))
}

func formatPurchase(p plan.RequestedNodes) string {
	return fmt.Sprintf("%d x %s", p.Count, p.Group) + when(p.Zone != "", " in "+p.Zone)
}

func formatEviction(e plan.Evict) string {
	return fmt.Sprintf("evict %spods of %s (queue %s)", when(e.Whole, "all "), e.Gang, e.Queue) +
		formatBeneficiaries(e.Beneficiary) +
		when(e.Relocates, ", to move them") +
		when(e.IgnoresBudgets, ", ignoring budgets") +
		": " + join(e.Pods, func(p plan.PodRef) string { return p.Name })
}

func formatResize(r plan.ResizeWorkerGroup) string {
	group := fmt.Sprintf("group %s of %s", r.Name, r.Cluster)
	switch {
	case r.From != r.To:
		removed := join(r.RemovedWorkers, func(w plan.RemovedWorker) string { return w.Name })
		return fmt.Sprintf("scale %s from %d to %d", group, r.From, r.To) + when(removed != "", ", removing "+removed)
	case len(r.CompletedDeletions) > 0:
		return fmt.Sprintf("clear deleted workers of %s: %s", group, strings.Join(r.CompletedDeletions, ", "))
	}
	return fmt.Sprintf("accept %d as the desired replicas of %s", r.To, group)
}

func formatBeneficiaries(gangs ...snapshot.ObjectRef) string {
	if len(gangs) == 0 || gangs[0] == (snapshot.ObjectRef{}) {
		return ""
	}
	return " for " + join(gangs, snapshot.ObjectRef.String)
}

var causeNames = map[plan.Cause]string{
	plan.NodeIdle:     "NodeIdle",
	plan.NodeLeftOver: "NodeLeftOver", plan.NodeHung: "NodeHung", plan.NodeReplaced: "NodeReplaced",
	plan.NodeOrphaned:        "NodeOrphaned",
	plan.NodeNotRegistered:   "NodeNotRegistered",
	plan.NodeUnusable:        "NodeUnusable",
	plan.NodeCordoned:        "NodeCordoned",
	plan.NodeGivesWay:        "NodeGivesWay",
	plan.GPUsUnhealthy:       "GPUsUnhealthy",
	plan.DriverFailed:        "DriverFailed",
	plan.InstanceInterrupted: "InstanceInterrupted",
	plan.ClusterIdle:         "ClusterIdle",
	plan.SurplusIdle:         "SurplusIdle",
	plan.ChangedByOthers:     "ChangedByOthers",
}

// formatCause leaves out Granted, which is the cause of every ordinary resize.
func formatCause(c plan.Cause) string {
	if c == 0 || c == plan.Granted {
		return ""
	}
	return ": " + orDefault(causeNames[c], fmt.Sprintf("cause %d", c))
}

// formatSkipped returns a line for each step of a plan that the simulated cluster did not carry out. The cluster
// reports such a step by quoting it in a message. Other messages, such as a refused eviction, are its own words.
func formatSkipped(p *plan.Plan, messages []string) string {
	var b strings.Builder
	for _, message := range messages {
		for _, step := range p.Steps {
			if strings.Contains(message, stepText(step)) {
				message = "skipped: " + formatStep(step)
				break
			}
		}
		fmt.Fprintln(&b, message)
	}
	return b.String()
}

// statusLines has the line that was last printed for each gang and CapacityBuffer.
type statusLines map[snapshot.ObjectRef]string

// formatOutcome returns what a plan says besides its steps: its reservations, and the statuses that have changed since
// they were last printed.
func (s *scenario) formatOutcome(p *plan.Plan) string {
	var b strings.Builder
	for _, r := range p.Reservations {
		fmt.Fprintf(&b, "reserve %s for %s%s%s\n",
			strings.Join(r.Nodes, ", "), r.Gang, formatTime(", which starts at ", r.Start), formatTime(", until ", r.Until))
	}
	b.WriteString(when(p.Truncated, "truncated\n"))

	current := statusLines{}
	add := func(object snapshot.ObjectRef, queue, status string) {
		line := fmt.Sprintf("%s%s: %s\n", object, when(queue != "", " (queue "+queue+")"), status)
		current[object] = line
		b.WriteString(when(line != s.printed[object], line))
	}
	for _, status := range p.Statuses {
		add(status.Gang, status.Queue, formatStatus(status))
	}
	for _, buffer := range p.Buffers {
		add(buffer.Buffer, buffer.Queue, formatBuffer(buffer))
	}
	s.printed = current
	return b.String()
}

func formatStatus(s *plan.Status) string {
	// The time in the status of a running gang is when its next elastic worker starts.
	expected := ", " + when(s.Reason == plan.Running, "more pods ") + "expected at "
	return string(s.Reason) + when(s.PreemptedFor.String() != "", ", preempted for "+s.PreemptedFor.String()) + formatTime(expected, s.ETA)
}

func formatBuffer(b plan.BufferStatus) string {
	if b.NotReady {
		return string(b.Reason)
	}
	return fmt.Sprintf("capacity for %d of %d pods", b.Free, b.Pods) +
		when(b.HourlyCost > 0, fmt.Sprintf(" (%s/h)", b.HourlyCost)) +
		when(b.Reason != "", ", "+string(b.Reason))
}

// formatTime returns the time of day after a prefix, or nothing for the zero time.
func formatTime(prefix string, t time.Time) string {
	return when(!t.IsZero(), prefix+t.UTC().Format(time.TimeOnly))
}

// when returns the text if the condition holds, and nothing otherwise.
func when(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

func join[T any](items []T, format func(T) string) string {
	parts := make([]string, len(items))
	for k, item := range items {
		parts[k] = format(item)
	}
	return strings.Join(parts, ", ")
}
