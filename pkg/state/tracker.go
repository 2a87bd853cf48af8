package state

import (
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/util/deadline"
)

// tracker holds the lock of the cache, and tracks which parts of the last snapshot are out of date.
type tracker struct {
	changed chan struct{}

	mu       sync.Mutex
	revision uint64 // This counts the changes so far.
	stale    staleSet
	timers   deadline.Queue[timer]
}

func newTracker() *tracker {
	t := &tracker{changed: make(chan struct{}, 1), stale: newStaleSet()}
	t.stale.all = true
	return t
}

// staleSet names what the next snapshot has to convert again.
type staleSet struct {
	all       bool // Every workload and every node may have changed.
	allNodes  bool
	workloads map[types.UID]bool
	nodes     map[string]bool

	gpuMemory   bool           // The memory of the smallest GPU must be recomputed from all nodes.
	joinedNodes []*corev1.Node // These new nodes may have a smaller GPU.
}

// newStaleSet returns an empty set. Each snapshot starts a new one, because a cleared map keeps the size that it had
// for the first snapshot, and would take just as long to iterate over.
func newStaleSet() staleSet {
	return staleSet{workloads: map[types.UID]bool{}, nodes: map[string]bool{}}
}

// Changed returns a channel that delivers a value after one or more changes since the last receive.
func (t *tracker) Changed() <-chan struct{} { return t.changed }

// change applies a change under the lock, and asks for a scheduling cycle. The function must mark the workloads and
// nodes that it affects.
func (t *tracker) change(apply func()) {
	t.changeIf(func() bool {
		apply()
		return true
	})
}

// changeIf is like change, but asks for a scheduling cycle only if apply returns true.
func (t *tracker) changeIf(apply func() bool) {
	t.mu.Lock()
	defer t.mu.Unlock() // The lock must be released even if apply panics, because the manager keeps running.
	if !apply() {
		return
	}
	t.revision++
	select {
	case t.changed <- struct{}{}:
	default:
	}
}

// changeAll applies a change that may affect any gang or node, so the next snapshot converts all of them.
func (t *tracker) changeAll(apply func()) {
	t.change(func() {
		apply()
		t.stale.all = true
	})
}

// markWorkload makes the next snapshot convert the pods and gangs of a workload again.
func (t *tracker) markWorkload(key types.UID) { t.stale.workloads[key] = true }

// markPod marks the workload that a pod belongs to.
func (t *tracker) markPod(p *pod) { t.markWorkload(p.workload()) }

// markNode makes the next snapshot convert a node again.
func (t *tracker) markNode(name string) { t.stale.nodes[name] = true }
