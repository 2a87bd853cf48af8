package sorted_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/capmgr/capmgr/pkg/placement/sorted"
)

// TestList makes the same random changes to a list and a slice.
func TestList(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var list sorted.List[int]
	var want []int
	for range 1000 {
		if v := r.IntN(50); len(want) == 0 || r.IntN(2) == 0 {
			list.Insert(list.Find(0, list.Len(), v, cmp.Compare), v)
			at, _ := slices.BinarySearch(want, v)
			want = slices.Insert(want, at, v)
		} else {
			from, to := r.IntN(len(want)), r.IntN(len(want))
			list.Move(from, to)
			if got := list.At(to); got != want[from] {
				t.Fatalf("move from %d to %d: got %d there, want %d", from, to, got, want[from])
			}
			list.Delete(to)
			want = slices.Delete(want, from, from+1)
		}
		if got := slices.Collect(list.From(0)); !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
}
