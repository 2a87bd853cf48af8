package scaling_test

import (
	"fmt"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var now = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

const (
	bootTime         = 4 * time.Minute
	provisionTimeout = 15 * time.Minute
	idleTimeout      = 5 * time.Minute
	price            = snapshot.Dollars(1_006_000)
)

var oneGPU = snapshot.Resources{MilliCPU: 4000, Memory: 16 << 30, MilliGPU: 1000}

// fixture builds a snapshot.
type fixture struct{ *snapshot.Snapshot }

func newFixture() fixture {
	return fixture{&snapshot.Snapshot{Now: now, PurchaseLimits: map[string]snapshot.PurchaseLimits{}}}
}

// group adds a node group whose nodes have one GPU.
func (f fixture) group(name string, least, most int) *snapshot.NodeGroup {
	g := &snapshot.NodeGroup{
		Name: name, Min: least, Max: most, Price: price, ScaleDownAfterIdle: idleTimeout,
		ExpectedBootTime: bootTime, ProvisionTimeout: provisionTimeout,
		Template: &snapshot.Node{Name: name + "-template", Group: name, Usable: true, MaxPods: 58, Allocatable: oneGPU},
	}
	f.NodeGroups = append(f.NodeGroups, g)
	return g
}

// instance adds a booting instance that was launched some time ago.
func (f fixture) instance(g *snapshot.NodeGroup, age time.Duration) *snapshot.Instance {
	g.Instances = append(g.Instances, snapshot.Instance{
		ID:    fmt.Sprintf("i-%s-%d", g.Name, len(g.Instances)),
		State: snapshot.InstancePending, Launched: f.Now.Add(-age),
	})
	return &g.Instances[len(g.Instances)-1]
}

// node adds an instance that has been a usable and idle node for an hour.
func (f fixture) node(g *snapshot.NodeGroup) *snapshot.Node {
	i := f.instance(g, time.Hour)
	i.State, i.Node = snapshot.InstanceRunning, fmt.Sprintf("%s-%d", g.Name, len(g.Instances)-1)
	n := &snapshot.Node{
		Name: i.Node, Group: g.Name, InstanceID: i.ID, Usable: true,
		Allocatable: oneGPU, MaxPods: 58, IdleSince: f.Now.Add(-time.Hour),
	}
	f.Nodes = append(f.Nodes, n)
	return n
}

// openRequest requests nodes of a group for a gang. Instances that are not given have not been launched.
func (f fixture) openRequest(
	gang string, g *snapshot.NodeGroup, age time.Duration, count int, instances ...string,
) *snapshot.CapacityRequest {
	b := &snapshot.CapacityRequest{
		Gang: snapshot.GangID(gang), Namespace: "ml", Request: gang + "-1", Created: f.Now.Add(-age),
		Nodes: []snapshot.RequestedNodes{{Group: g.Name, Count: count, Instances: instances}},
	}
	f.CapacityRequests = append(f.CapacityRequests, b)
	return b
}

// gang adds a gang with a pod of one GPU on each of some nodes.
func (f fixture) gang(name, queue string, nodes ...*snapshot.Node) *snapshot.Gang {
	g := &snapshot.Gang{ID: snapshot.GangID(name), Queue: queue}
	for _, n := range nodes {
		p := &snapshot.Pod{UID: name + "@" + n.Name, Namespace: "ml", Name: name, Gang: g.ID, Node: n.Name,
			Request: snapshot.Resources{MilliCPU: 2000, Memory: 4 << 30, MilliGPU: 1000}}
		g.Members = append(g.Members, p)
		n.Pods, n.IdleSince = append(n.Pods, p), time.Time{}
	}
	f.Gangs = append(f.Gangs, g)
	return g
}

// pathOf makes every queue "a/b" a child of "a".
func pathOf(queue string) (path []string) {
	for queue != "" {
		path = append(path, queue)
		queue = queue[:max(0, strings.LastIndexByte(queue, '/'))]
	}
	return path
}
