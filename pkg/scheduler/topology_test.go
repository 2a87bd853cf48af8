package scheduler_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// The levels of the tests' Topology.
const (
	byBlock = 1 + iota
	byRack
	byHost
)

var testLevels = []string{"block", "rack", corev1.LabelHostname}

// addRack adds nodes with some GPUs each to a rack such as "a1", which is in block "a".
func addRack(c *decidetest.Cluster, rack string, gpus ...int64) {
	for _, n := range gpus {
		c.AddNodes(1, n)
		node := c.Nodes[len(c.Nodes)-1]
		node.Class = rack
		setLabels(node, map[string]string{"block": rack[:1], "rack": rack, corev1.LabelHostname: node.Name})
	}
}

func setLabels(n *snapshot.Node, labels map[string]string) {
	n.Object = &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: n.Name, Labels: labels}}
}

// constrain gives a gang a required and a preferred level; 0 is none.
func constrain(g *snapshot.Gang, required, preferred int) *snapshot.Gang {
	g.Topology = &snapshot.TopologyConstraint{Levels: testLevels, Required: required, Preferred: preferred}
	g.PodSetHash += g.Name
	for _, p := range g.Members {
		p.Topology = g.Topology
	}
	return g
}

// addSubgroup moves pods to a new subgroup below the one that they are in.
func addSubgroup(name string, required int, pods []*snapshot.Pod) {
	sub := &snapshot.TopologyConstraint{
		Subgroup: name, Parent: pods[0].Topology, Levels: testLevels, Required: required,
	}
	for _, p := range pods {
		p.Topology = sub
	}
}

// nodesOf returns the nodes of the pods that a plan binds, by UID.
func nodesOf(c *decidetest.Cluster, p *plan.Plan) map[string]*snapshot.Node {
	nodes := map[string]*snapshot.Node{}
	for _, step := range p.Steps {
		if bind, is := step.(plan.Bind); is {
			for _, a := range bind.Assignments {
				nodes[a.UID] = c.Node(a.Node)
			}
		}
	}
	return nodes
}

// racksOf decides, and returns the racks that the pods of a gang are bound to; "-" for a node without one.
func racksOf(c *decidetest.Cluster, g *snapshot.Gang) string {
	var racks []string
	nodes := nodesOf(c, c.Decide())
	for _, p := range g.Members {
		switch n := nodes[p.UID]; {
		case n == nil:
		case n.Object == nil:
			racks = append(racks, "-")
		default:
			racks = append(racks, n.Object.Labels["rack"])
		}
	}
	return strings.Join(racks, " ")
}

func newRackCluster(t *testing.T, racks map[string][]int64) *decidetest.Cluster {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	for _, name := range slices.Sorted(maps.Keys(racks)) {
		addRack(c, name, racks[name]...)
	}
	return c
}

