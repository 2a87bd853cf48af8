package scaling

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Refusal is why a node group provides no nodes for some pods.
type Refusal struct {
	Offer      *Offer
	Limit      *ExceededLimit     // nil: none is in the way
	Resource   snapshot.Dimension // that its nodes are short of; snapshot.NumDimensions: they are large enough
	Mismatch   string             // what a predicate says; "" if they all pass
	Outlasts   bool               // its nodes are drained before the gang ends
	WastesGPUs bool               // the pods need no GPUs, and a cheaper group without any serves them
}

// Refusals returns why each node group that the queue may use provides no nodes for some equal pods, in the order in
// which the groups are tried. It is for the status of a gang: to decide, the first reason is enough.
// except is a group to leave out, or nil.
func (p *Purchase) Refusals(pods []*snapshot.Pod, except *snapshot.NodeGroup) (refusals []Refusal) {
	for k := range p.offers {
		o := &p.offers[k]
		if except != nil && o.Group.Name == except.Name {
			continue
		}
		r := Refusal{Offer: o, Resource: snapshot.NumDimensions}
		if o.Template != nil {
			r.Resource = pods[0].RequestOn(o.Template).ShortOf(o.Template.Free())
			r.Outlasts, r.WastesGPUs = p.outlasts(*o), p.cheaperGroup(pods[0], *o) != ""
			r.Mismatch, _ = p.Nodes.FitsEmpty(pods[0], o.Template) // the decision has reported an error
		}
		refused := r.Resource != snapshot.NumDimensions || r.Mismatch != "" || r.Outlasts || r.WastesGPUs ||
			o.Unavailable != Available
		if !refused {
			r.Limit = p.Limits.exceeded(p.queues, o.Group, max(1, leastNodes(gang.Sum(pods), *o)))
		}
		if refused || r.Limit != nil {
			refusals = append(refusals, r)
		}
	}
	return refusals
}
