package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// decider has the parts that make one decision. Each part uses only the ones before it.
type decider struct {
	*decision
	accounts accounts
	rules    rules
	promises promises
	pricer   pricer
	finder   finder
	filter   nodeFilter
	holds    holds
	chooser  chooser
	reserver reserver
	turns    turns
	recovery recovery
	requests requests
	improver improver
	grants   grants
	fleet    fleet
	renewer  renewer
	writer   writer
}

func newDecider(s *Scheduler) *decider {
	d := &decider{decision: newDecision(s)}
	d.connect()
	s.queues.Fits = d.finder.fitsNow
	if d.market != nil {
		d.market.Followers = d.turns.followers
		d.starts = d.market.LimitStarts(&limitsView{accounts: &d.accounts})
		d.preemption.MayTakeOver = d.starts.AllowsEviction
		d.chooser.spareNodes = d.fleet.spareNodesNow
	}
	if s.nodes.HasSpot() {
		d.filter.shunned, s.nodes.Shuns = map[*snapshot.Pod]shunned{}, d.filter.shuns
	}
	d.filter.watchOutdatedNodes()
	d.writer.reportQueues()
	d.accounts.reportBudgets()
	d.explainer = explain.New(explain.Decision{
		Snapshot:       s.snapshot,
		Queues:         s.queues,
		Nodes:          s.nodes,
		Victims:        s.victims,
		Market:         d.market,
		Phrases:        &s.phrases,
		Gangs:          s.gangs,
		Ordered:        s.ordered,
		Outcomes:       d.outcomes,
		NotReadmitted:  s.notReadmitted,
		UnhealthyNodes: d.unhealthyNodes,
		EndingGangs:    d.reserver.endingGangs,

		PreemptionDelay: d.rules.preemptionDelay,
	})
	d.findReclaimable()
	return d
}

// connect gives each part the others that it uses.
func (d *decider) connect() {
	d.accounts = accounts{decision: d.decision}
	d.rules = rules{decision: d.decision, accounts: &d.accounts}
	d.promises = promises{
		decision: d.decision, rules: &d.rules,
		promised: map[*snapshot.Pod]*placement.Node{},
		kept:     map[*snapshot.Pod]bool{},
	}
	d.pricer = pricer{decision: d.decision, rules: &d.rules}
	d.finder = finder{
		decision: d.decision, rules: &d.rules, promises: &d.promises,
		unusedNodes:   map[snapshot.GangID][]*snapshot.NodeGroup{},
		unschedulable: map[podSet]facts.Result{},
		room:          map[*gang.Info][]*placement.Node{},
	}
	d.filter = nodeFilter{decision: d.decision, rules: &d.rules, promises: &d.promises, wishes: wishes{finder: &d.finder}}
	d.holds = holds{decision: d.decision, accounts: &d.accounts, finder: &d.finder, trials: map[*queue.Queue]int{}}
	d.chooser = chooser{
		decision: d.decision, accounts: &d.accounts, rules: &d.rules, promises: &d.promises, pricer: &d.pricer, finder: &d.finder,
		filter: &d.filter, holds: &d.holds,
	}
	d.reserver = reserver{
		decision: d.decision, rules: &d.rules, finder: &d.finder, holds: &d.holds,
		reserved: map[*queue.Queue]bool{},
	}
	d.turns = turns{
		decision: d.decision, accounts: &d.accounts, rules: &d.rules, promises: &d.promises, pricer: &d.pricer,
		finder: &d.finder, chooser: &d.chooser, reserver: &d.reserver,
		equivalents: make([]equivalents, 0, len(d.queues.All)),
	}
	d.recovery = recovery{
		decision: d.decision, rules: &d.rules, promises: &d.promises, finder: &d.finder, chooser: &d.chooser, turns: &d.turns,
	}
	d.requests = requests{
		decision: d.decision, accounts: &d.accounts, rules: &d.rules, promises: &d.promises,
		finder: &d.finder, chooser: &d.chooser, turns: &d.turns, recovery: &d.recovery,
	}
	d.improver = improver{decision: d.decision, promises: &d.promises, turns: &d.turns}
	d.grants = grants{decision: d.decision, rules: &d.rules, promises: &d.promises, chooser: &d.chooser}
	d.fleet = fleet{
		decision: d.decision, accounts: &d.accounts, rules: &d.rules, finder: &d.finder, turns: &d.turns, grants: &d.grants,
	}
	d.renewer = renewer{decision: d.decision, turns: &d.turns, finder: &d.finder, filter: &d.filter, fleet: &d.fleet}
	d.writer = writer{decision: d.decision, rules: &d.rules, promises: &d.promises, turns: &d.turns}
}