func TestTopologyPlacement(t *testing.T) {
	type racks = map[string][]int64
	for name, test := range map[string]struct {
		racks               racks
		unlabeled           int // nodes with 8 GPUs
		minimum, pods       int
		on                  []int
		required, preferred int
		want                string
	}{
		"the fullest rack that holds the gang": {racks: racks{"a1": {1}, "a2": {2, 2}, "a3": {1, 1}},
			minimum: 2, pods: 2, required: byRack, want: "a3 a3"},
		"no rack is large enough": {racks: racks{"a1": {1, 1}, "a2": {1, 1}}, unlabeled: 1,
			minimum: 3, pods: 3, required: byRack},
		"a preferred rack": {racks: racks{"a1": {1}, "a2": {4}}, unlabeled: 1,
			minimum: 2, pods: 2, preferred: byRack, want: "a2 a2"},
		"a preference gives way to the block": {racks: racks{"a1": {1}, "b1": {1}, "b2": {1}},
			minimum: 2, pods: 2, preferred: byRack, want: "b1 b2"},
		"a preference gives way to nodes without labels": {racks: racks{"a1": {1}}, unlabeled: 1,
			minimum: 2, pods: 2, preferred: byRack, want: "a1 -"},
		"the fewest racks of the fullest block": {
			racks:   racks{"a1": {1}, "a2": {1}, "a3": {1}, "a4": {1, 1}, "b1": {1, 1}, "b2": {1, 1}, "b3": {1, 1}},
			minimum: 3, pods: 3, required: byBlock, preferred: byRack, want: "a1 a4 a4"},
		"one node is preferred to a fuller rack": {racks: racks{"a1": {1, 1}, "a2": {4}},
			minimum: 2, pods: 2, required: byRack, preferred: byHost, want: "a2 a2"},
		"elastic pods stay in the rack": {racks: racks{"a1": {2}, "a2": {8}},
			minimum: 1, pods: 4, on: []int{0}, required: byRack, want: "a1"},
		"a replacement joins the others": {racks: racks{"a1": {1}, "a2": {4, 4}},
			minimum: 2, pods: 2, on: []int{1}, required: byRack, want: "a2"},
		"a rack that also holds the elastic pods": {racks: racks{"a1": {1}, "a2": {3}, "a3": {8}},
			minimum: 1, pods: 3, required: byRack, want: "a2 a2 a2"},
		"elastic pods prefer the nearest rack": {racks: racks{"a1": {1}, "b1": {2}, "b2": {4}},
			minimum: 1, pods: 3, on: []int{1}, preferred: byRack, want: "b1 b2"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newRackCluster(t, test.racks)
			c.AddNodes(test.unlabeled, 8)
			g := constrain(c.AddGang("new", "q", 50, test.minimum, test.pods, test.on...),
				test.required, test.preferred)
			if got := racksOf(c, g); got != test.want {
				t.Errorf("got racks %q, want %q", got, test.want)
			}
		})
	}
}

// TestSubgroupsInOneBlock: block a has enough GPUs, but not two racks with two of them.
func TestSubgroupsInOneBlock(t *testing.T) {
	c := newRackCluster(t, map[string][]int64{"a1": {3}, "a2": {1}, "b1": {2}, "b2": {1, 1, 1}})
	g := constrain(c.AddGang("new", "q", 50, 4, 4), byBlock, 0)
	addSubgroup("x", byRack, g.Members[:2])
	addSubgroup("y", byRack, g.Members[2:])
	if got, want := racksOf(c, g), "b1 b1 b2 b2"; got != want {
		t.Errorf("got racks %q, want %q", got, want)
	}
}

func TestTopologyEviction(t *testing.T) {
	for name, test := range map[string]struct {
		priorities []int32 // of the pods on the four nodes; 0: the node is free
		want       []string
	}{
		"the rack that loses least": {[]int32{20, 30, 10, 20}, []string{"low-2", "low-3"}},
		"not the two cheapest pods": {[]int32{10, 90, 20, 20}, []string{"low-2", "low-3"}},
		"the rack with a free node": {[]int32{10, 10, 0, 10}, []string{"low-3"}},
		"lower priorities first":    {[]int32{10, 10, 0, 30}, []string{"low-0", "low-1"}},
		"no rack can be vacated":    {[]int32{10, 90, 90, 10}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			c := newRackCluster(t, map[string][]int64{"a1": {1, 1}, "a2": {1, 1}})
			for k, priority := range test.priorities {
				if priority > 0 {
					c.AddGang(fmt.Sprint("low-", k), "q", priority, 1, 1, k)
				}
			}
			constrain(c.AddGang("new", "q", 50, 2, 2), byRack, 0)
			if got := evictedGangs(c); !slices.Equal(got, test.want) {
				t.Errorf("evicts %v, want %v", got, test.want)
			}
		})
	}
}

// TestTopologyReservation: the first free node is in a rack that is too small.
func TestTopologyReservation(t *testing.T) {
	c := newRackCluster(t, map[string][]int64{"a1": {1}, "a2": {1, 1}})
	c.AddGang("ends", "q", 100, 2, 2, 1, 2).ExpectedEnd = decidetest.Noon.Add(time.Hour)
	constrain(c.AddGang("new", "q", 50, 2, 2), byRack, 0)
	got := c.Decide().Reservations
	if len(got) != 1 || !slices.Equal(got[0].Nodes, []string{"node-01", "node-02"}) {
		t.Errorf("got reservations %+v, want the nodes of rack a2", got)
	}
}

