package memory

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/health"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
	"github.com/capmgr/capmgr/pkg/workload/containers"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// Health is what is remembered about the containers of a gang. A gang that starts quickly and then runs needs no record.
type Health struct {
	// NeverWorked is set once the cluster no longer shows that by itself. See provesNoWorkUntil.
	NeverWorked bool `json:"neverWorked,omitempty"`
	// Error is the error that the status names.
	Error snapshot.PodError `json:"error,omitzero"`
	// FailingSince is when the minimum began to fail, and Version is the version of the workload that fails.
	FailingSince time.Time `json:"failingSince,omitzero"`
	Version      Version   `json:"version,omitzero"`
	// CalmSince is when the errors ceased. If they come back soon, it is still the same failure.
	CalmSince time.Time `json:"calmSince,omitzero"`
	// AwaitsPeers is true while some pods crash and others are still starting, and PeersStartedAt is when that first ended.
	AwaitsPeers    bool      `json:"awaitsPeers,omitempty"`
	PeersStartedAt time.Time `json:"peersStartedAt,omitzero"`
	// UnreadySince is when the first of a series of pods started that all left without having become ready. The last left at UnreadyLeftAt.
	UnreadySince  time.Time `json:"unreadySince,omitzero"`
	UnreadyLeftAt time.Time `json:"unreadyLeftAt,omitzero"`
}

func (h *Health) rank() int { return slices.Index([]bool{!h.FailingSince.IsZero(), true}, true) }

// Checkup is a newly converted gang, with what is needed to judge its health.
type Checkup struct {
	// Before is the gang in the last snapshot, or nil.
	Gang, Before *snapshot.Gang
	Now          time.Time
	// IsBefore compares the time with a deadline, and has the gang converted again when that deadline passes.
	IsBefore func(time.Time) bool
	// Created is when the object that creates the gang's pods was created.
	Created time.Time
	// HasWorked is true if another replica or the operator shows that the workload works, or if it may have worked unseen.
	HasWorked bool
	// Timeout is scheduling.failedStartTimeout.
	Timeout time.Duration

	ErrorOf   func(*snapshot.Pod) containers.Error
	VersionOf func(*snapshot.Gang) Version
	// UnreadySince returns zero unless a pod has its node and should be ready, but is not.
	UnreadySince func(*snapshot.Gang, *snapshot.Pod) time.Time
	// ComesBack reports whether a pod is replaced after it was evicted because its gang cannot start.
	ComesBack func(*snapshot.Pod) bool

	exits exits
}

// CheckHealth sets the GangHealth of a gang, and marks its failing pods.
func (m *Memory) CheckHealth(c *Checkup) {
	g := c.Gang
	var h Health
	if known := m.Health[g.ID]; known != nil {
		h = *known
	}
	if g.End != nil || g.Deleted {
		delete(m.Health, g.ID)
		return
	}
	before := h
	m.updateExits(c)
	found := c.examine(&h)
	switch {
	case found.failsMinimum:
		g.Health = snapshot.Failing
	case !g.HasRunningPods():
	case ReadySince(g).IsZero():
		g.Health = snapshot.Starting
	default:
		g.Health = snapshot.Running
	}
	m.setNeverWorked(c, &h)
	m.setFailedStarts(c)
	h.setFailure(c, &found)
	h.followUnreadyPods(c)
	if g.CannotStart() {
		m.setStop(c, &h, &found)
	}
	if h == (Health{}) {
		delete(m.Health, g.ID)
	} else if h != before {
		m.Health[g.ID] = new(h)
	}
	// A crash must not lose that a workload has worked.
	m.isUrgent = m.isUrgent || before.NeverWorked && !h.NeverWorked || !before.FailingSince.Equal(h.FailingSince)
}

func isOnNode(p *snapshot.Pod) bool { return p.Node != "" && !p.Terminating }

// neededIn returns how many pods of a subgroup must be ready for the gang to work. A RayJob needs more than its minimum: KubeRay first waits
// for every worker group, even if its minimum is 0, and then runs the submitter.
func neededIn(g *snapshot.Gang, grp *snapshot.Subgroup) int {
	if grp.Min > 0 || !g.AwaitsSubmission {
		return grp.Min
	}
	isAwaited := grp.Name == ray.SubmitterGroup || g.Ray.NeedsAllPodsToStart
	if isAwaited && slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Group == grp.Name && !p.Terminating }) {
		return 1
	}
	return 0
}

