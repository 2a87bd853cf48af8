package explain

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file says why a gang cannot preempt the workloads that are in its way. Package preempt has the rules.

// othersOf names a workload that uses what a gang lacks, and says what protects it. That is a part of the cause if the gang has a
// right to the capacity and no limit is in its way, and background otherwise. It is empty if no protection is known.
func (x *Explainer) othersOf(r *facts.Result) cause {
	if r.Protected != nil && hasOtherCause(r) {
		return cause{background: x.protectedText(r.Protected)}
	}
	if r.Protected != nil {
		return cause{text: x.protectedText(r.Protected)}
	}
	if r.Nodes == nil || len(r.Nodes.Obstacles) == 0 || r.Item == nil {
		return cause{}
	}
	full := &r.Nodes.Obstacles[0]
	if full.Kind != placement.Full || full.Resource == snapshot.NumDimensions {
		return cause{}
	}
	if text := x.overdueText(full); !text.IsZero() {
		return cause{text: text}
	}
	return cause{background: x.noRightText(r, full)}
}

// hasOtherCause reports whether a limit or a node group is in the way, so that a preemption would only be another way out.
func hasOtherCause(r *facts.Result) bool { return r.Limit != nil || r.Unavailable != nil }

// noRightText says which quota or priority keeps a gang from preempting the work on full nodes.
func (x *Explainer) noRightText(r *facts.Result, full *placement.Obstacle) message.Text {
	if g := r.Item.Gang; g.LacksQuota {
		if g.PodsHavePriority {
			return message.Plain("It cannot preempt workloads of other queues, because its queue has no quota")
		}
		return message.Plain("It cannot preempt other workloads, because its queue has no quota")
	}
	if text := x.borrowerText(r.Item, full.Resource); !text.IsZero() {
		return text
	}
	if user := x.largestOn(full, r.Item.Gang); user != nil {
		if p := x.protectionOn(full, user, r.Item); p != unprotected {
			return message.Format("It cannot preempt %s%s", user.Ref().Mention(), p.clause(1))
		}
	}
	return message.Text{}
}

// borrowerText names a gang of the queue that is furthest above its quota, and says why the item may not reclaim its
// capacity. It is empty if there is no such queue, or if the item may.
func (x *Explainer) borrowerText(item *queue.Item, resource snapshot.Dimension) message.Text {
	own := x.Queues.ByName[item.Gang.Queue]
	for _, q := range x.borrowersOf(resource) {
		mine, theirs := queue.Branches(own, q)
		if mine == nil || resource.Of(theirs.Allocated()) <= theirs.Quota.Of(resource) {
			continue // It only borrows from its siblings.
		}
		fair, quota := own.Within(item.Request, mine.Parent)
		users := x.usersOf(theirs)[resource]
		byQuota := quota || (item.Request.MilliGPU > 0 && own.Guarantees(item.Request, mine.Parent))
		byFairShare := fair && resource.Of(theirs.Allocated()) > resource.Of(theirs.Keeps)
		if byQuota || byFairShare || len(users) == 0 {
			break // The shares do not protect that queue as a whole.
		}
		why, phrases := message.Plain("That queue is within its fair share"), x.Phrases.of(own.Name)
		if !fair {
			why = phrases.overShare[own.BeyondShare(item.Request, mine.Parent)]
		}
		key := borrowerKey{theirs, resource}
		if _, isKnown := x.borrowerTexts[key]; !isKnown { // Most waiting gangs name the same borrower.
			x.borrowerTexts[key] = message.Format("It cannot preempt %s, although %s exceeds its quota",
				users[0].gang.Ref().Mention(), queueOfVictim(theirs))
		}
		return phrases.borrower.sentences(x.borrowerTexts[key], why)
	}
	return message.Text{}
}

type borrowerKey struct {
	queue    *queue.Queue
	resource snapshot.Dimension
}

// queueOfVictim names the queue of the workload that a sentence has just mentioned.
func queueOfVictim(q *queue.Queue) message.Text {
	return message.Format("queue %s", message.QueueName(q.Name)).Or(message.Plain("that workload's queue"))
}

// borrowersOf returns the leaf queues that use more than their quota of a resource, the one that exceeds it most first.
func (x *Explainer) borrowersOf(resource snapshot.Dimension) []*queue.Queue {
	if x.borrowers[resource] == nil {
		excess := func(q *queue.Queue) int64 { return resource.Of(q.Allocated()) - q.Quota.Of(resource) }
		borrowers := []*queue.Queue{} // An empty result must not be nil, or it would be computed again.
		for _, q := range x.Queues.All {
			if len(q.Children) == 0 && excess(q) > 0 {
				borrowers = append(borrowers, q)
			}
		}
		slices.SortStableFunc(borrowers, func(a, b *queue.Queue) int { return cmp.Compare(excess(b), excess(a)) })
		x.borrowers[resource] = borrowers
	}
	return x.borrowers[resource]
}

