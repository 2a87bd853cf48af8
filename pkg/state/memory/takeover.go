package memory

import (
	"iter"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxOutage is the longest gap between two leaders that the observations survive. It is shorter than snapshot.InUseFor, so the agent
// still reports any use of a GPU during the gap.
const maxOutage = 5 * time.Minute

// TakeOver prepares a saved memory for a leader that begins now. After a crash or a long outage, nobody knows whether what was idle or
// failing has been so ever since, and so those times start again.
func (m *Memory) TakeOver(now time.Time) {
	if m.StoppedAt.IsZero() || now.Sub(m.StoppedAt).Abs() > maxOutage {
		m.Observations = Observations{WatchedSince: now}
		for queue := range m.MissingQueues {
			m.MissingQueues[queue] = now
		}
		for id, h := range m.Health {
			m.Health[id] = &Health{NeverWorked: h.NeverWorked, Error: h.Error}
		}
		for _, r := range m.Gangs {
			r.restartTimers(now)
		}
	}
	m.HandedOverAt, m.StoppedAt, m.TakenOverAt = m.StoppedAt, time.Time{}, now
}

// followsOutage reports whether nobody was watching before this leader.
func (o *Observations) followsOutage() bool {
	return !o.TakenOverAt.IsZero() && o.HandedOverAt.IsZero()
}

// Watched returns the time from which a period that began at start has been watched without a gap.
func (o *Observations) Watched(start time.Time) time.Time {
	if start.Before(o.WatchedSince) {
		return o.WatchedSince
	}
	return start
}

// restartTimers restarts the running timers at whose end the gang would be stopped.
func (r *Gang) restartTimers(now time.Time) {
	for _, since := range []*time.Time{&r.BelowMinimumSince, &r.UsedUntil, &r.EndSeenAt, &r.AwaitsGroupSince} {
		if !since.IsZero() {
			*since = now
		}
	}
}

// Open returns a memory that continues a saved one under the given configuration. It never changes the saved value.
func Open(saved Memory, config *v1alpha1.Config) *Memory {
	m := new(savedCopy(saved))
	for _, c := range slices.Concat(collectionsOf(m), collectionsOf(&m.Observations)) {
		if c.Kind() == reflect.Map && c.IsNil() {
			c.Set(reflect.MakeMap(c.Type()))
		}
	}
	m.allGangs = maps.Clone(m.Gangs)
	for _, ids := range []iter.Seq[snapshot.GangID]{maps.Keys(m.Gangs), maps.Keys(m.Preemptions), maps.Keys(m.BusyHeads), maps.Keys(m.Health)} {
		m.changedGangs = slices.AppendSeq(m.changedGangs, ids)
	}
	m.formerDefaultQueue, m.DefaultQueue = m.DefaultQueue, config.DefaultQueue
	m.keepNodeGroups(config.NodeGroups)
	return m
}

// keepNodeGroups forgets the groups that are no longer configured, which would otherwise stay forever.
func (m *Memory) keepNodeGroups(groups []v1alpha1.NodeGroup) {
	exists := map[string]bool{"": true} // Nodes without a group teach zone labels too.
	for k := range groups {
		exists[groups[k].Name] = true
	}
	keepKeys(m.NodeTemplates, exists)
	keepKeys(m.Launches, exists)
	keepKeys(m.BootTimes, exists)
	for _, seenIn := range m.ZoneAliases {
		keepKeys(seenIn, exists)
	}
}

func keepKeys[V any](m map[string]V, keep map[string]bool) {
	maps.DeleteFunc(m, func(key string, _ V) bool { return !keep[key] })
}
