// Package demand describes the resource demand of a RayCluster and the state of its nodes, independent of the protocol
// of the Ray head. It computes the replicas that the demand needs.
//
// All lists are sorted, so that equal answers of a head are equal values.
package demand

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// State is the state of a RayCluster.
type State struct {
	Session  string    // It changes when a head without fault tolerance restarts.
	Requests []Request // These are the pending tasks and actors.
	Gangs    []Gang    // These are the pending placement groups.
	Nodes    []Node    // These are the nodes that are alive, including the head.

	// Minimum is what a program has asked for with request_resources, as Ray Data and Ray Train do. These bundles have to fit on the
	// nodes, regardless of what runs there.
	Minimum []Request

	Drivers Drivers `json:",omitzero"`
	Serve   Serve   `json:",omitzero"`

	// PendingWork describes the actors that have no node yet, which is what new workers will run. It has no Unit.
	PendingWork Work `json:",omitzero"`

	// ActorsUnknown is true if the list of actors was too large, late or malformed. The Work of the nodes is then based on the last
	// usable list, if there was one.
	ActorsUnknown bool `json:",omitempty"`
	// Version is the version of Ray on the head, such as "2.52.0". It is empty if it is unknown.
	Version string `json:",omitempty"`
}

// Serve describes the deployments of Ray Serve.
type Serve struct {
	// Known is false if Serve uses no workers, or if the dashboard has never answered.
	Known bool
	// Complete is true if each deployment has as many replicas that answer requests as it wants. Replicas on draining nodes do not count.
	// It is false while the dashboard is silent.
	Complete bool
	// ShutdownTime is the longest time that a replica may take to finish its requests.
	ShutdownTime time.Duration
}

// Drivers describes the programs of users that are connected to a cluster. Ray calls a node idle even while a driver works on it.
type Drivers struct {
	Use       snapshot.Use // It is InUse if any driver is connected.
	Nodes     []string     // These are the IDs of the nodes on which drivers were last seen.
	LastEnded time.Time    // This is when a driver last disconnected, by the clock of the head.
}

// RunOn reports whether a driver runs on the node with an ID.
func (d Drivers) RunOn(node string) bool {
	_, found := slices.BinarySearch(d.Nodes, node)
	return found
}

// Size counts the nodes, requests and bundles, together with their custom resources and selectors. It is a measure of the work that
// processing the state takes.
func (s *State) Size() (n int) {
	for _, r := range slices.Concat(s.Requests, s.Minimum) {
		n += r.Shape.size()
	}
	for _, g := range s.Gangs {
		for _, b := range g.Bundles {
			n += b.size()
		}
	}
	for _, node := range s.Nodes {
		n += node.Total.size() + node.Free.size()
	}
	return n + len(s.Drivers.Nodes)
}

// Shape is a set of Ray's logical resources, which a task, actor or bundle requests or a node declares. These may differ from the
// resource limits of the containers.
type Shape struct {
	snapshot.Resources

	Accelerator string     // Accelerator is the required GPU model as Ray spells it, such as "A10G". It is empty if any model will do.
	Custom      []Custom   // They are sorted by name.
	Selector    []Selector // All of them must match.

	// Fallbacks are the selectors of Ray's fallback_strategy, in the order in which they replace one that no node can match.
	Fallbacks [][]Selector `json:",omitempty"`
}

func (s *Shape) size() int {
	n := 1 + len(s.Custom) + len(s.Selector)
	for _, selector := range s.Fallbacks {
		n += 1 + len(selector)
	}
	return n
}

// AcceleratorPrefix is the prefix of the resource for a GPU model. A node has 1 of it, and a task requests 0.001.
const AcceleratorPrefix = "accelerator_type:"

// Custom is a custom resource.
type Custom struct {
	Name  string
	Milli int64 // This is the amount in thousandths.
}

// Selector is a requirement on a label of a node.
type Selector struct {
	Key    string
	Not    bool     // If it is true, the label must have none of the values.
	Values []string // They are sorted.
}

// Request is a number of equal tasks or actors that can start one by one.
type Request struct {
	Shape Shape
	Count int64
}

// Gang is a pending placement group. It omits the bundles that Ray has already placed.
type Gang struct {
	ID            string // This is the placement group's ID in hexadecimal, or empty if it is unknown.
	Bundles       []Shape
	SeparateNodes bool // No two bundles may share a node (STRICT_SPREAD).
	SameNode      bool // All bundles must be on one node (STRICT_PACK).
}

// Status is the state of a node.
type Status string

// These are the statuses of nodes that are alive.
const (
	Unknown  Status = "Unknown" // A node with this status is treated as busy.
	Running  Status = "Running"
	Idle     Status = "Idle"
	Draining Status = "Draining"
)

