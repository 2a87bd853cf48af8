package preempt_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/scheduler/quota"
)

var now = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// resourcesOnly is a Fitter without any predicate.
type resourcesOnly struct{}

func (resourcesOnly) Fits(*snapshot.Pod, *snapshot.Node, []snapshot.PlannedChange, bool) (string, error) {
	return "", nil
}

func (resourcesOnly) FitsClass(*snapshot.Pod, *snapshot.Node) string { return "" }

// fixture builds a snapshot.
type fixture struct{ *snapshot.Snapshot }

func newFixture() fixture { return fixture{&snapshot.Snapshot{Now: now}} }

// queue adds a queue with a quota of GPUs.
func (f fixture) queue(name string, quota int64) *snapshot.Queue {
	const unlimited = snapshot.Unlimited
	q := &snapshot.Queue{Name: name, Weight: snapshot.Resources{MilliGPU: 1000, MilliCPU: 1000, Memory: 1000},
		Quota: snapshot.ResourceLimit{MilliGPU: quota * 1000, MilliCPU: unlimited, Memory: unlimited},
		Limit: snapshot.ResourceLimit{MilliGPU: unlimited, MilliCPU: unlimited, Memory: unlimited}}
	f.Queues = append(f.Queues, q)
	return q
}

func (f fixture) node(name string, gpus int64) *snapshot.Node {
	n := &snapshot.Node{
		Name: name, Class: "n", Usable: true, MaxPods: 110,
		Allocatable: snapshot.Resources{MilliGPU: gpus * 1000, MilliCPU: 1 << 20, Memory: 1 << 50},
	}
	f.Nodes = append(f.Nodes, n)
	return n
}

// running adds a gang with one pod on each of some nodes. All of them are its minimum.
func (f fixture) running(name, queue string, gpus int64, nodes ...*snapshot.Node) *snapshot.Gang {
	g := &snapshot.Gang{
		ID: snapshot.GangID(name), Kind: "Job", Name: name, UID: name, Queue: queue,
		Priority: 50, Groups: []snapshot.Subgroup{{Name: "w", Min: len(nodes)}},
	}
	for k, n := range nodes {
		p := &snapshot.Pod{
			UID: fmt.Sprintf("%s-%d", name, k), Name: fmt.Sprintf("%s-%d", name, k),
			Gang: g.ID, Group: "w", Node: n.Name, Started: now.Add(-time.Hour),
			Request: snapshot.Resources{MilliGPU: gpus * 1000, MilliCPU: 1000},
		}
		g.Members, n.Pods = append(g.Members, p), append(n.Pods, p)
	}
	f.Gangs = append(f.Gangs, g)
	return g
}

// cluster returns what victims are searched in.
func (f fixture) cluster() preempt.Cluster {
	j := &journal.Journal{}
	c := preempt.Cluster{
		Now: now, Journal: j, Queues: queue.New(f.Queues, j), Nodes: placement.New(resourcesOnly{}, j),
		Victims: &preempt.Index{Journal: j}, RequeueAt: func(time.Time) {},
	}
	for _, g := range f.Gangs {
		info := gang.New(g)
		c.Queues.Account(info, 1)
		c.Victims.Add(info, 0)
		c.Victims.Sort()
	}
	c.Nodes.Update(f.Snapshot, nil)
	c.Quotas = quota.New(j, c.Queues, c.Nodes, nil, nil)
	c.Queues.Begin(c.Nodes.Total)
	return c
}

// preemptor returns pods of a new gang with some GPUs each.
func preemptor(queue string, priority int32, gpus ...int64) preempt.Preemptor {
	g := &snapshot.Gang{ID: "preemptor", Queue: queue, Priority: priority}
	for k, n := range gpus {
		g.Members = append(g.Members, &snapshot.Pod{
			UID: fmt.Sprint("preemptor-", k), Gang: g.ID, Group: "w",
			Request: snapshot.Resources{MilliGPU: n * 1000, MilliCPU: 1000},
		})
	}
	g.Groups = []snapshot.Subgroup{{Name: "w", Min: len(gpus)}}
	info := gang.New(g)
	return preempt.Preemptor{
		Gang: info, Pods: info.Missing, Request: info.MissingRequest, Search: placement.Search{UpTo: placement.Terminating},
	}
}

// names returns the evicted pods in order.
func names(victims []*preempt.Victim) string {
	var pods []string
	for _, v := range victims {
		for _, p := range v.Pods {
			pods = append(pods, p.Name)
		}
	}
	slices.Sort(pods)
	return strings.Join(pods, " ")
}
