// Package queue implements the queue tree. The tree tracks what every queue uses, may use and is entitled to, and determines the order in
// which pending gangs are scheduled. Queues behave as they do in KAI Scheduler.
package queue

import (
	"cmp"
	"maps"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Tree is the hierarchy of all queues, together with their usage and their pending items.
type Tree struct {
	// All has every queue, sorted by name.
	All    []*Queue
	ByName map[string]*Queue

	// Models has a tree of the same queues for each GPU model that any queue names, sorted by model.
	Models []*Tree
	// Model is empty except in these trees. IsDivided is true if some queue has a quota for it.
	Model     string
	IsDivided bool
	// OwnsModel reports whether an item can use a divided model within the quota of its queue. It may be nil.
	OwnsModel func(*Item) bool
	// HasMinRuntimes is true if any queue protects new work for some time.
	HasMinRuntimes bool
	// LastStarts has the time at which a pod was last bound in each leaf queue. Begin reads it.
	LastStarts map[string]time.Time
	// UserStarts and Now come from the snapshot. Begin reads them too.
	UserStarts map[string]snapshot.UserStarts
	Now        time.Time

	journal *journal.Journal
	// roots has the queues without a parent, sorted by name.
	roots []*Queue
	// missing stands in for queues that do not exist. See Of.
	missing *Queue

	// total is the capacity that is divided among the queues.
	total snapshot.Resources
	// changed is true if the fair shares have to be computed again.
	changed bool

	// absent has the argument of SetAbsent.
	absent map[string]snapshot.Resources
	// paused has the argument of SetPaused.
	paused map[*gang.Info]Paused

	pastUsage map[string]snapshot.Shares
	kValue    float64
}

// Queue is a queue together with its usage. All amounts include the queue's descendants.
type Queue struct {
	*snapshot.Queue
	// Parent is nil for a top-level queue.
	Parent     *Queue
	Children   []*Queue
	ChildNames []string
	// Path has the names of the queue and its ancestors, starting with the queue itself.
	Path []string

	// MinRuntime is how long the queue's work is protected from preemption by work in the same queue.
	MinRuntime time.Duration

	allocated, nonPreemptible, leaving snapshot.Resources

	// Requested is Allocated plus what is pending.
	Requested snapshot.Resources

	// Occupied is the sum of Allocated and Leaving when the decision began. It leaves out the capacity that the decision gives to the queue.
	Occupied snapshot.Resources

	// Finished is the part of Allocated that workloads have left behind when they ended.
	Finished snapshot.Resources
	// Terminating is used by pods that have been deleted.
	Terminating snapshot.Resources
	// Lingering is used by deleted pods that terminate so slowly that they are not worth waiting for.
	Lingering snapshot.Resources
	// NonPreemptibleLeaving is the part of Leaving that belongs to non-preemptible gangs, whose workers were removed.
	NonPreemptibleLeaving snapshot.Resources
	// FairShare is the queue's share of the capacity that exists or is booting.
	FairShare snapshot.Resources

	// Entitled is what the queue can demand from its siblings. It is the larger of its quota and its fair share, but at most its limit.
	Entitled snapshot.Resources
	// A queue may evict work in other queues until it has Reclaims, and it loses work only while it has more than Keeps. Both are equal to
	// Entitled unless past usage counts. A limit that is lowered below the quota does not lower Keeps, because it only blocks new work.
	Reclaims, Keeps snapshot.Resources

	pastUsage snapshot.Shares

	// Gangs has the queue's own gangs, without the gangs of its descendants.
	Gangs map[*gang.Info]struct{}

	// waiting has the gangs that do not have their minimum, sorted by compareItems.
	waiting []*Item
	// lines has the same gangs by user. It is nil if Begin has to build it again.
	lines []line
	// pending starts each decision with these lines. Pop removes items from it, and Push adds elastic units.
	pending Order
	// next is the first pending item of the queue or its children, or nil if nothing is pending.
	next *Item
	// key determines the queue's position among its siblings.
	key sortKey
	// stale is true if next and key have to be computed again.
	stale bool

	// served is when a pod of the queue was last bound.
	served time.Time
}

// New builds a tree from a list of queues. The charges and evictions of a decision are recorded in the journal.
func New(queues []*snapshot.Queue, j *journal.Journal) *Tree {
	t := newTree(queues, j)
	t.addModels()
	return t
}

func newTree(queues []*snapshot.Queue, j *journal.Journal) *Tree {
	t := &Tree{journal: j, ByName: map[string]*Queue{}, changed: true}
	t.missing = &Queue{Queue: &snapshot.Queue{DisruptionBudgetTimeout: new(time.Hour)}, Path: []string{""}}
	for _, q := range queues {
		t.ByName[q.Name] = &Queue{Queue: q, Gangs: map[*gang.Info]struct{}{}}
		t.All = append(t.All, t.ByName[q.Name])
		t.HasMinRuntimes = t.HasMinRuntimes || q.ReclaimMinRuntime != nil || q.PreemptMinRuntime != nil
	}
	for _, q := range t.All {
		if p := t.ByName[q.Queue.Parent]; p != nil && q.Invalid == "" {
			q.Parent, p.Children, p.ChildNames = p, append(p.Children, q), append(p.ChildNames, q.Name)
		} else {
			t.roots = append(t.roots, q)
		}
	}
	for _, q := range t.All {
		for a := q; a != nil; a = a.Parent {
			q.Path = append(q.Path, a.Name)
		}
		for a := q; a != nil; a = a.Parent {
			if a.PreemptMinRuntime != nil {
				q.MinRuntime = *a.PreemptMinRuntime
				break
			}
		}
	}
	return t
}

// Of returns the named queue, and never nil. Running work can outlive its queue, so a missing queue is treated as a top-level queue without
// any quota or share.
func (t *Tree) Of(name string) *Queue { return cmp.Or(t.ByName[name], t.missing) }

// Misconfigured returns the queue itself if it is invalid, or else its nearest invalid ancestor. It returns nil if all of them are valid.
func (q *Queue) Misconfigured() *Queue {
	for q != nil && q.Invalid == "" {
		q = q.Parent
	}
	return q
}

// Working returns what the queue's running work uses, apart from the victims so far. It leaves out finished workloads, and the capacity that
// the decision has given to the queue. Neither is a reason to stop work that runs.
func (q *Queue) Working() snapshot.Resources { return q.Occupied.Sub(q.leaving).Sub(q.Finished) }

// AssumeStarted counts all capacity that the decision has given to the queues as running work. The caller has to roll back.
func (t *Tree) AssumeStarted() {
	for _, q := range t.All {
		if before, after := q.Occupied, q.allocated.Add(q.leaving); after != before {
			q.Occupied = after
			t.journal.Record(func() { q.Occupied = before })
		}
	}
	for _, model := range t.Models {
		model.AssumeStarted()
	}
}

// WithDescendants returns the queue and all queues below it.
func (q *Queue) WithDescendants() []*Queue {
	all := []*Queue{q}
	for k := 0; k < len(all); k++ {
		all = append(all, all[k].Children...)
	}
	return all
}

// Path returns the names of a queue and its ancestors, starting with the queue itself.
func (t *Tree) Path(name string) []string {
	if q := t.ByName[name]; q != nil {
		return q.Path
	}
	if name == "" {
		return nil
	}
	return []string{name} // The configuration may still have limits for it.
}

// Waiting returns the gangs in a queue that do not have their minimum in the snapshot, in their order apart from the turns of users.
func (t *Tree) Waiting(name string) []*Item {
	if q := t.ByName[name]; q != nil {
		return q.waiting
	}
	return nil
}

// SetAbsent says what each leaf queue needs for lost pods whose replacements do not exist yet. That counts as requested, or other queues
// would get a larger fair share in the meantime, and with it the right to the place of these pods.
func (t *Tree) SetAbsent(absent map[string]snapshot.Resources) {
	if maps.Equal(absent, t.absent) {
		return
	}
	add := func(sign int64) {
		for name, request := range t.absent {
			for q := t.ByName[name]; q != nil; q = q.Parent {
				q.Requested = q.Requested.Add(request.Times(sign))
			}
		}
	}
	add(-1)
	t.absent, t.changed = absent, true
	add(1)
}
