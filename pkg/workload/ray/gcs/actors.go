package gcs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
)

const (
	getActorsMethod = "/ray.rpc.ActorInfoGcsService/GetAllActorInfo"
	// maxActors is the largest number of actors that is read from one head.
	maxActors = 20_000
	// pausePerActor spaces out the queries of large clusters, so that no head has to list more than 1,000 actors a second.
	pausePerActor = time.Millisecond
)

// actorsAnswer is the result of a query for the actors. If the query has failed, it has the summary of the last one that succeeded.
type actorsAnswer struct {
	actorSummary
	failed      bool
	reusedUntil time.Time
}

// actorSummary is what is kept of a list of actors. All IDs are in hexadecimal.
type actorSummary struct {
	// fragileJobs has, for each node, the Ray jobs that would lose an actor for good with that node.
	fragileJobs map[string]sets.Set[string]
	// mainNodes has the nodes on which one of these actors is more than a helper.
	mainNodes sets.Set[string]
	// servingNodes and servingGroups have the nodes and the placement groups of Serve's replicas.
	servingNodes, servingGroups sets.Set[string]
	// pending describes the actors that wait for a node.
	pending demand.Work
}

// actors returns what is known about the actors that run on the workers or wait for them. If the query fails, the rest of the status
// remains usable.
func (c *Client) actors(ctx context.Context, state *demand.State) *actorsAnswer {
	isBusyWorker := func(n demand.Node) bool { return n.Group != ray.HeadGroup && n.Status != demand.Idle }
	if !state.Waiting() && !slices.ContainsFunc(state.Nodes, isBusyWorker) {
		c.lastActors.Store(nil)
		return &actorsAnswer{}
	}
	last := cmp.Or(c.lastActors.Load(), &actorsAnswer{})
	if time.Now().Before(last.reusedUntil) {
		return last
	}
	answer := &actorsAnswer{actorSummary: last.actorSummary, failed: true, reusedUntil: time.Now().Add(FreshWithin)}
	if list, ok := c.listActors(ctx); ok {
		answer = &actorsAnswer{actorSummary: summarize(list), reusedUntil: time.Now().Add(time.Duration(len(list)) * pausePerActor)}
	}
	c.lastActors.Store(answer)
	return answer
}

// listActors returns the actors that would die with their nodes. That includes actors whose constructor is still running, which can take
// minutes for a large model. These are listed first, so that an actor that becomes alive between the two calls is not missed.
func (c *Client) listActors(ctx context.Context) (actors []*autoscalerpb.ActorTableData, ok bool) {
	for _, state := range []autoscalerpb.ActorTableData_ActorState{
		autoscalerpb.ActorTableData_PENDING_CREATION, autoscalerpb.ActorTableData_ALIVE,
	} {
		request := &autoscalerpb.GetAllActorInfoRequest{
			Limit: maxActors + 1, Filters: &autoscalerpb.GetAllActorInfoRequest_Filters{State: state},
		}
		reply := &autoscalerpb.GetAllActorInfoReply{}
		if err := c.conn.Invoke(ctx, getActorsMethod, request, reply); err != nil || reply.GetStatus().GetCode() != 0 {
			return nil, false
		}
		actors = append(actors, reply.GetActorTableData()...)
	}
	return actors, len(actors) <= maxActors && !slices.ContainsFunc(actors, isMalformed)
}

// isMalformed reports whether an actor lives on no node, or has an ID that is longer than any of Ray's.
func isMalformed(a *autoscalerpb.ActorTableData) bool {
	node := a.GetAddress().GetNodeId()
	return a.GetState() == autoscalerpb.ActorTableData_ALIVE && len(node) != nodeIDLength ||
		max(len(node), len(a.GetJobId()), len(a.GetPlacementGroupId())) > nodeIDLength
}

func summarize(actors []*autoscalerpb.ActorTableData) actorSummary {
	s := actorSummary{
		fragileJobs: map[string]sets.Set[string]{}, mainNodes: sets.New[string](),
		servingNodes: sets.New[string](), servingGroups: sets.New[string](),
	}
	for _, a := range actors {
		if !isServeReplica(a) || a.GetState() != autoscalerpb.ActorTableData_ALIVE {
			continue
		}
		s.servingNodes.Insert(hex.EncodeToString(a.GetAddress().GetNodeId()))
		if group := a.GetPlacementGroupId(); len(group) > 0 {
			s.servingGroups.Insert(hex.EncodeToString(group))
		}
	}
	replaceable := replaceableAmong(actors)
	for _, a := range actors {
		// The other actors in the placement group of a replica, such as the shards of a model, come back with the replica.
		if replaceable.Has(a) || s.servingGroups.Has(hex.EncodeToString(a.GetPlacementGroupId())) {
			continue
		}
		node := hex.EncodeToString(a.GetAddress().GetNodeId())
		if s.fragileJobs[node] == nil {
			s.fragileJobs[node] = sets.New[string]()
		}
		s.fragileJobs[node].Insert(hex.EncodeToString(a.GetJobId()))
		if !mayBeHelper(a) {
			s.mainNodes.Insert(node)
		}
	}
	s.pending = pendingWork(actors, replaceable)
	return s
}

