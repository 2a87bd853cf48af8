package snapshot

import "time"

// PlannedChange is a pod that the decision in progress has placed or evicted, while the cluster has not.
type PlannedChange struct {
	Pod  *Pod
	Node *Node // where it is placed; nil: it is evicted

	GPUGroups []string // the shared GPUs that it gets there
	Devices   *Devices // that it gets there; nil: none

	// Version identifies, within one decision, this change and all that precede it: two lists are equal if
	// their last changes have the same version. Zero: not numbered.
	Version uint64
}

// PurchaseWindow is the period for limits on new nodes per hour.
const PurchaseWindow = time.Hour

// RecentPurchase is one purchase within the last PurchaseWindow.
type RecentPurchase struct {
	At    time.Time
	Nodes int    // launched, or still being launched
	Queue string // that they were purchased for; "": unknown
	Gang  string // that they were purchased for, as ObjectRef.String prints it; "": none, or unknown
}

// Relocation is pods that were evicted because they fit elsewhere. Their capacity there is theirs until their
// replacements run.
type Relocation struct {
	Owner string // UID of the gang, or of the root owner whose controller replaces the pods
	Pods  []*Pod // as they were when they were evicted
}

// Admission has the rights that a running gang was admitted with, before its labels changed.
type Admission struct {
	Gang           GangID `json:"-"`
	Queue          string `json:"queue"`
	Priority       int32  `json:"priority"`
	NonPreemptible bool   `json:"nonPreemptible,omitempty"`
	Changed        int64  `json:"changed"` // when the labels did, in Unix seconds
}
