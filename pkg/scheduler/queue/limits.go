package queue

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Exceeded describes a limit that a request would exceed. For non-preemptible work, the quota is such a limit too.
type Exceeded struct {
	Queue    *Queue
	Resource snapshot.Dimension
	// Model is empty unless only the GPUs of that model count.
	Model string
	// Quota is true if the quota is exceeded, and false if the limit is exceeded.
	Quota bool
	// Requested, Used and Allowed are in the units of snapshot.Resources.
	Requested int64
	// Used does not include the request.
	Used    int64
	Allowed int64
}

// Of returns how much some running pods count against the limit.
func (e *Exceeded) Of(running []*snapshot.Pod) int64 {
	if e.Model != "" {
		return snapshot.GPUsOfModel(running, e.Model)
	}
	return e.Resource.Of(gang.Sum(running))
}

// Format prints an amount of the limited resource.
func (e *Exceeded) Format(amount int64) string {
	if e.Model != "" {
		return snapshot.FormatGPUsOfModel(amount, e.Model)
	}
	return e.Resource.Format(amount)
}

// Usage says which of a queue's pods count against its limit in addition to a request.
type Usage int

const (
	// Nothing counts only the request itself. A request that exceeds a limit on its own can never be met.
	Nothing Usage = iota
	// Staying counts the bound pods that are not terminating.
	Staying
	// Allocated also counts the ones that are slow to terminate.
	Allocated
	// AllocatedAndLeaving also counts the pods that are being evicted. An eviction may fail, so nothing is bought with their quota.
	AllocatedAndLeaving
	// Everything also counts all deleted pods. Nothing is bound in their place until they are gone.
	Everything
)

// Exceeded returns the first limit that a request would exceed, checking the gang's queue and then its ancestors. It returns nil if the
// request is within all limits.
func (t *Tree) Exceeded(g *gang.Info, request snapshot.Resources, usage Usage) *Exceeded {
	if g.Place.DespiteQueue && t.Model == "" { // It gets no more than it had.
		return nil
	}
	for q := t.ByName[g.Queue]; q != nil; q = q.Parent {
		var allocated, nonPreemptible snapshot.Resources
		if usage != Nothing {
			allocated, nonPreemptible = q.allocated, q.nonPreemptible
		}
		if usage >= Allocated {
			allocated = allocated.Add(q.Lingering)
		}
		if usage == Everything {
			allocated = allocated.Add(q.Terminating)
		}
		if usage >= AllocatedAndLeaving {
			allocated, nonPreemptible = allocated.Add(q.leaving), nonPreemptible.Add(q.NonPreemptibleLeaving)
		}
		if d := q.Limit.Exceeded(allocated.Add(request), request); d != snapshot.NumDimensions {
			return &Exceeded{
				Queue:     q,
				Resource:  d,
				Requested: d.Of(request),
				Used:      d.Of(allocated),
				Allowed:   q.Limit.Of(d),
			}
		}
		d := q.Quota.Exceeded(nonPreemptible.Add(request), request)
		if t.needsQuota(g) && d != snapshot.NumDimensions {
			return &Exceeded{
				Queue:     q,
				Resource:  d,
				Quota:     true,
				Requested: d.Of(request),
				Used:      d.Of(nonPreemptible),
				Allowed:   q.Quota.Of(d),
			}
		}
	}
	return nil
}

// CrowdsOut reports whether a request that has been charged uses room that a loss needs within a limit, given that the earlier losses get
// theirs.
func (t *Tree) CrowdsOut(g *gang.Info, request snapshot.Resources, loss snapshot.Loss, earlier []snapshot.Loss) bool {
	var contested snapshot.Resources
	for d := range snapshot.NumDimensions {
		if d.Of(request) > 0 {
			contested = contested.Add(d.Only(t.requestOf(loss)))
		}
	}
	sharesQuota := g.NonPreemptible && loss.Admission.NonPreemptible
	for q := t.ByName[g.Queue]; q != nil; q = q.Parent {
		if !t.Of(loss.Admission.Queue).IsBelow(q) {
			continue
		}
		all, nonPreemptible := q.allocated, q.nonPreemptible
		for _, l := range append(slices.Clip(earlier), loss) {
			if !t.Of(l.Admission.Queue).IsBelow(q) {
				continue
			}
			if all = all.Add(t.requestOf(l)); l.Admission.NonPreemptible {
				nonPreemptible = nonPreemptible.Add(t.requestOf(l))
			}
		}
		exceedsQuota := sharesQuota && q.Quota.Exceeded(nonPreemptible, contested) != snapshot.NumDimensions
		if exceedsQuota || q.Limit.Exceeded(all, contested) != snapshot.NumDimensions {
			return true
		}
	}
	return false
}

