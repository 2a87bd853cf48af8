package scheduler

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// standing implements limits.Standing.
type standing struct {
	*accounts
	// workloads has the gangs below each owner. It is nil until it is needed.
	workloads map[ownerInQueue][]*gang.Info
}

type ownerInQueue struct{ owner, queue string }

func (s *standing) IsWithinGPUQuota(g *gang.Info, milliGPU int64) bool {
	q := s.queues.ByName[g.Queue]
	return q != nil && q.Allocated.MilliGPU+milliGPU <= q.Quota.Of(snapshot.GPU)
}

func (s *standing) IsEvicted(p *snapshot.Pod) bool { return s.victims.IsEvicted(p) }

// IsEvictedFor relies on the victims of a search being recorded only when it has ended.
func (s *standing) IsEvictedFor(p *snapshot.Pod, id snapshot.GangID) bool {
	return s.IsEvicted(p) && !slices.ContainsFunc(s.evictions, func(e facts.Eviction) bool {
		return e.Gang.ID == p.Gang && cmp.Or(e.Beneficiary, e.Gang).ID != id && slices.Contains(e.Pods, p)
	})
}

func (s *standing) ContinuesWork(g *gang.Info, p *snapshot.Pod) bool {
	if slices.Contains(g.Missing, p) {
		return s.continuesWork(g, nil)
	}
	k := slices.IndexFunc(g.Elastic, func(u gang.Unit) bool { return slices.Contains(u.Pods, p) })
	return k >= 0 && s.continuesWork(g, &g.Elastic[k])
}

func (s *standing) Vacancy(g *gang.Info) snapshot.Vacancy {
	if v := s.snapshot.Vacancies[g.ReplacedBy()]; v.Admission.Queue == g.Queue && !s.isTaken(g.ReplacedBy()) {
		return v
	}
	return snapshot.Vacancy{}
}

func (s *standing) Relatives(g *gang.Info) []*gang.Info {
	keyOf := func(g *gang.Info) ownerInQueue { return ownerInQueue{cmp.Or(g.RootOwner.UID, g.ReplacedBy()), g.Queue} }
	if s.workloads == nil {
		s.workloads = map[ownerInQueue][]*gang.Info{}
		for _, other := range s.ordered {
			s.workloads[keyOf(other)] = append(s.workloads[keyOf(other)], other)
		}
	}
	return s.workloads[keyOf(g)]
}
