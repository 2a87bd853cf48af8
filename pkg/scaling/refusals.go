package scaling

import (
	"cmp"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/snapshot"
)

// Refusal is why a node group provides no nodes for some pods.
type Refusal struct {
	Offer    *Offer
	Limit    *ExceededLimit     // nil: none is in the way
	Resource snapshot.Dimension // that its nodes are short of; snapshot.NumDimensions: they are large enough
	Reason   string             // another reason in words; "" if there is none
}

// Refusals returns why each node group that the queue may use provides no nodes for some equal pods, in the order in
// which the groups are tried. It is for the status of a gang: to decide, the first reason is enough.
func (p *Purchase) Refusals(pods []*snapshot.Pod) (refusals []Refusal) {
	for k := range p.offers {
		o := &p.offers[k]
		r := Refusal{Offer: o, Resource: snapshot.NumDimensions, Reason: o.Unavailable}
		if o.Template != nil {
			r.Resource = pods[0].RequestOn(o.Template).ShortOf(o.Template.Free())
			if p.outlasts(*o) {
				r.Reason = cluster.OutlastsText(o.Template.DrainAt)
			}
			if reason, err := p.Nodes.FitsEmpty(pods[0], o.Template); reason != "" && err == nil {
				r.Reason = reason
			}
			if p.cheaperGroup(pods[0], *o) != "" {
				r.Reason = cmp.Or(r.Reason, "not bought for pods without GPUs")
			}
			if r.Resource == snapshot.NumDimensions && r.Reason == "" {
				r.Limit = p.Limits.exceeded(p.queues, o.Group, max(1, leastNodes(gang.Sum(pods), *o)))
			}
		}
		if r.Limit != nil || r.Resource != snapshot.NumDimensions || r.Reason != "" {
			refusals = append(refusals, r)
		}
	}
	return refusals
}