func TestTopologyPurchase(t *testing.T) {
	const layer = "topology.k8s.aws/network-node-layer-1"
	for name, test := range map[string]struct {
		label          string
		placementGroup string
		pods           int
		launch         string
		reason         plan.Reason
		mentions       string
	}{
		"the rest of a rack whose label is known": {"rack", "", 3, "launch 2 nodes of dear", plan.WaitingForNodes, ""},
		"a placement group":                       {layer, "pg", 3, "launch 3 nodes of dear", plan.WaitingForNodes, "placement group"},
		"no placement group":                      {layer, "", 3, "", plan.TopologyPlacementFailed, "placement group"},
		"one node needs no promise":               {layer, "", 1, "launch 1 node of cheap", plan.WaitingForNodes, ""},
		"a label that new nodes lack":             {"row", "pg", 3, "", plan.TopologyPlacementFailed, "label row"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newRackCluster(t, map[string][]int64{"a1": {1}, "a2": {2}})
			setLabels(c.AddNodeGroup("cheap", "a", 1, 1_000_000).Template, nil)
			dear := c.AddNodeGroup("dear", "a", 1, 2_000_000)
			dear.PlacementGroup = test.placementGroup
			setLabels(dear.Template, map[string]string{"rack": "a1"})
			c.SetPurchaseLimits("q", nil)
			constrain(c.AddGang("new", "q", 50, test.pods, test.pods), 1, 0).Topology.Levels = []string{test.label}
			steps := strings.Join(c.ShortSteps(), "\n")
			if !strings.HasPrefix(steps, test.launch) || (steps == "") != (test.launch == "") {
				t.Errorf("got steps %q, want %q", steps, test.launch)
			}
			s := c.Status("new")
			if s.Reason != test.reason || !strings.Contains(s.Message.String(), test.mentions) {
				t.Errorf("got %s: %q, want %s with %q", s.Reason, s.Message, test.reason, test.mentions)
			}
			if test.mentions == "" && strings.Contains(s.Message.String(), test.label) {
				t.Errorf("got %q, although the level is not in doubt", s.Message)
			}
		})
	}
}

// TestTopologyOfRandomGangs checks that no plan breaks a required level, and that a gang without subgroups starts if
// one domain has room for it.
func TestTopologyOfRandomGangs(t *testing.T) {
	bound := 0
	for seed := range uint64(500) {
		c := randomRacks(t, rand.New(rand.NewPCG(seed, 0))) //nolint:gosec // a test
		nodes := nodesOf(c, c.Decide())
		bound += len(nodes)
		for _, g := range c.Gangs {
			if problem := topologyProblem(c, g, nodes); problem != "" {
				t.Fatalf("seed %d: gang %s: %s", seed, g.Name, problem)
			}
		}
	}
	if bound < 1000 {
		t.Errorf("only %d pods were bound", bound)
	}
}

func randomRacks(t *testing.T, r *rand.Rand) *decidetest.Cluster {
	c := newRackCluster(t, nil)
	for range 2 + r.IntN(10) {
		addRack(c, fmt.Sprintf("%c%d", 'a'+r.IntN(2), r.IntN(3)), 1+r.Int64N(4))
	}
	c.AddNodes(r.IntN(2), 4)
	for k := range c.Nodes {
		if r.IntN(3) == 0 {
			c.AddGang(fmt.Sprint("old-", k), "q", 100, 1, 1, k)
		}
	}
	for k := range 1 + r.IntN(4) {
		minimum := 1 + r.IntN(5)
		g := constrain(c.AddGang(fmt.Sprint("new-", k), "q", 50, minimum, minimum+r.IntN(3)), r.IntN(4), r.IntN(4))
		if half := len(g.Members) / 2; half > 0 && r.IntN(2) == 0 {
			addSubgroup("x", 1+r.IntN(3), g.Members[:half])
			addSubgroup("y", 1+r.IntN(3), g.Members[half:])
		}
	}
	return c
}