// pendingWork describes the actors that are not alive yet. Their address does not show whether they have resources, because Ray also sets
// it to the node in whose queue they wait. An actor in a placement group may be the shard of a replica, so its group speaks for it.
func pendingWork(actors []*autoscalerpb.ActorTableData, replaceable sets.Set[*autoscalerpb.ActorTableData]) (w demand.Work) {
	hasMainActor := false
	for _, a := range actors {
		if a.GetState() != autoscalerpb.ActorTableData_PENDING_CREATION {
			continue
		}
		w.Serves = w.Serves || isServeReplica(a)
		if !replaceable.Has(a) && len(a.GetPlacementGroupId()) == 0 {
			w.Fragile, hasMainActor = true, hasMainActor || !mayBeHelper(a)
		}
	}
	w.OnlyHelpers = w.Fragile && !hasMainActor
	return w
}

// mayBeHelper reports whether an actor has neither a GPU nor a placement group.
func mayBeHelper(a *autoscalerpb.ActorTableData) bool {
	return a.GetRequiredResources()["GPU"] == 0 && len(a.GetPlacementGroupId()) == 0
}

// replaceableAmong returns the actors that are replaced by themselves or together with their owner, as the shards of an engine are.
func replaceableAmong(actors []*autoscalerpb.ActorTableData) sets.Set[*autoscalerpb.ActorTableData] {
	var found []*autoscalerpb.ActorTableData
	byOwner := map[string][]*autoscalerpb.ActorTableData{}
	for _, a := range actors {
		if owner := string(a.GetOwnerAddress().GetWorkerId()); isReplaceable(a) {
			found = append(found, a)
		} else if owner != "" && !a.GetIsDetached() {
			byOwner[owner] = append(byOwner[owner], a)
		}
	}
	replaceable := sets.New[*autoscalerpb.ActorTableData]()
	for ; len(found) > 0; found = found[1:] {
		owner, id := found[0], string(found[0].GetAddress().GetWorkerId())
		replaceable.Insert(owner)
		for _, a := range byOwner[id] {
			if leaveTogether(a, owner) {
				found = append(found, a)
			}
		}
		delete(byOwner, id) // The owners in a malformed answer could form a cycle.
	}
	return replaceable
}

// leaveTogether reports whether two actors share a worker or a placement group.
func leaveTogether(a, b *autoscalerpb.ActorTableData) bool {
	isSame := func(x, y []byte) bool { return len(x) > 0 && bytes.Equal(x, y) }
	return isSame(a.GetAddress().GetNodeId(), b.GetAddress().GetNodeId()) || isSame(a.GetPlacementGroupId(), b.GetPlacementGroupId())
}

func isServeReplica(a *autoscalerpb.ActorTableData) bool {
	return strings.HasPrefix(a.GetClassName(), "ServeReplica:")
}

// isReplaceable reports whether a program goes on after it has lost an actor to a drain. Ray itself restarts the actors of Data's pools.
// Serve replaces its replicas, and the proxies and other actors that it names.
func isReplaceable(a *autoscalerpb.ActorTableData) bool {
	hasRestartsLeft := a.GetMaxRestarts() == -1 || a.GetNumRestarts()-a.GetNumRestartsDueToNodePreemption() < a.GetMaxRestarts()
	class := a.GetClassName()
	class = class[strings.LastIndexByte(class, '.')+1:] // The name of a nested class includes its scope.
	return hasRestartsLeft || isServeReplica(a) || strings.HasPrefix(a.GetName(), "SERVE_") || replaceableClasses.Has(class)
}

// replaceableClasses has the actors of Ray's libraries that have no restarts, but whose loss ends no program.
var replaceableClasses = sets.New(
	// Tune starts a trial again if its node was drained. A trial that is a class, and not a function, looks like any other actor.
	"ImplicitFunc",
	// These actors only keep statistics, prefetch or clean up.
	"_StatsActor", "_StatsSummaryActor", "_UsageCollectionActor", "_MemActor", "_BlockPretcher", "TrainStateActor", "PlacementGroupCleaner",
)
