package cluster

// nodeRun is the nodes of a bucket with the same free GPUs. In a full cluster, one run has nearly all of them, and
// trial placements take nodes out of it and put them back. So it is kept up to date, and seldom computed again.
type nodeRun struct {
	nodes       int
	firstName   string
	leastMemory int64 // allocatable; it may be that of a node that has left
	largest     *Node // the first by name of those with the most memory
}

func (r *nodeRun) add(n *Node) {
	r.nodes++
	r.firstName, r.leastMemory = min(r.firstName, n.Name), min(r.leastMemory, n.Allocatable.Memory)
	more := n.Allocatable.Memory - r.largest.Allocatable.Memory
	if more > 0 || more == 0 && n.Name < r.largest.Name {
		r.largest = n
	}
}

// runAt returns the run of a node. It must be called for the first node of a run before the others.
func (b *bucket) runAt(k int) *nodeRun {
	first := b.nodes.At(k)
	if known := b.runs[first.free.MilliGPU]; known != nil {
		return known
	}
	run := &nodeRun{firstName: first.Name, leastMemory: first.Allocatable.Memory, largest: first}
	for n := range b.nodes.From(k) {
		if n.free.MilliGPU != first.free.MilliGPU {
			break
		}
		run.add(n)
	}
	b.runs[first.free.MilliGPU] = run
	return run
}
