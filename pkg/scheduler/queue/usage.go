package queue

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Only three things change what a queue uses: the update of the model, a charge and an eviction. The amounts are unexported, so that
// nothing outside this package can keep books of its own.

// Allocated returns what the queue's bound pods use unless they are terminating, and what has been promised to its workloads.
func (q *Queue) Allocated() snapshot.Resources { return q.allocated }

// NonPreemptible returns the part of Allocated that may not be preempted.
func (q *Queue) NonPreemptible() snapshot.Resources { return q.nonPreemptible }

// Leaving returns what is used by pods that are being evicted. It is no longer part of Allocated, but it is not free for other pods yet.
func (q *Queue) Leaving() snapshot.Resources { return q.leaving }

// Unstarted returns the part of Allocated that is promised, or that the decision has given to pods which are not bound yet.
func (q *Queue) Unstarted() snapshot.Resources { return q.allocated.Add(q.leaving).Sub(q.Occupied) }

// Account adds what a gang uses and requests in the snapshot to its queue and the queue's ancestors. A sign of -1 removes the gang again.
func (t *Tree) Account(g *gang.Info, sign int64) {
	leaf := t.ByName[g.Queue]
	if leaf == nil {
		return
	}
	paused := t.paused[g]
	t.count(g, paused.Request, sign)
	for _, model := range t.Models {
		part := g.OnModel(model.Model)
		model.count(&part, snapshot.Resources{}, sign)
	}
	t.changed = true
	if sign > 0 {
		leaf.Gangs[g] = struct{}{}
	} else {
		delete(leaf.Gangs, g)
	}
	if g.HasMinimum || paused.IsWhole {
		return
	}
	item := &Item{Gang: g, Pods: g.Missing, Request: g.MissingRequest}
	at, _ := slices.BinarySearchFunc(leaf.waiting, item, func(a, b *Item) int { return compareItems(leaf.Queue, a, b) })
	leaf.lines = nil
	if sign > 0 {
		leaf.waiting = slices.Insert(leaf.waiting, at, item)
	} else {
		leaf.waiting = slices.Delete(leaf.waiting, at, at+1)
	}
}

// count adds the amounts of a gang to its queues, apart from the paused part of what it requests.
func (t *Tree) count(g *gang.Info, paused snapshot.Resources, sign int64) {
	for q := t.ByName[g.Queue]; q != nil; q = q.Parent {
		q.allocated = q.allocated.Add(g.Allocated.Times(sign))
		q.Requested = q.Requested.Add(g.Allocated.Add(g.Requested).Sub(paused).Times(sign))
		q.leaving = q.leaving.Add(g.Leaving.Times(sign))
		q.Terminating = q.Terminating.Add(g.Terminating.Times(sign))
		q.Lingering = q.Lingering.Add(g.Lingering.Times(sign))
		if g.IsAbandoned() {
			q.Finished = q.Finished.Add(g.Allocated.Times(sign))
		}
		if g.NonPreemptible {
			q.nonPreemptible = q.nonPreemptible.Add(g.Allocated.Times(sign))
			q.NonPreemptibleLeaving = q.NonPreemptibleLeaving.Add(g.Leaving.Times(sign))
		}
	}
}

// Charge counts a request of a gang for its queue and the queue's ancestors, although no pod uses it yet.
func (t *Tree) Charge(g *gang.Info, request snapshot.Resources) {
	t.use(g, request, snapshot.Resources{})
}

// Release reverts Charge.
func (t *Tree) Release(g *gang.Info, request snapshot.Resources) {
	t.use(g, request.Times(-1), snapshot.Resources{})
}

// Evict counts a request of a gang's running pods as leaving. A sign of -1 lets the pods stay after all.
func (t *Tree) Evict(g *gang.Info, request snapshot.Resources, sign int64) {
	t.use(g, request.Times(-sign), request.Times(sign))
}

// use changes the allocated and leaving amounts of a gang's queue and its ancestors, and records the change in the journal.
func (t *Tree) use(g *gang.Info, allocated, leaving snapshot.Resources) {
	add := func(sign int64) {
		for q := t.ByName[g.Queue]; q != nil; q = q.Parent {
			q.allocated = q.allocated.Add(allocated.Times(sign))
			q.leaving = q.leaving.Add(leaving.Times(sign))
			q.stale = true
			if g.IsAbandoned() {
				q.Finished = q.Finished.Sub(leaving.Times(sign))
			}
			if t.needsQuota(g) {
				q.nonPreemptible = q.nonPreemptible.Add(allocated.Times(sign))
				q.NonPreemptibleLeaving = q.NonPreemptibleLeaving.Add(leaving.Times(sign))
			}
		}
	}
	add(1)
	t.journal.Record(func() { add(-1) })
}
