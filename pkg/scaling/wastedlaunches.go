package scaling

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/backoff"
)

// A gang that is larger than what the cloud has pays for the instances of every attempt. The back-offs of node groups cannot make such
// attempts rare, because they hold back other gangs too, and any successful launch ends them. So the gang has a pause of its own. It ends
// for all node groups at once, so that the gang can still combine their nodes.

// promptRounds is the number of rounds after which the next one may follow without a pause.
const promptRounds = 4

// roundInterval is the time from the beginning of one round to the next. The rounds never stop, because nothing else shows that the cloud
// has enough again.
var roundInterval = backoff.Doubling{First: 2 * snapshot.LaunchRound, Max: 24 * time.Hour}

// pauseWastefulOffers makes the offers whose instances were returned unavailable between two rounds. A gang that runs does not pause,
// because it pays for its other nodes while it waits.
func (p *Purchase) pauseWastefulOffers() {
	w, now := p.Snapshot.WastedLaunches[p.gang.PodSetHash], p.Snapshot.Now
	if w.Rounds <= promptRounds || len(p.gang.Running) > 0 || now.Sub(w.RoundBegan) < snapshot.LaunchRound {
		return
	}
	until := w.RoundBegan.Add(roundInterval.After(w.Rounds - promptRounds))
	if !now.Before(until) {
		return
	}
	p.offers = slices.Clone(p.offers)
	for k := range p.offers {
		o := &p.offers[k]
		f, isWasteful := w.ByGroup[o.Group.Name]
		hasOtherObstacle := o.Unavailable != Available && o.Unavailable != BackingOff
		if !isWasteful || hasOtherObstacle {
			continue
		}
		if o.Unavailable == Available {
			o.delivered = o.Group
		}
		o.Unavailable, o.maxPurchase = BackingOff, f.Launched
		if until.After(o.Until) {
			o.Backoff, o.Until = Backoff{f, until}, until
		}
	}
}

// repeatsWaste reports whether a paused offer would become part of a purchase that is larger than what the cloud has delivered. A smaller
// one is worth trying, for example because existing nodes have become free for the rest of the gang.
func (p *Purchase) repeatsWaste(pods []*snapshot.Pod, o Offer) bool {
	return o.maxPurchase > 0 && o.Group == o.delivered && p.count()+leastNodes(gang.Sum(pods), o) > o.maxPurchase
}
