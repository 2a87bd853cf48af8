package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// setDelays reads the staleness grace period and the preemption delay from annotations. It keeps values that are already set, so
// callers pass the annotations of the owners before the annotations of a pod. Invalid values are ignored, as in KAI Scheduler.
func setDelays(g *snapshot.Gang, annotations map[string]string) {
	g.BelowMinimumGrace = cmp.Or(g.BelowMinimumGrace, belowMinimumGrace(annotations))
	if text := annotations[v1alpha1.PreemptionDelayAnnotation]; text != "" && g.PreemptionDelay == 0 {
		if delay, err := v1alpha1.ParseDuration(text); err == nil && delay >= 0 {
			g.PreemptionDelay, g.HasPreemptionDelay = delay, true
		}
	}
}

// belowMinimumGrace returns how long a gang may run below its minimum, or 0 if the annotation is missing or invalid.
func belowMinimumGrace(annotations map[string]string) time.Duration {
	return durationOf(annotations[v1alpha1.StalenessGraceAnnotation])
}

// durationOf returns the value of an annotation as a duration, or 0 if it is missing or invalid.
func durationOf(text string) time.Duration {
	if text == "" { // Most annotations are missing, and building an error for each of them is slow.
		return 0
	}
	d, err := v1alpha1.ParseDuration(text)
	if err != nil {
		return 0
	}
	return d
}

// setExpectedRuntime sets how long a gang is expected to run. Without the annotation, it is assumed to run until its deadline.
func setExpectedRuntime[T int32 | int64](g *snapshot.Gang, annotations map[string]string, deadlineSeconds *T) {
	setCheckpoints(g, annotations)
	g.ExpectedRuntime = expectedRuntime(annotations)
	if g.ExpectedRuntime == 0 && deadlineSeconds != nil {
		g.ExpectedRuntime, g.EndsByDeadline = time.Duration(*deadlineSeconds)*time.Second, true
	}
}

// expectedRuntime returns the runtime that the user has declared, or 0 if the annotation is missing or invalid.
func expectedRuntime(annotations map[string]string) time.Duration {
	return max(0, durationOf(annotations[v1alpha1.ExpectedRuntimeAnnotation]))
}

// setExpectedEnd sets when a running gang is expected to end. The runtime counts from the start of the last pod of its minimum.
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

// setPlacement reads the annotations that restrict which nodes a gang may use together.
func setPlacement(g *snapshot.Gang, annotations map[string]string) {
	g.SingleZone = annotations[v1alpha1.ZonesAnnotation] == v1alpha1.ZonesSingle
	g.EqualNodes = annotations[v1alpha1.InstanceTypesAnnotation] == v1alpha1.InstanceTypesSingle
	g.Topology = topologyOf("", annotations)
}

// setCheckpoints reads the annotations about checkpoints. Invalid values are ignored.
func setCheckpoints(g *snapshot.Gang, annotations map[string]string) {
	g.CheckpointTime = max(0, durationOf(annotations[v1alpha1.CheckpointTimeAnnotation]))
	g.CheckpointInterval = max(0, durationOf(annotations[v1alpha1.CheckpointIntervalAnnotation]))
}
