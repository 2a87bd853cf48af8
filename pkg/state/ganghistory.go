package state

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// gangHistory has what is remembered of gangs, by ID.
type gangHistory struct {
	startBackoff      map[string]startBackoff
	awaitedVolumes    map[string]awaitedVolumes
	preemptions       map[string]Preemption
	preemptedFor      map[string]string         // see snapshot.Gang
	restarts          map[string]int            // see snapshot.Gang
	stopped           map[types.UID]stoppedPods // by controller
	admissions        map[string]snapshot.Admission
	readmitted        map[string]bool      // running gangs whose rights differ from those on their pods
	waitingSince      map[string]time.Time // of gangs that lost pods or asked for more: when that was
	resumed           map[string]time.Time // when capmgr resumed it
	minimums          map[string]minimum   // of running gangs
	wasComplete       map[string]bool      // of running gangs: see snapshot.Gang
	belowMinimumSince map[string]time.Time
	finishing         map[string]bool   // PodGroups that have a succeeded pod
	reservedFor       []snapshot.GangID // gangs that the last decision reserved capacity for
	relocations       []*relocation
}

func newGangHistory() gangHistory {
	return gangHistory{
		startBackoff:      map[string]startBackoff{},
		awaitedVolumes:    map[string]awaitedVolumes{},
		preemptions:       map[string]Preemption{},
		preemptedFor:      map[string]string{},
		waitingSince:      map[string]time.Time{},
		resumed:           map[string]time.Time{},
		minimums:          map[string]minimum{},
		wasComplete:       map[string]bool{},
		belowMinimumSince: map[string]time.Time{},
		finishing:         map[string]bool{},
		restarts:          map[string]int{},
		stopped:           map[types.UID]stoppedPods{},
		admissions:        map[string]snapshot.Admission{},
		readmitted:        map[string]bool{},
	}
}

func (h *gangHistory) forget(id string) {
	delete(h.startBackoff, id)
	delete(h.awaitedVolumes, id)
	delete(h.preemptions, id)
	delete(h.preemptedFor, id)
	delete(h.restarts, id)
	delete(h.waitingSince, id)
	delete(h.resumed, id)
	delete(h.finishing, id)
	h.forgetRun(id)
}

// forgetRun forgets what is remembered of a gang while it runs.
func (h *gangHistory) forgetRun(id string) {
	delete(h.readmitted, id)
	delete(h.minimums, id)
	delete(h.wasComplete, id)
	delete(h.belowMinimumSince, id)
}

// startBackoff is why and how long a gang is not started again.
type startBackoff struct {
	until   time.Time
	failure snapshot.StartFailure
}

// BackOffStart keeps a gang from being started until a time, because that failed.
func (c *Cache) BackOffStart(gang snapshot.GangID, until time.Time, failure snapshot.StartFailure) {
	c.change(func() { c.gangs.startBackoff[string(gang)] = startBackoff{until, failure} })
}

// awaitedVolumes are volumes that a gang waits for while it is being bound.
type awaitedVolumes struct {
	claims, problem string // see snapshot.Gang: AwaitedVolumes and VolumeProblem
}

// AwaitVolumes records which claims have no volume yet, while a gang is being bound, and what their provisioner
// reports. If claims is "", the gang waits no longer.
func (c *Cache) AwaitVolumes(gang snapshot.ObjectRef, claims, problem string) {
	c.changeIf(func() bool {
		id, latest := string(gang.GangID()), awaitedVolumes{claims, problem}
		if c.gangs.awaitedVolumes[id] == latest {
			return false
		}
		c.gangs.awaitedVolumes[id] = latest
		if claims == "" {
			delete(c.gangs.awaitedVolumes, id)
		}
		c.markOwner(types.UID(gang.UID))
		return true
	})
}

// RecordResume records that capmgr resumed a suspended gang.
func (c *Cache) RecordResume(gang snapshot.GangID, at time.Time) {
	c.change(func() { c.gangs.resumed[string(gang)] = at })
}

// RecordReservations replaces the gangs that the latest decision reserved capacity for. It does not signal a change,
// because it calls for no other decision.
func (c *Cache) RecordReservations(gangs []snapshot.GangID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range slices.Concat(c.gangs.reservedFor, gangs) {
		g := c.last.gang(string(id))
		if g != nil && slices.Contains(gangs, id) != slices.Contains(c.gangs.reservedFor, id) {
			c.markOwner(types.UID(g.UID))
		}
	}
	c.gangs.reservedFor = gangs
}

