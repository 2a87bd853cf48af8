package execute

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/capmgr/capmgr/pkg/util/backoff"
	"github.com/capmgr/capmgr/pkg/util/guard"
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

// wouldFailAgain reports whether repeating a step at once is pointless, because its input has caused the error.
func wouldFailAgain(err error) bool { return isRejected(err) || errors.Is(err, guard.ErrPanic) }

// failures has the writes that failed, by what they do to which object. Each has its own back-off: an object that an
// admission policy protects is not patched in every cycle, and no other write waits for it.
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
	const forgetAfter = 2 * maxBackoff // a failure that is not repeated, such as that of a deleted object
	maps.DeleteFunc(f, func(_ string, old failure) bool { return now.Sub(old.retryAt) > forgetAfter })
	count := f[key].count + 1
	wait := backoffAfter(count, wouldFailAgain(err))
	f[key] = failure{count: count, retryAt: now.Add(wait)}
	return wait
}

// attempt carries out a step, unless it backs off. It returns how long a step that failed has to wait.
func (e *Executor) attempt(key string, step func() error) (wait time.Duration, err error) {
	if e.failedSteps.backsOff(key, e.Now()) {
		return 0, nil
	}
	if e.failedSteps == nil {
		e.failedSteps = failures{}
	}
	err = guard.Run(key, step)
	wait = e.failedSteps.record(key, err, e.Now())
	if wait > 0 {
		err = fmt.Errorf("%w; trying again in %s", err, wait)
	}
	return wait, err
}

// messageOf returns what the API server said, for the status of a workload.
func messageOf(err error) string {
	const maxLength = 300
	text := err.Error()
	if status := apierrors.APIStatus(nil); errors.As(err, &status) {
		text = status.Status().Message
	}
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > maxLength {
		text = strings.ToValidUTF8(text[:maxLength], "") + "…"
	}
	return text
}
