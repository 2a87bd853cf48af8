package decision

import (
	"fmt"
	"slices"
	"time"
)

const gpusPerNode = 8

// Topology is a cluster as both capmgr and tools/kai/bench get it. GPUs are the only scarce resource, and all work is
// preemptible.
type Topology struct {
	Nodes  []string `json:"nodes"`
	Queues []Queue  `json:"queues"`
	Jobs   []Job    `json:"jobs"` // the oldest first
	// OnlyReclaim makes KAI Scheduler skip its other actions, as its own benchmark of the topology does.
	OnlyReclaim bool `json:"onlyReclaim"`
	// Purchased puts the nodes into a node group that has its maximum size. KAI Scheduler has none.
	Purchased bool `json:"-"`
	// HasRacks divides the nodes into racks.
	HasRacks bool `json:"-"`
	// Want is what one decision has to do.
	Want Work `json:"-"`
}

// Queue is a queue without limits. Quota and over-quota weight are those of GPUs.
type Queue struct {
	Name   string  `json:"name"`
	Parent string  `json:"parent"`
	Quota  float64 `json:"quota"`
	Weight float64 `json:"weight"`
}

// Job is a gang.
type Job struct {
	Name  string   `json:"name"`
	Queue string   `json:"queue"`
	GPUs  float64  `json:"gpus"` // of each pod
	Min   int      `json:"min"`
	Pods  []string `json:"pods"` // the node of each; "" while it is pending
	Ray   bool     `json:"ray"`  // a RayCluster: the first pod is its head, and has no GPU

	// KAI Scheduler does not get these.
	Runtime time.Duration `json:"-"` // expected; 0: unknown
	Urgent  bool          `json:"-"` // it has a higher priority than the others
	// InOneRack requires that all pods run in the same rack.
	InOneRack bool `json:"-"`
	// Roles has the worker groups of a RayCluster whose workers differ. It replaces GPUs and Min.
	Roles []Role `json:"-"`
}

// Role is the equal workers of a Job.
type Role struct {
	Name string
	Pods int
	// GPUs and ExtraMemory are those of each pod. The memory is in bytes, beyond what all pods request.
	GPUs        float64
	ExtraMemory int64

	// elastic is how many of the pods are beyond the minimum.
	elastic int
}

// Work counts pods.
type Work struct {
	Bound   int `json:"bound"`
	Evicted int `json:"evicted"`
}

// Family is a topology for any number of nodes that is a multiple of four.
type Family struct {
	Name string
	Of   func(nodes int) *Topology
}

// Families begins with the four of KAI Scheduler's own benchmarks.
var Families = []Family{
	{"cycle", cycle}, {"singles", singles}, {"large", large}, {"unschedulable", unschedulable},
	{"shared", shared}, {"queues", queues}, {"elastic", elastic},
}

// cycle has five pods of one GPU for each node, of which every second one is pending.
func cycle(nodes int) *Topology {
	t := newTopology(nodes, Work{Bound: 5 * nodes / 2})
	teams := t.addTeams(2, 2)
	for k := range 5 * nodes {
		node := ""
		if k%2 == 0 {
			node = t.Nodes[k%nodes]
		}
		t.addJob(teams[k%len(teams)], 1, node)
	}
	return t
}

// Purchased is the topology cycle on the nodes of a node group, where pods with known runtimes are placed by their end.
func Purchased(nodes int, knownRuntimes bool) *Topology {
	t := cycle(nodes)
	t.Purchased = true
	if knownRuntimes {
		t.declareRuntimes()
	}
	return t
}

// declareRuntimes lets no job end within the next hour.
func (t *Topology) declareRuntimes() {
	for k := range t.Jobs {
		t.Jobs[k].Runtime = time.Duration(8+k%47) * time.Hour
	}
}

// singles has as many pending pods of one GPU as it has GPUs, which they all reclaim.
func singles(nodes int) *Topology {
	gpus := gpusPerNode * nodes
	t := newTopology(nodes, Work{Evicted: gpus})
	t.addRivals(0, gpus)
	t.fill("borrower")
	for range gpus {
		t.addJob("owner", 1, "")
	}
	return t
}

