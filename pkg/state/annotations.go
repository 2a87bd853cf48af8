package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// setDelays sets the staleness grace period and the preemption delay of a gang by annotations, unless it has them. It
// is called for the owners first, and then for a pod. Invalid values are ignored, as in KAI Scheduler.
func setDelays(g *snapshot.Gang, annotations map[string]string) {
	if annotations[v1alpha1.StalenessGraceAnnotation] != "" {
		g.BelowMinimumGrace = cmp.Or(g.BelowMinimumGrace, belowMinimumGrace(annotations))
	}
	if text := annotations[v1alpha1.PreemptionDelayAnnotation]; text != "" && g.PreemptionDelay == 0 {
		if delay, err := time.ParseDuration(text); err == nil && delay >= 0 {
			g.PreemptionDelay, g.HasPreemptionDelay = delay, true
		}
	}
}

// belowMinimumGrace returns how long a gang may run below its minimum by the annotations of its owner, or 0 if they do
// not say.
func belowMinimumGrace(annotations map[string]string) time.Duration {
	d, err := time.ParseDuration(annotations[v1alpha1.StalenessGraceAnnotation])
	if err != nil {
		return 0
	}
	return d
}

// setExpectedRuntime sets how long a gang is expected to run: by an annotation of its owner, or else until its
// deadline.
func setExpectedRuntime[T int32 | int64](g *snapshot.Gang, annotations map[string]string, deadlineSeconds *T) {
	setCheckpoints(g, annotations)
	g.ExpectedRuntime = expectedRuntime(annotations)
	if g.ExpectedRuntime == 0 && deadlineSeconds != nil {
		g.ExpectedRuntime, g.EndsByDeadline = time.Duration(*deadlineSeconds)*time.Second, true
	}
}

// expectedRuntime returns how long a gang is expected to run by the annotations of its owner, or 0 if they do not say.
func expectedRuntime(annotations map[string]string) time.Duration {
	d, err := time.ParseDuration(annotations[v1alpha1.ExpectedRuntimeAnnotation])
	if err != nil {
		return 0
	}
	return max(0, d)
}

// setExpectedEnd sets when a running gang is expected to end: its expected runtime after its minimum was running.
func setExpectedEnd(g *snapshot.Gang) {
	if g.ExpectedRuntime == 0 || g.End != nil { // The pods that finished work leaves behind do not end by themselves.
		return
	}
	var starts []time.Time
	for _, p := range g.Members {
		switch {
		case p.Node == "" || p.Terminating:
		case p.Started.IsZero():
			return // The API server has not recorded the binding yet.
		default:
			starts = append(starts, p.Started)
		}
	}
	if len(starts) == 0 {
		return
	}
	slices.SortFunc(starts, time.Time.Compare)
	g.ExpectedEnd = starts[max(min(g.MinMember(), len(starts)), 1)-1].Add(g.ExpectedRuntime)
}

// setPlacement sets what the annotations of its owner require of the nodes of a gang.
func setPlacement(g *snapshot.Gang, annotations map[string]string) {
	g.SingleZone = annotations[v1alpha1.ZonesAnnotation] == v1alpha1.ZonesSingle
	g.EqualNodes = annotations[v1alpha1.InstanceTypesAnnotation] == v1alpha1.InstanceTypesSingle
	g.Topology = topologyOf("", annotations)
}

// setCheckpoints sets what the annotations of its owner say about the checkpoints of a gang. Invalid values count as 0.
func setCheckpoints(g *snapshot.Gang, annotations map[string]string) {
	takes, _ := time.ParseDuration(annotations[v1alpha1.CheckpointTimeAnnotation])
	every, _ := time.ParseDuration(annotations[v1alpha1.CheckpointIntervalAnnotation])
	g.CheckpointTime, g.CheckpointInterval = max(0, takes), max(0, every)
}
