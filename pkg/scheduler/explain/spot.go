package explain

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// spotUse identifies the pods of a subgroup that have the same kind of node for the same reason.
type spotUse struct {
	group             string
	isElastic, isSpot bool
	isRunning         bool
}

// addSpotChoice says why a gang has Spot or on-demand nodes, if its queue may buy both.
func (x *Explainer) addSpotChoice(o *facts.Outcome, s *plan.Status) {
	if x.Market == nil || !slices.ContainsFunc(x.Snapshot.NodeGroups, (*snapshot.NodeGroup).IsSpot) {
		return
	}
	path := x.Queues.Path(o.Queue)
	purchase, policy := x.Market.NewPurchase(o.Info, path), x.Snapshot.SpotPolicyOf(path)
	var clauses []string
	var remedy string
	for use, pod := range x.spotUses(o) {
		if choice := purchase.SpotChoiceFor(pod, use.isElastic); choice.HasBoth {
			// The expected loss changes over time, and says nothing about the nodes that a gang got earlier.
			choice.RisksTooMuch = choice.RisksTooMuch && len(o.Running) == 0
			r := o.ResilienceOf(use.group, use.isElastic)
			clauses = append(clauses, spotClause(use.isSpot, use.isRunning && mayHaveSuitedSpot(o.Info, r), r, choice, policy))
			if !use.isSpot && !choice.IsListed && policy == snapshot.SpotAuto && (r == gang.Unrecoverable || r == gang.Standing) {
				remedy = remedyForSpot(o.Gang)
			}
		} else if purchase.SelectsKind(pod, use.isSpot) {
			clauses = append(clauses, nodesOfKind(use.isSpot)+" where its node selector or affinity allows no others")
		}
	}
	if len(clauses) > 0 {
		slices.Sort(clauses)
		remark(s, "It gets %s", joinClauses(slices.Compact(clauses)))
	}
	if remedy != "" {
		remark(s, "To let it have Spot nodes, %s", remedy)
	}
}

// OnDemandWait says why a gang waits although it could start on Spot nodes.
type OnDemandWait int

// These are the reasons.
const (
	WouldNotComeBack OnDemandWait = iota + 1 // An interruption would end its work for good.
	WouldStartOver                           // An interruption would destroy its progress. This wait ends after scaling.LongestShortage.
)

// NoteOnDemandWait records that a gang passes over the Spot nodes on which it could start.
func (x *Explainer) NoteOnDemandWait(g *gang.Info, why OnDemandWait) {
	if x.onDemandWaits == nil {
		x.onDemandWaits = map[snapshot.GangID]OnDemandWait{}
	}
	x.onDemandWaits[g.ID] = why
}

// addOnDemandWait says why a waiting gang does not take Spot nodes, and which setting would change that.
func (x *Explainer) addOnDemandWait(o *facts.Outcome, s *plan.Status) {
	remedy := "annotate it with capmgr.io/checkpoint-interval if it saves checkpoints"
	switch x.onDemandWaits[o.ID] {
	case WouldNotComeBack:
		caution(s, "It takes no Spot nodes, because nothing would restart its work")
		isUnsaved := func(grp snapshot.Subgroup) bool { return o.ResilienceOf(grp.Name, false) == gang.Unsaved }
		if remedy = remedyForSpot(o.Gang); remedy == "" || slices.ContainsFunc(o.Groups, isUnsaved) {
			remedy = selectSpot
		}
	case WouldStartOver:
		caution(s, "After an hour of waiting, it takes Spot nodes, on which an interruption would make it start over")
	default:
		return
	}
	advise(s, message.Format("To let it have Spot nodes now, %s", remedy))
}

const selectSpot = "select them with a node selector"

// remedyForSpot returns the setting that would let a gang have Spot nodes although nothing restarts its work now, or "" if there is none.
func remedyForSpot(g *snapshot.Gang) string {
	switch g.RestartObstacle {
	case snapshot.JobWouldFail:
		return "give its Job a podFailurePolicy that ignores DisruptionTarget, or a backoffLimit for all its pods"
	case snapshot.OperatorWouldFail:
		return "set the restartPolicy of its replicas to OnFailure"
	case snapshot.NoController, snapshot.UnknownController:
		return selectSpot
	}
	if g.MayRunAnyProgram() && !g.FailsIfStopped() {
		return "annotate it with capmgr.io/tolerates-worker-loss if its programs survive the loss of a worker"
	}
	return ""
}