// protection is why a running gang does not have to make room for another one.
type protection int

const (
	unprotected protection = iota
	nonPreemptible
	withinQuota
	withinGPUQuota
	beyondOwnShare
	samePriority
	higherPriority
)

// clause returns the protection as a relative clause that follows the names of some workloads.
func (p protection) clause(workloads int) string {
	has, is := "has", "is"
	if workloads > 1 {
		has, is = "have", "are"
	}
	switch p {
	case nonPreemptible:
		return ", which " + is + " non-preemptible"
	case withinQuota:
		return ", whose queue does not exceed its quota"
	case withinGPUQuota:
		return ", whose queue does not exceed its GPU quota"
	case beyondOwnShare:
		return ", because the quota and fair share of its own queue give it no right to that capacity"
	case samePriority:
		return ", which " + has + " the same priority"
	case higherPriority:
		return ", which " + has + " a higher priority"
	}
	return ""
}

// protectionOn says why a running gang does not have to give an item what a node lacks, judging only by priorities and shares.
func (x *Explainer) protectionOn(full *placement.Obstacle, user *gang.Info, item *queue.Item) protection {
	if user.Queue == item.Gang.Queue || user.NonPreemptible || user.IsAbandoned() {
		return protectionFrom(user, item.Gang)
	}
	team := x.Queues.ByName[user.Queue]
	shares := preempt.Cluster{Now: x.Snapshot.Now, Queues: x.Queues, Quotas: x.Quotas, Nodes: x.Nodes}
	if team == nil || !shares.SharesProtect(user, item, full.Resource, x.Snapshot.Node(full.Nearest)) {
		return unprotected
	}
	switch _, theirs := queue.Branches(x.Queues.ByName[item.Gang.Queue], team); {
	case theirs == nil:
		return unprotected
	case full.Resource.Of(theirs.Allocated()) <= theirs.Quota.Of(full.Resource):
		return withinQuota
	case user.Allocated.MilliGPU > 0 && !team.BorrowsGPUs(theirs.Parent):
		return withinGPUQuota
	}
	return beyondOwnShare
}

// protectionFrom says why a running gang does not have to give way to gang g, judging only by priorities.
func protectionFrom(user, g *gang.Info) protection {
	switch {
	case user == g:
	case user.NonPreemptible:
		return nonPreemptible
	case user.IsAbandoned() || user.Queue != g.Queue:
	case user.Priority == g.Priority:
		return samePriority
	case user.Priority > g.Priority:
		return higherPriority
	}
	return unprotected
}

// overdueText names a pod that is being deleted and still uses what a gang lacks. It is empty if there is none.
func (x *Explainer) overdueText(full *placement.Obstacle) message.Text {
	for _, p := range x.Snapshot.Node(full.Nearest).Pods {
		if p.Overdue == snapshot.NotOverdue || full.Resource.Of(p.Request) == 0 {
			continue
		}
		name := snapshot.ObjectRef{Kind: "Pod", Namespace: p.Namespace, Name: p.Name}.Mention()
		if p.Overdue == snapshot.Stuck {
			return message.Format("The capacity is still used by %s, which should have terminated at %s", name, x.clock(p.TerminatesBy))
		}
		return message.Format("The capacity is still used by %s, which may take until %s to terminate", name, x.clock(p.TerminatesBy))
	}
	return message.Text{}
}

func victimsText(r *facts.Result) message.Text {
	pods, workloads := 0, map[snapshot.ObjectRef]bool{}
	for _, v := range r.Victims {
		pods += len(v.Pods)
		workloads[v.Gang.Workload()] = true
	}
	switch first := r.Victims[0].Gang; {
	case pods == 1 && first.Kind == "Pod" && first.Name == r.Victims[0].Pods[0].Name:
		return first.Ref().Mention()
	case len(workloads) == 1:
		return message.Format("%s of %s", countText(plan.FactVictims, "", pods, "pod"), first.Workload().Mention())
	}
	return message.Format("%s of %s", countText(plan.FactVictims, "", pods, "pod"), plan.Count(len(workloads), "workload"))
}