// markOwner marks the gang of an owner as changed.
func (c *Cache) markOwner(uid types.UID) {
	if p := c.pods.byUID[uid]; p != nil {
		uid = p.workload()
	}
	c.markWorkload(uid)
}

// markTimeouts marks the gangs that may change with time alone, and forgets those that no longer exist.
func (b *builder) markTimeouts() {
	history := &b.cache.gangs
	for _, ids := range []iter.Seq[string]{
		maps.Keys(history.startBackoff), maps.Keys(history.preemptions), maps.Keys(history.resumed),
	} {
		for id := range ids {
			switch g := b.cache.last.gang(id); {
			case g != nil:
				b.cache.markOwner(types.UID(g.UID))
			case !b.cache.stale.all: // otherwise the gang may have been restored, and follows
				history.forget(id)
			}
		}
	}
	for _, ids := range []iter.Seq[string]{maps.Keys(history.preemptedFor), maps.Keys(history.waitingSince),
		maps.Keys(history.finishing), maps.Keys(history.restarts), maps.Keys(history.readmitted)} {
		for id := range ids {
			if b.cache.last.gang(id) == nil && !b.cache.stale.all {
				history.forget(id)
			}
		}
	}
	// Their gangs have been marked for the last time.
	maps.DeleteFunc(history.startBackoff, func(_ string, o startBackoff) bool {
		return !b.snapshot.Now.Before(o.until)
	})
	maps.DeleteFunc(history.resumed, func(_ string, at time.Time) bool {
		return b.snapshot.Now.Sub(at) >= resumeTimeout
	})
}

const (
	// resumeTimeout is how long capacity is reserved for the pods of a resumed gang.
	resumeTimeout = 2 * time.Minute
	// defaultBelowMinimumGrace is how long a gang may run below its minimum.
	defaultBelowMinimumGrace = time.Minute
)

// setHistory sets what is remembered of a gang.
func (b *builder) setHistory(g *snapshot.Gang) {
	history, id := &b.cache.gangs, string(g.ID)
	g.Queue = cmp.Or(g.Queue, b.cache.config.DefaultQueue)
	g.BelowMinimumGrace = cmp.Or(g.BelowMinimumGrace, defaultBelowMinimumGrace)
	setExpectedEnd(g)
	if backoff, ok := history.startBackoff[id]; ok && b.snapshot.Now.Before(backoff.until) {
		g.StartBackoffUntil, g.StartFailure = backoff.until, backoff.failure
	}
	if awaited, ok := history.awaitedVolumes[id]; ok {
		g.AwaitedVolumes, g.VolumeProblem = awaited.claims, awaited.problem
	}
	if at, ok := history.resumed[id]; ok && b.snapshot.Now.Sub(at) < resumeTimeout {
		g.Ray.ResumedAt = at
	}
	g.HasReservation = slices.Contains(history.reservedFor, g.ID)
	b.setPreemption(g)
	b.setPreemptedFor(g)
	b.setRestarts(g)
	b.observeAdmission(g)
	b.setMinimum(g)
	b.setWaitingSince(g)
}

// setExpectedEnd sets when a running gang is expected to end: its expected runtime after its minimum was running.
func setExpectedEnd(g *snapshot.Gang) {
	if g.ExpectedRuntime == 0 || g.End != nil { // The pods that finished work leaves behind do not end by themselves.
		return
	}
	var starts []time.Time
	for _, p := range g.Members {
		switch {
		case p.Node == "" || p.Terminating:
		case p.Started.IsZero():
			return // the API server has not recorded the binding yet
		default:
			starts = append(starts, p.Started)
		}
	}
	if len(starts) == 0 {
		return
	}
	slices.SortFunc(starts, time.Time.Compare)
	g.ExpectedEnd = starts[max(min(g.MinMember(), len(starts)), 1)-1].Add(g.ExpectedRuntime)
}

// minimum is how many pods of each group a gang needs.
type minimum []groupMinimum

type groupMinimum struct {
	group string
	pods  int
}

// of returns 0 for a group that was added later.
func (m minimum) of(group string) int {
	if k := slices.IndexFunc(m, func(g groupMinimum) bool { return g.group == group }); k >= 0 {
		return m[k].pods
	}
	return 0
}

