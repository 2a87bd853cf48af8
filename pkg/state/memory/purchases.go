package memory

import "time"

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
