// Package facts defines what a decision finds out about each gang. The scheduler records these facts and turns them
// into steps, and package explain turns them into messages.
package facts

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Result is the result of an attempt to schedule some pods, with the facts behind it.
type Result struct {
	// Reason is Running if all pods have free capacity. It is empty if the attempt has found out nothing.
	Reason plan.Reason
	// Holds is true if the pods use capacity, or if capacity is held for them until it is available.
	Holds bool

	Item   *queue.Item              // Item is what was to be placed. It is nil if nothing was tried.
	Placed []snapshot.PlannedChange // Placed has the pods with their nodes.
	ETA    time.Time                // ETA is when the capacity is expected to be available.

	// Limit is a limit or quota of a queue that is in the way.
	Limit *queue.Exceeded
	// Terminating is true if Limit is in the way only because of terminating pods.
	Terminating bool
	// MaxGPUs is set if Item needs more GPUs than the cluster can ever have. It is that maximum, in thousandths.
	MaxGPUs int64

	Nodes *placement.Diagnosis // Nodes says why the first pod that could not be placed fits no node.
	Fit   int                  // Fit counts the pods of Item that were placed before that pod.

	Purchase    *scaling.Purchase    // Purchase is set if this decision buys nodes.
	Progress    *scaling.Progress    // Progress is set if an earlier decision has bought nodes.
	Unavailable *scaling.Unavailable // Unavailable says why no nodes are bought.
	Autoscaler  *Autoscaler          // Autoscaler is set if pods wait for the cluster's autoscaler, or have just waited in vain.

	Victims   []*preempt.Victim   // Victims are evicted now.
	Relocated bool                // Relocated is true if the victims fit elsewhere.
	Protected *preempt.Protection // Protected names a workload that would be a victim if it were not protected.

	LaterVictims []*preempt.Victim // The pods also need these, which are evicted only when the nodes are usable.
	Choice       *Choice           // This is nil unless both waiting for nodes and evicting were possible.

	OverBudget *OverBudget // This is set if a monthly budget keeps the pods from starting.

	Cause   Cause // Cause says why Gang is not scheduled, however much capacity there is.
	Gang    *gang.Info
	Awaited *gang.Info   // Awaited is the gang for which room is held.
	Queue   *queue.Queue // Queue is the queue that Cause is about, if any.

	EnlargesService bool // EnlargesService is true if a pause applies only because a new version is larger than the old one.

	NextHold time.Time // NextHold is when room may be held again for a gang whose nodes the cloud has refused.

	Claimants []string // Claimants has the queues that all claim to be the default queue of the namespace.

	Err error // Err is an error of the fit check.

	Provisional bool // Provisional is true if the result is likely to change within seconds.
}

// Autoscaler is the wait of some pods for nodes from the cluster's own autoscaler.
type Autoscaler struct {
	scaling.Wait
	// Unplaced has the pods that need new nodes. It is empty after a timeout.
	Unplaced []*snapshot.Pod
}

// AwaitsAutoscaler reports whether capacity is held for pods until the cluster's autoscaler has added the rest.
func (r *Result) AwaitsAutoscaler() bool { return r.Holds && r.Autoscaler != nil }

// OverBudget is a monthly budget that does not allow some pods to start.
type OverBudget struct {
	limits.Budget

	// Cost is what the pods would cost in their declared runtime. It is 0 if they wait because the budget is spent.
	Cost snapshot.Dollars
	// Committed is what other work with a declared runtime will still cost.
	Committed snapshot.Dollars
}

// EndsWithMonth reports whether the budget of a new month would be enough.
func (o *OverBudget) EndsWithMonth() bool { return o.Allowed > 0 && o.Cost <= o.Allowed }

// Choice is what the two ways to make room for a gang cost, in dollars. The cheaper one was taken.
type Choice struct {
	Waiting  float64 // This is the cost of waiting for new nodes.
	Evicting float64 // This includes the lost work.
}

