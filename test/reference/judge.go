package reference

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// Property is something that must hold for every cluster.
type Property string

// These are the properties that the reference checks.
const (
	Complete   Property = "complete"    // A gang starts if there is a permitted way to start it.
	NoDeadlock Property = "no deadlock" // If workloads end by themselves, every gang that fits alone gets its turn.
	LeastHarm  Property = "least harm"  // Every eviction is necessary and sufficient.
	NoWaste    Property = "no waste"    // Nothing is bought or billed that was not needed.
	TrueStatus Property = "true status" // Running means that the whole minimum runs, and all numbers are right.

	Permitted Property = "permitted"  // Every eviction has a right, and every bind keeps the constraints of its gang.
	FairPrice Property = "fair price" // No permitted purchase is much cheaper.
	InTurn    Property = "in turn"    // Priorities and reservations are not overtaken.

	WithinBudget      Property = "within budget"                // Nothing starts or is bought that a budget forbids.
	OnlyIdleReclaimed Property = "only idle GPUs are reclaimed" // An idle policy never stops a gang that is working.

	HarmlessSlips Property = "slips are harmless" // A change to a Queue or PriorityClass stops nothing by itself.

	InvisibleShortcuts Property = "shortcuts are invisible" // Caches and classes do not change a plan.
)

// Violation is a property that does not hold.
type Violation struct {
	Property Property
	// Rule tells the violations of one property apart, and Evidence says what the reference has found instead.
	Rule, Evidence string
	// Time is when the plan was made, or when the world was at rest.
	Time time.Time
}

// Name returns the property and the rule.
func (v Violation) Name() string { return string(v.Property) + ": " + v.Rule }

func (v Violation) String() string {
	return fmt.Sprintf("%s: %s: %s", v.Time.Format(time.DateTime), v.Name(), v.Evidence)
}

// Judge follows a simulated world. It checks each of the world's plans, and the state in which the world comes to rest. Violations are
// collected and not returned as errors, so that one violation does not hide the next. The methods return an error only if they cannot read
// the world, or if the world never comes to rest.
type Judge struct {
	World *simulate.World
	// Manifests has the workloads of kinds that have no Go type, exactly as their users wrote them.
	Manifests []*unstructured.Unstructured

	// DecideAnew makes a plan with a new scheduler that has no cached state. It is passed in because the reference may not import the
	// scheduler.
	DecideAnew func(*fit.Checker, *snapshot.Snapshot) *plan.Plan
	// ActivityOf returns what the named workload is really doing.
	ActivityOf func(name string) Activity

	// BootTimes has the time that the nodes of each node group really need. It may leave groups out.
	BootTimes map[string]time.Duration

	// HasSlip is true while a Queue or PriorityClass has a mistake that is going to be corrected within a minute.
	HasSlip bool

	// Only is the name of a violation to look for, or empty to look for all of them. It speeds up the shrinking of a cluster.
	Only string

	// Violations has everything that was found so far.
	Violations []Violation
	// Waste has the findings that are only counted: waste across gangs, and chains of evictions.
	Waste []Violation
	// Compared counts the plans that were compared with a decision without shortcuts. NotCompared counts the plans for which that was
	// impossible, because a search ran out of budget.
	Compared, NotCompared int

	filters filters
	changes int
	// classes has the value that each PriorityClass had when it was first seen. Later values are slips.
	classes map[string]int
	history *history
	// situations counts the plans by their reasons and the kinds of their steps.
	situations map[string]uint
}

// violated records a violation, unless the same one is known already.
func (j *Judge) violated(p Property, rule, format string, args ...any) {
	v := Violation{p, rule, fmt.Sprintf(format, args...), j.World.Now}
	list := &j.Violations
	if p == WasteAcrossGangs || p == EvictionChain {
		list = &j.Waste
	}
	if !slices.ContainsFunc(*list, func(old Violation) bool { return old.Rule == v.Rule && old.Evidence == v.Evidence }) {
		*list = append(*list, v)
	}
}

// maxChanges limits the number of terminations, evictions and resizes. It is far more than the faults in a small cluster can justify.
const maxChanges = 200

// ErrNoRest says that a world keeps undoing its own changes, so that there is no point in following it any longer.
var ErrNoRest = errors.New("the cluster is changed without end")

// ErrFound says that the violation which Judge.Only names has been found.
var ErrFound = errors.New("the violation has been found")

// Check judges the plan that the world has just made, before it is applied.
func (j *Judge) Check(p *plan.Plan) error {
	if slices.ContainsFunc(j.Violations, func(v Violation) bool { return v.Name() == j.Only }) {
		return ErrFound
	}
	err := errors.Join(j.CheckPlan(p), j.followNodes(p))
	if err != nil || !j.isSampled(p) {
		return err
	}
	if j.looksFor(TrueStatus) {
		err = j.CheckStatuses(p)
	}
	if j.looksFor(InvisibleShortcuts) {
		err = errors.Join(err, j.CheckShortcuts(j.World.Decided(), p))
	}
	return err
}

