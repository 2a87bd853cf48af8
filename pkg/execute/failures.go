package execute

import (
	"maps"
	"time"

	"github.com/capmgr/capmgr/pkg/util/backoff"
)

// maxBackoff is the longest time that a failed write waits.
const maxBackoff = 5 * time.Minute

var (
	// lastingBackoff applies to a write that would fail again, such as one that an admission policy has rejected.
	lastingBackoff = backoff.Doubling{First: 15 * time.Second, Max: maxBackoff}
	// transientBackoff applies to a write that has failed for another reason, such as a conflict.
	transientBackoff = backoff.Doubling{First: time.Second, Max: maxBackoff}
)

// backoffAfter returns how long a write waits after a number of consecutive failures. The first retry after a transient
// error is immediate.
func backoffAfter(failures int, lasting bool) time.Duration {
	if lasting {
		return lastingBackoff.After(failures)
	}
	return transientBackoff.After(failures - 1)
}

// failures has the writes that have failed, by a key that names the write and its object. Each has its own back-off, so
// an object that an admission policy protects is not patched in every cycle, and no other write waits for it.
type failures map[string]failure

type failure struct {
	count   int
	retryAt time.Time
}

// backsOff reports whether a write has to wait.
func (f failures) backsOff(key string, now time.Time) bool { return now.Before(f[key].retryAt) }

// record takes note of the result of a write. It returns how long the next attempt has to wait.
func (f failures) record(key string, err error, now time.Time) time.Duration {
	if err == nil {
		delete(f, key)
		return 0
	}
	// Some writes are never repeated, for example because their object was deleted.
	const forgetAfter = 2 * maxBackoff
	maps.DeleteFunc(f, func(_ string, old failure) bool { return now.Sub(old.retryAt) > forgetAfter })
	count := f[key].count + 1
	wait := backoffAfter(count, wouldFailAgain(err))
	f[key] = failure{count: count, retryAt: now.Add(wait)}
	return wait
}
