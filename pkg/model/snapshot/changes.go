package snapshot

import "time"

// PlannedChange is a placement or an eviction that the current decision has planned, and that has not happened in the cluster yet.
type PlannedChange struct {
	Pod  *Pod
	Node *Node // Node is where the pod is placed. It is nil if the pod is evicted.
	// DropsNode is true if the pod was the last one on a node that is only planned, so that the node will not be bought.
	DropsNode bool

	GPUGroups []string // GPUGroups names the shared GPUs that the pod gets on that node.
	Devices   *Devices // Devices holds the DRA devices that the pod gets on that node. It is nil if there are none.

	// Version identifies this change together with all changes before it. Within one decision, two lists of changes are therefore equal if
	// their last entries have the same version. It is 0 if the change has not been numbered.
	Version uint64
}

// PurchaseWindow is the period over which the limits on new nodes per hour are measured.
const PurchaseWindow = time.Hour

// RecentPurchase is one purchase within the last PurchaseWindow.
type RecentPurchase struct {
	At    time.Time
	Nodes int    // Nodes counts the nodes that have been launched or are still being launched.
	Queue string // Queue is the queue for which the nodes were bought. It is empty if that is unknown.
	Gang  string // Gang is the buyer, in the form of ObjectRef.String. It is empty if there is none or it is unknown.
}

// Relocation is a set of pods that were evicted because they fit on other nodes. The capacity on those nodes is held until the replacement
// pods run.
type Relocation struct {
	Owner string // Owner is the UID of the gang, or of the root owner whose controller replaces the pods.
	Pods  []*Pod // Pods holds the pods as they were at the time of the eviction.

	// Destinations has the place that was planned for each pod. It may be empty.
	Destinations []Place
	// Replaced counts the replacements that already run, by subgroup.
	Replaced map[string]int
	// Until is when capacity is no longer held for the other replacements.
	Until time.Time
}

// BelongsTo reports whether the pods were moved out of a gang, or out of another gang of the same workload.
func (r *Relocation) BelongsTo(g *Gang) bool {
	return r.Owner != "" && (r.Owner == g.ReplacedBy() || r.Owner == g.RootOwner.UID)
}

// Unreplaced returns the pods whose replacements do not run yet.
func (r *Relocation) Unreplaced() (pods []*Pod) {
	seen := map[string]int{}
	for _, p := range r.Pods {
		if seen[p.Group]++; seen[p.Group] > r.Replaced[p.Group] {
			pods = append(pods, p)
		}
	}
	return pods
}

// Admission records the queue and priority with which a running gang was admitted, before its labels were changed.
type Admission struct {
	Gang           GangID `json:"-"`
	Queue          string `json:"queue"`
	Priority       int32  `json:"priority"`
	NonPreemptible bool   `json:"nonPreemptible,omitempty"`
	LacksQuota     bool   `json:"lacksQuota,omitempty"`
	Changed        int64  `json:"changed"` // Changed is when the labels changed, in Unix seconds.
}
