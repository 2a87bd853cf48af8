package overview

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Queue is a queue with the GPUs that it and its descendants use, in thousandths.
type Queue struct {
	Name     string `json:"name"`
	Parent   string `json:"parent,omitempty"`
	Depth    int    `json:"depth"`
	Children int    `json:"children,omitempty"`

	Used      int64 `json:"usedMilliGPU"`
	FairShare int64 `json:"fairShareMilliGPU"`
	Quota     int64 `json:"quotaMilliGPU"` // -1: unlimited
	Limit     int64 `json:"limitMilliGPU"` // -1: unlimited

	Waiting int      `json:"waiting,omitempty"` // workloads
	Lenders []string `json:"lenders,omitempty"` // siblings whose unused quota it borrows, the largest lender first
	State   string   `json:"state,omitempty"`   // "owed", "over" or "at limit"; "" if there is nothing to say
}

// Borrowed returns what the queue uses beyond its quota.
func (q *Queue) Borrowed() int64 {
	if q.Quota == snapshot.Unlimited {
		return 0
	}
	return max(0, q.Used-q.Quota)
}

// Lent returns the part of the quota that others may use.
func (q *Queue) Lent() int64 {
	if q.Quota == snapshot.Unlimited {
		return 0
	}
	return max(0, q.Quota-q.Used)
}

// queuesOf returns the queue tree. waiting has the waiting gangs by leaf queue.
func queuesOf(in Input, waiting map[string]int) []Queue {
	children := map[string][]*snapshot.Queue{}
	for _, q := range in.Snapshot.Queues {
		parent := q.Parent
		if in.Snapshot.Queue(parent) == nil || parent == q.Name {
			parent = ""
		}
		children[parent] = append(children[parent], q)
	}
	t := tree{in, children, waiting, make([]Queue, 0, len(in.Snapshot.Queues))}
	t.addChildren("", 0)
	return t.queues
}

type tree struct {
	Input
	children map[string][]*snapshot.Queue
	waiting  map[string]int
	queues   []Queue
}

// addChildren adds the descendants of a queue, and returns how many gangs wait there. Queues in a cycle have no
// ancestor at the top and are left out: their workloads say so.
func (t *tree) addChildren(parent string, depth int) (waiting int) {
	siblings := t.children[parent]
	slices.SortFunc(siblings, func(a, b *snapshot.Queue) int { // an order that does not change with use
		return cmp.Or(cmp.Compare(b.Quota.MilliGPU, a.Quota.MilliGPU), cmp.Compare(a.Name, b.Name))
	})
	first := len(t.queues)
	var positions []int
	for _, q := range siblings {
		at := len(t.queues)
		positions = append(positions, at)
		out := Queue{
			Name:     q.Name,
			Parent:   parent,
			Depth:    depth,
			Children: len(t.children[q.Name]),
			Quota:    q.Quota.MilliGPU,
			Limit:    q.Limit.MilliGPU,
		}
		if status := t.Plan.Queue(q.Name); status != nil {
			out.Used, out.FairShare = status.Allocated.MilliGPU, status.FairShare.MilliGPU
		}
		t.queues = append(t.queues, out)
		below := t.waiting[q.Name] + t.addChildren(q.Name, depth+1)
		t.queues[at].Waiting = below
		t.queues[at].State = t.queues[at].state()
		waiting += below
	}
	for _, at := range positions {
		if t.queues[at].Borrowed() > 0 {
			t.queues[at].Lenders = lenders(t.queues[first:], parent)
		}
	}
	return waiting
}

// StateText is State with its amount, as in "owed 24".
func (q *Queue) StateText() string {
	switch difference := (q.Used - q.FairShare) / 1000; q.State {
	case "owed":
		return fmt.Sprint("owed ", -difference)
	case "over":
		return fmt.Sprint(difference, " over")
	}
	return q.State
}

func (q *Queue) state() string {
	switch {
	case q.Limit != snapshot.Unlimited && q.Waiting > 0 && q.Used >= q.Limit:
		return "at limit"
	case q.Waiting > 0 && q.Used*10 < q.FairShare*9: // workloads are not as small as shares
		return "owed"
	case q.Used*10 > q.FairShare*11:
		return "over"
	}
	return ""
}

// lenders returns the queues with a parent that use less than their quota, the largest lender first.
func lenders(queues []Queue, parent string) (names []string) {
	var lending []*Queue
	for k := range queues {
		if q := &queues[k]; q.Parent == parent && q.Lent() > 0 {
			lending = append(lending, q)
		}
	}
	slices.SortStableFunc(lending, func(a, b *Queue) int { return cmp.Compare(b.Lent(), a.Lent()) })
	for _, q := range lending {
		names = append(names, q.Name)
	}
	return names
}

// lendingWith returns the siblings that lend quota to a queue or borrow from it.
func lendingWith(q *Queue, queues []Queue) (out []Queue) {
	amount := (*Queue).Lent
	if q.Borrowed() == 0 {
		amount = (*Queue).Borrowed
	}
	for _, other := range queues {
		if other.Parent == q.Parent && other.Name != q.Name && amount(&other) > 0 && q.Borrowed()+q.Lent() > 0 {
			out = append(out, other)
		}
	}
	slices.SortStableFunc(out, func(a, b Queue) int { return cmp.Compare(amount(&b), amount(&a)) })
	return out[:min(len(out), maxLending)]
}

// maxLending is how many queues are listed that lend or borrow.
const maxLending = 5
