package snapshot

import (
	"time"

	"github.com/capmgr/capmgr/pkg/util/backoff"
)

// FailedPodSet is a series of purchases in one node group whose instances could not serve the pods that they were bought for.
type FailedPodSet struct {
	PodSetHash string // PodSetHash is the Gang.PodSetHash of the pods.
	Group      string
	Count      int
	Last       time.Time
	// Zone is set as long as all nodes of the series have failed in the same zone. The other zones are not paused then.
	Zone string

	// TimedOut is true if the last nodes did not become usable. Partial is set if they were returned, because the cloud lacked the rest.
	// Otherwise, the pods did not fit them.
	TimedOut bool
	Partial  *LaunchFailure
	Said     Quotation // This is why the last purchase failed.
}

// Covers reports whether the series concerns a view of its node group.
func (f FailedPodSet) Covers(g *NodeGroup) bool {
	return f.Zone == "" || g.Zone == "" || f.Zone == g.Zone
}

// LongestWastePause ensures that the attempts never end, because nothing else shows that the cause has gone.
const LongestWastePause = 24 * time.Hour

// Pause returns how long the node group is not tried for the pods after Last. The first retry comes as soon as after a plain shortage.
func (f FailedPodSet) Pause() time.Duration {
	return backoff.Doubling{First: 3 * time.Minute, Max: LongestWastePause}.After(max(1, f.Count))
}

// WarmPodSet takes the place of a gang's pod set hash in purchases for warm minimums.
const WarmPodSet = "warm"

// CanaryPodSet takes the place of a gang's pod set hash in the purchase of a node that only shows whether an Outage or a Refusal is over.
const CanaryPodSet = "canary"

// Outage is a time in which several purchases have failed, and no new node has become usable. The node groups that are likely to have the
// same machine image share one value.
type Outage struct {
	First, Last time.Time
	// Count is the number of failures in a row. Purchases that were under way together count once.
	Count int
	// ByGroup has the last failure of each node group that has had its turn.
	ByGroup map[string]time.Time
	// Zones lists the zones in which nodes have failed, sorted by name.
	Zones []string
	// IsOfZone is true if the outage is confined to the only one of its Zones, because nodes may work in others.
	IsOfZone bool
	// Group is the node group of the last failure, and Said is its cause.
	Group string
	Said  Quotation
}
