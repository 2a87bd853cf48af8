package replay

import (
	"cmp"
	"slices"
)

// demand counts pods by kind, largest first. Filling one node after another from it packs the pods by first-fit decreasing, as
// both autoscalers do.
type demand []podCount

type podCount struct {
	podKind
	pods int
}

// podKind is equal for pods that fit on the same nodes.
type podKind struct {
	size int
	// capacityType is empty if the pod accepts both Spot and on-demand instances.
	capacityType string
	// gpuModel is empty if the pod accepts all models.
	gpuModel string
}

func (k podKind) selects(g *pool) bool {
	return (k.capacityType == "" || k.capacityType == capacityTypeOf(g.Group)) && g.hasModel(k.gpuModel)
}

// add adds pods of one kind, or removes some if the number is negative.
func (d *demand) add(kind podKind, pods int) {
	k, found := slices.BinarySearchFunc(*d, kind, func(c podCount, kind podKind) int {
		return cmp.Or(cmp.Compare(kind.size, c.size), cmp.Compare(kind.capacityType, c.capacityType), cmp.Compare(kind.gpuModel, c.gpuModel))
	})
	if !found {
		*d = slices.Insert(*d, k, podCount{podKind: kind})
	}
	(*d)[k].pods += pods
}

func (d *demand) addPodsOf(m *machine) {
	for _, p := range m.pods {
		d.add(p.kind, 1)
	}
}

// fill removes the pods that fit into a number of slots in a pool, and returns how many slots they take.
func (d demand) fill(g *pool, slots int) (taken int) {
	for k, c := range d {
		if !c.selects(g) {
			continue
		}
		n := min(c.pods, (slots-taken)/c.size)
		d[k].pods -= n
		taken += n * c.size
	}
	return taken
}

// fits reports whether at least one of the pods fits on an empty node of a pool.
func (d demand) fits(g *pool) bool {
	return slices.ContainsFunc(d, func(c podCount) bool { return c.pods > 0 && c.size <= g.slots && c.selects(g) })
}

// slots returns how many slots all the pods need together.
func (d demand) slots() (n int) {
	for _, c := range d {
		n += c.pods * c.size
	}
	return n
}
