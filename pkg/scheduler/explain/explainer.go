// Package explain turns the facts of a decision into the sentences that users read. It decides nothing.
package explain

import (
	"cmp"
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Decision is the state of a finished decision. An Explainer only reads it.
type Decision struct {
	Snapshot *snapshot.Snapshot
	Queues   *queue.Tree
	Nodes    *cluster.Model
	Victims  *preempt.Index
	Market   *scaling.Market // nil if there are no node groups
	Phrases  *Phrases        // A new one is used if it is nil.
	Gangs    map[snapshot.GangID]*gang.Info
	Ordered  []*gang.Info // the same, by ID

	Outcomes       map[*gang.Info]*facts.Outcome     // of the gangs that were tried
	NotReadmitted  map[snapshot.GangID]*facts.Result // why the new labels of running gangs do not count
	UnhealthyNodes []*snapshot.Node

	EndingGangs func() []*gang.Info // those with a known end, the earliest first

	// PreemptionDelay returns how long the queue of a gang lets it wait for new nodes before it preempts.
	PreemptionDelay func(*gang.Info) time.Duration
}

// Explainer explains one decision. It computes what statuses share when the first one needs it.
type Explainer struct {
	Decision

	users         map[*queue.Queue]*largestUsers
	places        map[string][]*gang.Info // the first waiting gangs by queue
	borrowers     [snapshot.NumDimensions][]*queue.Queue
	borrowerTexts map[borrowerKey]message.Text
	limitUsers    map[limitKey][]scaling.User
	obstacleTexts obstacleTexts
	terminating   []*gang.Info // those with terminating pods; nil: not needed yet
	nodesTexts    map[nodesKey]message.Text
	resultTexts   map[*facts.Outcome]*resultTexts // shared by equal gangs

	requestedGroups map[snapshot.GangID][]string // This is nil until it is needed.
}

// New returns an Explainer.
func New(d Decision) *Explainer {
	d.Phrases = cmp.Or(d.Phrases, &Phrases{})
	return &Explainer{
		Decision:      d,
		places:        map[string][]*gang.Info{},
		borrowerTexts: map[borrowerKey]message.Text{},
		limitUsers:    map[limitKey][]scaling.User{},
		obstacleTexts: obstacleTexts{},
		nodesTexts:    map[nodesKey]message.Text{},
		resultTexts:   map[*facts.Outcome]*resultTexts{},
	}
}

// SetStatus sets the status of a gang. An unchanged status stays the same value, with the details of its time.
func (x *Explainer) SetStatus(o *facts.Outcome) {
	if s := x.statusOf(o, o.Info); o.Status == nil || !o.Status.Unchanged(&s) {
		s.Details = x.detailsOf(o, o.Info)
		o.Status = new(s)
	}
}

// SetEquivalent sets the statuses of gangs that were not tried, from the outcome of an equal one.
func (x *Explainer) SetEquivalent(o *facts.Outcome, items []*queue.Item) {
	shared := plan.Status{} // by all that are not told their place
	for _, item := range items {
		g := item.Gang
		if x.Outcomes[g] != nil {
			continue
		}
		status := shared
		status.ETA = x.estimatedStart(g, o.Result.ETA)
		hasOwnText := g.PreemptedFor != "" || g.Split.Pods > 0
		if shared.Reason == "" || hasOwnText {
			status = x.statusOf(o, g)
			if g.Status != nil && g.Status.SameAs(&status) {
				status = *g.Status // the same strings are compared faster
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
