package choose

import (
	"slices"
	"unique"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// On-demand nodes are often out of reach for only a few minutes, because they are sold out or other work uses the budget. A job that took
// Spot nodes instead would keep them until it ends.

// awaitOnDemand takes back the Spot nodes that shunSpot has conceded, if an interruption would cost the item too much. It reports whether
// the item waits by choice, although it could start on them.
func (nf *NodeFilter) awaitOnDemand(item *queue.Item, roles map[string]spotRole) (couldUseSpot bool) {
	g := item.Gang
	mustWait := g.RefusesSpot() || (!g.Serves() && g.RestartObstacle != 0)
	conceded := slices.DeleteFunc(slices.Clone(item.Pods), func(p *snapshot.Pod) bool {
		r := roles[p.Group]
		hasGivenIn := r.HasBoth && !r.ListsSpotFirst && nf.Shunned[p] != r.fears() && r.fears() != noKind
		return !hasGivenIn || (!mustWait && r.resilience != gang.Unsaved)
	})
	if len(conceded) == 0 || (!mustWait && !nf.mayPutOffStart(item)) || (!g.RefusesSpot() && !nf.couldEverFitOnDemand(item)) {
		return false
	}
	switch fitsOnSpot := nf.fitsShunning(item); {
	case fitsOnSpot && mustWait:
		nf.Explainer.NoteOnDemandWait(g, explain.WouldNotComeBack)
	case fitsOnSpot:
		nf.Explainer.NoteOnDemandWait(g, explain.WouldStartOver)
	case !mustWait: // It lacks capacity of any kind, and must not miss the first that it can get.
		return false
	}
	for _, p := range conceded {
		nf.Shunned[p] = roles[p.Group].fears()
	}
	return !mustWait
}

// mayPutOffStart reports whether an item is a new job that has not yet waited for as long as a shortage is worth. A job that has lost
// pods would lose its place by waiting.
func (nf *NodeFilter) mayPutOffStart(item *queue.Item) bool {
	g := item.Gang
	hasStarted := len(g.Running) > 0 || g.RestartOf != nil || len(nf.Snapshot.Losses[g.ReplacedBy()].Pods) > 0
	isJob := !g.Serves() && !g.IsStandingCluster()
	return isJob && !hasStarted && nf.mayWait(item) && !nf.HasPassed(g.WaitingSince().Add(scaling.LongestShortage))
}

// podsOfQueue identifies the equal minimums of one queue.
type podsOfQueue struct {
	queue string
	pods  unique.Handle[gang.PodSet]
}

// couldEverFitOnDemand reports whether the limits would allow on-demand nodes for an item if all other work ended.
func (nf *NodeFilter) couldEverFitOnDemand(item *queue.Item) bool {
	g := item.Gang
	if item.Unit != nil {
		return scaling.CouldFitOnDemand(nf.Snapshot, nf.Nodes, g.Gang, item.Pods)
	}
	key := podsOfQueue{g.Queue, g.PodSet}
	if len(g.Running) > 0 || key.pods == (unique.Handle[gang.PodSet]{}) {
		return scaling.CouldFitOnDemand(nf.Snapshot, nf.Nodes, g.Gang, slices.Concat(item.Pods, g.Running))
	}
	if _, isKnown := nf.fitOnDemand[key]; !isKnown {
		nf.fitOnDemand[key] = scaling.CouldFitOnDemand(nf.Snapshot, nf.Nodes, g.Gang, item.Pods)
	}
	return nf.fitOnDemand[key]
}