// large has one job that reclaims half of the nodes.
func large(nodes int) *Topology {
	gpus := gpusPerNode * nodes
	t := newTopology(nodes, Work{Evicted: gpus / 2})
	t.OnlyReclaim = true
	t.addRivals(0, gpus)
	t.fill("borrower")
	t.addJob("owner", gpusPerNode, make([]string, nodes/2)...)
	return t
}

// unschedulable has a job of ten nodes that may reclaim one GPU too few.
func unschedulable(nodes int) *Topology {
	const pods = 10
	t := newTopology(nodes, Work{})
	t.OnlyReclaim = true
	t.addRivals(gpusPerNode*(nodes-pods)+1, gpusPerNode*pods)
	t.fill("borrower")
	t.addJob("owner", gpusPerNode, make([]string, pods)...)
	return t
}

// shared has four pending pods for each node, which request a quarter or half of a GPU, beside one that runs.
func shared(nodes int) *Topology {
	t := newTopology(nodes, Work{Bound: 4 * nodes})
	teams := t.addTeams(2, 2)
	for k, node := range t.Nodes {
		t.addJob(teams[k%len(teams)], gpusPerNode/2, node)
		for _, team := range teams {
			t.addJob(team, 0.25*float64(1+k%2), "")
		}
	}
	return t
}

// queues has 200 queues with equal quotas. Half of them use all GPUs, and the others reclaim half of their quota.
func queues(nodes int) *Topology {
	t := newTopology(nodes, Work{Evicted: gpusPerNode * nodes / 4})
	teams := t.addTeams(20, 10)
	t.fill(teams[:100]...)
	for k := range t.Want.Evicted {
		t.addJob(teams[100+k%100], 1, "")
	}
	return t
}

// elastic is full of RayClusters with 16 workers and a minimum of 4. Others reclaim a quarter of the GPUs.
func elastic(nodes int) *Topology {
	gpus := gpusPerNode * nodes
	t := newTopology(nodes, Work{Evicted: gpus / 4})
	t.addRivals(gpus/2, gpus/2)
	for pair := range slices.Chunk(t.Nodes, 2) {
		j := t.addJob("borrower", 1, slices.Concat(pair[:1], slices.Repeat(pair, gpusPerNode))...)
		j.Ray, j.Min = true, 1+4
	}
	for range nodes / 4 {
		t.addJob("owner", 1, make([]string, 1+gpusPerNode)...).Ray = true
	}
	return t
}

func newTopology(nodes int, want Work) *Topology {
	t := &Topology{Want: want}
	for k := range nodes {
		t.Nodes = append(t.Nodes, fmt.Sprint("node-", k))
	}
	return t
}

// addTeams divides all GPUs equally among departments and their teams, and returns the names of the teams.
func (t *Topology) addTeams(departments, each int) (teams []string) {
	quota := float64(gpusPerNode*len(t.Nodes)) / float64(departments)
	for d := range departments {
		department := fmt.Sprint("department-", d)
		t.Queues = append(t.Queues, Queue{Name: department, Quota: quota, Weight: quota})
		for range each {
			team := fmt.Sprint("team-", len(teams))
			t.Queues = append(t.Queues, Queue{Name: team, Parent: department, Quota: quota / float64(each), Weight: 1})
			teams = append(teams, team)
		}
	}
	return teams
}

// addRivals adds the queues "borrower" and "owner" with their quotas.
func (t *Topology) addRivals(borrower, owner int) {
	t.Queues = append(t.Queues, Queue{Name: "default", Quota: -1, Weight: 1},
		Queue{Name: "borrower", Parent: "default", Quota: float64(borrower)},
		Queue{Name: "owner", Parent: "default", Quota: float64(owner)})
}

// fill runs a job on each GPU.
func (t *Topology) fill(queues ...string) {
	for k := range gpusPerNode * len(t.Nodes) {
		t.addJob(queues[k%len(queues)], 1, t.Nodes[k%len(t.Nodes)])
	}
}

func (t *Topology) addJob(queue string, gpus float64, pods ...string) *Job {
	t.Jobs = append(t.Jobs, Job{
		Name:  fmt.Sprint("job-", len(t.Jobs)),
		Queue: queue,
		GPUs:  gpus,
		Min:   len(pods),
		Pods:  pods,
	})
	return &t.Jobs[len(t.Jobs)-1]
}