func (j *Judge) looksFor(p Property) bool {
	return j.Only == "" || strings.HasPrefix(j.Only, string(p))
}

// isSampled reports whether a plan gets the slowest checks. Every plan that binds or evicts pods gets them. The other plans mostly repeat
// themselves while time passes, so only the first, second, fourth, eighth and so on of each kind are checked.
func (j *Judge) isSampled(p *plan.Plan) bool {
	kinds := linesOf(p.Steps, plan.Step.Kind)
	if slices.Contains(kinds, plan.Bind{}.Kind()) || slices.Contains(kinds, plan.Evict{}.Kind()) {
		return true
	}
	if j.situations == nil {
		j.situations = map[string]uint{}
	}
	situation := fmt.Sprint(kinds, linesOf(p.Statuses, reasonOf))
	j.situations[situation]++
	return bits.OnesCount(j.situations[situation]) == 1
}

func reasonOf(s *plan.Status) string { return s.Gang.String() + " " + string(s.Reason) }

// CheckPlan checks the evictions, purchases and binds of a plan against the state for which the plan was made. It must be called before the
// plan is applied.
func (j *Judge) CheckPlan(p *plan.Plan) error {
	j.noteClasses()
	j.past().noteFailures(j.World.Decided(), p)
	j.past().noteSuccesses(j.World.Pods())
	defer j.past().notePlan(p)
	isJudged := j.HasSlip && len(p.Steps) > 0
	for _, step := range p.Steps {
		switch step := step.(type) {
		case plan.Bind, plan.CreateCapacityRequest, plan.Suspend:
			isJudged = true
		case plan.Evict, plan.ResizeWorkerGroup:
			isJudged = true
			j.changes++
		case plan.TerminateNode:
			j.changes++
		case plan.SetMaxReplicas:
			// While the cloud refuses, each retry lifts the cap of Ray's autoscaler, and the next refusal lowers it again.
			if step.To < step.From && !slices.ContainsFunc(j.World.Decided().NodeGroups, hasJustRefused(j.World.Now)) {
				j.changes++
			}
		}
	}
	if j.changes > maxChanges {
		j.Violations = append(j.Violations, Violation{NoWaste, ErrNoRest.Error(), fmt.Sprint("the last steps are ", p.Steps), j.World.Now})
		return ErrNoRest
	}
	if !isJudged {
		return nil
	}
	c, err := j.read()
	if err != nil {
		return err
	}
	d := newDecision(c, p)
	j.checkDecision(d)
	return nil
}

// checkDecision applies every rule other than the scaling limits, and records what later decisions are judged by.
func (j *Judge) checkDecision(d *decision) {
	for _, e := range d.evictions {
		d.checkNecessary(e)
		d.checkEnough(e)
		d.checkQuotaOfVictim(e)
		d.checkKeepsQuota(e)
		d.checkSmallerLoss(e)
	}
	for _, g := range d.gangs {
		d.checkPriorities(g)
		d.checkOwnerFirst(g)
		d.checkReservation(g)
		d.checkOneModel(g)
	}
	d.checkRights()
	d.checkDomains()
	d.checkModelBounds()
	if j.HasSlip {
		d.checkSlip()
	}
	d.checkRestarts()
	d.checkReplacements()
	d.checkPurchases()
	d.checkBinds()
	d.checkReclaims()
	d.checkBudgets()
	d.notePreparations()
	d.history.noteMinimums(d.gangs)
	d.noteStarts()
	d.noteChains()
}

// hasJustRefused returns a function that reports whether a node group has recently refused a launch in any zone.
func hasJustRefused(now time.Time) func(*snapshot.NodeGroup) bool {
	return func(g *snapshot.NodeGroup) bool {
		failures := slices.Clone(g.LaunchFailures)
		for _, z := range g.Zones {
			failures = append(failures, z.LaunchFailures...)
		}
		return hasJustFailed(failures, now)
	}
}

// hasJustFailed covers the longest back-off, which is an hour, and the attempt at its end.
func hasJustFailed(failures []snapshot.LaunchFailure, now time.Time) bool {
	return slices.ContainsFunc(failures, func(f snapshot.LaunchFailure) bool { return now.Sub(f.Last) < time.Hour+time.Minute })
}

// CheckRest judges a world in which all faults have stopped and every waiting period has passed. p is its latest plan.
func (j *Judge) CheckRest(p *plan.Plan) error {
	c, err := j.read()
	if err != nil {
		return err
	}
	for _, g := range c.gangs {
		status := g.statusIn(p)
		if missing := g.missing(); len(missing) > 0 && status != nil && status.Reason == plan.Running && !c.goesOnWithoutLostWorkers(g) {
			c.violated(TrueStatus, "Running without the minimum", "%s lacks %s", g, podNames(missing))
		}
		c.checkStarts(g)
		c.checkGrows(g)
		c.checkIsReclaimed(g)
	}
	c.checkEmptyNodes(p, c.history.lastUsed)
	return nil
}

