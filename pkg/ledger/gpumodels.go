package ledger

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// NoGPUs stands for the GPU model of machines that have no GPUs. An empty model is unknown.
const NoGPUs = "(none)"

// modelOf returns the GPU model of a machine. Either its node or its group may be nil.
func (f *fleet) modelOf(g *snapshot.NodeGroup, n *snapshot.Node) string {
	switch {
	case n != nil && n.GPUModel != "":
		return n.GPUModel
	case g != nil && g.Template != nil && g.Template.GPUModel != "": // A new node may not have its labels yet.
		return g.Template.GPUModel
	case f.tariff.BillIn(g, n).MilliGPU == 0:
		return NoGPUs
	}
	return ""
}

// withoutModels returns the day with the same totals, and an unknown model for all of them.
func (d *day) withoutModels() *day {
	if !slices.ContainsFunc(d.Entries, func(e entry) bool { return e.GPUModel != "" }) {
		return d
	}
	j := journal{}
	for _, e := range d.Entries {
		e.GPUModel = ""
		j.add(e)
	}
	return &day{Start: d.Start, Entries: j.entries(), Records: d.Records}
}
