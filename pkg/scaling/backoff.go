package scaling

import (
	"math"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/util/backoff"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// Backoff is a period during which no nodes are bought from a node group. The zero value means that there is no back-off.
type Backoff struct {
	snapshot.LaunchFailure

	Until time.Time
}

// SpotInterrupted is the Cause of the Backoff after the cloud has taken back a Spot instance.
const SpotInterrupted = "SpotInterrupted"

const (
	// capacityPause is the pause after the cloud has run out of capacity or quota, as in Karpenter. It does not grow, because both can return
	// at any time and a refused launch costs nothing.
	capacityPause = 3 * time.Minute
	// interruptionPause is the pause after a Spot interruption. New instances from the same pool would be the next ones to be interrupted.
	interruptionPause = 10 * time.Minute
	// reservedPause is the pause after the cloud has refused a launch that the free reserved instances should have covered.
	reservedPause = time.Minute
	// returnTime is how long capmgr waits for terminated instances to return to their pool. It is an estimate, and a wrong one costs only a
	// refused launch.
	returnTime = time.Minute
	// shutdownTime is how long a terminated instance may still count against the quota of the account. GPU instances have
	// been seen to take more than five minutes.
	shutdownTime = 6 * time.Minute
)

// BackoffOf returns the longest back-off that applies to a node group now.
func BackoffOf(g *snapshot.NodeGroup, now time.Time) (longest Backoff) {
	if until := g.InterruptedAt.Add(interruptionPause); !g.InterruptedAt.IsZero() && now.Before(until) {
		longest = Backoff{snapshot.LaunchFailure{Cause: SpotInterrupted, First: g.InterruptedAt}, until}
	}
	for _, f := range g.LaunchFailures {
		if until := endOfPause(f, g.LaunchFailures); now.Before(until) && until.After(longest.Until) {
			longest = Backoff{f, until}
		}
	}
	return longest
}

// Active reports whether there is a back-off.
func (b Backoff) Active() bool { return !b.Until.IsZero() }

// endOfPause returns when the pause after one of a node group's failures ends.
//
// While the instances of a partial launch shut down, they can use up the account's quota, so that the launch in the next zone is refused.
// That zone must get its turn once the quota is free again. The pause after the partial launch is extended to allow for this, because
// otherwise the same partial launch would come first every time.
func endOfPause(f snapshot.LaunchFailure, all []snapshot.LaunchFailure) time.Time {
	end := times.Latest(f.Last.Add(pauseAfter(f)), f.RememberedUntil)
	if f.Launched == 0 || f.Cause == snapshot.QuotaExceeded {
		return end
	}
	for _, quota := range all {
		since := quota.Last.Sub(f.Last)
		turn := quota.Last.Add(pauseAfter(quota) + capacityPause)
		if quota.Cause == snapshot.QuotaExceeded && since >= 0 && since < 2*shutdownTime && turn.After(end) {
			end = turn
		}
	}
	return end
}

func pauseAfter(f snapshot.LaunchFailure) time.Duration {
	switch f.Cause {
	case snapshot.InsufficientCapacity, snapshot.NodeGroupFull:
		return capacityPause
	case snapshot.QuotaExceeded:
		// The launched instances are terminated again, and count against the quota until they are gone. If the quota is still too small then,
		// the next pause leaves time for a smaller launch.
		if f.Launched > 0 && f.Count > 1 {
			return shutdownTime + returnTime
		} else if f.Launched > 0 {
			return shutdownTime
		}
		return capacityPause
	case snapshot.SubnetFull, snapshot.NoSpotRole:
		// A refusal costs nothing, so a repair is noticed soon. This outlasts the pauses of simultaneous launches, which Karpenter refuses
		// without naming the cause.
		if f.Launched == 0 {
			return 2 * capacityPause
		}
	case snapshot.Throttled:
		return backoff.Doubling{First: time.Minute, Max: 10 * time.Minute}.After(max(1, f.Count))
	}
	// Other failures, such as missing permissions, have to be fixed by a person.
	return backoff.Doubling{First: 15 * time.Minute, Max: time.Hour}.After(max(1, f.Count))
}

// backOff makes an offer unavailable during its node group's back-off. Free reserved instances remain available if the cloud has only run
// out of capacity or quota for unreserved instances.
func (o *Offer) backOff(now time.Time) {
	b := BackoffOf(o.Group, now)
	if !b.Active() {
		return
	}
	o.Unavailable, o.Backoff, o.Until = BackingOff, b, b.Until
	o.offerDelivered(now)
	if b.Cause == SpotInterrupted {
		o.reserved = nil
	}
	// The longest back-off may be for the account's quota, while a later launch of the reserved instances has been refused too.
	for _, f := range o.Group.LaunchFailures {
		switch retry := f.Last.Add(reservedPause); {
		case o.reserved == nil || !now.Before(endOfPause(f, o.Group.LaunchFailures)):
		case f.Cause != snapshot.InsufficientCapacity && f.Cause != snapshot.QuotaExceeded, !f.RememberedUntil.IsZero():
			o.reserved = nil
		case f.Requested <= o.reserved.Max-limits.LiveInstances(o.Group) && now.Before(retry):
			o.reserved, o.Until = nil, retry
		}
	}
}

// offerDelivered allows a smaller launch during the back-off after a partial one. An elastic gang then gets the nodes that the cloud has,
// and a large gang can combine the nodes of several groups, instead of asking for all of them again and again.
func (o *Offer) offerDelivered(now time.Time) {
	most, from := math.MaxInt, time.Time{}
	for _, f := range o.Group.LaunchFailures {
		switch {
		case !now.Before(endOfPause(f, o.Group.LaunchFailures)):
		case f.Cause == snapshot.InsufficientCapacity:
			most, from = min(most, f.Launched-f.Kept), times.Latest(from, times.Latest(f.Last.Add(returnTime), f.RememberedUntil))
		case f.Cause == snapshot.QuotaExceeded:
			most, from = min(most, f.Launched-f.Kept), times.Latest(from, f.Last.Add(shutdownTime))
		default:
			return
		}
	}
	switch {
	case most == 0 || o.Backoff.Cause == SpotInterrupted || !o.Group.IsProbed():
	case now.Before(from):
		o.RetryAt = from
	default:
		o.delivered = limitedTo(o.Group, most)
	}
}

// limitedTo returns a copy of a node group that can grow by at most some nodes.
func limitedTo(g *snapshot.NodeGroup, nodes int) *snapshot.NodeGroup {
	limited := *g
	limited.Max = min(g.Max, limits.LiveInstances(g)+nodes)
	return &limited
}
