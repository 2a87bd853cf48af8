package memory

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// Nothing on a pending pod tells whether it replaces a lost one or is additional work, so losses have to be remembered.

const (
	// lossRetention is longer than a controller takes to create a successor.
	lossRetention = 30 * time.Minute
	// replicaRetention is short, because a deleted replica may also mean that its service has shrunk.
	replicaRetention = 2 * time.Minute
	// maxLosses limits the size of the saved state.
	maxLosses = 1000
)

// Loss is the record of a snapshot.Loss. It can outlast its pods, because it decides whether a retry keeps its place.
type Loss struct {
	snapshot.Loss `json:"loss"`
	// Until is when the pods are forgotten, unless the workload is waiting for pods at that time.
	Until      time.Time  `json:"until"`
	Successors successors `json:"successors,omitzero"`
	// DisturbedAt is when the workload last lost a pod through no fault of its own, and FailedAt is when its program last failed.
	DisturbedAt time.Time `json:"disturbedAt,omitzero"`
	FailedAt    time.Time `json:"failedAt,omitzero"`
}

// Intent is what the owner of some pods is known to do about the ones that it loses.
type Intent int

// These are the values of Intent.
const (
	UnknownOwner Intent = iota
	MayReplace          // The owner exists, but may have asked for fewer pods.
	WillReplace         // The owner has fewer pods than it wants, and may be backing off.
	Suspends            // The owner is a suspended Job, by itself or as a part of a larger workload.
	HasEnded            // The owner is deleted or has finished.
)

// AddLosses records what has happened since the previous snapshot, which may be nil. intentOf takes the UID of an owner.
func (m *Memory) AddLosses(s, previous *snapshot.Snapshot, intentOf func(uid string) Intent) {
	if previous == nil {
		m.takeOverLosses(s, intentOf)
	} else {
		m.expireLosses(previous, s.Now) // A pod that is new in this snapshot must not renew a loss that has ended.
		m.observeLosses(s, previous, intentOf)
		m.keepInheritedQueues(s, previous)
	}
	m.endings = nil
	maps.DeleteFunc(m.Losses, func(workload string, _ *Loss) bool {
		owner := intentOf(workload)
		return owner == Suspends || owner == HasEnded
	})
	gangs := m.gangsWithLosses(s, func(l *Loss) bool { return len(l.Pods) > 0 })
	for workload, l := range m.Losses {
		l.awaitHungNodes(s)
		l.Successors.Seen = len(l.Successors.among(gangs[workload]))
		if open := l.After(assumedPods(gangs[workload])); len(open.Pods) > 0 {
			if s.Losses == nil {
				s.Losses = map[string]snapshot.Loss{}
			}
			open.ExpectedUntil = l.expectedUntil(intentOf(workload))
			s.Losses[workload] = open
		}
	}
	inheritQueues(s)
}

// HoldsNode reports whether the replacements of lost pods may still return to the node on which those ran. It is asked before AddLosses has
// seen the snapshot, so it looks for the replacements that have just started.
func (m *Memory) HoldsNode(s *snapshot.Snapshot, node string) bool {
	ranThere := func(p snapshot.LostPod) bool { return p.Node == node && p.KeepsPlace && !p.WithNode }
	for workload, l := range m.Losses {
		if !slices.ContainsFunc(l.Pods, ranThere) || !s.Now.Before(l.HeldUntil()) {
			continue
		}
		var started []*snapshot.Pod
		for _, g := range s.Gangs {
			if g.ReplacedBy() == workload {
				started = append(started, runningOnlyIn(g, nil)...)
			}
		}
		isOlder := func(p *snapshot.Pod) bool { return p.Created.Before(l.LostAt.Truncate(time.Second)) }
		if _, open := l.Split(slices.DeleteFunc(started, isOlder)); len(open.Pods) > 0 {
			return true
		}
	}
	return false
}

// awaitHungNodes postpones the end of the pods that are stuck on nodes which are not ready. A program often fails before its node is known
// to hang.
func (l *Loss) awaitHungNodes(s *snapshot.Snapshot) {
	isLate := func(p snapshot.LostPod) bool { return stuckUntil(s, p.Node, p.UID).After(p.GoneAt) }
	if slices.ContainsFunc(l.Pods, isLate) {
		l.editPods(func(p *snapshot.LostPod) { p.GoneAt = times.Latest(p.GoneAt, stuckUntil(s, p.Node, p.UID)) })
	}
}

func (l *Loss) expectedUntil(owner Intent) time.Time {
	switch {
	case owner == WillReplace:
		return l.GoneAt().Add(snapshot.PodReplacementTimeout)
	case owner == MayReplace && l.Owner.Kind != "Deployment": // Only a Deployment replaces a pod that is still terminating.
		return l.GoneAt().Add(snapshot.PodCreationTimeout)
	}
	return l.LostAt.Add(snapshot.PodCreationTimeout)
}

// gangsWithLosses returns the gangs of each workload whose loss is selected. Usually none is, and the gangs need not be read.
func (m *Memory) gangsWithLosses(s *snapshot.Snapshot, selects func(*Loss) bool) map[string][]*snapshot.Gang {
	gangs := map[string][]*snapshot.Gang{}
	for workload, l := range m.Losses {
		if selects(l) {
			gangs[workload] = nil
		}
	}
	if len(gangs) == 0 {
		return nil
	}
	for _, g := range s.Gangs {
		if others, isSelected := gangs[g.ReplacedBy()]; isSelected {
			gangs[g.ReplacedBy()] = append(others, g)
		}
	}
	return gangs
}

