// Package explain turns the facts of a decision into the sentences that users read. It decides nothing.
//
// A status has three parts: what is in the way, what happens next, and what the user can do. The first part starts in lower
// case, because it follows the reason. Whatever else is known is background, which users see on request. Every status that changes
// is written to the API server, so the texts avoid numbers that change all the time.
//
// status.go assembles a status, and parts.go decides where a sentence goes. causes.go words what is in the way, and next.go what happens
// next, including the gang's position in its queue. The other files are named after the subject of their sentences.
package explain

import (
	"cmp"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/scheduler/quota"
)

// Decision is the state of a finished decision. An Explainer only reads it.
type Decision struct {
	Snapshot *snapshot.Snapshot
	Queues   *queue.Tree
	Quotas   *quota.Accounts
	Nodes    *placement.Model
	Victims  *preempt.Index
	Market   *scaling.Market // Market is nil if there are no node groups.
	Phrases  *Phrases        // A new one is used if it is nil.
	Gangs    map[snapshot.GangID]*gang.Info
	Ordered  []*gang.Info // Ordered has the same gangs, sorted by ID.

	// Outcomes has an entry for each gang that the decision has tried to schedule.
	Outcomes map[*gang.Info]*facts.Outcome
	// NotReadmitted says why the new labels of running gangs have not taken effect.
	NotReadmitted  map[snapshot.GangID]*facts.Result
	UnhealthyNodes []*snapshot.Node

	// OutcomeOfEqual returns the outcome of the equal gang because of which a gang was not tried, or nil if there is none.
	OutcomeOfEqual func(*gang.Info) *facts.Outcome
	// EndingGangs returns the running gangs with a known end, the earliest first.
	EndingGangs func() []*gang.Info
	// PreemptionDelay returns how long the queue of a gang lets it wait for new nodes before it preempts.
	PreemptionDelay func(*gang.Info) time.Duration
}

// Explainer explains one decision. Its other fields cache what many statuses share, and are filled on first use.
type Explainer struct {
	Decision

	users           map[*queue.Queue]*largestUsers
	places          map[string][]*gang.Info // This has the first waiting gangs of each queue.
	borrowers       [snapshot.NumDimensions][]*queue.Queue
	borrowerTexts   map[borrowerKey]message.Text
	limitUsers      map[usedLimit][]limits.User
	limitTexts      map[limits.Exceeded]cause
	raiseTexts      map[limits.Exceeded]message.Text
	obstacleTexts   obstacleTexts
	terminating     []*gang.Info // These gangs have terminating pods.
	nodesTexts      map[nodesKey]message.Text
	resultTexts     map[*facts.Outcome]*resultTexts
	onDemandWaits   map[snapshot.GangID]OnDemandWait
	requestedGroups map[snapshot.GangID][]string
}

// New returns an Explainer.
func New(d Decision) *Explainer {
	d.Phrases = cmp.Or(d.Phrases, &Phrases{})
	return &Explainer{
		Decision:      d,
		places:        map[string][]*gang.Info{},
		borrowerTexts: map[borrowerKey]message.Text{},
		limitUsers:    map[usedLimit][]limits.User{},
		limitTexts:    map[limits.Exceeded]cause{},
		raiseTexts:    map[limits.Exceeded]message.Text{},
		obstacleTexts: obstacleTexts{},
		nodesTexts:    map[nodesKey]message.Text{},
		resultTexts:   make(map[*facts.Outcome]*resultTexts, len(d.Outcomes)),
	}
}

// SetStatus sets the status of a gang. If nothing has changed, the gang keeps its old status and that one's details.
func (x *Explainer) SetStatus(o *facts.Outcome) {
	if s := x.statusOf(o, o.Info); o.Status == nil || !o.Status.Unchanged(&s) {
		s.Details = x.detailsOf(o, o.Info)
		o.Status = new(s)
	}
}

// SetEquivalent sets the statuses of gangs that were not tried, from the outcome of an equal one.
func (x *Explainer) SetEquivalent(o *facts.Outcome, items []*queue.Item) {
	shared := plan.Status{} // All gangs that are not told their place get this status.
	for _, item := range items {
		g := item.Gang
		if own := x.Outcomes[g]; own != nil && own.Result.Reason != "" { // A claim that has failed leaves no result.
			continue
		}
		status := shared
		if !shared.ETAIsRetry {
			status.ETA = x.estimatedStart(g, o.Result.ETA)
		}
		hasOwnText := g.PreemptedFor != "" || g.Split.Pods > 0
		if shared.Reason == "" || hasOwnText {
			status = x.statusOf(o, g)
			if g.Status != nil && g.Status.SameAs(&status) {
				status = *g.Status // Strings with the same address are compared faster.
			}
			if !hasOwnText && x.placeOf(g) > maxPlaces {
				shared = status
			}
		}
		if g.Status == nil || !g.Status.SameAs(&status) {
			g.Status = new(status.For(g.Gang))
			g.Status.Details = x.detailsOf(o, g)
		}
	}
}
