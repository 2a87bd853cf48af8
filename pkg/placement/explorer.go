package placement

import (
	"cmp"
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/journal"
)

// explorer backtracks for a function that is written as a single greedy pass. Whenever the function has a choice, it
// calls choose, which normally yields the most promising option first. To backtrack, the explorer runs the function
// again, repeats its choices up to some point, and makes another one there.
//
// Paths that deviate least from the greedy one are tried first, and among them the earliest deviations (limited
// discrepancy search, Harvey and Ginsberg 1995). A small budget therefore goes to the choices that matter most, such as
// the zone, and not to permutations of the last pods.
type explorer struct {
	journal *journal.Journal

	prescribed   []*step // The current attempt begins with these steps.
	path         *step   // These are the choices of the current attempt so far.
	alternatives []alternative
	least        []int64 // This is the cost of the cheapest attempt so far. It is nil until one has succeeded.
}

// step records which option was taken at one choice, and links to the steps before it. A nil step is the empty path.
type step struct {
	before *step
	depth  int // The first step of a path has depth 1.
	option int
}

func (s *step) then(option int) *step { return &step{s, s.length() + 1, option} }

func (s *step) length() int {
	if s == nil {
		return 0
	}
	return s.depth
}

// alternative is the beginning of a path that has not been tried.
type alternative struct {
	*step
	// mayCostLess is true if the path is worth trying even after another path has succeeded.
	mayCostLess bool
}

// choose yields options until the caller accepts one by leaving the loop. If the caller continues the loop instead, the changes that it
// made for the rejected option are rolled back. While an attempt repeats an earlier path, choose skips the options before the
// prescribed one.
func choose[T any](e *explorer, options iter.Seq[T]) iter.Seq2[*step, T] {
	return func(yield func(*step, T) bool) {
		before, k := e.path, -1
		prescribed := before.then(0)
		if prescribed.depth <= len(e.prescribed) {
			prescribed = e.prescribed[before.length()]
		}
		for option := range options {
			if k++; k < prescribed.option {
				continue
			}
			if e.path = prescribed; k > prescribed.option {
				e.path = before.then(k)
			}
			checkpoint := e.journal.Checkpoint()
			if !yield(e.path, option) {
				return
			}
			e.journal.Rollback(checkpoint)
			if prescribed.depth < len(e.prescribed) {
				break // The attempt that made this choice has already dealt with the other options.
			}
		}
		e.path = before
	}
}

// isPrescribed reports whether a step is part of the path that the current attempt has to take.
func (e *explorer) isPrescribed(s *step) bool {
	return s.depth <= len(e.prescribed) && e.prescribed[s.depth-1] == s
}

// reconsider notes that the options after an accepted one are worth another attempt.
func (e *explorer) reconsider(s *step, mayCostLess bool) {
	if s.depth >= len(e.prescribed) {
		e.alternatives = append(e.alternatives, alternative{s.before.then(s.option + 1), mayCostLess})
	}
}

// begin prepares an attempt that must start with the steps of the given path.
func (e *explorer) begin(path *step) {
	e.prescribed, e.path, e.alternatives = make([]*step, path.length()), nil, nil
	for s := path; s != nil; s = s.before {
		e.prescribed[s.depth-1] = s
	}
}

// explore runs attempts as long as the budget allows, and reports whether any of them succeeded. It leaves the changes of the cheapest
// successful attempt in the journal, and repeats that attempt if it was not the last one. Costs are compared element by element. A nil
// cost cannot be beaten, so it ends the search at once.
func (e *explorer) explore(attempt func() (cost []int64, ok bool), hasBudget func(succeeded bool) bool) bool {
	var best *step
	e.least = nil
	checkpoint, succeeded := e.journal.Checkpoint(), false
	for todo := []alternative{{}}; ; {
		e.begin(todo[0].step)
		cost, ok := attempt()
		if ok && cost == nil {
			return true
		}
		isBest := ok && (!succeeded || slices.Compare(cost, e.least) < 0)
		if todo = e.enqueue(todo[1:], isBest); isBest {
			best, e.least, succeeded = e.path, cost, true
		}
		for succeeded && len(todo) > 0 && !todo[0].mayCostLess {
			todo = todo[1:]
		}
		isLast := len(todo) == 0 || !hasBudget(succeeded)
		if isLast && isBest {
			return true
		}
		if e.journal.Rollback(checkpoint); isLast {
			break
		}
	}
	if !succeeded {
		return false
	}
	e.begin(best)
	if _, succeeded = attempt(); !succeeded {
		e.journal.Rollback(checkpoint)
	}
	return succeeded
}

// enqueue adds the alternatives of the last attempt to the paths that are left to try. The next option of the choice at which the
// attempt deviated goes to the front. The other alternatives add a further deviation, so they go to the back. If the attempt is the
// best so far, all of its alternatives go to the front, because they may refine it.
func (e *explorer) enqueue(todo []alternative, isBest bool) []alternative {
	slices.SortStableFunc(e.alternatives, func(a, b alternative) int { return cmp.Compare(a.depth, b.depth) })
	urgent := 0
	switch {
	case isBest:
		urgent = len(e.alternatives)
	case len(e.alternatives) > 0 && e.alternatives[0].depth == len(e.prescribed):
		urgent = 1
	}
	return append(slices.Insert(todo, 0, e.alternatives[:urgent]...), e.alternatives[urgent:]...)
}
