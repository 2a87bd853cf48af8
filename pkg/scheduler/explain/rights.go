package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file says why others do not have to make room for a gang. The rules are in preempt.

// othersText names work that uses what a gang lacks, and what protects it; "" if nothing does.
func (x *Explainer) othersText(r *facts.Result) string {
	if r.Protected != nil {
		return x.protectedText(r.Protected)
	}
	if r.Nodes == nil || len(r.Nodes.Obstacles) == 0 || r.Item == nil {
		return ""
	}
	full := &r.Nodes.Obstacles[0]
	if full.Kind != cluster.Full || full.Resource == snapshot.NumDimensions {
		return ""
	}
	if text := x.overdueText(full); text != "" {
		return text
	}
	if text := x.borrowerText(r.Item, full.Resource); text != "" {
		return text
	}
	if user := x.largestOn(full, r.Item.Gang); user != nil {
		if protection := x.protectionFrom(user, r.Item.Gang, full.Resource); protection != "" {
			return x.name(user) + " is not evicted: " + protection
		}
	}
	return ""
}

// borrowerText names a gang of the queue that uses most beyond its quota, and why another gang may not reclaim that; ""
// if there is no such queue, or if it may.
func (x *Explainer) borrowerText(item *queue.Item, resource snapshot.Dimension) string {
	own := x.Queues.ByName[item.Gang.Queue]
	for _, q := range x.borrowersOf(resource) {
		mine, theirs := queue.Branches(own, q)
		// it borrows from a queue next to it
		if mine == nil || resource.Of(theirs.Allocated) <= theirs.Quota.Of(resource) {
			continue
		}
		fair, quota := own.Within(item.Request, mine.Parent)
		users := x.usersOf(theirs)[resource]
		if quota || len(users) == 0 {
			return ""
		}
		text := fmt.Sprintf("%s is not evicted, although %s exceeds its quota: ",
			x.name(users[0].gang), x.queueName(theirs.Name))
		if fair {
			return text + "that is within its fair share"
		}
		return text + "queue " + own.Name + " would exceed its own quota and fair share"
	}
	return ""
}

// borrowersOf returns the leaf queues that use more than their quota of a resource, the one that exceeds it most first.
func (x *Explainer) borrowersOf(resource snapshot.Dimension) []*queue.Queue {
	if x.borrowers[resource] == nil {
		excess := func(q *queue.Queue) int64 { return resource.Of(q.Allocated) - q.Quota.Of(resource) }
		borrowers := []*queue.Queue{} // not nil: determined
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

// protectionFrom says why a gang does not have to give a resource to another one, as far as priorities and quotas tell;
// "" if it has to.
func (x *Explainer) protectionFrom(user, g *gang.Info, resource snapshot.Dimension) string {
	switch {
	case user == g:
		return ""
	case user.NonPreemptible:
		return "non-preemptible"
	case user.Queue != g.Queue:
		if x.Queues.ByName[user.Queue] == nil {
			return ""
		}
		_, theirs := queue.Branches(x.Queues.ByName[g.Queue], x.Queues.ByName[user.Queue])
		if theirs == nil || resource.Of(theirs.Allocated) > theirs.Quota.Of(resource) {
			return ""
		}
		return x.queueName(theirs.Name) + " does not exceed its quota"
	case user.Priority == g.Priority:
		return "same priority"
	case user.Priority > g.Priority:
		return "higher priority"
	}
	return ""
}

// overdueText names work that is being deleted and still uses what a gang lacks; "" if there is none.
func (x *Explainer) overdueText(full *cluster.Obstacle) string {
	for _, p := range x.Snapshot.Node(full.Nearest).Pods {
		if p.Overdue == snapshot.NotOverdue || full.Resource.Of(p.Request) == 0 {
			continue
		}
		name := snapshot.ObjectRef{Kind: "Pod", Namespace: p.Namespace, Name: p.Name}.String()
		if p.Overdue == snapshot.Stuck {
			return name + " should have terminated at " + clock(p.TerminatesBy)
		}
		return name + " may take until " + clock(p.TerminatesBy) + " to terminate"
	}
	return ""
}

func (x *Explainer) victimsText(r *facts.Result) string {
	pods, gangs := 0, map[snapshot.GangID]bool{}
	for _, v := range r.Victims {
		pods += len(v.Pods)
		gangs[v.Gang.ID] = true
	}
	if len(gangs) == 1 {
		return fmt.Sprintf("%s of %s", plan.Count(pods, "pod"), x.name(r.Victims[0].Gang))
	}
	return fmt.Sprintf("%s of %s", plan.Count(pods, "pod"), plan.Count(len(gangs), "workload"))
}

// protectedText names work that would be evicted, and what protects it until when.
func (x *Explainer) protectedText(p *preempt.Protection) string {
	text := x.name(p.Gang) + " is not evicted"
	if p.LosesMore {
		return text + " yet: it would lose more work than this wait justifies (reclaimWaitFactor)"
	}
	if !p.Until.IsZero() {
		text += " before " + clock(p.Until)
	}
	if p.QueueError {
		return text + ": its queue is invalid or missing"
	}
	if p.MinRuntime > 0 {
		return fmt.Sprintf("%s: minimum runtime of %s", text, p.MinRuntime)
	}
	for _, pod := range p.Pods {
		if pod.EvictionBlocked != "" {
			return text + ": " + pod.EvictionBlocked
		}
	}
	return fmt.Sprintf("%s: PodDisruptionBudget %s allows %s",
		text, p.Pods[0].DisruptionBudget, plan.Count(p.Pods[0].DisruptionsAllowed, "disruption"))
}

// terminatingText names the gangs whose pods have to terminate before others can start in their place.
func (x *Explainer) terminatingText(placed []snapshot.PlannedChange) string {
	var gangs []string
	nodes := map[*snapshot.Node]bool{}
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
			name := g.Ref().String()
			if g.Kind != "Pod" {
				name = "pods of " + name
			}
			if !slices.Contains(gangs, name) {
				gangs = append(gangs, name)
				x.name(g)
			}
		}
	}
	switch {
	case len(gangs) > 2:
		return fmt.Sprintf("waiting for %s and %d other workloads to terminate", gangs[0], len(gangs)-1)
	case len(gangs) > 0:
		return fmt.Sprintf("waiting for %s to terminate", strings.Join(gangs, " and "))
	}
	return "waiting for terminating pods on " + plan.Count(len(nodes), "node")
}
