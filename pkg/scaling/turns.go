package scaling

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// A failure can take longer to show than a back-off lasts. The first node group is then available again when the second one fails, and a
// third one would never be tried. Offers therefore take turns for as long as one failure follows another.

const (
	// turnMemory is the longest time for which a failure costs an offer its turn.
	turnMemory = 12 * time.Hour
	// lastTurn is later than any result of turnByFailures.
	lastTurn = int64(2 * turnMemory / time.Second)
	// refusalTime is about how long it takes to find out that the cloud refuses a launch.
	refusalTime = 10 * time.Second
)

// failure is the latest occasion of one kind on which an offer has not provided nodes.
type failure struct {
	at time.Time
	// lost is the time that a gang loses if it happens again.
	lost time.Duration
	// keepsTurn is true if the failure says too little about the next purchase, for example because it happened to other pods.
	keepsTurn bool
}

// failuresOf returns the failures of an offer, as a gang with the given pod set sees them.
func failuresOf(o *Offer, podSet string) (all []failure) {
	g := o.Group
	for _, f := range g.LaunchFailures {
		all = append(all, failure{at: f.Last, lost: refusalTime})
	}
	for _, f := range g.FailedPodSets {
		switch {
		case f.Partial != nil: // It is among the LaunchFailures.
		case !f.Covers(g):
		case f.TimedOut && !hasRecovered(g, f.Last):
			all = append(all, failure{at: f.Last, lost: g.ProvisionTimeout, keepsTurn: f.PodSetHash != podSet})
		case f.PodSetHash == podSet:
			all = append(all, failure{at: f.Last, lost: g.ExpectedBootTime})
		}
	}
	if o.isInFailedZone() { // Whether that costs the offer its turn depends on the other zones.
		all = append(all, failure{at: o.zoneFailedAt(), lost: g.ProvisionTimeout, keepsTurn: true})
	}
	if !g.InterruptedAt.IsZero() {
		all = append(all, failure{at: g.InterruptedAt, lost: g.ExpectedBootTime})
	}
	if !o.liftedInterruption.IsZero() { // The rate of interruptions covers the risk, so this only favors other pools.
		all = append(all, failure{at: o.liftedInterruption, lost: refusalTime, keepsTurn: true})
	}
	return all
}

// hasRecovered reports whether an instance that was launched after a failure has joined the cluster.
func hasRecovered(g *snapshot.NodeGroup, failed time.Time) bool {
	return slices.ContainsFunc(g.Instances, func(i snapshot.Instance) bool { return i.Node != "" && !i.IsGoing() && i.Launched.After(failed) })
}

// turnByFailures returns a number by which offers take turns, the lowest first. It is 0 for an offer that has not failed since the given time.
// Among the others, the one whose last failure is the oldest comes first.
func (m *Market) turnByFailures(o *Offer, podSet string, since time.Time) (turn int64) {
	since = times.Latest(since, m.Snapshot.Now.Add(-turnMemory))
	for _, f := range failuresOf(o, podSet) {
		if !f.keepsTurn && !f.at.Before(since) {
			turn = max(turn, 1+int64(f.at.Sub(since)/time.Second))
		}
	}
	return turn
}

// hasJustFailed reports whether an offer is in a back-off that applies to a pod set.
func (m *Market) hasJustFailed(o *Offer, podSet string) bool {
	b := m.failedBefore(o.Group, podSet)
	return o.Unavailable == BackingOff || (b != nil && b.Partial == nil)
}

// takesTurns reports whether turnOf applies to the offers for some pods.
func (p *Purchase) takesTurns(pods []*snapshot.Pod) bool {
	return (len(p.offers) > 0 && p.offers[0].detour != nil) || (p.mayBeInSeries() && p.hasPausedOffer(pods))
}

// turnOf returns a number by which the offers take turns, the lowest first. The zones that the purchase avoids come last.
func (p *Purchase) turnOf(o *Offer, podSet string, since time.Time) (turn int64) {
	if o.detour == nil || (p.mayBeInSeries() && o.detour.hasPausedOffer) {
		turn = p.turnByFailures(o, podSet, since)
	}
	if o.detour != nil && o.isInFailedZone() {
		turn += 2 * lastTurn
	}
	return turn
}

// mayBeInSeries is false before the gang's first purchase. Neither is there a need for turns while the pods could have an empty node, and
// only look for a cheaper one.
func (p *Purchase) mayBeInSeries() bool {
	hasEmptyNode := p.starts != nil && p.starts.PassesOver != nil
	return !hasEmptyNode && p.gang.PurchaseAttempts > 0
}

// hasPausedOffer reports whether an offer that suits some pods is backing off. Once none is, the series of failures is over, and earlier
// ones only count as a part of the price.
func (p *Purchase) hasPausedOffer(pods []*snapshot.Pod) bool {
	return slices.ContainsFunc(p.offers, func(o Offer) bool {
		suits := func(pod *snapshot.Pod) bool { return p.Nodes.Suits(pod, o.Template) }
		return o.Template != nil && p.hasJustFailed(&o, p.gang.PodSetHash) && slices.ContainsFunc(pods, suits)
	})
}

// inTurn returns some offers in the order in which to try them for nodes that belong to no gang.
func (m *Market) inTurn(offers []Offer, podSet string) []Offer {
	if slices.ContainsFunc(offers, func(o Offer) bool { return m.hasJustFailed(&o, podSet) }) {
		offers = slices.SortedStableFunc(slices.Values(offers), func(a, b Offer) int {
			return cmp.Compare(m.turnByFailures(&a, podSet, time.Time{}), m.turnByFailures(&b, podSet, time.Time{}))
		})
	}
	return workingZonesFirst(offers)
}
