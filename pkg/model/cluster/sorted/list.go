// Package sorted has a list for values that change their places often.
package sorted

import (
	"iter"
	"slices"
	"sort"
)

// List is kept in order by its user. Unlike a slice, it moves only numbers: moving pointers is many times as slow while
// the garbage collector runs, which has to see each of them. The zero value is empty.
type List[T any] struct {
	order  []int32 // indices into values
	values []T
	unused []int32 // likewise
}

// Len returns the number of values.
func (l *List[T]) Len() int { return len(l.order) }

// At returns the value at a place.
func (l *List[T]) At(k int) T { return l.values[l.order[k]] }

// From yields the values from a place on.
func (l *List[T]) From(k int) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, v := range l.order[k:] {
			if !yield(l.values[v]) {
				return
			}
		}
	}
}

// Search returns the first place from start to end whose value is not too small; end if there is none.
func (l *List[T]) Search(start, end int, tooSmall func(T) bool) int {
	return start + sort.Search(end-start, func(k int) bool { return !tooSmall(l.values[l.order[start+k]]) })
}

// Find returns where a value is or belongs, from start to end.
func (l *List[T]) Find(start, end int, value T, compare func(a, b T) int) int {
	return l.Search(start, end, func(other T) bool { return compare(other, value) < 0 })
}

// Insert adds a value at a place.
func (l *List[T]) Insert(k int, value T) {
	v := int32(len(l.values)) //nolint:gosec // lists are much shorter
	if last := len(l.unused) - 1; last >= 0 {
		v, l.unused = l.unused[last], l.unused[:last]
		l.values[v] = value
	} else {
		l.values = append(l.values, value)
	}
	l.order = slices.Insert(l.order, k, v)
}

// Delete removes the value at a place.
func (l *List[T]) Delete(k int) {
	clear(l.values[l.order[k]:][:1])
	l.unused = append(l.unused, l.order[k])
	l.order = slices.Delete(l.order, k, k+1)
}

// Move gives a value another place, and shifts those in between.
func (l *List[T]) Move(from, to int) {
	v := l.order[from]
	if to < from {
		copy(l.order[to+1:from+1], l.order[to:from])
	} else {
		copy(l.order[from:to], l.order[from+1:to+1])
	}
	l.order[to] = v
}
