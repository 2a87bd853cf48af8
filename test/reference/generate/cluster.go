// Package generate draws small clusters with a history, and prints them as files for test/scenarios.
//
// A cluster is a plain base of nodes, node groups, queues and workloads, and a list of features that were drawn for
// them. Only the base and that list are stored. The objects and events are built from them on demand, so a cluster stays
// valid when anything is taken out of it.
//
// To let the generator draw a new feature, add an entry to the table in features.go.
package generate

import (
	"slices"
	"time"
)

// Cluster is a small cluster with its history. It never changes.
type Cluster struct {
	seed   uint64
	shrunk bool

	nodes     []node
	groups    []group
	queues    []queue
	workloads []workload
	uses      []use // in the order of the table of features
}

// place is where a node is, or where the nodes of a group will be.
type place struct {
	zone, rack string
}

// node is a node outside of all node groups.
type node struct {
	place
	name                 string
	cpus, memoryGi, gpus int
}

// group is a node group.
type group struct {
	place
	name         string
	instanceType string
	initialNodes int
	maxNodes     int
}

// queue is a leaf queue.
type queue struct {
	name     string
	gpuQuota int // unlimited is no quota
}

const unlimited = -1

// kind is the kind of a workload.
type kind string

const (
	pod             kind = "Pod"
	deployment      kind = "Deployment"
	job             kind = "Job"
	rayCluster      kind = "RayCluster"
	pyTorchJob      kind = "PyTorchJob"
	mpiJob          kind = "MPIJob"
	jobSet          kind = "JobSet"
	leaderWorkerSet kind = "LeaderWorkerSet"
)

// workload has equal workers. Most kinds also have one pod that leads them, such as a Ray head.
type workload struct {
	name     string
	kind     kind
	queue    string
	priority string // The default priority class is empty.
	arrival  time.Duration

	gangs      int // Only a LeaderWorkerSet has more than one.
	workers    int
	cpus, gpus int // These are the requests of one worker.
	memoryGi   int
}

// use applies a feature to one part of the cluster.
type use struct {
	feature int // index in the table of features
	name    Feature
	target  string // The name of the part is empty if the feature applies to the whole cluster.
	seed    uint64 // It decides the details, so that they stay the same while the cluster shrinks.
}

// Features returns the features that occur in the cluster, in the order of AllFeatures.
func (c *Cluster) Features() []Feature {
	var names []Feature
	for _, u := range c.uses {
		names = append(names, u.name)
	}
	return slices.Compact(names)
}

// dropIdleUses removes the uses that change nothing, such as those whose target is gone.
func (c *Cluster) dropIdleUses() { c.uses = c.build().applied }

func (c *Cluster) clone() *Cluster {
	out := *c
	out.nodes, out.groups, out.queues = slices.Clone(c.nodes), slices.Clone(c.groups), slices.Clone(c.queues)
	out.workloads, out.uses = slices.Clone(c.workloads), slices.Clone(c.uses)
	return &out
}
