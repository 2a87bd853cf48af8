package memory

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Purchase is a number of nodes that were bought together, for the limit on new nodes per hour.
type Purchase struct {
	Request string    `json:"request"` // Request has the form namespace/name.
	At      time.Time `json:"at"`
	Nodes   int       `json:"nodes"`
	Queue   string    `json:"queue,omitempty"`
	Gang    string    `json:"gang,omitempty"` // See snapshot.RecentPurchase.
}

// Launches is the evidence that new nodes of a group may work.
type Launches struct {
	// Version is the group's LaunchVersion. ChangedAt is zero if it has not been seen to change.
	Version   string    `json:"version,omitempty"`
	ChangedAt time.Time `json:"changedAt,omitzero"`
	// LastUsable is when the newest instance that has become usable was launched.
	LastUsable time.Time `json:"lastUsable,omitzero"`
	// Zones is missing in what earlier releases have saved.
	Zones map[string]ZoneLaunches `json:"zones,omitempty"`
	// Refusals is the field of the same name in snapshot.NodeGroup. It is replaced and never modified.
	Refusals []snapshot.Refusal `json:"refusals,omitempty"`
}

// ZoneLaunches is the evidence about new nodes of a group in one zone. It outlasts the CapacityRequests, which are deleted with their gangs.
type ZoneLaunches struct {
	// LastUsable is when the newest instance that has become usable was launched.
	LastUsable time.Time `json:"lastUsable,omitzero"`
	// LastFailed is when the last purchase was made whose nodes did not become usable.
	LastFailed time.Time `json:"lastFailed,omitzero"`
}

// UsableIn returns when the newest instance that has become usable in a zone was launched. The empty zone stands for all.
func (l Launches) UsableIn(zone string) time.Time {
	if zone == "" || len(l.Zones) == 0 {
		return l.LastUsable
	}
	return l.Zones[zone].LastUsable
}

// recordRefusals adds the refusals of a decision. It forgets those that they replace, and those of gangs that no longer wait.
func (m *Memory) recordRefusals(added []snapshot.Refusal, decided func(snapshot.GangID) *snapshot.Gang) {
	isOver := func(r snapshot.Refusal) bool {
		g := decided(r.Gang)
		hasStarted := g != nil && g.HasRunningPods() && g.BelowMinimumSince.IsZero()
		return g == nil || g.End != nil || g.PodSetHash != r.PodSetHash || hasStarted ||
			slices.ContainsFunc(added, func(newer snapshot.Refusal) bool { return newer.PodSetHash == r.PodSetHash })
	}
	for group, l := range m.Launches {
		if slices.ContainsFunc(l.Refusals, isOver) {
			l.Refusals = slices.DeleteFunc(slices.Clone(l.Refusals), isOver)
			m.Launches[group] = l
		}
	}
	for k, r := range added {
		isRepeated := slices.ContainsFunc(added[:k], func(first snapshot.Refusal) bool { return first.PodSetHash == r.PodSetHash })
		if l, isKnown := m.Launches[r.Group]; isKnown && !isRepeated {
			l.Refusals = append(slices.Clone(l.Refusals), r)
			m.Launches[r.Group] = l
		}
	}
}
