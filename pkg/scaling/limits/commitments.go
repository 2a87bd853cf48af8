package limits

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Commitments tracks the future cost of work with a declared runtime that is running or starts in this decision. That money is not spent
// yet, but it is no longer available to other work.
type Commitments struct {
	snapshot *snapshot.Snapshot
	journal  *journal.Journal
	tariff   *billing.Tariff
	// byQueue has the total for each queue, including its descendants. The total for the cluster is stored under the empty name.
	byQueue map[string]snapshot.Dollars
	// byNode has the tenants of the nodes that have any with a declared runtime.
	byNode map[*snapshot.Node][]tenant
}

// tenant is a pod that pays for a node.
type tenant struct {
	pod   *snapshot.Pod
	queue string
	// rest is how much longer it runs. If it is 0, that is unknown: the pod is taken to stay, and nothing is set aside for it.
	rest time.Duration
}

// NewCommitments returns the commitments of the running gangs. Only Add and Remove need the journal.
func NewCommitments(s *snapshot.Snapshot, j *journal.Journal) *Commitments {
	c := &Commitments{
		snapshot: s, journal: j, tariff: billing.NewTariff(s), byQueue: map[string]snapshot.Dollars{},
		byNode: map[*snapshot.Node][]tenant{},
	}
	for _, g := range s.Gangs {
		if DeclaredRest(g, s.Now) == 0 {
			continue
		}
		for _, p := range g.Members {
			if n := s.Node(p.Node); n != nil && c.byNode[n] == nil {
				c.set(n, c.tenantsOf(n))
			}
		}
	}
	return c
}

// DeclaredRest returns how much longer a gang will run according to its declared runtime, or 0 if it has declared none.
func DeclaredRest(g *snapshot.Gang, now time.Time) time.Duration {
	switch {
	case g.End != nil || g.ExpectedRuntime == 0:
		return 0
	case g.ExpectedEnd.IsZero():
		return g.ExpectedRuntime
	}
	return max(0, g.ExpectedEnd.Sub(now))
}

// Of returns what is set aside of a budget.
func (c *Commitments) Of(b Budget) snapshot.Dollars { return c.byQueue[b.Queue] }

// Add sets aside what a pod of a queue costs on a node in a given time.
func (c *Commitments) Add(p *snapshot.Pod, n *snapshot.Node, queue string, rest time.Duration) {
	n = c.original(n)
	// The new pod comes first, so that it gets its GPUs even if the pods that make room for it are still listed.
	c.change(n, append([]tenant{{p, queue, rest}}, c.tenantsOf(n)...))
}

// Remove takes a pod off a node.
func (c *Commitments) Remove(p *snapshot.Pod, n *snapshot.Node) {
	n = c.original(n)
	tenants := slices.Clone(c.tenantsOf(n))
	if k := slices.IndexFunc(tenants, func(t tenant) bool { return t.pod == p }); k >= 0 {
		c.change(n, slices.Delete(tenants, k, k+1))
	}
}

// original returns the same pointer for all copies of a node. A node that does not exist yet has no copies.
func (c *Commitments) original(n *snapshot.Node) *snapshot.Node {
	return cmp.Or(c.snapshot.Node(n.Name), n)
}

func (c *Commitments) tenantsOf(n *snapshot.Node) []tenant {
	if tenants := c.byNode[n]; tenants != nil {
		return tenants
	}
	tenants := []tenant{}
	for _, p := range billing.PayingPods(n) {
		switch g := c.snapshot.Gang(p.Gang); {
		case p.Terminating:
		case g == nil:
			tenants = append(tenants, tenant{pod: p})
		default:
			tenants = append(tenants, tenant{p, g.Queue, DeclaredRest(g, c.snapshot.Now)})
		}
	}
	return tenants
}

func (c *Commitments) change(n *snapshot.Node, tenants []tenant) {
	before := c.byNode[n]
	c.set(n, tenants)
	c.journal.Record(func() { c.set(n, before) })
}

func (c *Commitments) set(n *snapshot.Node, tenants []tenant) {
	c.count(n, -1)
	c.byNode[n] = tenants
	c.count(n, 1)
}

// count adds the commitments on a node to the totals, or subtracts them if the sign is -1. The cluster pays for the whole node.
func (c *Commitments) count(n *snapshot.Node, sign snapshot.Dollars) {
	tenants, bill, longest := c.byNode[n], c.tariff.Bill(n), time.Duration(0)
	for k, cost := range costsOf(tenants, bill) {
		longest = max(longest, tenants[k].rest)
		for q := range c.snapshot.Ancestry(tenants[k].queue) {
			c.byQueue[q.Name] += sign * cost
		}
	}
	c.byQueue[""] += sign * bill.Hourly.For(longest)
}

// CostOf returns what is set aside for a running gang.
func (c *Commitments) CostOf(g *snapshot.Gang) (total snapshot.Dollars) {
	for n, tenants := range c.byNode {
		if !slices.ContainsFunc(tenants, func(t tenant) bool { return t.pod.Gang == g.ID }) {
			continue
		}
		for k, cost := range costsOf(tenants, c.tariff.Bill(n)) {
			if tenants[k].pod.Gang == g.ID {
				total += cost
			}
		}
	}
	return total
}

// costsOf returns what each tenant of a node pays until its declared end. Whenever one of them ends, the others divide the node again.
func costsOf(tenants []tenant, bill billing.Bill) []snapshot.Dollars {
	costs, ends := make([]snapshot.Dollars, len(tenants)), []time.Duration{0}
	for _, t := range tenants {
		ends = append(ends, t.rest)
	}
	slices.Sort(ends)
	ends = slices.Compact(ends)
	for step, end := range ends[1:] {
		var present []int
		var pods []*snapshot.Pod
		for k, t := range tenants {
			if t.rest == 0 || t.rest >= end {
				present, pods = append(present, k), append(pods, t.pod)
			}
		}
		parts, _ := bill.Divide(pods)
		for at, k := range present {
			if tenants[k].rest > 0 {
				costs[k] += parts[at].Hourly().For(end - ends[step])
			}
		}
	}
	return costs
}
