package choose

import (
	"maps"
	"slices"
	"sort"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A lost pod has a credit, with which its successor may return above a limit. The credit ends when other work uses the pod's room, or the
// queue would have both.

// endCredits ends the credits of the lost pods whose room a result has used. Its pods must count for their queue.
func (pr *Promises) endCredits(found *facts.Result) {
	if len(pr.KeptPlaces) == 0 {
		return
	}
	item, g := found.Item, found.Item.Gang
	isNewWork := pr.isNewWork(item)
	hasCredit := len(pr.Snapshot.Losses[g.ReplacedBy()].Untaken().Pods) > 0 && !pr.needsTakenRoom(item)
	hasOwnRoom := (g.RestartOf != nil || hasCredit) && !isNewWork
	// The nodes that were bought or vacated for an item have already counted against the scaling limits, but a further purchase has not.
	checksScaling := pr.Market != nil && !hasOwnRoom && (isNewWork || found.Purchase != nil)
	var earlier []snapshot.Loss
	isCrowdedOut := func(loss snapshot.Loss) bool {
		return (!hasOwnRoom && pr.Queues.CrowdsOut(g, item.Request, loss, earlier)) ||
			pr.Quotas.CrowdsOutOfModel(item, loss, earlier) ||
			(checksScaling && pr.Market.Limits.CrowdsOutOfQueue(g.Queue, found.Placed, loss, earlier))
	}
	for _, l := range pr.lost {
		if l.Workload != g.ReplacedBy() {
			earlier = append(earlier, pr.takeRoom(l, isCrowdedOut))
		}
	}
}

// needsTakenRoom reports whether other work has got some of the room to which an item would return.
func (pr *Promises) needsTakenRoom(item *queue.Item) bool {
	loss := pr.Snapshot.Losses[item.Gang.ReplacedBy()]
	return loss.IsPartlyTaken() && !item.Request.FitsIn(loss.Untaken().Request())
}

// unprotected returns the lost pods of a workload that have a credit, but do not count at the moment.
func (pr *Promises) unprotected(l *lostPods) snapshot.Loss {
	untaken := pr.Snapshot.Losses[l.Workload].Untaken().Only(func(p snapshot.LostPod) bool { return !pr.TakenLosses[l.Workload].Has(p.UID) })
	_, open := untaken.Split(l.successors)
	return open.Only(func(p snapshot.LostPod) bool { return !l.counts() || !slices.Contains(l.open.Pods, p) })
}

// takeRoom gives away the room of as few unprotected pods as necessary, and returns the others. The held pods are the last to lose theirs.
func (pr *Promises) takeRoom(l *lostPods, isCrowdedOut func(snapshot.Loss) bool) snapshot.Loss {
	open := pr.unprotected(l)
	if len(open.Pods) == 0 || !isCrowdedOut(open) {
		return open
	}
	pods := slices.Concat(
		open.Only(func(lost snapshot.LostPod) bool { return l.Held.Has(lost.UID) }).Pods,
		open.Only(func(lost snapshot.LostPod) bool { return !l.Held.Has(lost.UID) }).Pods,
	)
	first := func(n int) snapshot.Loss {
		open.Pods = pods[:n]
		return open
	}
	fitting := sort.Search(len(pods), func(last int) bool { return isCrowdedOut(first(last + 1)) })
	before := pr.TakenLosses
	pr.TakenLosses = map[string]snapshot.Loss{}
	maps.Copy(pr.TakenLosses, before)
	pr.TakenLosses[l.Workload] = snapshot.Loss{Pods: slices.Concat(before[l.Workload].Pods, pods[fitting:])}
	pr.Journal.Record(func() { pr.TakenLosses = before })
	return first(fitting)
}
