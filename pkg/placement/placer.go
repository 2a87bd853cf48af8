package placement

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// placer runs one search for the nodes of some pods. Its methods make a single greedy attempt, and the explorer repeats them with other
// choices. Once the fit check has returned an error, all of these methods fail.
type placer struct {
	*Model
	explorer explorer
	search   Search
	pods     []*snapshot.Pod
	gang     *snapshot.Gang // It is nil if the gang no longer exists.
	err      error

	// onOneModel has the result of modelConstraints.
	onOneModel []*snapshot.TopologyConstraint

	// isContested is set when there is evidence that the pods get in each other's way. Only then do further rounds of
	// attempts follow.
	isContested bool
	// assumed has the constraints that the current round derives from the affinities of the pods. Each pod is in one of them.
	assumed []demand
	// explains is true if the search has already failed, and is repeated to find out why.
	explains bool

	work     int64 // This is the value of Model.Evaluated after the first attempt of the round.
	supplied int   // This counts the options of suppliers that were taken.

	regionsAt map[choicePoint][]region // Attempts that have made the same choices so far have the same regions to choose from.
	stuck     *part                    // This is the part that failed last.
	unmet     *demand                  // This is the first demand for which no domain of its required level was found.
}

// choicePoint identifies the choice of a region.
type choicePoint struct {
	after      *step
	constraint *snapshot.TopologyConstraint
}

func (m *Model) newPlacer(pods []*snapshot.Pod, s Search) *placer {
	s.pods = pods
	g := m.gangOf(pods[0], &s)
	return &placer{
		Model: m, explorer: explorer{journal: m.journal}, search: s,
		pods: pods, gang: g, onOneModel: m.modelConstraints(g, pods),
	}
}

// run places either all pods or none. It makes several rounds of attempts, and starts a round only if the earlier ones have failed. The
// first round is the ordinary search. The next ones turn each pod affinity into a topology constraint. The last round is thorough, and
// makes the node of every single pod a choice.
func (p *placer) run() bool {
	limitedArrivals := p.limitedArrivals
	if p.explorer.explore(p.attempt, p.hasBudget) {
		return true
	}
	defer func() { p.repairWork += p.Evaluated - p.work }()
	if p.limitedArrivals > limitedArrivals && len(p.pods) > 1 { // Other nodes may leave enough of the limit for all pods.
		p.isContested = true
	}
	if !p.isContested && !slices.ContainsFunc(p.search.Suppliers, Supplier.HasRegrets) {
		return false
	}
	if p.isHopeless() {
		return false
	}
	// An affinity among the pods lets the first one choose a domain blindly, so they get a domain with room for all.
	for _, p.assumed = range assumptionsFor(p.pods) {
		if p.nextRound() {
			return true
		}
	}
	p.assumed, p.search.isThorough = nil, true
	return p.nextRound()
}

func (p *placer) nextRound() bool {
	p.repairWork += p.Evaluated - p.work
	p.regionsAt = nil
	return p.err == nil && p.explorer.explore(p.attempt, p.hasBudget)
}

// hasBudget reports whether the search may make another attempt.
func (p *placer) hasBudget(succeeded bool) (has bool) {
	switch work := p.Evaluated - p.work; {
	case p.err != nil || p.isShortOfTime():
	case succeeded:
		has = work < maxImprovementWork
	default:
		has = work < minRepairWork || (work < maxRepairWork && p.repairWork+work < maxRepairWorkOfDecision)
	}
	p.CutShort = p.CutShort || !has
	return has
}

// attempt places all pods, and returns what the suppliers charge for that.
func (p *placer) attempt() (cost []int64, ok bool) {
	supplied, changes := p.supplied, len(p.Changes)
	if len(p.explorer.prescribed) > 0 {
		p.Evaluated += int64(len(p.explorer.prescribed)) // Even an attempt that fails at once must use up the budget.
	} else {
		p.work = p.Evaluated
		defer func() { p.work = p.Evaluated }()
	}
	ok = p.placeWithin(p.gpuConstraints()) && p.staysSpread(changes, p.supplied > supplied)
	if ok && p.search.Finish != nil {
		ok, p.err = p.search.Finish()
	}
	if ok && p.supplied > supplied && !p.isSettled() {
		for _, s := range slices.Backward(p.search.Suppliers) { // The last resort weighs most.
			cost = append(cost, s.Cost()...)
		}
	}
	return cost, ok && p.err == nil
}

// isSettled reports whether the search may end with the placement that it has just found.
func (p *placer) isSettled() bool {
	return p.search.AnyCost || (p.search.IsSettled != nil && p.search.IsSettled())
}

// gpuConstraints returns the constraints that apply to the GPU pods among the pods.
func (p *placer) gpuConstraints() []*snapshot.TopologyConstraint {
	if p.gang == nil || p.search.AnyDomain || !slices.ContainsFunc(p.pods, snapshot.OneZone.Covers) {
		return nil
	}
	constraints := p.gang.GPUConstraints()
	// A purchase prefers one zone even for a gang with its own topology, so it has to compare whole zones.
	if p.gang.Topology != nil && !p.gang.SingleZone && p.search.UpTo == Purchased {
		constraints = append(constraints, snapshot.PreferablyOneZone)
	}
	return slices.Insert(constraints, 0, p.onOneModel...)
}

// placeWithin chooses a region for each of the given gang-wide constraints, and then places all pods.
func (p *placer) placeWithin(constraints []*snapshot.TopologyConstraint) bool {
	switch {
	case len(constraints) > 0:
	case p.assumed != nil:
		return !slices.ContainsFunc(p.assumed, func(d demand) bool { return !p.placeAssumed(d) })
	case len(p.pods) == 1 && p.pods[0].Topology == nil: // This is by far the most common case, and it has no parts.
		return p.placeFirst(p.pods)
	default:
		return p.placeBelow(nil, p.pods)
	}
	return p.inSomeRegion(demand{constraints[0], p.pods}, func() bool { return p.placeWithin(constraints[1:]) })
}

// inSomeRegion confines the pods of a demand to one region after the other, until place succeeds.
func (p *placer) inSomeRegion(d demand, place func() bool) bool {
	at := choicePoint{p.explorer.path, d.constraint}
	regions, known := p.regionsAt[at]
	if !known {
		regions = p.regionsFor(d)
	}
	if len(p.search.Suppliers) > 0 || p.search.isThorough {
		if p.regionsAt == nil {
			p.regionsAt = map[choicePoint][]region{}
		}
		p.regionsAt[at] = regions
	}
	if len(regions) == 1 && regions[0].depth == 0 { // There is nothing to choose.
		return place()
	}
	outer := p.search.regions
	defer func() { p.search.regions = outer }()
	for step, r := range choose(&p.explorer, slices.Values(regions)) {
		supplied := p.supplied
		p.search.regions = append(p.search.regions[:len(outer)], r)
		if place() {
			if step.option+1 < len(regions) {
				p.explorer.reconsider(step, p.supplied > supplied && (r.isFallback || !regions[step.option+1].isFallback))
			}
			return true
		}
		if p.err != nil || (len(p.search.Suppliers) > 0 && p.IsOverBudget()) {
			break
		}
	}
	if p.unmet == nil && d.constraint.Required > 0 && !d.constraint.OnlyGPUPods && !p.isAssumed(d.constraint) {
		p.unmet = &d
	}
	return false
}

// fail records the first error of the search, and reports whether there has been one.
func (p *placer) fail(err error) bool {
	if p.err == nil {
		p.err = err
	}
	return p.err != nil
}