func (m *Memory) observeLosses(s, previous *snapshot.Snapshot, intentOf func(string) Intent) {
	var changed []*snapshot.Gang
	tariff := billing.NewTariff(previous)
	observe := func(g *snapshot.Gang) {
		c := gangChange{Memory: m, previous: previous, current: s, before: g, after: s.Gang(g.ID), tariff: tariff, intentOf: intentOf}
		c.record()
	}
	snapshot.Diff(previous.Gangs, s.Gangs, func(g *snapshot.Gang) snapshot.GangID { return g.ID },
		observe, func(g *snapshot.Gang) { changed = append(changed, g) })
	for _, g := range changed {
		if l := m.Losses[g.ReplacedBy()]; l != nil {
			l.fill(confirmedOnlyIn(g, previous.Gang(g.ID)))
			l.endPlaceIfWhole(g)
		}
	}
}

// endPlaceIfWhole makes sure that the next loss of a workload that has its minimum again gets a place of its own.
func (l *Loss) endPlaceIfWhole(g *snapshot.Gang) {
	isConfirmed := g.HasRunningPods() && len(assumedPods([]*snapshot.Gang{g})) == 0
	if len(l.Pods) > 0 && g.ReplacedBy() == g.UID && isConfirmed && gang.New(g).HasMinimum {
		l.editPods(func(p *snapshot.LostPod) { p.KeepsPlace = false })
	}
}

func (l *Loss) fill(started []*snapshot.Pod) {
	if len(l.Pods) > 0 {
		l.Loss = l.After(started)
	}
}

// editPods changes a copy of the pods, because snapshots and checkpoints share the list. The record may be nil.
func (l *Loss) editPods(edit func(*snapshot.LostPod)) {
	if l == nil {
		return
	}
	l.Pods = slices.Clone(l.Pods)
	for k := range l.Pods {
		edit(&l.Pods[k])
	}
}

func (m *Memory) expireLosses(s *snapshot.Snapshot, now time.Time) {
	isDue := func(l *Loss) bool { return len(l.Pods) > 0 && !now.Before(l.Until) }
	for workload, gangs := range m.gangsWithLosses(s, isDue) {
		if l := m.Losses[workload]; slices.ContainsFunc(gangs, awaitsPods) {
			l.Until = now.Add(replicaRetention)
		} else {
			l.Pods = nil
		}
	}
	maps.DeleteFunc(m.Losses, func(_ string, l *Loss) bool { return len(l.Pods) == 0 && now.Sub(l.DisturbedAt) > containers.LongRun })
}

// awaitsPods reports whether a gang still wants pods that it does not have. Workers without capacity have no pending pod, because capmgr
// lowers the replicas of their group.
func awaitsPods(g *snapshot.Gang) bool {
	isInTransit := func(p *snapshot.Pod) bool { return !isRunning(p) }
	isLowered := func(grp snapshot.Subgroup) bool {
		return grp.Workers != nil && grp.Workers.Replicas < grp.Workers.DesiredReplicas
	}
	return g.Ray.SuspendedByCapmgr || !g.BelowMinimumSince.IsZero() ||
		slices.ContainsFunc(g.Members, isInTransit) || slices.ContainsFunc(g.Groups, isLowered)
}

// lossOf returns the record of a gang's workload, and creates it if necessary. Beyond maxLosses, a new record is not kept.
func (m *Memory) lossOf(g *snapshot.Gang) *Loss {
	l := cmp.Or(m.Losses[g.ReplacedBy()], &Loss{})
	if len(m.Losses) < maxLosses {
		m.Losses[g.ReplacedBy()] = l
	}
	return l
}

// addLostPods adds pods that a gang of a snapshot has lost to the record of its workload.
func (m *Memory) addLostPods(s *snapshot.Snapshot, g *snapshot.Gang, now time.Time, pods []snapshot.LostPod) *Loss {
	l := m.lossOf(g)
	// If a whole gang stops, the next leader could not tell on which nodes it ran.
	m.isUrgent = m.isUrgent || (len(pods) > 1 && len(pods) == len(g.Members))
	if len(l.Pods) == 0 || !l.AwaitedMove {
		l.Admission, l.AwaitedMove = admissionIn(s, g)
	}
	l.Pods, l.Owner, l.StartedAt = slices.Concat(l.Pods, pods), cmp.Or(g.RootOwner, g.Workload()), startOf(g)
	l.IsGuarded = isGuarded(g)
	l.LostAt, l.Until, l.Successors = now, now.Add(lossRetention), successorsOfLossAt(now)
	if g.IsReplica() && g.Kind == "Pod" && l.WithNodes() == 0 {
		l.Until = now.Add(replicaRetention)
	}
	return l
}

// startOf returns when the oldest pod of a gang started.
func startOf(g *snapshot.Gang) (start time.Time) {
	for _, p := range g.Members {
		start = times.Earliest(start, p.Started)
	}
	return start
}

// isGuarded reports whether a PodDisruptionBudget forbids evicting all pods of a gang.
func isGuarded(g *snapshot.Gang) bool {
	selected := map[string]int{}
	for _, p := range g.Members {
		selected[p.DisruptionBudget]++
		if p.EvictionBlocked || (p.DisruptionBudget != "" && selected[p.DisruptionBudget] > p.DisruptionsAllowed) {
			return true
		}
	}
	return false
}
