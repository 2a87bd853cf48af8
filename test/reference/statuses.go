package reference

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// factChecks has the check for each kind of number that a status can state.
var factChecks = map[plan.FactKind]func(statement){
	plan.FactScheduledPods:  checkScheduledPods,
	plan.FactEvictedPods:    checkEvictedPods,
	plan.FactVictims:        checkVictims,
	plan.FactPodRequest:     checkPodRequest,
	plan.FactGangRequest:    checkGangRequest,
	plan.FactPlace:          checkPlace,
	plan.FactBlockedNodes:   checkBlockedNodes,
	plan.FactNeededNodes:    checkNeededNodes,
	plan.FactUsableNodes:    checkUsableNodes,
	plan.FactPurchasePrice:  checkPurchasePrice,
	plan.FactRunningPods:    checkRunningPods,
	plan.FactMinimum:        checkMinimum,
	plan.FactUncreatedPods:  checkUncreatedPods,
	plan.FactFittingPods:    checkFittingPods,
	plan.FactLimit:          checkLimit,
	plan.FactQuota:          checkQuota,
	plan.FactUseOfLimit:     checkUseOfLimit,
	plan.FactUseOfQuota:     checkUseOfQuota,
	plan.FactPurchasedGPUs:  checkPurchasedGPUs,
	plan.FactNodesOfCluster: checkNodesOfCluster,
	plan.FactCostOfCluster:  checkCostOfCluster,
	plan.FactMostGPUs:       checkMostGPUs,
	plan.FactNodesOfGroup:   checkNodesOfGroup,
	plan.FactNodesOfUser:    checkNodesOfUser,
	plan.FactGPUsOfGroup:    checkGPUsOfGroup,
	plan.FactBoughtNodes:    checkBoughtNodes,
	plan.FactSizeOfNode:     checkSizeOfNode,
	plan.FactFreeOnNode:     checkFreeOnNode,
	plan.FactUseOfGang:      checkUseOfGang,
	plan.FactLeftOnNode:     checkFreeOnNode,
}

// seenFacts has the kinds of facts that have been checked in any world of this process.
var seenFacts sync.Map

// UnseenFacts returns the kinds of facts that no status has stated so far. If a sentence loses its fact, the check of its numbers would
// otherwise stop without notice.
func UnseenFacts() (kinds []plan.FactKind) {
	for kind := range factChecks {
		if _, wasSeen := seenFacts.Load(kind); !wasSeen {
			kinds = append(kinds, kind)
		}
	}
	slices.Sort(kinds)
	return kinds
}

// statement is a fact in the status of a gang.
type statement struct {
	*decision
	plan.Fact

	gang   *gang
	status *plan.Status
}

// CheckStatuses compares the numbers in the statuses of a plan with the world. It must be called before the plan is
// applied.
func (j *Judge) CheckStatuses(p *plan.Plan) error {
	c, err := j.read()
	if err != nil {
		return err
	}
	d := newDecision(c, p)
	for _, g := range c.gangs {
		status := g.statusIn(p)
		if status == nil {
			continue
		}
		for _, f := range status.Facts() {
			check := factChecks[f.Kind]
			if check == nil {
				return fmt.Errorf("the reference cannot check %s: add it to factChecks", f.Kind)
			}
			seenFacts.Store(f.Kind, true)
			check(statement{d, f, g, status})
		}
	}
	return nil
}

func factsOf(status *plan.Status, kind plan.FactKind) []plan.Fact {
	return slices.DeleteFunc(status.Facts(), func(f plan.Fact) bool { return f.Kind != kind })
}

func (a amount) of(d snapshot.Dimension) int64 {
	return d.Of(snapshot.Resources{MilliCPU: a.cpu, Memory: a.memory, MilliGPU: a.gpu})
}

// isOneOf reports a violation unless a stated number equals one of the right ones.
func isOneOf[N int | int32 | int64](s statement, stated int64, right ...N) {
	if !slices.ContainsFunc(right, func(n N) bool { return int64(n) == stated }) {
		s.isWrong("%d should be %s", stated, strings.ReplaceAll(strings.Trim(fmt.Sprint(right), "[]"), " ", " or "))
	}
}

// isBetween reports a violation unless a stated number is within a range. Ranges are needed for numbers that depend on the order in which
// gangs were considered, or on capacity that is held for other gangs. In a world at rest, most ranges shrink to a single number.
func isBetween[N int | int64](s statement, stated int64, least, most N) {
	if stated < int64(least) || stated > int64(most) {
		s.isWrong("%d should be between %d and %d", stated, least, most)
	}
}

func (s statement) isWrong(format string, args ...any) {
	s.violated(TrueStatus, "a status is wrong about "+string(s.Kind), "%s: %s: %s", s.gang, fmt.Sprintf(format, args...), s.status.Sentence())
}
