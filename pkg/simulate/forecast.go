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

// Forecast simulates a cluster until all waiting gangs have started, or until nothing more can happen. Nodes take their expected time to
// boot, gangs end at their ExpectedEnd, and no new work is submitted.
//
// When no known end is left, it ends the remaining gangs one after the other, to find out which of them the waiting gangs depend on. The
// gangs that start after that point get no start time.
type Forecast struct {
	World *World
	Clock *Clock

	// Starts has an entry for each gang that is waiting, or that has started during the forecast.
	Starts map[snapshot.GangID]*Start
	// Applied is called with each plan. It may be nil.
	Applied func(*plan.Plan)
	// OnlyKnownEnds ends the forecast when no known end is left.
	OnlyKnownEnds bool

	ends       map[snapshot.GangID]time.Time // This records when gangs will end or have ended.
	waiting    int
	lastEnd    knownEnd
	unknownEnd string // This is the last gang that was ended without a known end. It is empty until that happens.
	limit      time.Time
}

// Start is when a waiting gang is expected to start.
type Start struct {
	snapshot.StartEstimate

	// Status is the gang's last status before its start, or at the end of the forecast if it never starts.
	Status *plan.Status

	started bool
	// after is the gang that had just ended when this one got new nodes or the capacity of terminating pods. It is zero if no gang had.
	after knownEnd
}

// knownEnd is the end of a gang.
type knownEnd struct {
	text message.Text // text continues "starts when", as in "job/ml/sweep ends, by its deadline".
	at   time.Time
}

// horizon is how far a forecast looks ahead.
const horizon = 7 * 24 * time.Hour

// NewForecast returns a forecast for a World. Running the forecast modifies the World.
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
		if age := began.Sub(i.Launched); age >= boot { // The instance is already late, and nothing says by how much, so this is a guess.
			return age + boot/4
		}
		return boot
	}}
	return f
}

// Run simulates until the end, or until ctx is done. If some gangs are wanted, it also stops once these have started.
func (f *Forecast) Run(ctx context.Context, wanted ...snapshot.GangID) error {
	waits := func(id snapshot.GangID) bool { return f.Starts[id] == nil || !f.Starts[id].started }
	for ctx.Err() == nil && (len(wanted) == 0 || slices.ContainsFunc(wanted, waits)) {
		if more, err := f.Step(); !more || err != nil {
			return err
		}
	}
	return nil
}

// Step runs the initial scheduling cycles on its first call, and moves the clock to the next event on later calls. It returns false when
// the forecast is complete.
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

// applied records which gangs wait in a plan, and which start.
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
		if s.Provisional && start.Status != nil && hasCapacity(start.Status) { // A resumed RayJob briefly waits for its pods.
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

// hasCapacity reports whether a gang has been given capacity, and is only waiting until it can be used.
func hasCapacity(s *plan.Status) bool {
	return s.Reason == plan.WaitingForNodes || s.Reason == plan.WaitingForPreemption
}

// isStarting reports whether a gang whose pods a plan binds still has pods of a later stage to come.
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
	if s == nil { // The gang starts in the first plan, so it was never seen waiting.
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

// endDelay is the longest time between the end of a gang and the moment when its pods are gone.
const endDelay = controlplane.GCDelay + controlplane.DefaultGracePeriod

// justEnded returns the gang whose end is freeing capacity right now, or the zero value if there is none.
func (f *Forecast) justEnded() knownEnd {
	if f.World.Now.Sub(f.lastEnd.at) > endDelay {
		return knownEnd{}
	}
	return f.lastEnd
}