// findings sums up the errors of a gang. If its minimum fails, only the errors of the affected groups count.
type findings struct {
	failsMinimum bool
	// named is the error that the status should name.
	named snapshot.PodError
	// lastAt is the latest time at which an error was seen, and endsAt the earliest at which one counts as overcome.
	lastAt, endsAt time.Time
}

func (c *Checkup) examine(h *Health) (found findings) {
	for k := range c.Gang.Groups {
		grp := &c.Gang.Groups[k]
		errs, sound := c.errorsIn(grp.Name)
		fails := len(errs) > 0 && sound < neededIn(c.Gang, grp)
		if fails && !found.failsMinimum {
			found = findings{failsMinimum: true}
		}
		for _, e := range errs {
			if c.IsBefore(e.Until); fails == found.failsMinimum {
				found.add(e, h.Error, c.Now)
			}
		}
	}
	return found
}

// errorsIn returns the errors in a subgroup, and how many of its bound pods have none.
func (c *Checkup) errorsIn(group string) (errs []containers.Error, sound int) {
	for _, p := range c.Gang.Members {
		if p.Group != group || !isOnNode(p) {
			continue
		}
		if e := c.ErrorOf(p); e.HoldsAt(c.Now) {
			p.Failing, errs = true, append(errs, e)
		} else if !c.exits.suspects(p, c.Now) {
			sound++
		}
	}
	if c.exits.isLoop(group, c.Now) {
		errs = append(errs, c.exits.Last)
	}
	return errs, sound
}

// add takes one error into account. The error that is already named stays so for as long as its pod has one of that kind, because each
// change of a status is a write. Only the first failed pull gives way to the reason that users know.
func (f *findings) add(e containers.Error, named snapshot.PodError, now time.Time) {
	isSame := e.Kind == named.Kind && (e.Pod == named.Pod || e.Kind == snapshot.Exited)
	switch {
	case isSame && e.Reason == containers.ImagePullBackOff:
		f.named = named
		f.named.Reason = e.Reason
	case isSame && (e.Kind != snapshot.SetupError || e.Reason != "CreateContainerConfigError"): // That one names what is still missing.
		f.named = named
	case isSame, f.named.Kind == "":
		f.named = e.PodError
	}
	if at := cmp.Or(e.At, now); at.After(f.lastAt) {
		f.lastAt = at
	}
	f.endsAt = times.Earliest(f.endsAt, e.Until)
}

// setFailure tells a gang about its failing pods, and keeps track of how long its minimum has failed.
func (h *Health) setFailure(c *Checkup, found *findings) {
	g := c.Gang
	if !found.failsMinimum && !h.FailingSince.IsZero() {
		h.CalmSince = cmp.Or(h.CalmSince, c.Now)
	}
	if !h.CalmSince.IsZero() && (g.Health == "" || !c.IsBefore(h.CalmSince.Add(containers.WorksAfter))) {
		h.FailingSince, h.Version, h.CalmSince = time.Time{}, Version{}, time.Time{}
		h.AwaitsPeers, h.PeersStartedAt = false, time.Time{}
	}
	if h.Error = found.named; h.Error.Kind == "" {
		return
	}
	g.Failure = &snapshot.Failure{PodError: h.Error, ChangesAt: found.endsAt}
	if found.failsMinimum {
		h.FailingSince, h.CalmSince = cmp.Or(h.FailingSince, c.exits.LoopSince, c.Now), time.Time{}
		g.Failure.Since = h.FailingSince
	}
}

// recordTransits keeps track of how long each gang has been in states that should pass within minutes.
func (m *Memory) recordTransits(p *plan.Plan, decided func(snapshot.GangID) *snapshot.Gang) {
	inTransit := map[snapshot.GangID]time.Time{}
	for _, status := range p.Statuses {
		if health.MayLast(status.Reason) && !status.Obstacle.NeedsUnusableNode { // This saves looking up nearly all gangs.
			continue
		}
		if g := decided(status.Gang.GangID()); g != nil && health.IsInTransit(g, status, p.Now) {
			inTransit[g.ID] = cmp.Or(m.InTransit[g.ID], p.Now)
		}
	}
	m.InTransit = inTransit
	m.Shortfalls = health.ShortfallsAfter(m.Shortfalls, p)
}
