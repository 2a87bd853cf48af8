// Package billing says who pays for a node. The ledger, the monthly budgets and `capmgr plan -f` all use it, so that they agree.
package billing

import (
	"math/bits"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Rate is a number of physical GPUs and their price.
type Rate struct {
	MilliGPU int64
	Hourly   snapshot.Dollars
}

// Split divides a rate by some weights, of which at least one must be positive. The parts add up to exactly the rate.
func (r Rate) Split(weights []int64) []Rate {
	var total, sum int64
	for _, weight := range weights {
		total += weight
	}
	parts, given := make([]Rate, len(weights)), Rate{}
	for k, weight := range weights {
		sum += weight
		due := Rate{Scale(r.MilliGPU, sum, total), Scale(r.Hourly, sum, total)}
		parts[k], given = Rate{due.MilliGPU - given.MilliGPU, due.Hourly - given.Hourly}, due
	}
	return parts
}

// Scale returns amount * part / whole without an overflow. The part must be between 0 and the whole, which must be positive.
//
//nolint:gosec // None of the numbers is negative, and the result is at most the amount.
func Scale[T ~int64](amount T, part, whole int64) T {
	high, low := bits.Mul64(uint64(max(0, amount)), uint64(part))
	quotient, _ := bits.Div64(high, low, uint64(whole))
	return T(quotient)
}

// Bill is what there is to pay for one node.
type Bill struct {
	Rate

	// Node is nil for an instance that has not registered as a node.
	Node *snapshot.Node
	// PodsPayAll is true if the pods on a GPU node also pay for the part that none of them holds.
	PodsPayAll bool
}

// Part is what one pod pays.
type Part struct {
	// Held is what the pod requests, and Free is its share of what no pod requests.
	Held, Free Rate
	// Use is how much of the node the pod uses, in millionths. Pods without GPUs use a GPU node only while they alone keep it running.
	Use int64
}

// Hourly returns all that the pod pays.
func (p Part) Hourly() snapshot.Dollars { return p.Held.Hourly + p.Free.Hourly }

// wholeNode is the Use of a pod that uses all of its node.
const wholeNode = 1_000_000

// Pays reports whether a pod on a node is charged for it. A pod that another scheduler has only nominated for the node is not.
func Pays(p *snapshot.Pod) bool {
	isNominated := p.Gang == "" && p.Object != nil && p.Object.Spec.NodeName == ""
	return !p.BelongsToNode && !isNominated
}

// Divide returns the part of each pod, and the rest that none of them pays. Together they are exactly the rate of the bill. A node with
// GPUs is divided by its GPUs, and any other node by its CPUs.
func (b Bill) Divide(pods []*snapshot.Pod) (parts []Part, rest Rate) {
	if len(pods) == 0 {
		return nil, b.Rate
	}
	held, size, free := b.heldBy(pods)
	rates := b.Split(append(slices.Clip(held), free))
	parts, rest = make([]Part, len(pods)), rates[len(pods)]
	for k := range parts {
		parts[k] = Part{Held: rates[k], Use: Scale[int64](wholeNode, held[k], size)}
	}
	if !b.PodsPayAll || b.MilliGPU == 0 || free == 0 {
		return parts, rest
	}
	weights, holdNoGPUs := held, free == size
	if holdNoGPUs {
		for k, p := range pods {
			weights[k] = max(1, p.Request.MilliCPU)
		}
	}
	for k, share := range rest.Split(weights) {
		parts[k].Free = share
		if holdNoGPUs {
			parts[k].Use = Scale[int64](wholeNode, share.MilliGPU, b.MilliGPU)
		}
	}
	return parts, Rate{}
}

// heldBy returns how much of the node each pod holds, how much there is, and how much is left, all in one unit.
func (b Bill) heldBy(pods []*snapshot.Pod) (held []int64, size, free int64) {
	size, requestOf := grainsOf(b.MilliGPU), devicesOf(b.Node).requestOf
	if size == 0 {
		size, requestOf = max(1, b.Node.Allocatable.MilliCPU), func(p *snapshot.Pod) int64 { return p.Request.MilliCPU }
	}
	held, free = make([]int64, len(pods)), size
	for k, p := range pods {
		held[k] = min(free, max(0, requestOf(p))) // The pods may request more than there is, for example after a GPU has failed.
		free -= held[k]
	}
	return held, size, free
}
