package state

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// bootTime is how long the slowest node of one purchase took from its launch until it was usable.
type bootTime struct {
	request  types.UID
	created  time.Time // created is when the request was created.
	duration time.Duration
}

// maxBootTimes is how many recent boot times of a group are kept: few enough to follow a new image, and enough for the
// median to ignore one slow image pull.
const maxBootTimes = 5

// observeBootTimes reads the boot times of each group from the CapacityRequests. The times are remembered after the requests have been
// deleted.
func (h *groupHistory) observeBootTimes(requests []*v1alpha1.CapacityRequest) {
	for _, r := range requests {
		for _, st := range r.Status.Nodes {
			if st.BootTime == nil || st.BootTime.Duration <= 0 {
				continue
			}
			known := h.bootTimes[st.NodeGroup]
			if slices.ContainsFunc(known, func(t bootTime) bool { return t.request == r.UID }) {
				continue
			}
			known = append(known, bootTime{r.UID, r.CreationTimestamp.Time, st.BootTime.Duration})
			slices.SortFunc(known, func(x, y bootTime) int {
				return cmp.Or(x.created.Compare(y.created), cmp.Compare(x.request, y.request))
			})
			h.bootTimes[st.NodeGroup] = known[max(0, len(known)-maxBootTimes):]
		}
	}
}

// setBootTime replaces the configured boot time of a group with the median of the observed ones. With an even number of observations it
// takes the longer of the middle two, because users rely on the estimate.
func (h *groupHistory) setBootTime(g *snapshot.NodeGroup) {
	var durations []time.Duration
	for _, t := range h.bootTimes[g.Name] {
		durations = append(durations, t.duration)
	}
	if len(durations) == 0 {
		return
	}
	slices.Sort(durations)
	g.ExpectedBootTime, g.ObservedBoots = durations[len(durations)/2], len(durations)
}
