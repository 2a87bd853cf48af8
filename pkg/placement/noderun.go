package placement

// nodeRun summarizes the nodes of a bucket that have the same amount of free GPUs. In a full cluster, one run contains nearly all
// nodes, and trial placements keep taking nodes out of it and putting them back. It is therefore updated incrementally, and only seldom
// recomputed.
type nodeRun struct {
	nodes       int
	firstName   string
	leastMemory int64 // This is the least allocatable memory. It may come from a node that has since left the run.
	largest     *Node // This is the node with the most memory. The name breaks ties.
}

func (r *nodeRun) add(n *Node) {
	r.nodes++
	r.firstName, r.leastMemory = min(r.firstName, n.Name), min(r.leastMemory, n.Allocatable.Memory)
	more := n.Allocatable.Memory - r.largest.Allocatable.Memory
	if more > 0 || (more == 0 && n.Name < r.largest.Name) {
		r.largest = n
	}
}

// runAt returns the run of the node at index k. It must be called for the first node of a run before it is called for the others.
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