// topologyProblem returns what is wrong with the pods of a gang that are bound to nodes, "" if nothing is.
func topologyProblem(c *decidetest.Cluster, g *snapshot.Gang, nodes map[string]*snapshot.Node) string {
	domains := map[*snapshot.TopologyConstraint]string{}
	for _, p := range g.Members {
		for t := p.Topology; t != nil && nodes[p.UID] != nil; t = t.Parent {
			if t.Required == 0 {
				continue
			}
			domain := domainOf(nodes[p.UID], t)
			if other, known := domains[t]; domain == "" || known && other != domain {
				return fmt.Sprintf("subgroup %q is in %q and %q", t.Subgroup, other, domain)
			}
			domains[t] = domain
		}
	}
	first := g.Members[0]
	if g.Topology == nil || first.Topology != g.Topology || nodes[first.UID] != nil {
		return ""
	}
	free := map[string]int{}
	for _, n := range c.Nodes {
		free[domainOf(n, g.Topology)] += int(n.Free().MilliGPU / 1000)
	}
	for _, n := range nodes {
		free[domainOf(n, g.Topology)]--
	}
	for domain, gpus := range free {
		if gpus >= g.MinMember() && (domain != "" || g.Topology.Required == 0) {
			return fmt.Sprintf("it waits although %q has %d free GPUs", domain, gpus)
		}
	}
	return ""
}

func domainOf(n *snapshot.Node, t *snapshot.TopologyConstraint) string {
	if n.Object == nil {
		return ""
	}
	return n.Object.Labels[t.RequiredLabel()]
}

// TestEvictionInOneZone: the two cheapest victims are in different zones.
func TestEvictionInOneZone(t *testing.T) {
	c := newRackCluster(t, nil)
	c.AddZone("a", 2, 1)
	c.AddZone("b", 2, 1)
	for k, priority := range []int32{10, 90, 20, 30} {
		c.AddGang(fmt.Sprint("low-", k), "q", priority, 1, 1, k)
	}
	c.AddGang("new", "q", 50, 2, 2).SingleZone = true
	if got, want := evictedGangs(c), []string{"low-2", "low-3"}; !slices.Equal(got, want) {
		t.Errorf("evicts %v, want %v", got, want)
	}
}

// evictedGangs decides, and returns the sorted names of the gangs that lose pods.
func evictedGangs(c *decidetest.Cluster) (names []string) {
	for _, step := range c.Decide().Steps {
		if e, is := step.(plan.Evict); is {
			names = append(names, e.Gang.Name)
		}
	}
	slices.Sort(names)
	return names
}

// BenchmarkTopology decides about 50 gangs of 32 pods on 1,024 nodes with 4 GPUs in 64 racks. They start on free
// nodes, or preempt. The same gangs without a constraint are the reference.
func BenchmarkTopology(b *testing.B) {
	for _, full := range []bool{false, true} {
		for _, required := range []int{0, byRack} {
			b.Run(fmt.Sprintf("full=%v/required=%v", full, required > 0), func(b *testing.B) {
				c := newRackCluster(nil, nil)
				for k := range 64 {
					addRack(c, fmt.Sprintf("%c%d", 'a'+k/8, k%8), slices.Repeat([]int64{4}, 16)...)
				}
				for k := 0; full && k < len(c.Nodes); k++ {
					c.AddGang(fmt.Sprint("low-", k), "q", 10, 4, 4, k, k, k, k)
				}
				slices.SortFunc(c.Nodes, func(x, y *snapshot.Node) int { return strings.Compare(x.Name, y.Name) })
				for k := range 50 {
					if g := c.AddGang(fmt.Sprint("new-", k), "q", 50, 32, 32); required > 0 {
						constrain(g, required, 0)
					}
				}
				for b.Loop() {
					c.Decide()
				}
			})
		}
	}
}