// WaitsForCapacity reports whether a gang without capacity waits for others to end, or for more nodes.
func (r *Result) WaitsForCapacity() bool {
	if r.MaxGPUs > 0 || r.Terminating || r.OverBudget != nil || r.Cause.IsHold() {
		return false
	}
	switch r.Reason {
	case plan.NoNodeFits, plan.TopologyPlacementFailed, plan.PurchasesDisabled:
		// Waiting does not help if the pods would not even fit the empty nodes.
		return r.Nodes != nil && len(r.Nodes.Obstacles) > 0 && r.Nodes.Obstacles[0].Kind <= placement.Unusable
	case plan.NoMatchingNodeGroup: // Nodes that cannot be bought, such as a fixed set of H100s, are worth waiting for if they are busy.
		return r.Autoscaler == nil && r.Nodes != nil && len(r.Nodes.Obstacles) > 0 && r.Nodes.Obstacles[0].Kind <= placement.Full
	case plan.WaitingForQuota, plan.ScalingLimitReached, plan.BudgetExceeded, plan.CapacityUnavailable:
		return true
	}
	return false
}

// Wait says how a gang counts for the places in its queue.
func (r *Result) Wait() plan.Wait {
	switch {
	case r.Holds:
	case r.WaitsForCapacity():
		return plan.InLine
	case r.Cause.IsHold():
		return plan.HeldBack
	}
	return plan.WithoutPlace
}

// AwaitsRetry reports whether ETA is the end of a back-off. Nothing says that the next attempt will succeed.
func (r *Result) AwaitsRetry() bool {
	if r.ETA.IsZero() {
		return false
	}
	if r.Reason == plan.CapacityUnavailable {
		return r.Unavailable.Offer.Begins.IsZero()
	}
	return r.Reason == plan.BackingOff
}

// Obstacle returns what keeps the pods waiting, as far as programs need to know it.
func (r *Result) Obstacle() plan.Obstacle {
	o := plan.Obstacle{NeedsAction: r.needsAction(), AwaitsNodeGroup: r.awaitsNodeGroup()}
	if lacksNodes := r.Reason == plan.NoNodeFits || r.Reason == plan.PurchasesDisabled; lacksNodes && r.WaitsForCapacity() {
		o.NeedsUnusableNode = r.Nodes.Obstacles[0].Kind == placement.Unusable
	}
	if u := r.Unavailable; u != nil && u.Limit != nil {
		o.ScalingLimit, o.IsBesideEmptyNodes = u.Limit.ID(), r.Nodes.WithheldNodes() > 0
	}
	if l := r.Limit; l != nil && !r.Holds && !r.Terminating {
		o.Limit = plan.QueueLimit{Queue: l.Queue.Name, Resource: l.Resource, IsQuota: l.Quota, Allowed: l.Allowed, GPUModel: l.Model}
	}
	if refused := r.Unavailable.Refused(); refused != nil {
		o.RefusedNodeGroup = refused.Group.Name
	}
	return o
}

// awaitsNodeGroup reports whether the pods would get new nodes if a node group provided them.
func (r *Result) awaitsNodeGroup() bool {
	return r.Reason == plan.CapacityUnavailable || (r.isAtScalingLimit() && r.Unavailable != nil && r.Unavailable.Failing != nil)
}

func (r *Result) needsAction() bool {
	switch {
	case r.Reason == plan.Paused: // Somebody has chosen this wait, so there is nothing to repair.
		return false
	case r.Cause != 0:
		return !r.Cause.passes()
	case r.OverBudget != nil:
		return !r.OverBudget.EndsWithMonth()
	case r.Autoscaler != nil:
		return r.Autoscaler.HasFailed()
	case r.Holds:
		return r.Purchase == nil && r.Progress != nil && r.Progress.NotAccepted
	case r.Reason == plan.CapacityUnavailable && r.Unavailable.IsNotSold(), r.isAtScalingLimit() && r.Unavailable.NodesFail():
		return true
	case r.Reason == plan.BackingOff: // Nodes or kubelets have failed, unless the next decision simply tries again.
		return r.Unavailable != nil || !r.ETA.IsZero()
	}
	return !r.Terminating && r.Reason != plan.WaitingForPreemption && !r.WaitsForCapacity()
}

