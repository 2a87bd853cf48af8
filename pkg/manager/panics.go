package manager

import (
	"errors"

	"github.com/go-logr/logr"
	toolscache "k8s.io/client-go/tools/cache"

	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// reportPanics logs and counts the panics that package guard recovers from.
func reportPanics(log logr.Logger) {
	guard.SetReporter(func(step string, err error, stack string) {
		metrics.RecordSchedulingPanic()
		log.Error(err, "A step has panicked", "step", step, "stack", stack)
	})
}

// guardedHandler drops an event whose handler panics. Otherwise the panic would end the process, and the same object would
// crash it again after every restart.
type guardedHandler struct {
	handler toolscache.ResourceEventHandler
}

// OnAdd passes on a new object.
func (g guardedHandler) OnAdd(o any, initial bool) {
	guard.Do("add "+describeObject(o), func() { g.handler.OnAdd(o, initial) })
}

// OnUpdate passes on a changed object.
func (g guardedHandler) OnUpdate(old, o any) {
	guard.Do("update "+describeObject(o), func() { g.handler.OnUpdate(old, o) })
}

// OnDelete passes on a deleted object.
func (g guardedHandler) OnDelete(o any) {
	guard.Do("delete "+describeObject(o), func() { g.handler.OnDelete(o) })
}

// guardedTransform passes an object on untransformed if transform panics. Returning an error instead would fail the
// whole initial list, and the informer would never sync.
func guardedTransform(transform toolscache.TransformFunc) toolscache.TransformFunc {
	return func(o any) (any, error) {
		out, err := guard.Get("transform "+describeObject(o), func() (any, error) { return transform(o) })
		if errors.Is(err, guard.ErrPanic) {
			return o, nil
		}
		return out, err
	}
}

// describeObject names an object of an informer for the log. The stack shows its kind.
func describeObject(o any) string {
	key, _ := toolscache.DeletionHandlingMetaNamespaceKeyFunc(o) // This fails only if o is not an object.
	return key
}
