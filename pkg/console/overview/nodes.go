package overview

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
)

// NodeGroup summarizes the nodes of a group. Nodes that belong to no node group form a group without a name.
type NodeGroup struct {
	Name         string           `json:"name,omitempty"`
	InstanceType string           `json:"instanceType,omitempty"`
	Zone         string           `json:"zone,omitempty"`
	Max          int              `json:"maxNodes,omitempty"`
	Hourly       snapshot.Dollars `json:"hourlyMicroDollars"`

	// GPUModel is empty if it is unknown, and for the nodes that belong to no node group.
	GPUModel string `json:"gpuModel,omitempty"`

	// NodePrice is what one more node would cost per hour, after the discount.
	NodePrice snapshot.Dollars `json:"nodePriceMicroDollars,omitempty"`

	// Usable includes the Idle nodes.
	Usable int `json:"usable"`
	Idle   int `json:"idle"`
	// Coming counts the booting nodes. The last of them is expected to be usable at ComingBy.
	Coming   int       `json:"coming"`
	ComingBy time.Time `json:"comingBy,omitzero"`
	Unusable int       `json:"unusable"`

	// IdleHourly and UnusableHourly are parts of Hourly.
	IdleHourly     snapshot.Dollars `json:"idleHourlyMicroDollars"`
	UnusableHourly snapshot.Dollars `json:"unusableHourlyMicroDollars"`

	// Refusal says why the cloud has refused a launch. capmgr does not try again before RefusedUntil.
	RefusedUntil time.Time `json:"refusedUntil,omitzero"`
	Refusal      string    `json:"refusal,omitempty"`

	// Nodes is sorted by state.
	Nodes []Node `json:"nodes"`
}

// NodeState says what a node does.
type NodeState string

// The states of nodes, in the order in which they are listed.
const (
	NodeUnusable NodeState = "unusable"
	NodeComing   NodeState = "coming"
	NodeIdle     NodeState = "idle"
	NodeInUse    NodeState = "used"
)

var nodeStates = []NodeState{NodeUnusable, NodeComing, NodeIdle, NodeInUse}

// Node is a node, or an instance that is going to become one.
type Node struct {
	// Name is empty until the node has registered.
	Name  string    `json:"name,omitempty"`
	State NodeState `json:"state"`
	GPUs  int       `json:"gpus"`
	Used  int       `json:"usedGPUs"`
	// GPUModel is empty if it is unknown.
	GPUModel string `json:"gpuModel,omitempty"`
	// Queue is the queue that uses most of the node.
	Queue  string           `json:"queue,omitempty"`
	Hourly snapshot.Dollars `json:"hourlyMicroDollars"`
	// Note says who uses the node, or what is happening to it.
	Note message.Spans `json:"note,omitempty"`
	// UsableAt is when a booting node is expected to be usable.
	UsableAt time.Time `json:"usableAt,omitzero"`

	// note is Note before it is rendered for a viewer.
	note message.Text
	// instance is the ID of its instance, if it has one.
	instance string
}

func nodeGroupsOf(in Input) (out []NodeGroup) {
	s := in.Snapshot
	gangs := gangsByID(s)
	coming := comingFor(in, gangs)
	byGroup := map[string][]Node{}
	for _, n := range s.Nodes {
		if n.Allocatable.MilliGPU > 0 || n.Group != "" || n.Price > 0 {
			byGroup[n.Group] = append(byGroup[n.Group], nodeOf(in, n, s.NodeGroup(n.Group), gangs, coming))
		}
	}
	for _, g := range s.NodeGroups {
		group := NodeGroup{Name: g.Name, InstanceType: g.InstanceType, Zone: g.Zone, Max: g.Max, NodePrice: g.Price, Nodes: byGroup[g.Name]}
		if g.Template != nil {
			group.GPUModel = g.Template.GPUModel
		}
		for _, i := range g.Instances {
			if i.Node != "" || i.IsGoing() {
				continue
			}
			n := Node{
				State:    NodeComing,
				GPUs:     gpusOfNode(g),
				GPUModel: group.GPUModel,
				Hourly:   g.InstanceCost(i).Billed,
				note:     coming[i.ID].note,
				UsableAt: coming[i.ID].at,
				instance: i.ID,
			}
			if n.note.IsZero() {
				n.State, n.note = NodeUnusable, message.Plain(neverJoined)
			}
			group.Nodes = append(group.Nodes, n)
		}
		if b := scaling.BackoffOf(g, s.Now); b.Active() {
			group.RefusedUntil, group.Refusal = b.Until, explain.Backoff(g, b)
		}
		group.finish()
		out = append(out, group)
	}
	if others := byGroup[""]; len(others) > 0 {
		group := NodeGroup{Nodes: others}
		group.finish()
		out = append(out, group)
	}
	return out
}

// finish sorts and counts the nodes.
func (g *NodeGroup) finish() {
	slices.SortStableFunc(g.Nodes, func(a, b Node) int {
		return cmp.Or(cmp.Compare(slices.Index(nodeStates, a.State), slices.Index(nodeStates, b.State)),
			cmp.Compare(a.Queue, b.Queue))
	})
	for _, n := range g.Nodes {
		g.Hourly += n.Hourly
		switch n.State {
		case NodeUnusable:
			g.Unusable++
			g.UnusableHourly += n.Hourly
		case NodeComing:
			g.Coming++
			if n.UsableAt.After(g.ComingBy) {
				g.ComingBy = n.UsableAt
			}
		case NodeIdle:
			g.Idle++
			g.IdleHourly += n.Hourly
			g.Usable++
		default:
			g.Usable++
		}
	}
}