// HasVictims reports whether the result evicts any pods, now or later.
func (r *Result) HasVictims() bool { return len(r.Victims)+len(r.LaterVictims) > 0 }

// AllVictims returns the victims that are evicted now, and those that are evicted when new nodes have come.
func (r *Result) AllVictims() []*preempt.Victim { return slices.Concat(r.Victims, r.LaterVictims) }

// Outcome is what a decision does with one gang.
type Outcome struct {
	*gang.Info
	Result Result // Result is for the minimum of the gang.

	Bind []snapshot.PlannedChange // Bind has the pods that are bound now.

	// Open has the next elastic unit of each group that may still grow in this decision, in the order of Info.Elastic.
	// It starts as Info.FirstUnits, so it must be replaced and not modified.
	Open []*gang.Unit

	Grown       snapshot.Resources // Grown is the request of the elastic units that have capacity.
	Units       int                // Units is the number of those units.
	ElasticPods int                // ElasticPods counts their pods that are bound now.
	PlannedPods int                // PlannedPods counts their pods that have to be created.
	Replicas    map[string]int     // Replicas counts their replicas by worker group.

	Next     *Result            // Next is the result of the first unit that has to wait.
	Waits    map[string]*Result // Waits has the same for each group.
	Unwanted []string           // Unwanted names the groups that need none of their remaining units.

	UnitsAwaitingNodes []*Result // These are the results of all units that have capacity once new nodes are usable.

	// Moving is the request of the moved pods whose places are kept, although the gang cannot have a turn yet.
	Moving snapshot.Resources

	Capped []Cap

	Purchase    *scaling.Purchase // Purchase is nil if none was considered.
	Reservation *plan.Reservation // Reservation is nil if no capacity is reserved for the gang.
	StartsAfter *gang.Info        // The reserved capacity is enough when this gang has ended. It may be nil.
	Eviction    *Eviction         // Eviction is the last eviction of its pods in this decision, or nil.

	// AwaitsRoom is true if nodes were emptied for the gang, and count against a scaling limit until they are terminated.
	AwaitsRoom bool
	// AwaitsRestart is true if the gang runs below its minimum, and starts again as a whole when the nodes that it waits for are usable.
	AwaitsRestart bool
	// GaveWay is true if another gang has taken capacity that was held for this one.
	GaveWay bool

	BlockedNode *snapshot.Node // BlockedNode is a node whose BlockedDrain has pods of the gang, or nil.
}

// Cap is a worker group that gets fewer replicas than Ray's autoscaler wants.
type Cap struct {
	WorkerGroup     string
	Wanted, Granted int
	Why             message.Text
	Result          *Result // Result says why the next replica would wait.
}

// Eviction has the pods of one gang that a decision evicts.
type Eviction struct {
	*preempt.Victim
	Beneficiary *gang.Info   // Beneficiary is nil unless the pods make room for another gang.
	Relocates   bool         // Relocates is true if the pods fit elsewhere.
	Interrupted bool         // Interrupted is true if their instance will be interrupted.
	Reason      message.Text // Reason completes the sentence "It is being evicted".
	Ground      snapshot.Ground

	// Successors has the pods that stand in for a gang that restarts. Their nodes are the destinations of the eviction.
	Successors []*snapshot.Pod
	// Destinations is set instead for the pods of a node that is replaced.
	Destinations []snapshot.Place
}

// Charged returns what the decision has charged to the gang's queue so far.
func (o *Outcome) Charged() snapshot.Resources {
	if o.Result.Holds {
		return o.Grown.Add(o.Moving).Add(o.MissingRequest)
	}
	return o.Grown.Add(o.Moving)
}
