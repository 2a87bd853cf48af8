// Package guard turns a panic into the failure of one step. A panic in any goroutine ends the process, and if an object
// in the cluster has caused it, the next leader meets the same object and crashes as well.
//
// Wrap the smallest piece of work whose errors are already handled. That handling then releases what the step holds,
// and backs off. The work itself must release its locks with defer.
package guard

import (
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync/atomic"
)

// ErrPanic is wrapped by the error that Run returns after a panic.
var ErrPanic = errors.New("internal error")

// Reporter is told of each panic. It may be called by several goroutines at once.
type Reporter func(step string, err error, stack string)

var reporter atomic.Pointer[Reporter]

// SetReporter sets the function that is told about panics in this process. If r is nil, as it is at the start, panics are written to
// standard error.
func SetReporter(r Reporter) { reporter.Store(&r) }

// Run calls f and returns its error. If f panics, Run reports that under the name of the step, and returns an error
// that wraps ErrPanic.
func Run(step string, f func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%w: %v", ErrPanic, cause)
			report(step, err, string(debug.Stack()))
		}
	}()
	return f()
}

// Get is like Run, for a function that returns a result. After a panic, the result is the zero value.
func Get[T any](step string, f func() (T, error)) (result T, err error) {
	err = Run(step, func() (err error) {
		result, err = f()
		return err
	})
	return result, err
}

// Do is like Run, for a function that handles its own errors. It returns false if f has panicked.
func Do(step string, f func()) (finished bool) {
	return Run(step, func() error {
		f()
		return nil
	}) == nil
}

func report(step string, err error, stack string) {
	if r := reporter.Load(); r != nil && *r != nil {
		(*r)(step, err, stack)
		return
	}
	slog.Error("A step has panicked", "step", step, "err", err, "stack", stack)
}
