package execute

import (
	"maps"
	"time"

	"github.com/capmgr/capmgr/pkg/util/backoff"
)

// maxBackoff is the longest wait before a failed write is retried.
const maxBackoff = 5 * time.Minute

var (
	// LastingBackoff applies to a write that would fail again, such as one that an admission policy has rejected.
	LastingBackoff = backoff.Doubling{First: 15 * time.Second, Max: maxBackoff}
	// transientBackoff applies to a write that has failed for another reason, such as a conflict.
	transientBackoff = backoff.Doubling{First: time.Second, Max: maxBackoff}
)

// backoffAfter returns how long to wait before retrying a write that has failed a number of times in a row. The first retry
// after a transient error is immediate.
func backoffAfter(failures int, lasting bool) time.Duration {
	if lasting {
		return LastingBackoff.After(failures)
	}
	return transientBackoff.After(failures - 1)
}

// failures tracks failed writes by a key that names the write and its object. Each write has its own back-off. An object that
// an admission policy protects is therefore not patched in every cycle, and does not delay other writes.
type failures map[string]failure

type failure struct {
	count   int
	retryAt time.Time
}

// backsOff reports whether a write has to wait.
func (f failures) backsOff(key string, now time.Time) bool { return now.Before(f[key].retryAt) }

// record stores the result of a write, and returns how long to wait before the next attempt.
func (f failures) record(key string, err error, now time.Time) time.Duration {
	if err == nil {
		delete(f, key)
		return 0
	}
	// Old entries have to expire, because some writes are never retried, for example after their object was deleted.
	const forgetAfter = 2 * maxBackoff
	maps.DeleteFunc(f, func(_ string, old failure) bool { return now.Sub(old.retryAt) > forgetAfter })
	count := f[key].count + 1
	wait := backoffAfter(count, wouldFailAgain(err))
	f[key] = failure{count: count, retryAt: now.Add(wait)}
	return wait
}
