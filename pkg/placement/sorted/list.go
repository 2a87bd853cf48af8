// Package sorted provides a sorted list for values that often change their position.
package sorted

import (
	"iter"
	"slices"
	"sort"
)

// List is a sequence that its caller keeps sorted. Unlike a plain slice, it moves only indices when the order changes. Moving pointers
// is many times slower while the garbage collector runs, because the collector has to see each of them. The zero value is an empty
// list.
type List[T any] struct {
	order  []int32 // These are indices into values, in the order of the list.
	values []T
	unused []int32 // These are the indices of the entries of values that can be reused.
}

// Len returns the number of values.
func (l *List[T]) Len() int { return len(l.order) }

// At returns the value at position k.
func (l *List[T]) At(k int) T { return l.values[l.order[k]] }

// From yields the values from position k to the end.
func (l *List[T]) From(k int) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, v := range l.order[k:] {
			if !yield(l.values[v]) {
				return
			}
		}
	}
}

// Search returns the first position in [start, end) whose value is not too small, or end if there is none.
func (l *List[T]) Search(start, end int, tooSmall func(T) bool) int {
	return start + sort.Search(end-start, func(k int) bool { return !tooSmall(l.values[l.order[start+k]]) })
}

// Find returns the position between start and end at which a value is, or at which it would have to be inserted.
func (l *List[T]) Find(start, end int, value T, compare func(a, b T) int) int {
	return l.Search(start, end, func(other T) bool { return compare(other, value) < 0 })
}

// Insert adds a value at position k.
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

// Delete removes the value at position k.
func (l *List[T]) Delete(k int) {
	clear(l.values[l.order[k]:][:1])
	l.unused = append(l.unused, l.order[k])
	l.order = slices.Delete(l.order, k, k+1)
}

// Move moves a value to another position, and shifts the values in between.
func (l *List[T]) Move(from, to int) {
	v := l.order[from]
	if to < from {
		copy(l.order[to+1:from+1], l.order[to:from])
	} else {
		copy(l.order[from:to], l.order[from+1:to+1])
	}
	l.order[to] = v
}
