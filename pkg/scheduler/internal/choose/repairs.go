package choose

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A training can do nothing until it has its whole minimum again, but every pod helps a service. If the lost pods of a service do not all
// get capacity, a decision therefore schedules as many as it can, and leaves the others to later decisions.

// isRepairedInParts reports whether an item has lost pods of a Ray service that need not wait for each other. In other kinds of services,
// each replica is a gang of its own.
func isRepairedInParts(item *queue.Item) bool {
	g := item.Gang
	hasStarted := len(g.Running) > 0 && (g.WasComplete || g.Adopted)
	return g.StaysUp && g.Kind == "RayCluster" && hasStarted && item.Unit == nil && len(item.Pods)+len(g.NotCreated) > 1
}

// RepairPart takes capacity for as many lost replicas of a service as have a way within a scope. The result does not hold if none has, or
// if the item is not such a repair.
func (ch *Chooser) RepairPart(item *queue.Item, within rules.Scope) facts.Result {
	if !isRepairedInParts(item) || ch.Rules.ObstacleOf(item, false) != nil {
		return facts.Result{}
	}
	var pods []*snapshot.Pod
	for _, grp := range item.Gang.Groups { // The head comes first.
		replicas := lostReplicas(item, &grp)
		fitting, tooMany := 0, len(replicas)+1
		for tooMany-fitting > 1 {
			if n := (fitting + tooMany) / 2; ch.hasWay(partOf(item, append(slices.Concat(replicas[:n]...), pods...)), within) {
				fitting = n
			} else {
				tooMany = n
			}
		}
		pods = append(slices.Concat(replicas[:fitting]...), pods...)
	}
	if len(pods) == 0 {
		return facts.Result{}
	}
	result := ch.Take(partOf(item, pods), within)
	// The gang is still below its minimum. The decision that follows the bind says what the other pods wait for.
	result.Provisional = result.Provisional || result.Reason == plan.Running
	return result
}

// lostReplicas returns the replicas of a group that an item would complete with pods that exist.
func lostReplicas(item *queue.Item, grp *snapshot.Subgroup) [][]*snapshot.Pod {
	isLost := func(p *snapshot.Pod) bool { return slices.Contains(item.Pods, p) }
	lacksHosts := item.Gang.NotCreated[grp.Name]+len(grp.Expected) > 0
	return slices.DeleteFunc(gang.Replicas(item.Gang.Gang, grp.Name, isLost), func(pods []*snapshot.Pod) bool {
		return lacksHosts && grp.Workers != nil && len(pods) < grp.Workers.Hosts
	})
}

func partOf(item *queue.Item, pods []*snapshot.Pod) *queue.Item {
	return &queue.Item{Gang: item.Gang, Pods: pods, Request: gang.Sum(pods)}
}

// hasWay reports whether an item would get capacity within a scope. It changes nothing.
func (ch *Chooser) hasWay(item *queue.Item, within rules.Scope) bool {
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	return ch.Take(item, within).Holds
}

// BindPart is like RepairPart, but only for pods that can be bound at once.
func (ch *Chooser) BindPart(item *queue.Item) facts.Result {
	if !isRepairedInParts(item) {
		return facts.Result{}
	}
	checkpoint := ch.Journal.Checkpoint()
	result := ch.RepairPart(item, func(w rules.Way) bool { return rules.OnlyFree(w) || w == rules.Way{Promised: true} })
	if result.Reason == plan.Running && result.Item.Binds() {
		return result
	}
	ch.Journal.Rollback(checkpoint)
	return facts.Result{}
}
