package explain

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// addRollout tells a new replica of a rolling update that the other replicas of its own workload leave it no room within
// a limit. An update with a surge stops an old replica only after a new one has started, so it may wait for ever.
func (x *Explainer) addRollout(g *gang.Info, l *queue.Exceeded, s *plan.Status) {
	kind := g.RootOwner.Kind
	if l == nil || (kind != "Deployment" && kind != "LeaderWorkerSet") {
		return
	}
	own, replacesOthers := l.Requested, false
	for other := range x.Queues.ByName[g.Queue].Gangs {
		if used := l.Of(other.Running); used > 0 && other.RootOwner.UID == g.RootOwner.UID {
			own += used
			replacesOthers = replacesOthers || (!other.Created.After(g.Created) && other.Revision() != g.Revision())
		}
	}
	if !replacesOthers || own <= l.Allowed {
		return
	}
	s.ETA, s.Obstacle.WaitsForItself = time.Time{}, true
	s.NextAction = message.Plain("The rolling update waits for itself, unless it may stop an old replica first")
	s.Advice = message.Format("If the %s has a surge, set maxSurge: 0 and maxUnavailable: 1. Otherwise make it smaller, "+
		"or ask an administrator to raise %s", kind, queueSetting(l))
}
