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

// String is the reservation in one line.
func (r Reservation) String() string {
	text := fmt.Sprintf("reserve %s for %s", strings.Join(r.Nodes, ", "), r.Gang)
	if !r.Start.IsZero() {
		text += ", which starts at " + r.Start.UTC().Format(time.TimeOnly) + " UTC"
	}
	if !r.Until.IsZero() {
		text += ", until " + r.Until.UTC().Format(time.TimeOnly) + " UTC"
	}
	return text
}