// protectedText names work that would be evicted, and says what protects it until when.
func (x *Explainer) protectedText(p *preempt.Protection) message.Text {
	if p.NamesNoClass {
		why := "that service names no priority class, and would stop answering"
		if p.Gang.PredatesCapmgr {
			why = "that workload is older than capmgr's installation and names no priority class"
		}
		return message.Format("It cannot preempt %s, because %s", cmp.Or(p.Gang.RootOwner, p.Gang.Ref()).Mention(), why)
	}
	text := message.Format("It cannot preempt %s", p.Gang.Ref().Mention())
	if p.IsCoveredByQuota {
		return message.Format("%s, because that workload's queue borrows only GPUs that this one cannot use", text)
	}
	if p.LosesMore {
		return message.Format("%s yet, because more work would be lost than the wait so far justifies (reclaimWaitFactor)", text)
	}
	if p.TooLarge {
		return message.Format("%s, because that would stop more than %d times the GPUs that this workload needs", text, preempt.MaxDisruption)
	}
	if !p.Until.IsZero() && !p.TimesOut() { // A PodDisruptionBudget may allow the eviction at any time.
		text = message.Format("%s before %s", text, x.clock(p.Until))
	}
	if p.QueueError {
		return message.Format("%s, because that workload's queue is invalid or missing", text)
	}
	if p.MinRuntime > 0 {
		return message.Format("%s, because of a minimum runtime of %s", text, p.MinRuntime)
	}
	for _, pod := range p.Pods {
		if pod.EvictionBlocked {
			return message.Format("%s, because %s", text, EvictionBlocked(pod))
		}
	}
	pod := p.Pods[max(0, slices.IndexFunc(p.Pods, func(pod *snapshot.Pod) bool { return pod.DisruptionBudget != "" }))]
	return message.Format("%s, because %s allows %s", text, budgetText(pod), plan.Count(pod.DisruptionsAllowed, "disruption"))
}

// afterProtection says what happens when the protection of a victim ends. The outcome may belong to a gang that is equal to g.
func (x *Explainer) afterProtection(o *facts.Outcome, g *gang.Info) (next, advice message.Text) {
	p := o.Result.Protected
	if !p.TimesOut() {
		return plainSteps("It tries to preempt that workload then", "")
	}
	until := p.Until.Add(max(0, g.WaitingSince().Sub(o.WaitingSince()))) // Each gang has its own timeout.
	next = message.Format("It preempts as soon as the budget allows it, and overrides the budget at %s (disruptionBudgetTimeout)", x.clock(until))
	return next, message.Plain("To start sooner, ask the owner of that workload to relax its PodDisruptionBudget")
}

// endText is a sentence about a workload in the way that has no expected end. where is appended to its name, and may be empty.
func endText(g *gang.Info, where message.Text) message.Text {
	if g.End == nil {
		return plan.UnknownEndOf(g.Ref().Mention(), where)
	}
	return message.Format("the pods of %s%s remain although it has finished", g.Ref().Mention(), where.Optional()).
		Or(message.Plain("the pods of another workload remain although it has finished"))
}

// EvictionBlocked says why the API server would refuse to evict a pod.
func EvictionBlocked(p *snapshot.Pod) message.Text {
	if p.DisruptionBudget == "" {
		return message.Plain("more than one PodDisruptionBudget selects it")
	}
	return message.Format("%s allows no eviction", budgetText(p))
}

func budgetText(p *snapshot.Pod) message.Text {
	return message.Private(p.Namespace, message.Plain("PodDisruptionBudget "+p.DisruptionBudget)).Or(message.Plain("a PodDisruptionBudget"))
}

// terminatingText names the workloads whose pods have to terminate before others can start in their place.
func (x *Explainer) terminatingText(placed []snapshot.PlannedChange) message.Text {
	var gangs []*gang.Info // This has the first gang of each workload.
	nodes, pods, total := map[*snapshot.Node]bool{}, map[snapshot.ObjectRef]int{}, 0
	for _, c := range placed {
		if nodes[c.Node] {
			continue
		}
		nodes[c.Node] = true
		for _, p := range c.Node.Pods {
			g := x.Gangs[p.Gang]
			if g == nil || !p.GoesSoon() {
				continue
			}
			if pods[g.Workload()] == 0 {
				gangs = append(gangs, g)
			}
			pods[g.Workload()]++
			total++
		}
	}
	podsOf := func(g *gang.Info) message.Text {
		if g.IsSinglePod() && pods[g.Workload()] == 1 {
			return g.Ref().Mention()
		}
		return message.Format("%s of %s", plan.Count(pods[g.Workload()], "pod"), g.Workload().Mention())
	}
	var who message.Text
	switch len(gangs) {
	case 0:
		return message.Plain("it is waiting for terminating pods on " + plan.Count(len(nodes), "node"))
	case 1:
		return message.Format("it is waiting for %s to terminate", podsOf(gangs[0]))
	case 2:
		who = message.List(podsOf(gangs[0]), podsOf(gangs[1]))
	default:
		who = message.Format("%s and %d pods of %d other workloads", podsOf(gangs[0]), total-pods[gangs[0].Workload()], len(gangs)-1)
	}
	return message.Format("it is waiting for %s to terminate", who.Or(message.Format("%d pods of %d other workloads", total, len(gangs))))
}
