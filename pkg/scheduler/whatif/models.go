package whatif

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// Models knows the GPU models of a cluster, and which of them a pod accepts. It is not safe for concurrent use.
type Models struct {
	// Names has the sorted models of the nodes that exist or can be bought. "" stands for all unknown ones.
	Names []string

	snapshot *snapshot.Snapshot
	kinds    []*snapshot.Node
	accepted map[podKind][]string
}

// podKind is equal for the pods that may use the same nodes, unless its class is empty.
type podKind struct {
	class   string
	queue   string
	request snapshot.Resources
}

// ModelsOf returns the models of a cluster.
func ModelsOf(s *snapshot.Snapshot) *Models {
	m, nodes := &Models{snapshot: s, accepted: map[podKind][]string{}}, slices.Clone(s.Nodes)
	for _, g := range s.NodeGroups {
		nodes = append(nodes, g.Template)
	}
	type nodeKind struct {
		class, model, group string
		allocatable         snapshot.Resources
	}
	seen := map[nodeKind]bool{}
	for _, n := range nodes {
		if n == nil || n.Allocatable.MilliGPU == 0 {
			continue
		}
		if kind := (nodeKind{n.Class, n.GPUModel, n.Group, n.Allocatable}); n.Class == "" || !seen[kind] {
			seen[kind], m.kinds, m.Names = true, append(m.kinds, n), append(m.Names, n.GPUModel)
		}
	}
	slices.Sort(m.Names)
	m.Names = slices.Compact(m.Names)
	return m
}

// AcceptedBy returns the GPU models on which a pod could run. The caller must not modify the result.
func (m *Models) AcceptedBy(p *snapshot.Pod) []string { return m.acceptedIn("", p) }

// acceptedIn is like AcceptedBy, but leaves out the node groups that a queue may not use.
func (m *Models) acceptedIn(queue string, p *snapshot.Pod) []string {
	kind := podKind{p.Class, queue, p.Request}
	accepted, isKnown := m.accepted[kind]
	if isKnown {
		return accepted
	}
	settings := slices.Collect(limits.SettingsOf(m.snapshot, m.snapshot.Path(queue)))
	for _, n := range m.kinds {
		if slices.Contains(accepted, n.GPUModel) || limits.KeepOff(settings, m.snapshot.NodeGroup(n.Group)) {
			continue
		}
		if p.RequestOn(n).FitsIn(n.Allocatable) && (byNode{}).FitsClass(p, n) == "" {
			accepted = append(accepted, n.GPUModel)
		}
	}
	if slices.Sort(accepted); p.Class != "" {
		m.accepted[kind] = accepted
	}
	return accepted
}

func (m *Models) priceOf(model string) snapshot.Dollars {
	if k := slices.IndexFunc(m.kinds, func(n *snapshot.Node) bool { return n.GPUModel == model }); k >= 0 {
		return m.kinds[k].GPUModelPrice
	}
	return 0
}

// demand is the GPUs that some pods of a gang need, and the models that they accept.
type demand struct {
	models   []string
	milliGPU int64
}

// demandsOf groups the missing pods of a gang by the models that they accept. It leaves out the pods that suit no node.
func (m *Models) demandsOf(g *snapshot.Gang) (demands []demand) {
	for _, p := range gang.New(g).Missing {
		if p.Request.MilliGPU == 0 {
			continue
		}
		accepted := m.acceptedIn(g.Queue, p)
		if len(accepted) == 0 { // Only a change to the settings of its queue can help.
			accepted = m.AcceptedBy(p)
		}
		if kept, someStay := g.KeptModel(g.Group(p.Group), nil); someStay {
			accepted = []string{kept}
		}
		if k := slices.IndexFunc(demands, func(d demand) bool { return slices.Equal(d.models, accepted) }); k >= 0 {
			demands[k].milliGPU += p.Request.MilliGPU
		} else if len(accepted) > 0 {
			demands = append(demands, demand{accepted, p.Request.MilliGPU})
		}
	}
	return demands
}