func gpusOfNode(g *snapshot.NodeGroup) int {
	if g.Template == nil {
		return 0
	}
	return int(g.Template.Allocatable.MilliGPU / 1000)
}

func nodeOf(
	in Input, n *snapshot.Node, g *snapshot.NodeGroup,
	gangs map[snapshot.GangID]*snapshot.Gang, coming map[string]arrival,
) Node {
	out := Node{Name: n.Name, State: NodeInUse, GPUs: int(n.Allocatable.MilliGPU / 1000), GPUModel: n.GPUModel, instance: n.InstanceID}
	used, byQueue := int64(0), map[string]int64{}
	var users []message.Text
	named := map[snapshot.ObjectRef]bool{}
	for _, p := range n.Pods {
		if p.BelongsToNode {
			continue
		}
		used += p.Request.MilliGPU
		gang := gangs[p.Gang]
		if gang == nil {
			if p.Request.MilliGPU > 0 {
				users = append(users, pod(p))
			}
			continue
		}
		byQueue[gang.Queue] += 1 + p.Request.MilliGPU
		if ref := listedAs(gang); !named[ref] {
			named[ref], users = true, append(users, workload(ref))
		}
	}
	out.Used = int((used + 999) / 1000)
	for queue, amount := range byQueue {
		if most := byQueue[out.Queue]; amount > most || amount == most && queue < out.Queue {
			out.Queue = queue
		}
	}
	out.Hourly = n.Price
	if g != nil {
		if !billing.HasOwnPrice(g, n) {
			out.Hourly = g.PriceIn(n.Zone)
		}
		out.GPUs = max(out.GPUs, gpusOfNode(g))
	}
	out.note = message.List(users...)
	switch {
	case !n.Usable && n.UsableSince.IsZero() && n.NotReadySince.IsZero() &&
		!n.Cordoned && !n.Draining && !coming[n.InstanceID].note.IsZero():
		out.State, out.note, out.UsableAt = NodeComing, coming[n.InstanceID].note, coming[n.InstanceID].at
	case !n.Usable:
		out.State, out.note = NodeUnusable, message.Plain(n.UnusableReason)
		if len(users) > 0 {
			out.note = message.Format("%s, and runs %s", out.note, message.List(users...))
		}
	case !n.IdleSince.IsZero():
		out.State, out.note = NodeIdle, message.Format("idle since %s", Clock(n.IdleSince, in.Snapshot.Now))
		if at := expectedTermination(n, g); !at.IsZero() {
			out.note = message.Format("idle, to be terminated at %s", Clock(at, in.Snapshot.Now))
		}
	}
	return out
}

// expectedTermination returns when capmgr terminates a node if it stays idle. It returns zero if the node is not idle, or if capmgr
// keeps it. g is nil for a node without a group.
func expectedTermination(n *snapshot.Node, g *snapshot.NodeGroup) time.Time {
	if g == nil || n.IdleSince.IsZero() || n.RemovalBlocked != "" || !scaling.MayShrink(g) || len(g.Instances) <= g.Min {
		return time.Time{}
	}
	if g.IsReserved(n.InstanceID) && !n.Cordoned { // Its reservation is billed either way.
		return time.Time{}
	}
	return n.IdleSince.Add(g.ScaleDownAfterIdle)
}

// arrival is what is known about an instance that is booting.
type arrival struct {
	at   time.Time
	note message.Text // The note says whom it was launched for, and when it will be usable.
}

// comingFor returns the expected arrival of each instance that is not overdue, by instance ID. Callers look up only the
// instances that are still booting.
func comingFor(in Input, gangs map[snapshot.GangID]*snapshot.Gang) map[string]arrival {
	now, owners := in.Snapshot.Now, map[string]*snapshot.Gang{}
	for _, b := range in.Snapshot.CapacityRequests {
		for _, n := range b.Nodes {
			for _, id := range n.Instances {
				owners[id] = gangs[b.Gang]
			}
		}
	}
	out := map[string]arrival{}
	for _, g := range in.Snapshot.NodeGroups {
		for _, i := range g.Instances {
			if isLate(g, i, now) {
				continue
			}
			a := arrival{at: i.Launched.Add(g.ExpectedBootTime), note: message.Plain("booting")}
			if owner := owners[i.ID]; owner != nil {
				a.note = message.Format("booting for %s", workload(owner.Ref()))
			}
			if a.at.After(now) {
				a.note = message.Format("%s, ready at about %s", a.note, Clock(a.at, now))
			} else {
				a.note = message.Format("%s, later than usual", a.note)
			}
			out[i.ID] = a
		}
	}
	return out
}

func gpusOf(s *snapshot.Snapshot) (u Usage) {
	for _, n := range s.Nodes {
		u.Total += n.Allocatable.MilliGPU
		for _, p := range n.Pods {
			u.Used += p.Request.MilliGPU
		}
	}
	return u
}
