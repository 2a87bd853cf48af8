package ledger

import (
	"cmp"
	"maps"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var start = time.Date(2026, 3, 10, 8, 0, 0, 0, time.UTC)

const dollar = snapshot.Dollars(1e6)

// cluster makes snapshots for an Accountant. It has one node group, whose nodes have 4 GPUs and cost $1 for each.
type cluster struct {
	*Accountant

	t         *testing.T
	store     MemoryStore
	writer    *Writer
	time      time.Time
	group     snapshot.NodeGroup
	nodes     map[string]*snapshot.Node
	gangs     map[string]*snapshot.Gang
	unmanaged []*snapshot.Pod
	requests  []*snapshot.CapacityRequest
	queues    []*snapshot.Queue
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{t: t, store: MemoryStore{}, time: start, nodes: map[string]*snapshot.Node{}, gangs: map[string]*snapshot.Gang{}}
	c.group = snapshot.NodeGroup{
		Name: "gpu", Price: 4 * dollar, ScaleDownAfterIdle: time.Hour - terminationTime,
		Template: &snapshot.Node{Allocatable: snapshot.Resources{MilliGPU: 4000, MilliCPU: 8000, Memory: 1 << 30}},
	}
	c.open()
	return c
}

// open replaces the accountant with one that knows only what is stored.
func (c *cluster) open() {
	l, w, err := Open(c.t.Context(), c.store)
	if err != nil {
		c.t.Fatal(err)
	}
	c.Accountant, c.writer = NewAccountant(l, nil), w
}

func (c *cluster) save() {
	c.t.Helper()
	if err := c.writer.Save(c.t.Context(), c.Ledger()); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) stored() *Ledger {
	l, err := Load(c.t.Context(), c.store)
	if err != nil {
		c.t.Fatal(err)
	}
	return l
}

// launch adds an instance without a node.
func (c *cluster) launch(name string) {
	c.group.Instances = append(c.group.Instances, snapshot.Instance{ID: name, Launched: c.time})
}

// addNode adds a usable node, and its instance unless that was launched before.
func (c *cluster) addNode(name string) {
	if c.group.Instance(name) == nil {
		c.launch(name)
	}
	c.group.Instance(name).Node = name
	c.nodes[name] = &snapshot.Node{
		Name: name, Group: "gpu", InstanceID: name, Usable: true, IdleSince: c.time, Allocatable: c.group.Template.Allocatable,
	}
}

func (c *cluster) removeNode(name string) {
	delete(c.nodes, name)
	c.group.Instances = slices.DeleteFunc(c.group.Instances, func(i snapshot.Instance) bool { return i.ID == name })
}

// submit adds a Job with one pending pod, in the namespace with the name of its queue.
func (c *cluster) submit(name, queue string, gpus int64) *snapshot.Gang {
	g := &snapshot.Gang{Kind: "Job", Namespace: queue, Name: name, UID: name, Queue: queue, Created: c.time}
	g.ID, g.Groups = g.Ref().GangID(), []snapshot.Subgroup{{Min: 1}}
	request := snapshot.Resources{MilliGPU: 1000 * gpus, MilliCPU: 1000}
	g.Members = []*snapshot.Pod{{UID: name, Gang: g.ID, Request: request, Object: &corev1.Pod{}}}
	c.gangs[name] = g
	return g
}

// bind moves the pod of a job to a node, or makes it pending if the name is empty.
func (c *cluster) bind(job, node string) {
	p := c.gangs[job].Members[0]
	if n := c.nodes[p.Node]; n != nil {
		n.IdleSince = c.time
	}
	p.Node, p.Started = node, c.time
}

func (c *cluster) run(job, queue string, gpus int64, node string) *snapshot.Gang {
	g := c.submit(job, queue, gpus)
	c.bind(job, node)
	return g
}

func (c *cluster) delete(job string) {
	c.bind(job, "")
	delete(c.gangs, job)
}

// snapshot returns copies, so that the test may change the cluster afterwards.
func (c *cluster) snapshot() *snapshot.Snapshot {
	group := c.group
	group.Instances = slices.Clone(group.Instances)
	s := &snapshot.Snapshot{Now: c.time, NodeGroups: []*snapshot.NodeGroup{&group}, CapacityRequests: c.requests}
	s.Queues = c.queues
	pods := slices.Clone(c.unmanaged)
	for _, g := range c.gangs {
		g = new(*g)
		g.Members = []*snapshot.Pod{new(*g.Members[0])}
		s.Gangs, pods = append(s.Gangs, g), append(pods, g.Members[0])
	}
	slices.SortFunc(s.Gangs, func(a, b *snapshot.Gang) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortFunc(pods, func(a, b *snapshot.Pod) int { return cmp.Compare(a.UID, b.UID) })
	for _, name := range slices.Sorted(maps.Keys(c.nodes)) {
		n := new(*c.nodes[name])
		for _, p := range pods {
			if p.Node == name {
				n.Pods, n.IdleSince = append(n.Pods, p), time.Time{}
			}
		}
		s.Nodes = append(s.Nodes, n)
	}
	return s
}

// pass lets the accountant see the cluster and some steps, and then lets time pass.
func (c *cluster) pass(d time.Duration, steps ...plan.Step) {
	c.Observe(c.snapshot(), steps)
	c.time = c.time.Add(d)
	c.Advance(c.time)
}

// hours is GPU-hours by category. Each of them costs a dollar.
type hours map[Category]float64

func (h hours) parts() (parts [NumCategories]Amount) {
	for c, n := range h {
		parts[c] = Amount{int64(n * 3600e3), snapshot.Dollars(n * 1e6)}
	}
	return parts
}

// expect compares the rows by workload, which are named "queue" or "queue/workload". It also checks that all other ways to
// add up the ledger agree.
func expect(t *testing.T, l *Ledger, want map[string]hours) {
	t.Helper()
	rows := l.Rows(Query{}, ByWorkload)
	for _, r := range rows {
		name := r.Queue
		if r.Workload.Name != "" {
			name += "/" + r.Workload.Name
		}
		if r.Usage.Parts != want[name].parts() {
			t.Errorf("%q has %v, want %v", name, r.Usage.Parts, want[name].parts())
		}
	}
	if len(rows) != len(want) {
		t.Errorf("got the rows %v, want %v", rows, want)
	}
	for _, by := range []Grouping{ByQueue, ByNamespace, ByModel} {
		if got := sum(l.Rows(Query{}, by)); got != sum(rows) {
			t.Errorf("the total by %s is %v, and by workload %v", by, got, sum(rows))
		}
	}
	for _, step := range []time.Duration{time.Hour, Day} {
		var total Usage
		for _, p := range l.Series(Query{}, step) {
			total = total.Add(p.Usage)
		}
		if total != sum(rows) {
			t.Errorf("the total in steps of %s is %v, and by workload %v", step, total, sum(rows))
		}
	}
}

func sum(rows []Row) (total Usage) {
	for _, r := range rows {
		total = total.Add(r.Usage)
	}
	return total
}
