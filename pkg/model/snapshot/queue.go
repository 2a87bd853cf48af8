package snapshot

import (
	"iter"
	"time"
)

// Queue is a node of the queue tree, with the semantics of KAI Scheduler's Queue.
type Queue struct {
	Name    string
	UID     string
	Parent  string // "" at the top
	Created time.Time

	Priority int           // higher is scheduled first and reclaimed last
	Quota    ResourceLimit // guaranteed to the queue; Unlimited: everything
	Weight   Resources     // over-quota weight among siblings, in thousandths
	Limit    ResourceLimit // what the queue may use at most

	PreemptMinRuntime *time.Duration // how long work is protected from preemption within the queue; nil: inherited
	ReclaimMinRuntime *time.Duration // how long work is protected from other queues; nil: inherited

	// DisruptionBudgetTimeout is how long a gang waits before it preempts work of the queue that PodDisruptionBudgets
	// protect; nil: it never does.
	DisruptionBudgetTimeout *time.Duration

	// ReclaimWaitFactor is how many times what work of the queue loses by a restart a gang must have lost by waiting,
	// before it stops that work for a fair share. After ReclaimTimeout it does so in any case.
	ReclaimWaitFactor int
	ReclaimTimeout    time.Duration

	// SmallFirst lets small gangs pass large ones of the same priority that were created a little earlier.
	SmallFirst bool

	// ReserveAfter is how long the first gang of the queue waits before free capacity is reserved for it, and
	// ReserveFor for how long. Zero: nothing is reserved.
	ReserveAfter, ReserveFor time.Duration

	Scaling *PurchaseLimits // of its annotation, beside those of the configuration; nil: none

	// MonthlyBudget has only the limit in the annotation for the monthly cost. It is nil if the queue has no such annotation.
	MonthlyBudget *PurchaseLimits

	IdlePolicy IdlePolicy // This includes what the queue inherits.

	Namespaces []string // that may use the queue and its descendants, sorted; nil: all

	// Warnings describe the labels and annotations of the queue that are ignored, for example because they are misspelled.
	Warnings []string

	Invalid string // why the queue cannot be used (missing parent, cycle, invalid field)
}

// Ancestry returns a queue and its ancestors, the nearest first. It ends even if the parents form a cycle.
func (s *Snapshot) Ancestry(name string) iter.Seq[*Queue] {
	return func(yield func(*Queue) bool) {
		q := s.Queue(name)
		for range s.Queues {
			if q == nil || !yield(q) {
				return
			}
			q = s.Queue(q.Parent)
		}
	}
}

// Path returns the names of the queues in Ancestry.
func (s *Snapshot) Path(name string) (path []string) {
	for q := range s.Ancestry(name) {
		path = append(path, q.Name)
	}
	return path
}
