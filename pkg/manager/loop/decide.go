package loop

import (
	"fmt"
	"maps"
	"runtime/debug"
	"time"

	"github.com/go-logr/logr"

	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler"
)

// exclusionTime is how long an object is left out after it has made a decision panic.
const exclusionTime = 10 * time.Minute

// decider makes plans. If a decision panics, the decider finds the object that caused the panic and leaves it out, so that a
// single object cannot stop all scheduling.
type decider struct {
	fit interface {
		placement.Fitter
		Begin(s *snapshot.Snapshot)
	}
	log logr.Logger

	// searching is called before each decision in the search for a culprit. The search can take minutes in a large cluster, and
	// must not be mistaken for a hung cycle. searching may be nil.
	searching func()

	scheduler *scheduler.Scheduler
	excluded  map[suspect]time.Time // The value is the end of the exclusion.
}

// failure describes a decision that panicked.
type failure struct {
	cause  any
	stack  []byte
	likely suspect // The decision was working on this object. It is only a hint, and may be zero.
}

// decide makes the plan for a snapshot. It returns nil if the decision panics no matter which objects are left out.
func (d *decider) decide(s *snapshot.Snapshot) *plan.Plan {
	maps.DeleteFunc(d.excluded, func(_ suspect, until time.Time) bool { return !s.Now.Before(until) })
	for {
		p, f := d.try(s, nil)
		if f == nil {
			return p
		}
		metrics.RecordSchedulingPanic()
		culprit, found := d.findCulprit(s, f.likely)
		if !found {
			d.log.Error(fmt.Errorf("panic: %v", f.cause),
				"A decision failed, and leaving out workloads or nodes does not help; retrying",
				"stack", string(f.stack))
			return nil
		}
		if d.excluded == nil {
			d.excluded = map[suspect]time.Time{}
		}
		d.excluded[culprit] = s.Now.Add(exclusionTime)
		d.log.Error(fmt.Errorf("panic: %v", f.cause),
			"A decision about an object failed; leaving the object out for some time",
			"object", culprit.String(), "until", d.excluded[culprit], "stack", string(f.stack))
	}
}

// try makes a plan that leaves out the excluded objects and the objects in more. It returns a failure if the decision panics.
func (d *decider) try(s *snapshot.Snapshot, more map[suspect]bool) (_ *plan.Plan, f *failure) {
	if len(d.excluded)+len(more) > 0 {
		s = without(s, func(o suspect) bool { return more[o] || !d.excluded[o].IsZero() })
	}
	if d.scheduler == nil {
		d.scheduler = scheduler.New(d.fit)
	}
	defer func() {
		cause := recover()
		if cause == nil {
			return
		}
		f = &failure{cause: cause, stack: debug.Stack()}
		if p, is := cause.(snapshot.NodePanic); is {
			f.likely = nodeSuspect(p.Node)
		} else if g := d.scheduler.Current(); g != nil {
			f.likely = suspect(g.Ref())
		}
		d.scheduler = nil // Its model may be inconsistent.
	}()
	d.fit.Begin(s)
	return d.scheduler.Decide(s), nil
}