// requestOf returns the part of a loss that counts in the tree.
func (t *Tree) requestOf(loss snapshot.Loss) snapshot.Resources {
	if t.Model == "" {
		return loss.Request()
	}
	return snapshot.Resources{MilliGPU: loss.GPUsOfModel(t.Model)}
}

// unfinished returns what counts against the quota and the fair share of a queue. Finished work does not, because anybody may have its
// capacity.
func (q *Queue) unfinished() snapshot.Resources { return q.allocated.Sub(q.Finished) }

// Within reports whether a queue stays within its fair share, and within its quota, when a request is added. It checks the queue and the
// queues above it, up to but not including ancestor. If ancestor is nil, it checks all the way to the top.
func (q *Queue) Within(request snapshot.Resources, ancestor *Queue) (fair, quota bool) {
	fair, quota = true, true
	for ; q != ancestor; q = q.Parent {
		for d := range snapshot.NumDimensions {
			if amount := d.Of(request); amount > 0 {
				with := d.Of(q.unfinished()) + amount
				fair, quota = fair && with <= d.Of(q.Reclaims), quota && with <= q.Quota.Of(d)
			}
		}
	}
	return fair, quota
}

// BeyondShare returns the first resource that keeps Within from reporting a fair share, or NumDimensions if there is none.
func (q *Queue) BeyondShare(request snapshot.Resources, ancestor *Queue) snapshot.Dimension {
	for d := range snapshot.NumDimensions {
		if fair, _ := q.Within(d.Only(request), ancestor); !fair {
			return d
		}
	}
	return snapshot.NumDimensions
}

// Guarantees reports whether the quotas of a queue, and of the queues above it up to but not including ancestor, cover a request. For a
// request with GPUs, only the GPU quotas count.
func (q *Queue) Guarantees(request snapshot.Resources, ancestor *Queue) bool {
	if request.MilliGPU > 0 {
		request = snapshot.GPU.Only(request)
	}
	_, quota := q.Within(request, ancestor)
	return quota
}

// BorrowsGPUs reports whether a queue, or one between it and an ancestor, exceeds its GPU quota.
func (q *Queue) BorrowsGPUs(ancestor *Queue) bool {
	for ; q != ancestor; q = q.Parent {
		if q.unfinished().MilliGPU > q.Quota.Of(snapshot.GPU) {
			return true
		}
	}
	return false
}

// BeginsToBorrow reports whether a queue exceeds its GPU quota only with what the decision has given it.
func (q *Queue) BeginsToBorrow() bool {
	quota := q.Quota.Of(snapshot.GPU)
	return q.Working().MilliGPU <= quota && q.unfinished().MilliGPU > quota
}

// HasFiniteQuotaFor reports whether somebody has set CPUs or memory aside for the work of a queue, including an additional request. The
// queue, or one between it and an ancestor, must stay within a finite quota for either, and within its quotas for the contested resources.
func (q *Queue) HasFiniteQuotaFor(request, contested snapshot.Resources, ancestor *Queue) bool {
	contested.MilliGPU = 0
	for ; q != ancestor; q = q.Parent {
		use := q.allocated.Add(request)
		covers := func(d snapshot.Dimension) bool {
			isFinite := d.Of(snapshot.Resources(q.Quota)) != snapshot.Unlimited
			return isFinite && d.Of(use) > 0 && d.Of(use) <= q.Quota.Of(d)
		}
		if (covers(snapshot.CPU) || covers(snapshot.Memory)) && q.Quota.Exceeded(use, contested) == snapshot.NumDimensions {
			return true
		}
	}
	return false
}

// IsBelow reports whether q is the given ancestor or one of its descendants.
func (q *Queue) IsBelow(ancestor *Queue) bool {
	for q != nil && q != ancestor {
		q = q.Parent
	}
	return q != nil
}

// Branches returns the two sibling queues through which a and b compete. x is a or one of its ancestors, and y is b or one of its
// ancestors. Both are nil if a and b are the same queue, or if one is an ancestor of the other.
func Branches(a, b *Queue) (x, y *Queue) {
	for len(a.Path) > len(b.Path) {
		a = a.Parent
	}
	for len(b.Path) > len(a.Path) {
		b = b.Parent
	}
	if a == b {
		return nil, nil
	}
	for a.Parent != b.Parent {
		a, b = a.Parent, b.Parent
	}
	return a, b
}

// AboveLimitSince returns the last change of a limit among the queue and its ancestors, if the running pods exceed one of these limits for a
// requested resource. Otherwise, it returns false. The queue may be nil.
func (q *Queue) AboveLimitSince(request snapshot.Resources) (since time.Time, isAbove bool) {
	for ; q != nil; q = q.Parent {
		isAbove = isAbove || q.Limit.Exceeded(q.Occupied.Sub(q.leaving), request) != snapshot.NumDimensions
		if q.LimitSince.After(since) {
			since = q.LimitSince
		}
	}
	return since, isAbove
}
