package placement

import (
	"cmp"
	"time"
)

// Rule describes one of the model's own rules that keeps a pod off a node. The zero value means that no rule applies.
type Rule struct {
	Kind    RuleKind
	Zone    string    // For OtherZone, this is the zone of the gang.
	Model   string    // For OtherModel, this is the GPU model of the subgroup.
	DrainAt time.Time // For Outlasts, this is when the node is drained.
	Part    int64     // For NoPartFree, this is the part of each GPU that the pod needs, in thousandths.
	GPUs    int       // For NoPartFree, this is the number of GPUs that the pod needs.
}

// RuleKind identifies a rule.
type RuleKind int

// These are the kinds of rules.
const (
	OtherInstanceType RuleKind = iota + 1 // The gang's other GPU pods use a different instance type.
	OtherZone                             // The gang's other GPU pods are in a different zone.
	OtherModel                            // The other pods of the subgroup have a different GPU model.
	Outlasts                              // The gang may still be running when the node is drained.
	TooManyPods                           // The node cannot run any more pods.
	OnlyPartsFree                         // Only parts of shared GPUs are free, and the pod needs whole GPUs.
	OtherComputeMode                      // The shared GPUs that have room are used in a different compute mode.
	NoPartFree                            // Too few GPUs have a free part that is large enough.
	SubgroupsConflict                     // Each subgroup fits its domain, but not beside the other subgroups.
	Draining                              // The node is about to be terminated.
	Withheld                              // The StartPolicy does not let the gang start on the node.
	OnlySearch                            // The pod fits, and only this particular search left the node out.
)

func (r Rule) compare(o Rule) int {
	return cmp.Or(cmp.Compare(r.Kind, o.Kind), r.DrainAt.Compare(o.DrainAt), cmp.Compare(r.Part, o.Part))
}
