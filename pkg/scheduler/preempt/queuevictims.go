package preempt

import (
	"slices"
	"time"
)

// queueVictims holds the victims of one queue.
type queueVictims struct {
	name string

	// The order of the victims changes as they work, so they are sorted only when a search needs them.
	victims  []*Victim
	sortedAt time.Time
	isSorted bool
	gone     int // This many victims at the start of the list are known to be evicted.

	priorities  []int64 // This has the priority of each gang, in ascending order.
	withoutGPUs int     // This counts the gangs without any GPUs.
	unused      int     // This counts the unused victims.
}

// add adds the victims of one gang.
func (q *queueVictims) add(victims []*Victim) {
	g := victims[0].Gang
	q.victims, q.isSorted = append(q.victims, victims...), false
	q.priorities = slices.Insert(q.priorities, q.afterPriority(g.Priority), int64(g.Priority))
	if !hasGPUs(g) {
		q.withoutGPUs++
	}
}

// remove reverts add.
func (q *queueVictims) remove(victims []*Victim) {
	g := victims[0].Gang
	for _, v := range victims {
		at := slices.Index(q.victims, v)
		q.victims = slices.Delete(q.victims, at, at+1)
	}
	at := q.afterPriority(g.Priority)
	q.priorities = slices.Delete(q.priorities, at-1, at)
	if !hasGPUs(g) {
		q.withoutGPUs--
	}
}

// afterPriority returns the index of the first priority that is higher than p. Most gangs of a queue have the same priority, so adding or
// removing one there moves few others.
func (q *queueVictims) afterPriority(p int32) int {
	at, _ := slices.BinarySearch(q.priorities, int64(p)+1)
	return at
}

// sort orders the victims by their cost at some time.
func (q *queueVictims) sort(now time.Time) {
	if q.isSorted && q.sortedAt.Equal(now) {
		return
	}
	for _, v := range q.victims {
		v.cost.setWork(v, now)
	}
	slices.SortFunc(q.victims, func(a, b *Victim) int {
		if order := a.cost.compare(&b.cost); order != 0 {
			return order
		}
		return breakTie(a, b)
	})
	q.sortedAt, q.isSorted, q.gone = now, true, 0
}
