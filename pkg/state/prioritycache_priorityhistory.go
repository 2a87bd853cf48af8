package state

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

// The value of a PriorityClass is immutable, so every change of it is a deletion and a creation. Kubernetes copies the value into each pod,
// but it does not do so for a class that a label names. Users can edit the annotations of their pods, so the cache remembers the classes.

// maxRememberedClasses limits the classes that are saved, and the deleted classes that are kept in memory.
const maxRememberedClasses = 256

// correctionEnds returns until when a change at the given time may still be taken back without any harm.
func correctionEnds(changed int64) time.Time {
	return time.Unix(changed, 0).UTC().Add(snapshot.CorrectionTime)
}

// priorityOf returns the priority of a gang. A lowered value reaches running gangs only when it has not been corrected in time.
func priorityOf(k memory.PriorityClass, g *snapshot.Gang) int32 {
	if k.Lowered != 0 && g.Created.Unix() <= k.Lowered && g.HasRunningPods() {
		return max(k.Value, k.FormerValue)
	}
	return k.Value
}

// classFor returns the named class if it applies to a gang. A deleted class still applies to the gangs that existed at that time, and to
// those that were created while it might have been in the middle of a replacement. The pod may be nil.
func (c *priorityCache) classFor(g *snapshot.Gang, name string, pod *corev1.Pod) (memory.PriorityClass, bool) {
	if k, isKnown := c.memory.PriorityClasses[name]; isKnown && (k.Deleted == 0 || g.Created.Before(correctionEnds(k.Deleted))) {
		return k, true
	}
	// The API server has checked the priority of a pod, but not of a template.
	if pod != nil && pod.UID != "" && pod.Spec.PriorityClassName == name && pod.Spec.Priority != nil {
		return memory.PriorityClass{Value: *pod.Spec.Priority, NeverPreempts: isNever(pod.Spec.PreemptionPolicy)}, true
	}
	value, isBuiltIn := defaultPriorities[name]
	return memory.PriorityClass{Value: value}, isBuiltIn
}

func isNever(policy *corev1.PreemptionPolicy) bool {
	return policy != nil && *policy == corev1.PreemptNever
}

// observeClasses brings the known classes up to date for a snapshot, and asks for a decision when a lowered value takes effect.
func (c *priorityCache) observeClasses(s *snapshot.Snapshot) {
	for _, k := range c.memory.PriorityClasses {
		c.stale.all = c.stale.all || k.Lowered != 0 && !s.Now.Before(correctionEnds(k.Lowered))
	}
	if c.stale.all { // Every event for a class sets this.
		c.memory.PriorityClasses = c.classesAt(s.Now)
	}
	for _, k := range c.memory.PriorityClasses {
		if due := correctionEnds(k.Lowered); k.Lowered != 0 && (s.NextOverdue.IsZero() || due.Before(s.NextOverdue)) {
			s.NextOverdue = due
		}
	}
}

// classesAt compares the existing classes with the known ones, and returns what is known afterwards.
func (c *priorityCache) classesAt(now time.Time) map[string]memory.PriorityClass {
	known := map[string]memory.PriorityClass{}
	for name, k := range c.memory.PriorityClasses {
		if k.Deleted = cmp.Or(k.Deleted, now.Unix()); !now.Before(correctionEnds(k.Lowered)) {
			k.Lowered, k.FormerValue = 0, 0
		}
		known[name] = k
	}
	for name, class := range c.classes {
		k, wasKnown := known[name]
		switch {
		case k.Lowered != 0 && class.Value >= k.FormerValue:
			k.Lowered, k.FormerValue = 0, 0
		case k.Lowered == 0 && wasKnown && class.Value < k.Value:
			k.Lowered, k.FormerValue = now.Unix(), k.Value
		}
		k.Value, k.NeverPreempts, k.Deleted = class.Value, isNever(class.PreemptionPolicy), 0
		known[name] = k
	}
	return latestClasses(known, len(c.classes)+maxRememberedClasses)
}

// savedClasses returns the classes that the next leader needs to know. They include the existing ones, because these may be deleted while
// no manager runs.
func (c *priorityCache) savedClasses() map[string]memory.PriorityClass {
	return latestClasses(c.memory.PriorityClasses, maxRememberedClasses)
}

// latestClasses returns at most the given number of classes. It prefers the existing ones, and then those that were deleted last.
func latestClasses(all map[string]memory.PriorityClass, most int) map[string]memory.PriorityClass {
	switch {
	case len(all) == 0:
		return nil
	case len(all) <= most:
		return all
	}
	lastSeen := func(name string) int64 { return cmp.Or(all[name].Deleted, math.MaxInt64) }
	names := slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(cmp.Compare(lastSeen(b), lastSeen(a)), cmp.Compare(a, b))
	})
	latest := make(map[string]memory.PriorityClass, most)
	for _, name := range names[:most] {
		latest[name] = all[name]
	}
	return latest
}
