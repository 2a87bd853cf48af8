package execute

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
)

func TestTaskRunsOnceAtATime(t *testing.T) {
	tasks, finish := newTasks(logr.Discard(), time.Now), make(chan struct{})
	tasks.start("a", func() { <-finish })
	tasks.start("a", func() { t.Error("a task was started while one with the same key was running") })
	tasks.start("b", func() { close(finish) })
	tasks.wait()

	ranAgain := false
	tasks.start("a", func() { ranAgain = true })
	tasks.wait()
	if !ranAgain {
		t.Error("a task that has ended cannot be started again")
	}
}

func TestTaskBacksOffAfterPanic(t *testing.T) {
	now := time.Now()
	tasks := newTasks(logr.Discard(), func() time.Time { return now })
	tasks.start("a", func() { panic("broken") })
	tasks.wait()
	if !tasks.isBusy("a") || tasks.isBusy("b") {
		t.Error("only the task that has panicked should back off")
	}
	now = now.Add(LastingBackoff.First)
	if tasks.isBusy("a") {
		t.Error("the task still backs off")
	}
}

func TestRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks, errDown := newTasks(logr.Discard(), time.Now), errors.New("the API server is down")
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()

		upAt := time.Now().Add(time.Minute)
		recovers := func() error {
			if time.Now().Before(upAt) {
				return errDown
			}
			return nil
		}
		if !tasks.retry(ctx, recovers, "Failed") {
			t.Error("retry gave up on a call that succeeds after a minute")
		}
		if tasks.retry(ctx, func() error { return errDown }, "Failed") {
			t.Error("retry reports success for a call that always fails")
		}
	})
}
