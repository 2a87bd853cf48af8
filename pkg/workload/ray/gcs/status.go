package gcs

import (
	"time"

	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

// FreshWithin is the maximum age of an answer on which workers are removed. It allows for a few failed polls.
const FreshWithin = 15 * time.Second

// HeadStatus is the last answer of a head, and the error since then.
type HeadStatus struct {
	State  demand.State
	At     time.Time // of the answer; zero: the head has never answered
	Err    error     // of the last poll
	Failed time.Time // when polls began to fail; zero: the last one succeeded
}

// Age returns the age of the answer. It has no meaning unless Known is true.
func (s HeadStatus) Age(now time.Time) time.Duration { return now.Sub(s.At) }

// Known reports whether the head has ever answered.
func (s HeadStatus) Known() bool { return !s.At.IsZero() }

// Fresh reports whether the answer is at most this old. Removing workers needs a fresh answer; after adding
// some on an old one, they are idle at worst.
func (s HeadStatus) Fresh(now time.Time, within time.Duration) bool {
	return s.Known() && s.Age(now) <= within
}
