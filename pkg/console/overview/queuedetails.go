package overview

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// QueueDetails is a queue with its workloads, and what it has used during the last day.
type QueueDetails struct {
	Queue

	// Headline says how much the queue uses, and how many workloads wait.
	Headline string `json:"headline"`
	// Lending has the siblings that lend quota to the queue or borrow from it, starting with the largest amount.
	Lending []Queue `json:"lending,omitempty"`

	// Path lists the ancestors of the queue, from the top down.
	Path []string `json:"path"`
	// Workloads includes the workloads of its descendants.
	Workloads []Workload `json:"workloads"`

	Hourly snapshot.Dollars `json:"hourlyMicroDollars"`
	// Budget is the most that its purchased nodes may cost per hour. It is zero if there is no such limit.
	Budget snapshot.Dollars `json:"budgetMicroDollars,omitempty"`
	// MoneyHidden is true if the viewer may not see what the queue costs.
	MoneyHidden bool `json:"moneyHidden,omitempty"`

	Samples []Sample `json:"samples"`
	// Since is when the manager started. Earlier samples include only the workloads that were still running then.
	Since    time.Time `json:"since"`
	Activity []Event   `json:"activity"`
}

// QueueOf returns the details of a queue. It returns nil if the queue does not exist, or if the viewer may not see it.
func QueueOf(in Input, viewer Viewer, name string) *QueueDetails {
	v := viewer.of(in)
	queues := v.queues(queuesOf(in))
	k := slices.IndexFunc(queues, func(q Queue) bool { return q.Name == name })
	if k < 0 {
		return nil
	}
	below := Subtree(in.Snapshot, name)
	out := &QueueDetails{Queue: queues[k], Samples: in.History.samples[name], Since: in.History.started}
	out.Workloads = workloadsOf(in, v, func(g *snapshot.Gang) bool { return below[g.Queue] })
	for q := range in.Snapshot.Ancestry(queues[k].Parent) {
		out.Path = append(out.Path, q.Name)
	}
	slices.Reverse(out.Path)
	for _, g := range in.Snapshot.Gangs {
		if below[g.Queue] {
			out.Hourly += HourlyCharge(v.tariff, g)
		}
	}
	for l := range limits.SettingsOf(in.Snapshot, in.Snapshot.Path(name)) {
		isOfChildren := l.Source == limits.InDefaults && len(below) > 1 // The defaults apply to each leaf queue.
		if l.Queue == name && l.MaxHourlyCost != nil && !isOfChildren {
			out.Budget = min(*l.MaxHourlyCost, cmp.Or(out.Budget, *l.MaxHourlyCost))
		}
	}
	out.Headline = fmt.Sprintf("It uses %s, and has %s", snapshot.FormatGPUs(out.Used), plan.Count(out.Waiting, "waiting workload"))
	if v.Queues {
		out.Lending = lendingWith(&out.Queue, queues)
	}
	if !v.Nodes && !v.ownQueues[name] {
		out.hideMoney()
	}
	inQueue := map[message.Object]bool{}
	for _, w := range out.Workloads {
		inQueue[w.Name[0].Object] = true
	}
	for _, r := range in.History.latest(maxHistory) {
		if len(out.Activity) < maxEvents && slices.ContainsFunc(r.about, func(o message.Object) bool { return inQueue[o] }) {
			out.Activity = append(out.Activity, v.event(r))
		}
	}
	return out
}

// maxLending is the most queues that are listed as lenders or borrowers.
const maxLending = 5

// lendingWith returns the siblings that lend quota to a queue or borrow from it.
func lendingWith(q *Queue, queues []Queue) (out []Queue) {
	amount := (*Queue).unusedQuota
	if q.OverQuota() == 0 {
		amount = (*Queue).OverQuota
	}
	for _, other := range queues {
		if other.Parent == q.Parent && other.Name != q.Name && amount(&other) > 0 && q.OverQuota()+q.unusedQuota() > 0 {
			out = append(out, other)
		}
	}
	slices.SortStableFunc(out, func(a, b Queue) int { return cmp.Compare(amount(&b), amount(&a)) })
	return out[:min(len(out), maxLending)]
}

// Subtree returns the names of a queue and its descendants.
func Subtree(s *snapshot.Snapshot, name string) map[string]bool {
	names := map[string]bool{}
	for _, q := range s.Queues {
		for ancestor := range s.Ancestry(q.Name) {
			if ancestor.Name == name {
				names[q.Name] = true
			}
		}
	}
	return names
}

func (q *QueueDetails) hideMoney() {
	q.MoneyHidden, q.Budget, q.Hourly, q.Samples = true, 0, 0, slices.Clone(q.Samples)
	for k := range q.Samples {
		q.Samples[k].Hourly = 0
	}
}
