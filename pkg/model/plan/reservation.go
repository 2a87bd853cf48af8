package plan

import (
	"fmt"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Reservation is capacity that is kept for the first gang of a queue. Others use it only if they have ended, or can
// be evicted, when the gang starts.
type Reservation struct {
	Gang  snapshot.ObjectRef `json:"gang"`
	Start time.Time          `json:"start,omitzero"` // when the capacity is expected to be free; zero: unknown
	Until time.Time          `json:"until,omitzero"` // when the reservation ends; zero: with the gang's start
	Nodes []string           `json:"nodes"`          // by name
}

// Describe returns the reservation in one line, for somebody who reads it now.
func (r Reservation) Describe(now time.Time) string {
	text := fmt.Sprintf("reserve %s for %s", strings.Join(r.Nodes, ", "), r.Gang)
	if r.Start.After(now) {
		text += ", which starts at " + Clock(r.Start, now, time.TimeOnly)
	}
	if !r.Until.IsZero() {
		text += ", until " + Clock(r.Until, now, time.TimeOnly)
	}
	return text
}
