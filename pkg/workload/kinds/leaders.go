package kinds

import (
	"slices"
	"strconv"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// divideByLeaders turns the layout of all replicas into the layout of one.
func (l *Layout) divideByLeaders(role role) {
	leader, workers := &l.Parts[0], &l.Parts[1]
	l.Gangs, l.sizeAnnotation, l.leaderExcluded = leader.Pods, role.SizeAnnotation, role.holds(role.Excluded)
	leader.Pods, leader.Min, leader.exclusive = 1, 1, workers.exclusive
	l.setWorkers(max(0, workers.Pods-1), max(0, workers.Min-1))
}

// setWorkers sets the number of pods below the leader. If they fill their segments without the leader, it is an extra pod
// of the first segment.
func (l *Layout) setWorkers(pods, minimum int) {
	leader, workers := &l.Parts[0], &l.Parts[1]
	workers.Pods, workers.Min, workers.segments.first = pods, minimum, 0
	if size := workers.segments.size; size > 0 && pods%size == 0 {
		workers.segments.first = 1
	}
	if !l.leaderExcluded {
		leader.segments = workers.segments
	}
}

// WithSizeOf returns the layout of the replica that a pod with these annotations belongs to. During a rolling update, its
// size may differ from the size in the spec. An annotation that is missing or invalid changes nothing.
func (l *Layout) WithSizeOf(annotations map[string]string) *Layout {
	size, err := strconv.Atoi(annotations[l.sizeAnnotation])
	if l.sizeAnnotation == "" || err != nil || size < 1 || size > ray.MaxPods {
		return l
	}
	minimum := size - 1
	if workers := l.Parts[1]; workers.Min < workers.Pods {
		minimum = min(minimum, workers.Min)
	}
	resized := *l
	resized.Parts = slices.Clone(l.Parts)
	resized.setWorkers(size-1, minimum)
	return &resized
}