// goesOnWithoutLostWorkers reports whether a gang lacks only workers that it has lost, and its Ray program is known to work without them.
// Such a gang counts as running, but must still get these workers back if it can.
func (c *cluster) goesOnWithoutLostWorkers(g *gang) bool {
	if !strings.HasPrefix(g.kind, "Ray") || g.isRayService() || len(g.roles[0].running) == 0 {
		return false
	}
	isReplacement := func(p *pod) bool {
		return slices.ContainsFunc(g.running(), func(o *pod) bool { return o.boundAt().Before(p.object.CreationTimestamp.Time) })
	}
	neverHadMinimum := func(r *role) bool {
		return len(r.running) < r.minimum && !slices.ContainsFunc(r.pending, isReplacement)
	}
	return c.activityOf(g.name).HasAnswered && c.survivesLossOfWorkers(g) && !slices.ContainsFunc(g.roles, neverHadMinimum)
}

// demand returns a question for the nodes that some pods of a gang may certainly use or buy.
func (c *cluster) demand(g *gang, pods, staying []*pod) question {
	return question{pods: pods, staying: staying, buyer: c.asBuyer(g), allows: c.isOpenTo, shunsSpot: c.mayAwaitOnDemand(g)}
}

// checkStarts reports a violation if a gang does not have its whole minimum although it could have it. For a partly running gang,
// restarting somewhere else counts as a way to get its minimum.
func (c *cluster) checkStarts(g *gang) {
	if len(g.missing()) == 0 || c.mayWaitForBudget(g) {
		return
	}
	everyone := func(*gang) bool { return true }
	rule, q := "a gang could start", c.demand(g, g.missing(), c.running)
	if len(g.running()) > 0 {
		rule = "a gang could regain its minimum"
	}
	w, ok := c.withEvictions(q, c.victimSets(g, q.pods, everyone))
	if !ok && len(c.finished) > 0 {
		w, ok = c.withEvictions(q, [][]victim{{{pods: c.finished}}})
	}
	if !ok && sum(q.pods).gpu > 0 {
		w, ok = c.withIdleVictims(g, q)
	}
	if !ok && len(g.running()) > 0 && !g.isAdopted() {
		rule = "a gang could restart elsewhere"
		w, ok = c.withEvictions(c.demand(g, g.minimum(), without(c.running, g.running())), [][]victim{nil})
	}
	if !ok {
		return
	}
	switch {
	case len(w.evicted) > 0 && len(w.placement.newNodes()) > 0:
		rule += " by evicting and buying"
	case len(w.evicted) > 0:
		rule += " by evicting"
	case len(w.placement.newNodes()) > 0:
		rule += " by buying"
	}
	c.violated(Complete, rule, "%s: %s", g, w)
}

// checkGrows reports a violation if a running gang wants another elastic unit, and could have it without an eviction.
func (c *cluster) checkGrows(g *gang) {
	if len(g.missing()) > 0 || c.mayWaitForBudget(g) || c.staysIdle(g) {
		return
	}
	for _, r := range g.roles {
		if len(r.running)+r.unit > r.desired {
			continue
		}
		if p, ok := c.place(c.demand(g, r.next(r.unit), c.running)); ok {
			c.violated(Complete, "an elastic role could grow", "%s: %s", g, p)
		}
	}
}

// Working returns the workloads that can do their work and end, as kind/namespace/name.
func (j *Judge) Working() ([]string, error) {
	c, err := j.read()
	if err != nil {
		return nil, err
	}
	var names []string
	for _, g := range c.gangs {
		if len(g.missing()) == 0 && !slices.Contains(names, g.workload) {
			names = append(names, g.workload)
		}
	}
	return names, nil
}

// CheckEnd checks a world at rest for which Working returns nothing. Any gang that remains must be unable to run even in an otherwise empty
// cluster.
func (j *Judge) CheckEnd() error {
	c, err := j.read()
	if err != nil {
		return err
	}
	foreign := slices.DeleteFunc(slices.Clone(c.running), func(p *pod) bool { return p.role != nil })
	// A gang that has lost nodes may no longer fit alone. It never ends, and capmgr stops it only for gangs that need at least as much.
	staying := slices.Clone(foreign)
	for _, g := range c.gangs {
		if _, ok := c.place(c.demand(g, g.minimum(), foreign)); !ok || g.isAdopted() {
			staying = append(staying, g.running()...)
		}
	}
	var stuck []string
	for _, g := range c.gangs {
		if p, ok := c.place(c.demand(g, g.minimum(), staying)); ok && !c.mayWaitForBudget(g) && !g.isAdopted() {
			stuck = append(stuck, fmt.Sprintf("%s (%s)", g, p))
		}
	}
	if len(stuck) > 0 {
		c.violated(NoDeadlock, "gangs that fit alone never run", "%s", strings.Join(stuck, "; "))
	}
	return nil
}
