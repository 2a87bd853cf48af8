package gcs

import "time"

// breaker is a circuit breaker for a head that does not answer.
type breaker struct {
	failures  int       // in a row
	openUntil time.Time // then one call is allowed
}

const (
	// toleratedFailures in a row do not open the breaker.
	toleratedFailures  = 3
	minPause, maxPause = 5 * time.Second, time.Minute
	maxPauseDoublings  = 10
)

// open reports whether calls are not allowed.
func (b *breaker) open(now time.Time) bool { return now.Before(b.openUntil) }

// suspect reports whether the last call failed.
func (b *breaker) suspect() bool { return b.failures > 0 }

// failed records a failure. After a permanent one, such as a rejected token, the pause is the longest at once: a
// target with another token or address has a new breaker.
func (b *breaker) failed(now time.Time, permanent bool) {
	b.failures++
	switch excess := b.failures - toleratedFailures; {
	case permanent:
		b.openUntil = now.Add(maxPause)
	case excess >= 0:
		b.openUntil = now.Add(min(maxPause, minPause<<min(excess, maxPauseDoublings)))
	}
}

// succeeded closes the breaker.
func (b *breaker) succeeded() { *b = breaker{} }
