package state

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// boot is what has been observed of the start of a node.
type boot struct {
	group       string // its node group, which says when it is usable; "" until the cloud lists its instance
	wasUsable   bool
	sinceStart  bool      // it existed when the manager started: whether it was usable before is unknown
	readySince  time.Time // from when on nothing but awaitNewNode kept it from being usable
	usableSince time.Time // zero if the manager did not observe the transition
}

// usableSince returns when a node became usable. Zero: it is not usable yet, or was when the manager first saw it.
func (b *builder) usableSince(n *snapshot.Node) time.Time {
	seen, known := b.cache.nodes.boots[n.Name]
	seen.sinceStart = seen.sinceStart || !known && !b.cache.nodes.complete
	if seen.group == "" && n.Group != "" {
		seen.group, seen.wasUsable = n.Group, false
	}
	if n.Group != "" && seen.readySince.IsZero() && (n.Usable || !n.AwaitedUntil.IsZero()) {
		seen.readySince = b.snapshot.Now
	}
	if n.Usable && !seen.wasUsable {
		seen.wasUsable = true
		if known {
			seen.usableSince = b.snapshot.Now
		}
	}
	b.cache.nodes.boots[n.Name] = seen
	return seen.usableSince
}

// wasUsable reports whether a node is or may have been usable.
func (b *builder) wasUsable(node string) bool {
	seen := b.cache.nodes.boots[node]
	return seen.wasUsable || seen.sinceStart
}

// bootTime is how long the slowest node of one purchase took from launch to usable.
type bootTime struct {
	request  types.UID
	created  time.Time // the request
	duration time.Duration
}

// maxBootTimes is how many recent boot times of a group are kept: few enough to follow a new image, and enough for the
// median to ignore one slow image pull.
const maxBootTimes = 5

// observeBootTimes reads the boot times of each group from CapacityRequests. They are kept when the requests are
// deleted.
func (b *builder) observeBootTimes() {
	for _, r := range b.requests {
		for _, st := range r.Status.Nodes {
			if st.BootTime == nil || st.BootTime.Duration <= 0 {
				continue
			}
			known := b.cache.groups.bootTimes[st.NodeGroup]
			if slices.ContainsFunc(known, func(t bootTime) bool { return t.request == r.UID }) {
				continue
			}
			known = append(known, bootTime{r.UID, r.CreationTimestamp.Time, st.BootTime.Duration})
			slices.SortFunc(known, func(x, y bootTime) int {
				return cmp.Or(x.created.Compare(y.created), cmp.Compare(x.request, y.request))
			})
			b.cache.groups.bootTimes[st.NodeGroup] = known[max(0, len(known)-maxBootTimes):]
		}
	}
}

// setBootTime replaces the configured boot time of a group by the median of the observed ones. Of an even number it is
// the longer one in the middle, because users rely on it.
func (b *builder) setBootTime(g *snapshot.NodeGroup) {
	var durations []time.Duration
	for _, t := range b.cache.groups.bootTimes[g.Name] {
		durations = append(durations, t.duration)
	}
	if len(durations) == 0 {
		return
	}
	slices.Sort(durations)
	g.ExpectedBootTime, g.ObservedBoots = durations[len(durations)/2], len(durations)
}
