package simulate

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/controlplane"
)

// Forecast simulates a cluster until all waiting gangs have started, or nothing more can happen. Nodes take the
// expected time to boot, gangs end when their ExpectedEnd says so, and nothing is submitted.
//
// When no known end is left, it lets gangs without a known end finish one after the other, to find out which one the
// others wait for. The time of what starts then is not known.
type Forecast struct {
	World *World
	Clock *Clock

	// Starts has the gangs that wait, and those that have started since.
	Starts map[snapshot.GangID]*Start
	// Applied is called with each plan; may be nil.
	Applied func(*plan.Plan)
	// OnlyKnownEnds ends the forecast when no known end is left.
	OnlyKnownEnds bool

	ends       map[snapshot.GangID]time.Time // when gangs end, or have ended
	waiting    int
	lastEnd    knownEnd
	unknownEnd string // the gang that ended last without a known end; "": none has yet
	limit      time.Time
}

// Start is when a waiting gang is expected to start.
type Start struct {
	snapshot.StartEstimate

	// Status is the last one before the start, or of the end of the forecast.
	Status *plan.Status

	started bool
	after   knownEnd // what ended when it got nodes, or the capacity of terminating pods; zero if nothing did
}

// knownEnd is the end of a gang.
type knownEnd struct {
	text message.Text // as in "starts when job/ml/sweep ends, by its deadline"
	at   time.Time
}

// horizon is how far a forecast looks ahead.
const horizon = 7 * 24 * time.Hour

// NewForecast returns a forecast for a World, which it changes.
func NewForecast(w *World) *Forecast {
	f := &Forecast{
		World:  w,
		Starts: map[snapshot.GangID]*Start{},
		ends:   map[snapshot.GangID]time.Time{},
		limit:  w.Now.Add(horizon),
	}
	w.ExpectNodes()
	began, expected := w.Now, map[string]time.Duration{}
	for _, g := range w.Snapshot().NodeGroups {
		expected[g.Name] = g.ExpectedBootTime
	}
	f.Clock = &Clock{World: w, Applied: f.applied, BootTime: func(g *Group, i *Instance) time.Duration {
		boot := expected[g.Name]
		if age := began.Sub(i.Launched); age >= boot { // it is late, and may be so by any time
			return age + boot/4
		}
		return boot
	}}
	return f
}

// Run simulates until the end, or until ctx is done.
func (f *Forecast) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		if more, err := f.Step(); !more || err != nil {
			return err
		}
	}
	return nil
}

// Step runs the first scheduling cycles, or moves the clock to the next event. It returns false at the end of the
// forecast.
func (f *Forecast) Step() (bool, error) {
	var err error
	more := true
	if len(f.Starts) == 0 {
		err = f.Clock.Schedule()
	} else {
		more, err = f.Clock.Step()
	}
	if err != nil || f.waiting == 0 {
		return false, err
	}
	f.scheduleEnds()
	if more && f.World.Now.Before(f.limit) {
		return true, nil
	}
	if f.OnlyKnownEnds {
		return false, nil
	}
	return f.endUnknown()
}

// Estimates returns when the waiting gangs start, as far as that is known.
func (f *Forecast) Estimates() map[snapshot.GangID]snapshot.StartEstimate {
	estimates := map[snapshot.GangID]snapshot.StartEstimate{}
	for id, s := range f.Starts {
		if s.started {
			estimates[id] = s.StartEstimate
		}
	}
	return estimates
}

// applied records which gangs wait, and which start.
func (f *Forecast) applied(p *plan.Plan) {
	for _, step := range p.Steps {
		if b, is := step.(plan.Bind); is {
			f.bound(b.Gang, p)
		}
	}
	for _, s := range p.Statuses {
		id := s.Gang.GangID()
		start := f.Starts[id]
		if start == nil && s.Pending() {
			start = f.wait(id)
		}
		if start == nil || start.started {
			continue
		}
		if hasCapacity(s) && (start.Status == nil || !hasCapacity(start.Status)) {
			start.after = f.justEnded()
		}
		start.Status = s
	}
	if f.Applied != nil {
		f.Applied(p)
	}
}

func (f *Forecast) wait(id snapshot.GangID) *Start {
	s := &Start{}
	f.Starts[id] = s
	f.waiting++
	return s
}

// hasCapacity reports whether a gang only waits until its capacity can be used.
func hasCapacity(s *plan.Status) bool {
	return s.Reason == plan.WaitingForNodes || s.Reason == plan.WaitingForPreemption
}

// isStarting reports whether a plan that binds pods of a gang leaves out some of a later stage that are going to run.
func (f *Forecast) isStarting(gang snapshot.ObjectRef, p *plan.Plan) bool {
	uid := types.UID(gang.UID)
	if !f.World.IsStarting(uid, true) { // Most gangs have no stages, and need no search for their status.
		return false
	}
	return f.World.IsStarting(uid, slices.ContainsFunc(p.Statuses, func(s *plan.Status) bool {
		return s.Gang == gang && (s.Reason == plan.GangIncomplete || !s.ETA.IsZero())
	}))
}

// bound records the start of a gang. If its operator creates pods in stages, the gang starts with the last stage.
func (f *Forecast) bound(gang snapshot.ObjectRef, p *plan.Plan) {
	id := gang.GangID()
	s := f.Starts[id]
	if s == nil { // in the first plan
		s = f.wait(id)
	}
	if s.started || f.isStarting(gang, p) {
		return
	}
	s.started = true
	f.waiting--
	if f.unknownEnd != "" {
		s.UnknownEnd = f.unknownEnd
		return
	}
	s.At = f.World.Now
	switch {
	case s.Status == nil:
	case s.Status.Reason == plan.WaitingForNodes && !s.after.text.IsZero():
		s.After = message.Format("%s, and new nodes are usable", s.after.text)
	case s.Status.Reason == plan.WaitingForNodes:
		s.After = message.Plain("its nodes are usable")
	case s.Status.Reason == plan.WaitingForPreemption && s.after.text.IsZero():
		s.After = message.Plain("the evicted pods have terminated")
	case s.Status.Reason == plan.WaitingForPreemption:
		s.After = s.after.text
	default:
		s.after = f.justEnded()
		s.After = s.after.text
	}
}

// endDelay is how long it takes at most until the pods of a gang that has ended are gone.
const endDelay = controlplane.GCDelay + controlplane.DefaultGracePeriod

// justEnded returns the gang whose end gives capacity to others now, zero if none does.
func (f *Forecast) justEnded() knownEnd {
	if f.World.Now.Sub(f.lastEnd.at) > endDelay {
		return knownEnd{}
	}
	return f.lastEnd
}
