package snapshot

import (
	"iter"
	"slices"
	"time"
)

// Queue is a node of the queue tree, with the semantics of KAI Scheduler's Queue.
type Queue struct {
	Name    string
	UID     string
	Parent  string // Parent is empty for a top-level queue.
	Created time.Time

	Priority int           // Priority orders queues. A queue with a higher value is scheduled first and reclaimed from last.
	Quota    ResourceLimit // Quota is what the queue is guaranteed. Unlimited guarantees everything.
	Weight   Resources     // Weight is the queue's over-quota weight among its siblings, in thousandths.
	Limit    ResourceLimit // Limit is the most that the queue may use.
	// GPUModels has the valid entries of the queue's annotation for GPU models, sorted by model. InvalidGPUModels says what is wrong with
	// the rest of it.
	GPUModels        []ModelQuota
	InvalidGPUModels string
	// LimitSince is when this manager first saw the present Limit.
	LimitSince time.Time

	// PreemptMinRuntime is how long new work is protected from preemption within the queue. If it is nil, it is inherited.
	PreemptMinRuntime *time.Duration
	// ReclaimMinRuntime is how long new work is protected from other queues. If it is nil, it is inherited.
	ReclaimMinRuntime *time.Duration

	// DisruptionBudgetTimeout is how long a gang waits before it preempts work in this queue that a PodDisruptionBudget protects. If it is
	// nil, such work is never preempted.
	DisruptionBudgetTimeout *time.Duration

	// ReclaimWaitFactor protects the queue's work from being stopped lightly for another queue's fair share. The waiting gang must have
	// lost this many times as much by waiting as the work would lose by a restart. Once the gang has waited for ReclaimTimeout, it stops
	// the work in any case.
	ReclaimWaitFactor int
	ReclaimTimeout    time.Duration

	// SmallFirst lets small gangs pass large ones of the same priority that were created a little earlier.
	SmallFirst bool

	// ReserveAfter is how long the first gang of the queue waits before free capacity is reserved for it, and ReserveFor is how long the
	// reservation lasts. Zero means that nothing is reserved.
	ReserveAfter, ReserveFor time.Duration

	// Scaling holds the limits from the queue's annotation, which apply in addition to the configured ones. It is nil if there is no such
	// annotation.
	Scaling *PurchaseLimits

	// MonthlyBudget holds only the monthly cost limit from the queue's annotation. It is nil if there is no such annotation.
	MonthlyBudget *PurchaseLimits

	// Pause is nil unless the queue itself is paused. It also applies to the descendants.
	Pause *Pause

	IdlePolicy IdlePolicy // IdlePolicy includes what the queue inherits.

	Namespaces []string // Namespaces is the sorted list of namespaces that may use the queue and its descendants. If it is nil, all may.
	// ClaimsNamespaces is true if the queue is the default queue of its Namespaces.
	ClaimsNamespaces bool
	// UnscheduledNamespaces lists the namespaces that may use the queue, but are missing from the setting ray.namespaces.
	UnscheduledNamespaces []string

	// Warnings describe the labels and annotations of the queue that are ignored, for example because they are misspelled.
	Warnings []string

	Invalid string // Invalid says why the queue cannot be used, such as a missing parent, a cycle or an invalid field.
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

// ClaimantsOf returns the queues that claim to be the default queue of a namespace. More than one is a mistake.
func (s *Snapshot) ClaimantsOf(namespace string) (names []string) {
	for _, q := range s.Queues {
		if q.ClaimsNamespaces && slices.Contains(q.Namespaces, namespace) {
			names = append(names, q.Name)
		}
	}
	return names
}

// CorrectionTime is how long an administrator has to take back a change to a Queue or PriorityClass before work or nodes are lost to it.
const CorrectionTime = 10 * time.Minute

// MissingWarmQueues returns the sorted names of the queues that do not exist, although a warm minimum or a CapacityBuffer needs them as its
// queue or as an ancestor of its queue.
func (s *Snapshot) MissingWarmQueues() (missing []string) {
	check := func(name string) {
		for q := range s.Ancestry(name) {
			name = q.Parent
		}
		if name != "" && s.Queue(name) == nil {
			missing = append(missing, name)
		}
	}
	for name, limits := range s.PurchaseLimits {
		if limits.MinGPUs > 0 {
			check(name)
		}
	}
	for _, b := range s.Buffers {
		if !b.IsDefault() {
			check(b.Queue)
		}
	}
	slices.Sort(missing)
	return missing
}