// setMinimum keeps the minimum of a running gang from rising above the one that it was bound with, whatever its spec
// says now: otherwise a gang that scales up would fall below its minimum. It also sets since when the gang runs below
// it. A gang that was only partly bound, because the manager was stopped, is below its minimum like one that has lost
// pods.
func (b *builder) setMinimum(g *snapshot.Gang) {
	history, id := &b.cache.gangs, string(g.ID)
	bound, confirmed := map[string]int{}, true
	for _, p := range g.Members {
		if p.Node != "" && (!p.Terminating || p.EvictionRequested) { // one that was asked to leave still works
			bound[p.Group]++
			confirmed = confirmed && p.Object.Spec.NodeName != ""
		}
	}
	if len(bound) == 0 {
		history.forgetRun(id)
		return
	}
	before, known := history.minimums[id]
	if !known {
		before, known = b.cache.minimumWhenBound(g)
	}
	complete, now := true, make(minimum, len(g.Groups))
	for k := range g.Groups {
		grp := &g.Groups[k]
		if known {
			grp.Min = min(grp.Min, before.of(grp.Name))
		}
		now[k] = groupMinimum{grp.Name, grp.Min}
		complete = complete && bound[grp.Name] >= grp.Min
	}
	if !complete && !known {
		return // another scheduler bound it, with a minimum that is unknown
	}
	history.minimums[id] = now
	if complete {
		if confirmed { // otherwise each attempt to bind the missing pods would start the grace period again
			delete(history.belowMinimumSince, id)
			history.wasComplete[id] = true
		}
		return
	}
	if _, known := history.wasComplete[id]; !known {
		history.wasComplete[id] = hasLostPods(g)
	}
	history.belowMinimumSince[id] = b.belowMinimumSince(g, history.belowMinimumSince[id])
	g.BelowMinimumSince, g.WasComplete = history.belowMinimumSince[id], history.wasComplete[id]
}

// belowMinimumSince returns since when a gang is below its minimum, if that was known before: no earlier than its
// terminating pods are expected to be gone, because their controller may not replace them before.
func (b *builder) belowMinimumSince(g *snapshot.Gang, before time.Time) time.Time {
	since := b.snapshot.Now
	if !before.IsZero() && before.Before(since) {
		since = before
	}
	for _, p := range g.Members {
		if p.TerminatesBy.After(since) {
			since = p.TerminatesBy
		}
	}
	return since
}

// hasLostPods reports whether a gang that is first seen below its minimum has run with it before. Otherwise, its bind
// was not finished. All pods of the minimum exist when a gang is bound, so only elastic ones can have waited since.
func hasLostPods(g *snapshot.Gang) (lost bool) {
	var bound time.Time
	for _, p := range g.Members {
		if !p.Started.IsZero() && (bound.IsZero() || p.Started.Before(bound)) {
			bound = p.Started
		}
	}
	exist, waited := map[string]int{}, map[string]int{}
	for _, p := range g.Members {
		exist[p.Group]++
		switch {
		case p.Terminating, !bound.IsZero() && p.Created.After(bound):
			lost = true
		case p.Object.Spec.NodeName == "":
			waited[p.Group]++
		}
	}
	for _, grp := range g.Groups {
		if grp.Min > 0 && waited[grp.Name] > grp.Desired-grp.Min {
			return false
		}
		lost = lost || exist[grp.Name] < grp.Min
	}
	return lost
}

// minimumWhenBound reads the minimum of a gang from the annotations of its bound pods: of each group the lowest. Pods
// that another scheduler bound have none, and an invalid one is ignored.
func (c *Cache) minimumWhenBound(g *snapshot.Gang) (lowest minimum, known bool) {
	for _, p := range g.Members {
		if p.Object.Spec.NodeName == "" || p.Terminating {
			continue
		}
		text := v1alpha1.Annotation(p.Object.Annotations, v1alpha1.MinimumWhenBoundAnnotation)
		counts, err := ray.ParseCounts(text)
		if text == "" || err != nil {
			continue
		}
		for k, grp := range g.Groups {
			if !known {
				lowest = append(lowest, groupMinimum{grp.Name, counts[grp.Name]})
			}
			lowest[k].pods = min(lowest[k].pods, counts[grp.Name])
		}
		known = true
	}
	return lowest, known
}
