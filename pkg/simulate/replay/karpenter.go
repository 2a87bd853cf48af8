package replay

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// These are the defaults and constants of Karpenter 1.14. This file follows the rules in its package pkg/controllers/disruption.
const (
	// batchIdleDuration is how long Karpenter waits for further pods before it launches nodes.
	batchIdleDuration = time.Second
	// pollingPeriod is the time between two searches for nodes to disrupt.
	pollingPeriod = 10 * time.Second
	// validationDelay is the time between choosing a command and executing it. No other command is chosen in the meantime.
	validationDelay = 15 * time.Second
	// budgetPercent is the percentage of a NodePool that may be disrupted at once. The result is rounded up to whole nodes.
	budgetPercent = 10
	// maxBatch is the largest number of nodes that one command consolidates.
	maxBatch = 100
)

// karpenter models Karpenter with the policy WhenEmptyOrUnderutilized, and with consolidateAfter set to the idle time.
// Jobs without any checkpoints are treated as having the annotation karpenter.sh/do-not-disrupt.
type karpenter struct {
	*baseline

	// provisionAt and disruptAt are when the provisioning loop and the disruption loop run next. Each is zero while its loop
	// has nothing to do.
	provisionAt, disruptAt time.Time
	// proposed is the command that waits for its validation.
	proposed *command
}

// command is a decision to remove some nodes.
type command struct {
	nodes []*machine
	// movesPods is false if the nodes are empty.
	movesPods bool
	// replacement is the pool that gets a new node for the pods, or nil if they fit on the other nodes.
	replacement *pool
}

func (k *karpenter) notice() {
	k.terminateIf(func(m *machine) bool { return m.cordoned && m.used == 0 })
	if k.mayNeedNodes() && k.provisionAt.IsZero() {
		k.provisionAt = k.now.Add(batchIdleDuration)
	}
	if k.proposed == nil {
		k.disruptAt = timeline.Earliest(k.disruptAt, tickAfter(k.now, pollingPeriod))
	}
}

func (k *karpenter) next() time.Time { return timeline.Earliest(k.provisionAt, k.disruptAt) }

func (k *karpenter) act() {
	if k.now.Equal(k.provisionAt) {
		k.provisionAt = time.Time{}
		k.scaleUp()
	}
	if k.now.Equal(k.disruptAt) {
		k.disrupt()
	}
}

// disrupt executes the proposed command if it is still valid, and proposes the next one.
func (k *karpenter) disrupt() {
	if k.proposed != nil {
		k.execute(k.survey().validate(k.proposed))
	}
	if k.proposed = k.survey().choose(); k.proposed != nil {
		k.disruptAt = k.now.Add(validationDelay)
		return
	}
	var next time.Time
	for _, m := range k.nodes {
		if at := m.consolidatableAt(); m.ready && at.After(k.now) {
			next = timeline.Earliest(next, at)
		}
	}
	k.disruptAt = tickAfter(next, pollingPeriod)
}

// execute cordons the nodes of a command, and drains them as soon as their replacement is ready. The command may be nil.
func (k *karpenter) execute(c *command) {
	if c == nil {
		return
	}
	drainAt := k.now
	if c.replacement != nil {
		replacement := k.launch(c.replacement, false)
		if replacement == nil {
			return
		}
		drainAt = replacement.readyAt
	}
	for _, m := range c.nodes {
		m.cordoned = true
		k.at(drainAt, func() { k.drain(m) })
	}
}

// consolidatableAt returns when consolidateAfter ends for a node. Until then, consolidation neither removes the node nor moves pods to it.
func (m *machine) consolidatableAt() time.Time { return m.lastPodEvent.Add(m.pool.idleTime) }

// survey is the state of the cluster as one search for a command sees it.
type survey struct {
	*baseline

	// candidates are the nodes that may be disrupted, sorted so that the largest saving per evicted pod comes first.
	candidates []*machine
	// budgets has the number of nodes that may still be disrupted in each pool.
	budgets map[*pool]int
	// nominated has the slots that pending pods are expected to take.
	nominated map[*machine]int
	// targets are the nodes with free slots for the pods of candidates.
	targets []*machine
}

