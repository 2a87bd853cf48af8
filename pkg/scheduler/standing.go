package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// standing implements scaling.Standing.
type standing struct{ *Scheduler }

func (s standing) IsWithinGPUQuota(g *gang.Info, milliGPU int64) bool {
	q := s.queues.ByName[g.Queue]
	return q != nil && q.Allocated.MilliGPU+milliGPU <= q.Quota.Of(snapshot.GPU)
}

func (s standing) IsEvicted(p *snapshot.Pod) bool { return s.victims.IsEvicted(p) }
