// Package backoff computes how long to wait before something that has failed is tried again.
//
// It keeps no state and reads no clock. Callers count the failures themselves, often in an object that outlives the
// process, so the packages that make decisions can use it too.
package backoff

import "time"

// Doubling is a delay that doubles with each consecutive failure.
type Doubling struct {
	// First is the delay after the first failure.
	First time.Duration
	// Max is the longest delay.
	Max time.Duration
}

// After returns the delay after a number of consecutive failures. It returns 0 if the number is 0 or negative, so a
// caller that tolerates some failures can subtract them.
func (d Doubling) After(failures int) time.Duration {
	if failures <= 0 {
		return 0
	}
	// Halving Max cannot overflow, whereas doubling First could.
	if doublings := failures - 1; d.First <= d.Max>>doublings {
		return d.First << doublings
	}
	return d.Max
}
