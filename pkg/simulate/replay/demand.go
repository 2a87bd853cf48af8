package replay

import (
	"cmp"
	"slices"
)

// demand counts pods by size, largest first. Filling one node after another from it packs the pods by first-fit decreasing, as
// both autoscalers do.
type demand []podCount

type podCount struct{ size, pods int }

// add adds pods of one size, or removes some if the number is negative.
func (d *demand) add(size, pods int) {
	k, found := slices.BinarySearchFunc(*d, size, func(c podCount, size int) int { return cmp.Compare(size, c.size) })
	if !found {
		*d = slices.Insert(*d, k, podCount{size: size})
	}
	(*d)[k].pods += pods
}

func (d *demand) addPodsOf(m *machine) {
	for _, p := range m.pods {
		d.add(p.podSize(), 1)
	}
}

// fill removes the pods that fit into a number of slots, and returns how many slots they take.
func (d demand) fill(slots int) (taken int) {
	for k, c := range d {
		n := min(c.pods, (slots-taken)/c.size)
		d[k].pods -= n
		taken += n * c.size
	}
	return taken
}

// fits reports whether at least one of the pods fits into a number of slots.
func (d demand) fits(slots int) bool {
	return slices.ContainsFunc(d, func(c podCount) bool { return c.pods > 0 && c.size <= slots })
}

// slots returns how many slots all the pods need together.
func (d demand) slots() (n int) {
	for _, c := range d {
		n += c.pods * c.size
	}
	return n
}
