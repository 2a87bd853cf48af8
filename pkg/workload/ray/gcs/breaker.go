package gcs

import (
	"time"

	"github.com/capmgr/capmgr/pkg/util/backoff"
)

// breaker is a circuit breaker for a head that does not answer.
type breaker struct {
	failures  int       // in a row
	openUntil time.Time // then one call is allowed
}

// failuresToOpen is the number of consecutive failures that opens the breaker.
const failuresToOpen = 3

// breakerPause is how long the breaker stays open.
var breakerPause = backoff.Doubling{First: 5 * time.Second, Max: time.Minute}

// open reports whether calls are not allowed.
func (b *breaker) open(now time.Time) bool { return now.Before(b.openUntil) }

// suspect reports whether the last call failed.
func (b *breaker) suspect() bool { return b.failures > 0 }

// failed records a failure. After a permanent one, such as a rejected token, the pause is the longest at once: a
// target with another token or address has a new breaker.
func (b *breaker) failed(now time.Time, permanent bool) {
	b.failures++
	switch {
	case permanent:
		b.openUntil = now.Add(breakerPause.Max)
	case b.failures >= failuresToOpen:
		b.openUntil = now.Add(breakerPause.After(b.failures - failuresToOpen + 1))
	}
}

// succeeded closes the breaker.
func (b *breaker) succeeded() { *b = breaker{} }
