package main

import (
	"github.com/go-logr/logr"

	"github.com/capmgr/capmgr/pkg/guard"
	"github.com/capmgr/capmgr/pkg/metrics"
)

// reportPanics logs and counts the panics that package guard recovers from.
func reportPanics(log logr.Logger) {
	guard.SetReporter(func(step string, err error, stack string) {
		metrics.RecordSchedulingPanic()
		log.Error(err, "A step has panicked", "step", step, "stack", stack)
	})
}