func (k *karpenter) survey() *survey {
	s := &survey{baseline: k.baseline, budgets: map[*pool]int{}}
	s.nominated, _ = k.project()
	ready, cordoned := map[*pool]int{}, map[*pool]int{}
	for _, m := range k.nodes {
		if m.ready {
			ready[m.pool]++
		}
		if m.cordoned {
			cordoned[m.pool]++
		}
		if !m.ready || m.cordoned || m.consolidatableAt().After(k.now) {
			continue
		}
		if m.free() > s.nominated[m] {
			s.targets = append(s.targets, m)
		}
		isPinned := slices.ContainsFunc(m.pods, func(p *placement) bool { return !p.hasCheckpoints() })
		if !isPinned && !m.hasPlaceholder && !m.reserved && s.nominated[m] == 0 {
			s.candidates = append(s.candidates, m)
		}
	}
	for _, g := range k.pools {
		s.budgets[g] = min((ready[g]*budgetPercent+99)/100, len(g.Instances)-int(g.config.MinNodes)) - cordoned[g]
	}
	savingsRatio := func(m *machine) float64 { return m.pool.price / float64(1+len(m.pods)) }
	slices.SortStableFunc(s.candidates, func(x, y *machine) int { return cmp.Compare(savingsRatio(y), savingsRatio(x)) })
	return s
}

// choose tries Karpenter's methods in order, and returns the first command that one of them finds. The methods remove empty
// nodes, consolidate several nodes together, and consolidate a single node.
func (s *survey) choose() *command {
	var empty, used []*machine
	for _, m := range s.candidates {
		switch {
		case s.budgets[m.pool] <= 0:
		case m.used == 0:
			empty = append(empty, m)
		default:
			used = append(used, m)
		}
	}
	if len(empty) > 0 {
		return &command{nodes: s.withinBudgets(empty)}
	}
	if c := s.consolidateFirst(s.withinBudgets(used)); c != nil {
		return c
	}
	for _, m := range used {
		if c := s.consolidate([]*machine{m}); c != nil {
			return c
		}
	}
	return nil
}

// withinBudgets keeps the first nodes of each pool, as many as the pool's budget allows.
func (s *survey) withinBudgets(nodes []*machine) (allowed []*machine) {
	count := map[*pool]int{}
	for _, m := range nodes {
		if count[m.pool]++; count[m.pool] <= s.budgets[m.pool] {
			allowed = append(allowed, m)
		}
	}
	return allowed
}

// consolidateFirst uses binary search to find the longest prefix of nodes that can be consolidated together. It returns nil if
// it finds none with at least two nodes.
func (s *survey) consolidateFirst(nodes []*machine) (best *command) {
	for least, most := 2, min(len(nodes), maxBatch); least <= most; {
		n := (least + most) / 2
		if c := s.consolidate(nodes[:n]); c != nil {
			best, least = c, n+1
		} else {
			most = n - 1
		}
	}
	return best
}

// consolidate returns the command that removes some nodes, if their pods fit on the other nodes and at most one cheaper new node.
// Otherwise it returns nil.
func (s *survey) consolidate(nodes []*machine) *command {
	var pods demand
	price := 0.0
	for _, m := range nodes {
		pods.addPodsOf(m)
		price += m.pool.price
	}
	for _, m := range s.targets {
		if !slices.Contains(nodes, m) {
			pods.fill(m.pool, m.free()-s.nominated[m])
		}
	}
	if pods.slots() == 0 {
		return &command{nodes: nodes, movesPods: true}
	}
	k := slices.IndexFunc(s.pools, func(g *pool) bool { return pods.fits(g) && s.mayLaunch(g, false) })
	if k < 0 {
		return nil
	}
	g := s.pools[k]
	// Replacing a node with an identical one would evict its pods for nothing.
	replacesItself := slices.ContainsFunc(nodes, func(m *machine) bool { return m.pool == g })
	// The feature gate SpotToSpotConsolidation is off by default.
	isSpotToSpot := g.isSpot() && !slices.ContainsFunc(nodes, func(m *machine) bool { return !m.pool.isSpot() })
	pods.fill(g, g.slots)
	if pods.slots() > 0 || g.price >= price || replacesItself || isSpotToSpot {
		return nil
	}
	return &command{nodes: nodes, movesPods: true, replacement: g}
}

// validate returns the part of a command that is still valid, or nil. Empty nodes are checked individually, but a command that
// moves pods is valid only as a whole.
func (s *survey) validate(c *command) *command {
	nodes := s.withinBudgets(slices.DeleteFunc(slices.Clone(c.nodes), func(m *machine) bool {
		return !slices.Contains(s.candidates, m) || !c.movesPods && m.used > 0
	}))
	if !c.movesPods {
		return &command{nodes: nodes}
	}
	if len(nodes) < len(c.nodes) {
		return nil
	}
	if again := s.consolidate(nodes); again == nil || again.replacement != c.replacement {
		return nil
	}
	return c
}
