package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Queue is a queue with the GPUs that it and its descendants use. All amounts are thousandths of a GPU.
type Queue struct {
	Name     string `json:"name"`
	Parent   string `json:"parent,omitempty"`
	Depth    int    `json:"depth"`
	Children int    `json:"children,omitempty"`
	// Created decides the color of a top-level queue.
	Created time.Time `json:"-"`

	Used      int64 `json:"usedMilliGPU"`
	FairShare int64 `json:"fairShareMilliGPU"`
	// Promised counts against the limit beside Used. It belongs to pods that are lost, or that wait for new nodes or for victims.
	Promised int64 `json:"promisedMilliGPU,omitempty"`
	// Quota and Limit are -1 if they are unlimited.
	Quota int64 `json:"quotaMilliGPU"`
	Limit int64 `json:"limitMilliGPU"`

	// GPUModels has an entry for each model that any queue names.
	GPUModels []ModelUse `json:"gpuModels,omitempty"`

	// Budget is nil if the queue has no monthly budget of its own, if its spending is unknown, or if the viewer may not see it.
	Budget *Budget `json:"budget,omitempty"`

	// Paused is true if the queue or an ancestor is paused. PauseText is the reason, which may be empty.
	Paused    bool   `json:"paused,omitempty"`
	PauseText string `json:"pauseText,omitempty"`

	// Waiting is the number of workloads that wait.
	Waiting int `json:"waiting,omitempty"`
	// Lenders is set if the queue is over its quota. It lists the siblings with unused quota, largest amount first.
	Lenders []string `json:"lenders,omitempty"`
	// State is "at limit", "owed" (below its fair share) or "over" (above it). It is empty if none of these applies.
	State string `json:"state,omitempty"`
}

// Budget compares what a queue and its descendants have spent in this month with what they may spend.
type Budget struct {
	Allowed snapshot.Dollars `json:"allowedMicroDollars"`
	Spent   snapshot.Dollars `json:"spentMicroDollars"`
}

// These are the values of Queue.State.
const (
	atLimit        = "at limit"
	belowFairShare = "owed"
	aboveFairShare = "over"
)

// OverQuota returns how much the queue uses beyond its quota.
func (q *Queue) OverQuota() int64 {
	if q.Quota == snapshot.Unlimited {
		return 0
	}
	return max(0, q.Used-q.Quota)
}

func (q *Queue) unusedQuota() int64 { return max(0, q.Quota-q.Used) }

// Remark says in a few words what is notable about the queue, as in "2 over quota, 1 waiting". It may be empty.
func (q *Queue) Remark() string {
	var remarks []string
	if q.Paused {
		remarks = append(remarks, "paused")
	}
	switch {
	case q.State == atLimit:
		remarks = append(remarks, "at limit")
	case q.State == belowFairShare:
		remarks = append(remarks, snapshot.FormatMilli(q.FairShare-q.Used)+" below fair share")
	case q.OverQuota() > 0:
		remarks = append(remarks, snapshot.FormatMilli(q.OverQuota())+" over quota")
	case q.State == aboveFairShare:
		remarks = append(remarks, snapshot.FormatMilli(q.Used-q.FairShare)+" above fair share")
	}
	if q.Promised > 0 {
		remarks = append(remarks, snapshot.FormatMilli(q.Promised)+" promised")
	}
	if q.Waiting > 0 {
		remarks = append(remarks, fmt.Sprint(q.Waiting, " waiting"))
	}
	return strings.Join(remarks, ", ")
}

// ScaleOf returns the amount of GPUs that a full-width bar stands for, so that the bars of several queues share one scale.
func ScaleOf(queues []Queue) int64 {
	scale := int64(1000)
	for _, q := range queues {
		scale = max(scale, q.Used, q.Quota)
	}
	return scale
}

// backlog counts the workloads that wait in a queue.
type backlog struct {
	waiting int
	// startable counts only the workloads that can start without anyone changing anything.
	startable int
}

func (b backlog) add(other backlog) backlog {
	return backlog{b.waiting + other.waiting, b.startable + other.startable}
}

// queuesOf returns the queue tree, with each parent before its children.
func queuesOf(in Input) []Queue {
	t := tree{in, map[string][]*snapshot.Queue{}, map[string]backlog{}, make([]Queue, 0, len(in.Snapshot.Queues))}
	for _, q := range in.Snapshot.Queues {
		parent := q.Parent
		if in.Snapshot.Queue(parent) == nil || parent == q.Name {
			parent = ""
		}
		t.children[parent] = append(t.children[parent], q)
	}
	for _, w := range waitersOf(in) {
		b := t.backlogs[w.Queue]
		b.waiting++
		if !w.status.Obstacle.NeedsAction && w.status.Reason != plan.Paused {
			b.startable++
		}
		t.backlogs[w.Queue] = b
	}
	t.addChildren("", 0)
	return t.queues
}

type tree struct {
	Input

	children map[string][]*snapshot.Queue
	backlogs map[string]backlog
	queues   []Queue
}

// addChildren adds the descendants of a queue, and returns their total backlog. Queues whose parents form a cycle cannot be
// reached from the top and are left out. The statuses of their workloads report the cycle.
func (t *tree) addChildren(parent string, depth int) (total backlog) {
	siblings := t.children[parent]
	// The order does not depend on usage, so that rows keep their places.
	slices.SortFunc(siblings, func(a, b *snapshot.Queue) int {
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
			Created:  q.Created,
			Quota:    q.Quota.MilliGPU,
			Limit:    q.Limit.MilliGPU,
		}
		if by := t.Snapshot.PausedBy(q.Name); by != nil {
			out.Paused, out.PauseText = true, by.Pause.Text
		}
		if status := t.Plan.Queue(q.Name); status != nil {
			out.Used, out.Promised, out.FairShare = status.Allocated.MilliGPU, status.Promised.MilliGPU, status.FairShare.MilliGPU
			out.GPUModels = ModelUsesOf(status)
			if b := status.Budget; b != nil && t.Snapshot.PastUsage != nil {
				out.Budget = &Budget{Allowed: b.Allowed, Spent: b.Spent}
			}
		}
		t.queues = append(t.queues, out)
		b := t.backlogs[q.Name].add(t.addChildren(q.Name, depth+1))
		t.queues[at].Waiting, t.queues[at].State = b.waiting, out.state(b)
		total = total.add(b)
	}
	for _, at := range positions {
		if t.queues[at].OverQuota() > 0 {
			t.queues[at].Lenders = lenders(t.queues[first:], parent)
		}
	}
	return total
}

// state returns the value for Queue.State. It ignores differences of less than 10%, because workloads rarely add up to exactly
// the fair share.
func (q *Queue) state(b backlog) string {
	switch {
	case q.Limit != snapshot.Unlimited && b.waiting > 0 && q.Used >= q.Limit:
		return atLimit
	case b.startable > 0 && q.Used*10 < q.FairShare*9:
		return belowFairShare
	case q.Used*10 > q.FairShare*11:
		return aboveFairShare
	}
	return ""
}

// lenders returns the children of a queue that have unused quota, largest amount first.
func lenders(queues []Queue, parent string) (names []string) {
	var lending []*Queue
	for k := range queues {
		if q := &queues[k]; q.Parent == parent && q.unusedQuota() > 0 {
			lending = append(lending, q)
		}
	}
	slices.SortStableFunc(lending, func(a, b *Queue) int { return cmp.Compare(b.unusedQuota(), a.unusedQuota()) })
	for _, q := range lending {
		names = append(names, q.Name)
	}
	return names
}