// joinClauses joins sorted clauses, and names each kind of node only once.
func joinClauses(clauses []string) string {
	parts := slices.Clone(clauses)
	for k := 1; k < len(clauses); k++ {
		if kind, reason, found := strings.Cut(clauses[k], " nodes "); found && strings.HasPrefix(clauses[k-1], kind+" nodes ") {
			parts[k] = "also " + reason
		}
	}
	return strings.Join(parts, ", and ")
}

// spotUses returns one pod for each use of the node groups by a gang's running and placed pods.
func (x *Explainer) spotUses(o *facts.Outcome) map[spotUse]*snapshot.Pod {
	placed := slices.DeleteFunc(x.Nodes.PlacedSince(0, o.ID), func(c snapshot.PlannedChange) bool { return c.Pod.Node != "" })
	for _, p := range o.Running {
		placed = append(placed, snapshot.PlannedChange{Pod: p, Node: x.Snapshot.Node(p.Node)})
	}
	uses, counts := map[spotUse]*snapshot.Pod{}, map[string]int{}
	for _, isSpot := range []bool{false, true} { // The pods on on-demand nodes count as the minimum first.
		for _, c := range placed {
			grp := o.Group(c.Pod.Group)
			if c.Node == nil || grp == nil || x.Snapshot.IsSpot(c.Node) != isSpot {
				continue
			}
			counts[grp.Name]++
			if g := x.Snapshot.NodeGroup(c.Node.Group); g != nil && !g.OnlyReserved() {
				uses[spotUse{grp.Name, counts[grp.Name] > grp.Min, isSpot, c.Pod.Node != ""}] = c.Pod
			}
		}
	}
	return uses
}

// resilienceClauses complete the sentence "It gets" for pods that have the kind of node that suits them.
var resilienceClauses = map[gang.Resilience]string{
	gang.Replaceable:      "Spot nodes for its elastic workers because it can go on without them",
	gang.Checkpointed:     "Spot nodes because it saves checkpoints",
	gang.Short:            "Spot nodes because its runtime is short",
	gang.OftenInterrupted: "on-demand nodes because it has been interrupted repeatedly",
	gang.Unsaved:          "on-demand nodes because it has neither regular checkpoints nor a known short runtime",
	gang.Unrecoverable:    "on-demand nodes because nothing would restart its work after an interruption",
	gang.Standing:         "on-demand nodes because nothing would restart the programs of a standing RayCluster",
	gang.Supporting:       "on-demand nodes for its pods without GPUs because the others depend on them",
	gang.Serving:          "on-demand nodes because it is a service",
	gang.Head:             "an on-demand node for its head because a Ray cluster ends with its head",
}

func nodesOfKind(isSpot bool) string {
	if isSpot {
		return "Spot nodes"
	}
	return "on-demand nodes"
}

// mayHaveSuitedSpot reports whether pods that do not suit Spot nodes now may have done so when they started.
func mayHaveSuitedSpot(g *gang.Info, r gang.Resilience) bool {
	return g.NeedsEveryWorker() || r == gang.Standing || r == gang.Unrecoverable || r == gang.OftenInterrupted
}

func spotClause(isSpot, hasChanged bool, r gang.Resilience, choice scaling.SpotChoice, policy snapshot.SpotPolicy) string {
	nodes, isAuto := nodesOfKind(isSpot), policy == snapshot.SpotAuto
	switch {
	case isAuto && r == gang.Head && !isSpot:
		return resilienceClauses[r]
	case isAuto && r == gang.Head && !choice.ListsSpotFirst:
		return "a Spot node for its head because no other node was available"
	case choice.IsListed && choice.ListsSpotFirst == isSpot:
		return nodes + " because its queue lists them first"
	case choice.IsListed, policy == snapshot.SpotOnDemandFirst && isSpot:
		return nodes + " because they were free or the preferred ones were not available"
	case !isAuto:
		return nodes + " because the spotPolicy of its queue is " + string(policy)
	case r.SuitsSpot() == isSpot:
		return resilienceClauses[r]
	case isSpot && hasChanged:
		return "Spot nodes for the pods that already run on them, although on-demand nodes would suit it better"
	case isSpot:
		return "Spot nodes where no on-demand nodes were available within its limits, or its pods on them were removed"
	case choice.RisksTooMuch:
		return "on-demand nodes because interruptions would cost more than Spot nodes save"
	}
	return "on-demand nodes where Spot nodes were not available or would not have saved money"
}
