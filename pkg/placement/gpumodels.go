package placement

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A pod that accepts several GPU models gets its model together with its node. The search therefore keeps the workers of a minimum on one
// model, and tells the queues which models their pods have got.

// ModelQuotas counts the GPUs of each model for the queues. It records its changes in the journal.
type ModelQuotas interface {
	// CountPlacement counts a pod on a node, and CountEviction counts a running pod as leaving. A sign of -1 takes that back.
	CountPlacement(p *snapshot.Pod, n *snapshot.Node, sign int64)
	CountEviction(p *snapshot.Pod, sign int64)
	// Refusal says why the queue of a gang has no room for a pod on the model of a node. It returns "" if it has.
	Refusal(g *snapshot.Gang, p *snapshot.Pod, n *snapshot.Node) string
	// MayUseUp reports whether some pods of a gang may use up the room in a model before all of them have a node.
	MayUseUp(g *gang.Info, pods []*snapshot.Pod) bool
}

// findGPUModels lists the models of the nodes that exist or can be bought.
func (m *Model) findGPUModels() {
	m.GPUModels, m.kinds = m.GPUModels[:0], m.kinds[:0]
	add := func(n *snapshot.Node) {
		if n == nil || n.Allocatable.MilliGPU == 0 {
			return
		}
		if m.kinds = append(m.kinds, n); !slices.Contains(m.GPUModels, n.GPUModel) {
			m.GPUModels = append(m.GPUModels, n.GPUModel)
		}
	}
	for _, b := range m.sorted {
		add(b.nodes.At(0).Node)
	}
	for _, n := range m.unusable {
		add(n)
	}
	for _, g := range m.snapshot.NodeGroups {
		add(g.Template)
	}
	slices.Sort(m.GPUModels)
	clear(m.accepted)
}

// podKind is equal for the pods that may use the same nodes.
type podKind struct {
	class   string
	queue   string
	request snapshot.Resources
}

// ModelsFor returns the GPU models on which a pod of a gang could run. The caller must not modify the result.
func (m *Model) ModelsFor(g *snapshot.Gang, p *snapshot.Pod) []string {
	if p.Node == "" && g.HasRunningPods() {
		if kept, someStay := g.KeptModel(g.Group(p.Group), nil); someStay {
			return []string{kept}
		}
	}
	kind := podKind{p.Class, g.Queue, p.Request}
	accepted, isKnown := m.accepted[kind]
	if isKnown {
		return accepted
	}
	for _, n := range m.kinds {
		if !slices.Contains(accepted, n.GPUModel) && m.MayEverUse(g, p, n) {
			accepted = append(accepted, n.GPUModel)
		}
	}
	if slices.Sort(accepted); p.Class != "" {
		m.accepted[kind] = accepted
	}
	return accepted
}

// ArePeers reports whether the GPU pods of a new gang have several roles that do the same work, such as the master and the workers of a
// PyTorchJob. The worker groups of Ray exist to be different.
func (m *Model) ArePeers(g *snapshot.Gang, pods []*snapshot.Pod) bool {
	if len(g.Groups) < 2 || slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool { return grp.Workers != nil }) || g.HasRunningPods() {
		return false
	}
	var first *snapshot.Pod
	hasRoles := false
	for run := range RunsOf(pods) {
		if p := run[0]; p.Request.MilliGPU > 0 {
			if first = cmp.Or(first, p); !slices.Equal(m.ModelsFor(g, first), m.ModelsFor(g, p)) {
				return false
			}
			hasRoles = hasRoles || slices.ContainsFunc(run, func(p *snapshot.Pod) bool { return p.Group != first.Group })
		}
	}
	return hasRoles
}

// modelConstraints returns a constraint for each subgroup among some pods that has to be on one model.
func (m *Model) modelConstraints(g *snapshot.Gang, pods []*snapshot.Pod) (constraints []*snapshot.TopologyConstraint) {
	if g == nil || len(m.GPUModels) < 2 {
		return nil
	}
	if m.Unmixed == g && m.ArePeers(g, pods) {
		return append(constraints, snapshot.OneModelFor(""))
	}
	for k := range g.Groups {
		grp := &g.Groups[k]
		if !slices.ContainsFunc(pods, func(p *snapshot.Pod) bool { return p.Group == grp.Name && p.Request.MilliGPU > 0 }) {
			continue
		}
		if kept, _ := g.KeptModel(grp, pods); kept != "" || (m.Unmixed == g && g.WantsOneModel(grp)) {
			constraints = append(constraints, snapshot.OneModelFor(grp.Name))
		}
	}
	return constraints
}

// ModelRefusal says why the queue of a gang has no room for a pod on the model of a node. It returns "" if it has. Without a gang, waiting
// pods only keep places that were granted earlier.
func (m *Model) ModelRefusal(g *gang.Info, p *snapshot.Pod, n *snapshot.Node) (reason string) {
	if m.ModelQuotas == nil || p.Request.MilliGPU == 0 {
		return ""
	}
	stillCounts := p.Node != "" && p.GPUModel == n.GPUModel && !m.isEvicted(p)
	switch {
	case stillCounts:
	case g != nil:
		reason = m.ModelQuotas.Refusal(g.Gang, p, n)
	case p.Node != "" && m.snapshot.Gang(p.Gang) != nil:
		reason = m.ModelQuotas.Refusal(m.snapshot.Gang(p.Gang), p, n)
	}
	m.hasWithheld = m.hasWithheld || reason != ""
	return reason
}

// MayUseUpModel reports whether a GPU model that is open to the first of some pods may be refused to a later one.
func (m *Model) MayUseUpModel(g *gang.Info, pods []*snapshot.Pod) bool {
	return m.ModelQuotas != nil && len(pods) > 1 && m.ModelQuotas.MayUseUp(g, pods)
}

func (m *Model) countPlacement(p *snapshot.Pod, n *Node, sign int64) {
	if m.ModelQuotas != nil {
		m.ModelQuotas.CountPlacement(p, n.Node, sign)
	}
}

// compareModelPrices puts the cheaper of two GPU models first. An unknown price, which is 0, makes no difference.
func compareModelPrices(a, b snapshot.Dollars) int {
	if a == 0 || b == 0 {
		return 0
	}
	return cmp.Compare(a, b)
}

// cheaperModel returns the lower of two prices, either of which may be unknown.
func cheaperModel(a, b snapshot.Dollars) snapshot.Dollars { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// compareFor orders nodes of any buckets for a pod. Among those with equally many free GPUs, the cheaper model comes first, so that the
// dearer one stays free for work that asks for it.
func compareFor(p *snapshot.Pod, a, b *Node) int {
	if p.Request.MilliGPU > 0 && a.free.MilliGPU == b.free.MilliGPU {
		if order := compareModelPrices(a.GPUModelPrice, b.GPUModelPrice); order != 0 {
			return order
		}
	}
	return compareNodes(a, b)
}
