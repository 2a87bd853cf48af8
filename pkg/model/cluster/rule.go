package cluster

import (
	"cmp"
	"time"
)

// Rule is a rule of the model that keeps a pod from a node. The zero value is none.
type Rule struct {
	Kind    RuleKind
	Zone    string    // of OtherZone: that of the gang
	DrainAt time.Time // of Outlasts
	Part    int64     // of NoPartFree: thousandths of each GPU
	GPUs    int       // of NoPartFree
}

// RuleKind is which rule it is.
type RuleKind int

// Kinds of rules.
const (
	OtherInstanceType RuleKind = iota + 1 // than the other GPU pods of the gang
	OtherZone
	Outlasts          // the gang may not end before the node is drained
	TooManyPods       // run on the node
	OnlyPartsFree     // of shared GPUs, and the pod needs whole ones
	OtherComputeMode  // of the pods that share the GPUs with room
	NoPartFree        // that is large enough
	SubgroupsConflict // each fits its domain, but not beside the others
	Draining          // the node is about to be terminated
	OnlySearch        // the pod fits; only the search that was made leaves the node out
)

func (r Rule) compare(o Rule) int {
	return cmp.Or(cmp.Compare(r.Kind, o.Kind), r.DrainAt.Compare(o.DrainAt), cmp.Compare(r.Part, o.Part))
}
