package memory

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Vacancy is a snapshot.Vacancy with its end.
type Vacancy struct {
	snapshot.Vacancy `json:"vacancy"`
	// Until is when it is forgotten, unless the workload awaits its restart or has pending or terminating pods at that time.
	Until      time.Time  `json:"until"`
	Successors successors `json:"successors,omitzero"`
	// assumed counts the successors whose binds are not confirmed yet.
	assumed int `unsaved:"a new leader sees only confirmed binds"`
}

// replicaRetention is short, because a replica that was deleted may also mean that its service has shrunk.
const replicaRetention = 2 * time.Minute

// vacancies is keyed by snapshot.Gang.ReplacedBy. Unlike nodeLosses, it also covers pods that have failed or were deleted.
type vacancies map[string]Vacancy

// AddVacancies records what has happened since the previous snapshot, which may be nil.
func (m *Memory) AddVacancies(s, previous *snapshot.Snapshot) {
	all := m.Vacancies
	if previous != nil {
		all.expire(previous, s.Now) // A pod that is new in this snapshot must not renew a vacancy that has ended.
		all.observe(s, previous)
		m.keepInheritedQueues(s, previous)
	} else {
		for workload, pods := range unseenSuccessors(s, func(workload string) successors { return all[workload].Successors }) {
			all.fill(workload, pods)
		}
	}
	for workload, v := range all {
		if v.assumed >= v.Pods {
			continue
		}
		if s.Vacancies == nil {
			s.Vacancies = make(map[string]snapshot.Vacancy, len(all))
		}
		s.Vacancies[workload] = v.Without(v.assumed)
	}
	inheritQueues(s)
}

func (all vacancies) observe(s, previous *snapshot.Snapshot) {
	var changed []*snapshot.Gang
	tariff := billing.NewTariff(previous)
	open := func(g *snapshot.Gang) {
		next := s.Gang(g.ID)
		if isWorkloadDeleted(g, next) {
			delete(all, g.ReplacedBy())
			return
		}
		all.assume(g, -1)
		restarts := restartsAfterLoss(g, next, s)
		for _, p := range confirmedOnlyIn(g, next) {
			v, isKnown := all[g.ReplacedBy()]
			retention, n := retentionOf(g, next, restarts || isGoing(s.Node(p.Node))), previous.Node(p.Node)
			isHelper := p.Request.MilliGPU == 0 && slices.ContainsFunc(g.Members, func(o *snapshot.Pod) bool { return o.Request.MilliGPU > 0 }) // A head would lower the mean cost of the lost workers.
			if isHelper || retention == 0 || n == nil || (!isKnown && len(all) >= maxNodeLosses) {
				continue
			}
			if group := previous.NodeGroup(n.Group); group != nil && !group.IsReserved(n.InstanceID) {
				v.Hourly += tariff.HourlyCharge(p)
			}
			v.Pods, v.NodeGroup, v.Until = v.Pods+1, n.Group, s.Now.Add(retention)
			v.MilliGPU, v.LostAt, v.Successors = v.MilliGPU+p.Request.MilliGPU, s.Now, successors{Since: s.Now}
			if !v.AwaitedMove {
				v.Admission, v.AwaitedMove = admissionIn(previous, g)
			}
			all[g.ReplacedBy()] = v
		}
	}
	snapshot.Diff(previous.Gangs, s.Gangs, func(g *snapshot.Gang) snapshot.GangID { return g.ID },
		open, func(g *snapshot.Gang) { changed = append(changed, g) })
	for _, g := range changed {
		if _, isKnown := all[g.ReplacedBy()]; isKnown {
			all.assume(g, 1)
			all.fill(g.ReplacedBy(), len(confirmedOnlyIn(g, previous.Gang(g.ID))))
		}
	}
}

// assume adds the assumed pods of a gang to its workload, or subtracts them if sign is -1.
func (all vacancies) assume(g *snapshot.Gang, sign int) {
	if v, isKnown := all[g.ReplacedBy()]; isKnown {
		v.assumed = max(0, v.assumed+sign*assumedPods(g))
		all[g.ReplacedBy()] = v
	}
}

func (all vacancies) fill(workload string, pods int) {
	v := all[workload]
	v.Vacancy = v.Without(pods)
	v.Successors.Seen += pods
	if all[workload] = v; v.Pods <= 0 {
		delete(all, workload)
	}
}

// isWorkloadDeleted reports whether the object that would replace the pods of a gang is known to be deleted. next is the gang afterwards,
// or nil. Only a Ray workload keeps its gang while it has no pods, so the absence of any other gang proves nothing.
func isWorkloadDeleted(g, next *snapshot.Gang) bool {
	if next == nil {
		return g.Kind == "RayCluster" || g.Kind == "RayJob"
	}
	return next.Deleted && next.ReplacedBy() == next.UID
}

// restartsAfterLoss reports whether a gang stops as a whole because it loses some of its pods. next is the gang afterwards, or nil.
func restartsAfterLoss(g, next *snapshot.Gang, s *snapshot.Snapshot) bool {
	if next == nil || next.End != nil {
		return false
	}
	isRetried := !next.Suspended && !next.HasRunningPods()
	losesNode := func(p *snapshot.Pod) bool { return p.Node != "" && isGoing(s.Node(p.Node)) }
	failsAfterLoss := isRetried && g.WasComplete
	return failsAfterLoss || ((next.AwaitsRestart() || isRetried) && slices.ContainsFunc(g.Members, losesNode))
}

// retentionOf returns how long a successor is awaited for a pod that has left a node, or 0 if none is. next is the gang afterwards, or nil.
func retentionOf(g, next *snapshot.Gang, isLost bool) time.Duration {
	switch {
	case g.IsSinglePod() && g.Controller == "":
		return 0
	case next != nil && (next.PreemptedFor != "" || next.LostPods != g.LostPods): // The preemptor has taken its place.
		return 0
	case isLost, next != nil && !next.BelowMinimumSince.IsZero():
		return nodeLossRetention
	case g.IsReplica() && g.Kind == "Pod":
		return replicaRetention
	}
	return 0
}

func (all vacancies) expire(s *snapshot.Snapshot, now time.Time) {
	for workload, v := range all {
		isOpen := func(g *snapshot.Gang) bool {
			isInTransit := func(p *snapshot.Pod) bool { return p.Node == "" || p.Terminating }
			return g.ReplacedBy() == workload && (g.AwaitsRestart() || slices.ContainsFunc(g.Members, isInTransit))
		}
		switch {
		case now.Before(v.Until):
		case slices.ContainsFunc(s.Gangs, isOpen):
			v.Until = now.Add(replicaRetention)
			all[workload] = v
		default:
			delete(all, workload)
		}
	}
}
