package rules

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// IsPatient reports whether an item waits for the end of a shortage, because it would keep an expensive node for good.
func (ru *Rules) IsPatient(item *queue.Item) bool {
	g := item.Gang
	if !ru.Market.HasShortage() {
		return false
	}
	stillRuns := len(g.Running) > 0 || g.RestartOf != nil
	hasLostPods := (stillRuns && item.Unit == nil) || ((stillRuns || g.IsReplica()) && len(ru.Snapshot.Losses[g.ReplacedBy()].Pods) > 0)
	isUnderWay := ru.Replacements[g] || !g.VictimsEvictedAt.IsZero() || (item.Unit == nil && ru.Purchases[g.ID] != nil)
	if hasLostPods || isUnderWay || ru.HasLostLastReplica(item) {
		return false
	}
	return !ru.mayMoveLater(item) && !ru.NewPurchase(g).IsRanked()
}

// waitsByChoice reports whether an item lacks nodes only because it is patient.
func (ru *Rules) waitsByChoice(item *queue.Item) bool {
	return ru.IsPatient(item) && ru.NewPurchase(item.Gang).HasOverpricedOffer(item.Pods)
}

// mayMoveLater predicts whether a renewal could move an item's pods to cheaper nodes.
func (ru *Rules) mayMoveLater(item *queue.Item) bool {
	g, p := item.Gang, item.Pods[0]
	allowsMoves := func(in *snapshot.NodeGroup) bool {
		suits := in.Template != nil && ru.Nodes.Suits(p, in.Template)
		return suits && (in.Disruption == nil || in.Disruption.ExpensiveJob > 0)
	}
	switch {
	case !slices.ContainsFunc(ru.Snapshot.NodeGroups, allowsMoves):
		return false
	case ru.Snapshot.Scheduling.KeepsOutdatedNodes || p.IsPinned || g.Ray.Program.Serve.IgnoresDrains:
		return false
	case g.StaysUp && g.Kind == "RayCluster":
		return slices.ContainsFunc(slices.Concat(item.Pods, g.Members), func(o *snapshot.Pod) bool { return o != p && o.Group == p.Group })
	case g.StaysUp:
		return slices.ContainsFunc(ru.Ordered, func(o *gang.Info) bool {
			return o != g && decision.ServiceOf(o) == decision.ServiceOf(g) && o.Revision() == g.Revision()
		})
	case g.NonPreemptible || g.FailsIfStopped():
		return false
	}
	isReplaceable := item.Unit != nil && g.GoesOnWithoutElasticPodsOf(g.Group(p.Group)) && !g.MayFailWithoutWorker()
	return isReplaceable || ru.ResumesAfterMove(g, p)
}
