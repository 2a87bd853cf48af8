package scaling

import (
	"cmp"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// Refusal says why a node group cannot provide nodes for some pods.
type Refusal struct {
	Offer *Offer
	// Limit is the limit that blocks the purchase, or nil if there is none.
	Limit *limits.Exceeded
	// Resource is what the group's nodes have too little of. It is snapshot.NumDimensions if they are large enough.
	Resource snapshot.Dimension
	// Mismatch is the message of the filter that rejects the pods. It is empty if all filters pass.
	Mismatch string
	// Outlasts is true if the nodes would be drained before the gang ends.
	Outlasts bool
	// WastesGPUs is true if the pods need no GPUs, and get their nodes from the autoscaler or from a cheaper group without GPUs.
	WastesGPUs bool
	// VCPUs is how much of the group's quota the pods need. It is 0 unless that quota is all that keeps them from getting such nodes.
	VCPUs int
}

// Refusals says, for each node group that the queue may use, why it cannot provide nodes for some equal pods. The groups are in the order
// in which they are tried. This is only needed for a gang's status, because the decision itself stops at the first reason. except is a
// group to leave out, and may be nil.
func (p *Purchase) Refusals(pods []*snapshot.Pod, except *snapshot.NodeGroup) (refusals []Refusal) {
	for k := range p.offers {
		o := &p.offers[k]
		if except != nil && o.Group.Name == except.Name {
			continue
		}
		r := Refusal{Offer: o, Resource: snapshot.NumDimensions}
		if o.Template != nil {
			r.Resource = pods[0].RequestOn(o.Template).ShortOf(o.Template.Free())
			r.Outlasts = p.outlasts(*o)
			r.WastesGPUs = IsForAutoscaler(p.Snapshot, p.Nodes, pods[0]) || p.cheaperGroup(pods[0], *o, &placement.Search{}) != ""
			r.Mismatch, _ = p.Nodes.FitsEmpty(pods[0], o.Template) // The decision has already reported any error.
			r.Mismatch = cmp.Or(r.Mismatch, p.modelMismatch(pods[0], o.Template))
		}
		suits := r.Resource == snapshot.NumDimensions && r.Mismatch == "" && !r.Outlasts && !r.WastesGPUs
		if suits {
			r.VCPUs = o.RefusedVCPUs(pods)
		}
		refused := !suits || o.Unavailable != Available
		if !refused {
			r.Limit = p.Limits.Refusal(p.queues, o.Group, max(1, leastNodes(gang.Sum(pods), *o)))
		}
		if refused || r.Limit != nil {
			refusals = append(refusals, r)
		}
	}
	return refusals
}

// modelMismatch says why a pod may not have the GPU model of a node, or returns "" if it may.
func (p *Purchase) modelMismatch(pod *snapshot.Pod, n *snapshot.Node) string {
	if kept, someStay := p.gang.KeptModel(p.gang.Group(pod.Group), nil); someStay && n.GPUModel != "" && n.GPUModel != kept {
		return "the other pods have the GPU model " + kept
	}
	return p.Nodes.ModelRefusal(p.gang, pod, n)
}

// RefusedVCPUs returns how many vCPUs some equal pods need on the nodes of an offer, or 0 unless their quota has refused those nodes.
func (o *Offer) RefusedVCPUs(pods []*snapshot.Pod) int {
	if o.Backoff.Cause != snapshot.QuotaExceeded || o.Backoff.OfOtherQuota {
		return 0
	}
	return o.NodesFor(pods) * o.Group.Quota.PerNode
}

// NodesFor estimates how many nodes of an offer some equal pods need. It returns 0 if that is unknown.
func (o *Offer) NodesFor(pods []*snapshot.Pod) int {
	if o.Template == nil || len(pods) == 0 {
		return 0
	}
	return nodesFor(pods, o)
}
