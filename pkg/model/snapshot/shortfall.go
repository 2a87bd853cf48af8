package snapshot

import "time"

// Shortfall is a series of failed attempts to give a running gang a further pod.
type Shortfall struct {
	Since time.Time `json:"since"`
	// ClearedAt is when the obstacle went away, perhaps only for the next attempt. It is zero while the obstacle is there.
	ClearedAt time.Time `json:"clearedAt,omitzero"`
}
