package placement

import (
	"cmp"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement/sorted"
)

// bucket holds nodes that, for ordinary pods, differ only in their free capacity. They are sorted with the fullest node first, so the
// best node for a pod is the first one with enough capacity, and the remaining nodes need not be evaluated.
type bucket struct {
	bucketKey
	nodes    sorted.List[*Node]
	freeGPUs int64              // This is the sum over all nodes, in thousandths of a GPU.
	total    snapshot.Resources // This is the sum of the nodes' allocatable resources.
	runs     map[int64]*nodeRun // The key is the amount of free GPUs. Each run is computed on first use.

	// isBilled is true if the nodes could be terminated, so that work on them costs money.
	isBilled bool
}

type bucketKey struct {
	class, zone         string
	group, instanceType string
	gpuModel            string
	isReserved          bool
	// name is set only if the class of the node is unknown. Such a node gets a bucket of its own.
	name string
	// milliGPU and milliCPU are the allocatable amounts. Memory is not part of the key, because instances of one type differ by a few
	// kilobytes.
	milliGPU, milliCPU int64
	gpuMemory          int64 // This is the memory of a single GPU.
	availability       Availability
	refusedBind        bool
}

// compareNodes orders the nodes of a bucket. It is called for each step of a binary search, so it compares names only
// if the rest is equal.
func compareNodes(a, b *Node) int {
	c := cmp.Or(cmp.Compare(a.free.MilliGPU, b.free.MilliGPU), cmp.Compare(a.free.MilliCPU, b.free.MilliCPU))
	if c != 0 {
		return c
	}
	if c := a.ReadyAt.Compare(b.ReadyAt); c != 0 {
		return c
	}
	return strings.Compare(a.Name, b.Name)
}

func (b *bucket) insert(n *Node) {
	b.nodes.Insert(b.nodes.Find(0, b.nodes.Len(), n, compareNodes), n)
	b.freeGPUs += max(0, n.free.MilliGPU)
	b.total = b.total.Add(n.Allocatable)
}

func (b *bucket) remove(n *Node) {
	b.nodes.Delete(b.nodes.Find(0, b.nodes.Len(), n, compareNodes))
	b.freeGPUs -= max(0, n.free.MilliGPU)
	b.total = b.total.Sub(n.Allocatable)
}

// setCapacity changes the capacity of a node and moves the node to its new position in the bucket, which is usually close to the old
// one.
func (m *Model) setCapacity(n *Node, c capacity) {
	sameRun := c.free.MilliGPU == n.free.MilliGPU
	m.rank(n, -1, sameRun)
	defer m.rank(n, 1, sameRun)
	if c.free == n.free { // The order stays the same, for example after an eviction.
		n.capacity = c
		return
	}
	b := n.bucket
	at := b.nodes.Find(0, b.nodes.Len(), n, compareNodes)
	b.freeGPUs += max(0, c.free.MilliGPU) - max(0, n.free.MilliGPU)
	n.capacity = c
	to := b.nodes.Find(0, at, n, compareNodes)
	if to == at {
		to = b.nodes.Find(at+1, b.nodes.Len(), n, compareNodes) - 1
	}
	b.nodes.Move(at, to)
}

// next returns the index of the first node, starting at index k, that may have enough free GPUs and CPU for a request. It returns the
// number of nodes if there is no such node.
func (b *bucket) next(k int, request snapshot.Resources) int {
	for k < b.nodes.Len() {
		free := b.nodes.At(k).free
		gpus := free.MilliGPU // This may be negative, which matters only for pods that request GPUs.
		if request.MilliGPU > 0 {
			gpus = max(gpus, request.MilliGPU)
		}
		if free.MilliGPU == gpus && (request.MilliCPU == 0 || free.MilliCPU >= request.MilliCPU) {
			break
		}
		// Skip to the first node with as many GPUs and enough CPU, or with more GPUs.
		k = b.nodes.Search(k+1, b.nodes.Len(), func(n *Node) bool {
			return n.free.MilliGPU < gpus || (n.free.MilliGPU == gpus && n.free.MilliCPU < request.MilliCPU)
		})
	}
	return k
}
