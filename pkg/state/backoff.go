package state

import (
	"time"
)

// backoff doubles from a first to a longest duration.
type backoff struct{ first, longest time.Duration }

// after returns how long to wait after a number of failures in a row.
func (b backoff) after(failures int) time.Duration {
	const maxDoublings = 10 // more than any backoff here needs
	return min(b.longest, b.first<<min(failures-1, maxDoublings))
}

// podSetBackoff is the back-off for pods that the kubelets of a node group have rejected.
var podSetBackoff = backoff{5 * time.Minute, time.Hour}
