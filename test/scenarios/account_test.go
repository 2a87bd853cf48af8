package scenarios

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/test/reference/generate"
)

var accountRuns = flag.Uint64("account.runs", 60, "the number of generated clusters whose ledger is compared with an independent account")

// TestIndependentAccount compares what the ledger charges to each queue with an account of its own, and checks the budgets against that
// account. It must not run in parallel, because it adds a check with state to planChecks.
func TestIndependentAccount(t *testing.T) {
	usual := planChecks
	defer func() { planChecks = usual }()
	var charged, overBudget int
	for seed := uint64(1); seed <= *accountRuns; seed++ {
		archive := generate.Draw(seed).Scenario()
		s, err := newScenario(archive)
		if err != nil {
			t.Fatal(err)
		}
		events := eventsOf(archive)
		if seed%2 == 0 { // Few generated clusters would spend a budget otherwise.
			s.world.Config.Limits.MaxMonthlyCost = new(v1alpha1.Dollar / 2)
			events = slices.Concat([]byte("restart\n"), events)
		}
		a := &account{world: s.world.World, spent: amounts{}, instances: map[string]*instanceUse{}, hasRun: map[string]bool{}}
		planChecks = []func(*snapshot.Snapshot, *plan.Plan) error{a.observe}
		if err := runAndEmpty(s, events); err != nil {
			t.Errorf("seed %d: %v", seed, err)
			continue
		}
		a.advance()
		booked := amounts{}
		for _, row := range s.world.Ledger().Rows(ledger.Query{}, ledger.ByQueue) {
			booked[row.Queue] = float64(row.Usage.Total().Cost) / 1e6
			a.spent[row.Queue] += 0
		}
		for queue, want := range a.spent {
			if math.Abs(booked[queue]-want) > 0.005*want+0.0001 {
				t.Errorf("seed %d: the ledger charges $%.4f to %q, want $%.4f", seed, booked[queue], queue, want)
			}
		}
		charged, overBudget = charged+len(booked), overBudget+min(1, a.plansOverBudget)
	}
	t.Logf("%d accounts were compared, and %d clusters have spent a budget", charged, overBudget)
	if overBudget == 0 {
		t.Error("no cluster has spent a budget")
	}
}

// runAndEmpty runs the events of a cluster, and then ends some of its workloads, so that nodes change hands and become empty.
func runAndEmpty(s *scenario, events []byte) error {
	if _, err := s.runAll(slices.Concat(events, []byte("pass 1h\n"))); err != nil {
		return err
	}
	gangs := s.world.Snapshot().Gangs
	for _, g := range gangs[:min(len(gangs), 6)] {
		_, _ = complete(s, []string{ledger.WorkloadOf(g).String()}) // It may have ended already.
		if _, err := pass(s, []string{"20m"}); err != nil {
			return err
		}
	}
	return nil
}

// amounts has a number for each queue. The empty name stands for the cluster.
type amounts map[string]float64

func (a amounts) sum() (total float64) {
	for _, n := range a {
		total += n
	}
	return total
}

func (a amounts) add(other amounts, factor float64) {
	for queue, n := range other {
		a[queue] += n * factor
	}
}

// account applies the rules of docs/admin/spending.md to the instances of the simulated cloud. It shares no code with the ledger, divides
// every instance again at every decision, and is not affected by restarts of the manager.
type account struct {
	world         *simulate.World
	at            time.Time
	spent, hourly amounts
	instances     map[string]*instanceUse

	// hasRun is keyed by snapshot.Gang.ReplacedBy.
	hasRun          map[string]bool
	plansOverBudget int
}

type instanceUse struct {
	buyer     string
	now, past amounts // These are shares of the node, and shares multiplied by hours.
}

func (a *account) advance() {
	now := a.world.Now.Truncate(time.Second) // The cloud bills whole seconds.
	hours := now.Sub(a.at).Hours()
	a.at = now
	a.spent.add(a.hourly, hours)
	for _, use := range a.instances {
		use.past.add(use.now, hours)
	}
}

func (a *account) observe(s *snapshot.Snapshot, p *plan.Plan) error {
	a.advance()
	a.hourly = amounts{}
	for _, g := range a.world.Groups {
		for _, i := range g.Instances {
			if !i.Terminating || i.Draining {
				a.hourly.add(a.payersOf(s, p, g, i), g.PricePerHour)
			}
		}
	}
	return a.checkBudgets(s, p)
}

