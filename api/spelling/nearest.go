// Package spelling finds the name that a user probably meant.
package spelling

import (
	"slices"
	"strings"
)

// maxTypos keeps a suggestion from replacing a whole word, which would change the meaning. A user who is told to write
// maxHourlyCost instead of maxYearlyCost would allow thousands of times the intended amount.
const maxTypos = 2

// Nearest returns the known name that is most similar to name, or "" if the difference is more than a typing mistake.
// It ignores letter case.
func Nearest(name string, known []string) string {
	name = strings.ToLower(name)
	best, bestDistance := "", min(maxTypos, max(1, len(name)/3))+1
	for _, candidate := range known {
		if len(name) > len(candidate)+maxTypos {
			continue
		}
		if d := editDistance(name, strings.ToLower(candidate)); d < bestDistance {
			best, bestDistance = candidate, d
		}
	}
	return best
}

// Suggestion returns the end of a message about an unknown name, such as "; did you mean train?". It is empty if the name is
// known, or if no known name is similar.
func Suggestion(name string, known []string) string {
	if near := Nearest(name, known); near != "" && !slices.Contains(known, name) {
		return "; did you mean " + near + "?"
	}
	return ""
}

// editDistance returns how many bytes have to be inserted, removed, replaced or swapped with a neighbor to turn a into b.
func editDistance(a, b string) int {
	beforeLast, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		beforeLast, last, row = last, row, beforeLast
		row[0] = i + 1
		for j := range len(b) {
			replaced := last[j]
			if a[i] != b[j] {
				replaced++
			}
			row[j+1] = min(replaced, row[j]+1, last[j+1]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], beforeLast[j-1]+1)
			}
		}
	}
	return row[len(b)]
}
