// Package timeline orders the events of a simulation in virtual time. The zero time means never.
package timeline

import (
	"container/heap"
	"time"
)

// Events is a queue of things that will happen. The zero value is an empty queue.
type Events struct {
	heap  eventHeap
	added int
}

type event struct {
	at     time.Time
	serial int
	do     func() error
}

// Add schedules an event. Events of the same time happen in the order in which they were added.
func (e *Events) Add(at time.Time, do func() error) {
	e.added++
	heap.Push(&e.heap, event{at, e.added, do})
}

// Next returns the time of the next event, or zero if there is none.
func (e *Events) Next() time.Time {
	if len(e.heap) == 0 {
		return time.Time{}
	}
	return e.heap[0].at
}

// Run runs all events that are due, including those that are added meanwhile. It stops at the first error.
func (e *Events) Run(now time.Time) error {
	for len(e.heap) > 0 && !e.heap[0].at.After(now) {
		due, _ := heap.Pop(&e.heap).(event)
		if err := due.do(); err != nil {
			return err
		}
	}
	return nil
}

// Earliest returns the first of the times that are not zero, or zero if there is none.
func Earliest(times ...time.Time) (first time.Time) {
	for _, t := range times {
		if first.IsZero() || !t.IsZero() && t.Before(first) {
			first = t
		}
	}
	return first
}

// Latest returns the later of two times. Here, zero is before every other time.
func Latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// eventHeap implements heap.Interface.
type eventHeap []event

// Len returns the number of events.
func (h eventHeap) Len() int { return len(h) }

// Less orders events by time, then by the order in which they were added.
func (h eventHeap) Less(i, j int) bool {
	return h[i].at.Before(h[j].at) || h[i].at.Equal(h[j].at) && h[i].serial < h[j].serial
}

// Swap exchanges two events.
func (h eventHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }

// Push adds an event at the end.
func (h *eventHeap) Push(x any) {
	if added, ok := x.(event); ok {
		*h = append(*h, added)
	}
}

// Pop removes the last event.
func (h *eventHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