// Node is a Ray node.
type Node struct {
	ID       string // It is in hexadecimal.
	Pod      string // It is empty if KubeRay did not create the node.
	Group    string // This is the name of a worker group or of the head group.
	Status   Status
	IdleFor  time.Duration // It is zero while the node is busy.
	Activity []string      // These are the reasons that Ray gives for the node being busy.
	Total    Shape         // These are the resources that the node declares.
	Free     Shape
	Labels   map[string]string // They include the labels that Ray sets itself.
	Work     Work              `json:",omitzero"`
}

// Work says what the loss of a worker would mean. It names no actors or placement groups, so it stays the same while they come and go.
// It is zero for the head.
type Work struct {
	// Fragile is true if the worker runs something that neither Ray nor its libraries restart, such as a plain actor, a worker of
	// Ray Train or a driver.
	Fragile bool `json:",omitempty"`
	// OnlyHelpers is true if it is fragile only because of actors without GPUs and placement groups. Libraries start such actors for a
	// few seconds, for example to read the footers of Parquet files.
	OnlyHelpers bool `json:",omitempty"`
	// Serves is true if the worker hosts a replica of Ray Serve, or a bundle of a replica's placement group.
	Serves bool `json:",omitempty"`
	// HasLastReplica is true if all replicas of some deployment that answer requests are on this worker or in its Unit.
	HasLastReplica bool `json:",omitempty"`
	// Unit is the same for workers that depend on each other, because they share a placement group or run fragile actors of the same
	// Ray job. It is the name of the first of their pods, and is empty for a worker that depends on no other.
	Unit string `json:",omitempty"`
}

// Node returns the Ray node of a pod. After a container restart, a pod may have two nodes while the old one is still draining. Node
// then returns the new one.
func (s *State) Node(pod string) (Node, bool) {
	var found *Node
	for k := range s.Nodes {
		if n := &s.Nodes[k]; n.Pod == pod && (found == nil || found.Status == Draining) {
			found = n
		}
	}
	if found == nil || pod == "" {
		return Node{}, false
	}
	return *found, true
}

// Waiting reports whether any task, actor or placement group is pending.
func (s *State) Waiting() bool { return len(s.Requests) > 0 || len(s.Gangs) > 0 }

// HasWork reports whether any node is not idle. That includes nodes that do not belong to a pod of the cluster.
func (s *State) HasWork() bool {
	return slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.Status != Idle })
}

// emptied returns the nodes as they would be if nothing ran on them.
func (s *State) emptied() *State {
	empty := &State{Nodes: slices.Clone(s.Nodes)}
	for k := range empty.Nodes {
		empty.Nodes[k].Free = empty.Nodes[k].Total
	}
	return empty
}

// String describes one of the requests for messages. It leaves out their number, which changes all the time.
func (r Request) String() string { return "a task or actor that needs " + r.Shape.String() }

// String describes a placement group for messages.
func (g Gang) String() string {
	switch len(g.Bundles) {
	case 0:
		return "an empty placement group"
	case 1:
		return "a placement group that needs " + g.Bundles[0].String()
	}
	return fmt.Sprintf("a placement group of %d bundles, the largest of which needs %s", len(g.Bundles), slices.MinFunc(g.Bundles, Compare))
}

// String formats a shape for messages: "1 GPU, 4 CPUs, A10G, license 1".
func (s Shape) String() string {
	var parts []string
	if !s.IsZero() {
		parts = append(parts, s.Resources.String())
	}
	if s.Accelerator != "" {
		parts = append(parts, s.Accelerator)
	}
	for _, c := range s.Custom {
		parts = append(parts, strings.Replace(c.Name, ImplicitPrefix, "node share of ", 1)+" "+snapshot.FormatMilli(c.Milli))
	}
	for _, sel := range s.Selector {
		parts = append(parts, sel.String())
	}
	if len(parts) == 0 {
		return "nothing"
	}
	return strings.Join(parts, ", ")
}

// String formats a selector as Kubernetes does: "zone in (a,b)".
func (s Selector) String() string {
	verb := "in"
	if s.Not {
		verb = "notin"
	}
	return fmt.Sprintf("%s %s (%s)", s.Key, verb, strings.Join(s.Values, ","))
}

// Compare orders shapes by GPUs, memory and CPUs, the largest first, and then by their text.
func Compare(a, b Shape) int {
	return cmp.Or(
		cmp.Compare(b.MilliGPU, a.MilliGPU),
		cmp.Compare(b.Memory, a.Memory),
		cmp.Compare(b.MilliCPU, a.MilliCPU),
		cmp.Compare(a.String(), b.String()),
	)
}