// payersOf returns the share of an instance that each queue pays.
func (a *account) payersOf(s *snapshot.Snapshot, p *plan.Plan, g *simulate.Group, i *simulate.Instance) amounts {
	if a.instances[i.ID] == nil {
		a.instances[i.ID] = &instanceUse{past: amounts{}}
	}
	use, isAwaited := a.instances[i.ID], false
	for _, r := range a.world.OpenRequests() {
		for _, nodes := range r.Status.Nodes {
			if slices.Contains(nodes.Instances, i.ID) {
				use.buyer, isAwaited = r.Spec.Queue, true
			}
		}
	}
	n, configured, hasGPUs := s.Node(i.Node), s.NodeGroup(g.Name), g.Shape.GPUs > 0
	if n == nil {
		use.now = nil
		return amounts{use.buyer: 1}
	}
	held, cpus := requestsOn(s, n, g.Shape.GPUs)
	use.now = held
	restTo := func(weights amounts) amounts {
		payers := amounts{}
		payers.add(held, 1)
		payers.add(weights, (1-held.sum())/weights.sum())
		return payers
	}
	registered := slices.DeleteFunc(slices.Clone(g.Instances), func(i *simulate.Instance) bool { return i.Terminating || i.Node == "" })
	stays := i.Reservation != "" || slices.Contains(registered[:min(len(registered), configured.Min)], i) || n.RemovalBlocked != ""
	isOverdue := n.Usable && s.Now.Sub(n.IdleSince) >= configured.ScaleDownAfterIdle+30*time.Second
	switch isBusy := len(cpus) > 0; {
	case isAwaited && (use.buyer != "" || !isBusy):
		return restTo(amounts{use.buyer: 1})
	case isBusy && (stays || !hasGPUs):
		return restTo(amounts{"": 1})
	case held.sum() > 0:
		return restTo(held)
	case isBusy:
		use.now = restTo(cpus)
		return use.now
	case p.KeptFor[n.Name] != "" && n.Usable:
		return amounts{p.KeptFor[n.Name]: 1}
	case isOverdue || (stays && hasGPUs && !n.IdleSince.IsZero()):
		return amounts{"": 1}
	case use.past.sum() > 0:
		return restTo(use.past)
	}
	return amounts{use.buyer: 1}
}

// requestsOn returns the share of a node that each queue holds, and the CPUs that it requests there.
func requestsOn(s *snapshot.Snapshot, n *snapshot.Node, gpus int64) (held, cpus amounts) {
	held, cpus = amounts{}, amounts{}
	for _, p := range n.Pods {
		if p.BelongsToNode {
			continue
		}
		queue := p.Object.Labels[v1alpha1.QueueLabel]
		if g := s.Gang(p.Gang); g != nil {
			queue = g.Queue
		}
		cpus[queue] += float64(max(1, p.Request.MilliCPU))
		if gpus > 0 {
			held[queue] += float64(p.RequestOn(n).MilliGPU) / float64(1000*gpus)
		} else {
			held[queue] += float64(p.Request.MilliCPU) / float64(n.Allocatable.MilliCPU)
		}
	}
	return held, cpus
}

// isSpent reports whether a budget of a queue is spent by more than the minute that the manager may need to notice it.
func (a *account) isSpent(s *snapshot.Snapshot, p *plan.Plan, queue string) bool {
	exceeds := func(b *plan.BudgetStatus, owner string) bool {
		var spent float64
		for payer, dollars := range a.spent {
			if owner == "" || slices.Contains(s.Path(payer), owner) {
				spent += dollars
			}
		}
		return b != nil && spent > float64(b.Allowed)/1e6+a.hourly.sum()/60
	}
	return exceeds(p.Budget, "") || slices.ContainsFunc(s.Path(queue), func(name string) bool { return exceeds(p.Queue(name).Budget, name) })
}

// checkBudgets returns an error if a queue with a spent budget gets more than docs/admin/teams.md allows.
func (a *account) checkBudgets(s *snapshot.Snapshot, p *plan.Plan) (err error) {
	for _, g := range s.Gangs {
		if slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node != "" }) {
			a.hasRun[g.ReplacedBy()] = true
		}
	}
	if slices.ContainsFunc(s.Queues, func(q *snapshot.Queue) bool { return a.isSpent(s, p, q.Name) }) {
		a.plansOverBudget++
	}
	for _, step := range p.Steps {
		var g *snapshot.Gang
		var costsMore bool
		switch step := step.(type) {
		case plan.CreateCapacityRequest:
			g, costsMore = s.Gang(step.Gang.GangID()), true
		case plan.Bind:
			g = s.Gang(step.Gang.GangID())
			costsMore = g != nil && !g.NonPreemptible
		case plan.Evict:
			g = s.Gang(step.Beneficiary.GangID())
			victim := s.Gang(step.Gang.GangID())
			costsMore = g != nil && g.Queue != victim.Queue && victim.End == nil && slices.ContainsFunc(victim.Members, func(p *snapshot.Pod) bool {
				n := s.Node(p.Node)
				isBilled := n != nil && n.Group != "" && p.Request.MilliGPU > 0
				return isBilled && slices.ContainsFunc(step.Pods, func(evicted plan.PodRef) bool { return evicted.UID == p.UID })
			})
		}
		if g == nil || !costsMore || !a.isSpent(s, p, g.Queue) {
			continue
		}
		hasLostPods := !g.BelowMinimumSince.IsZero() || s.Losses[g.ReplacedBy()].WithNodes() > 0 || len(s.Relocations) > 0
		_, binds := step.(plan.Bind) // The later stages of a running gang may start too.
		if continues := a.hasRun[g.ReplacedBy()] && (hasLostPods || binds); !continues {
			err = errors.Join(err, fmt.Errorf("the budget of %s is spent, but the plan has the step: %s", g.Queue, step))
		}
	}
	return err
}
