package explain

import (
	"errors"
	"testing"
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
)

// awaitVolumes records that the pod of the gang is not bound yet, because its claim has no volume.
func awaitVolumes(problem string) func(*fixture) {
	return func(f *fixture) {
		f.Running[0].Started = time.Time{}
		f.AwaitedVolumes, f.VolumeProblem = "claim data-1 has no volume", problem
	}
}

// findNoNode records that a new pod of the gang fits no node.
func (f *fixture) findNoNode(obstacle placement.Obstacle) {
	item := f.item(1)
	f.Result = facts.Result{
		Reason: plan.NoNodeFits, Item: item,
		Nodes: &placement.Diagnosis{Pod: item.Pods[0], Obstacles: []placement.Obstacle{obstacle}},
	}
}

func TestStatusOfGangThatWaitsForCapacity(t *testing.T) {
	full := placement.Obstacle{Kind: placement.Full, Nodes: 1, Nearest: "gpu-1"}
	const noNode = "NoNodeFits: it needs 1 GPU, but no node has any free. "
	const untilWorkEnds = "It starts when enough other workloads end. An administrator can add nodes, or configure a node group."
	for _, test := range []struct {
		change func(*fixture)
		want   string
	}{
		{func(*fixture) {}, noNode + untilWorkEnds},
		{func(f *fixture) { f.setPlace(2) }, noNode + "It is second in queue team-a. " + untilWorkEnds},
		{
			func(f *fixture) { f.setPlace(maxPlaces + 1) },
			noNode + "At least 10 other workloads of queue team-a come first. " + untilWorkEnds,
		},
		{
			func(f *fixture) {
				f.Reservation = &plan.Reservation{Start: noon.Add(time.Hour), Nodes: []string{"gpu-1", "gpu-2"}}
				f.StartsAfter = f.other
			},
			noNode + "Capacity on nodes gpu-1 and gpu-2 is reserved for it. It starts when job/vision/serve ends, by its expected runtime. " +
				"An administrator can add nodes, or configure a node group.",
		},
		{
			func(f *fixture) {
				f.findNoNode(placement.Obstacle{
					Kind: placement.Full, Nodes: 1, Resource: snapshot.NumDimensions,
					Rule: placement.Rule{Kind: placement.NoPartFree, GPUs: 1, Part: 500},
				})
			},
			"NoNodeFits: 1 node is ruled out (no GPU has 0.5 of it free). " + untilWorkEnds,
		},
	} {
		f := newFixture()
		f.findNoNode(full)
		test.change(f)
		checkWording(t, f.status(), test.want)
	}
}

func TestStatusOfGangThatCannotStartYet(t *testing.T) {
	failStart := func(reason plan.Reason, action snapshot.StartAction) func(*fixture) {
		return func(f *fixture) {
			f.StartFailure = snapshot.StartFailure{Action: action, Message: "denied"}
			f.Result = facts.Result{Reason: reason, Cause: facts.StartFailed, Gang: f.Info}
		}
	}
	block := func(reason plan.Reason, cause facts.Cause) func(*fixture) {
		return func(f *fixture) {
			f.Ray.UnmanagedPods = 3
			f.Result = facts.Result{Reason: reason, Cause: cause, Gang: f.Info, Queue: f.queue}
		}
	}
	for _, test := range []struct {
		change func(*fixture)
		want   string
	}{
		{
			func(f *fixture) { f.Missing = f.item(1).Pods },
			"GangIncomplete: capacity is reserved for it, but its pods have not been created yet.",
		},
		{
			func(f *fixture) {
				f.Kind, f.Groups = "RayCluster", []snapshot.Subgroup{{Name: "headgroup", Min: 1}, {Name: "w", Min: 1}}
				f.NotCreated, f.SchedulingGates = map[string]int{"w": 1}, []string{"example.com/quota"}
				block(plan.GangIncomplete, facts.MissingPods)(f)
			},
			"GangIncomplete: some of its pods have not been created: the worker. Its pods have scheduling gates: example.com/quota. " +
				"They are scheduled when the controller that set the gates removes them.",
		},
		{awaitVolumes(""), "WaitingForVolumes: claim data-1 has no volume. It starts when all of its claims have volumes."},
		{
			awaitVolumes("ProvisioningFailed: no permission"),
			"WaitingForVolumes: claim data-1 has no volume: ProvisioningFailed: no permission. " +
				"It starts when all of its claims have volumes. Check the StorageClass and the events of the claim.",
		},
		{
			failStart(plan.BindRejected, snapshot.BindPod),
			"BindRejected: the API server refused to bind one of its pods: denied. " +
				"capmgr tries again after a pause. Check the admission policies for pods/binding.",
		},
		{
			failStart(plan.BackingOff, snapshot.ResumeOwner),
			"BackingOff: the API server refused to resume its owner: denied. " +
				"capmgr tries again after a pause. Check the admission policies for Job.",
		},
		{
			failStart(plan.BackingOff, snapshot.BindVolume),
			"BackingOff: denied. capmgr tries again after a pause. Check the StorageClass and the events of the claim.",
		},
		{
			failStart(plan.BackingOff, snapshot.ShareGPU),
			"BackingOff: it got no GPU to share: denied. capmgr tries again after a pause. Check NVIDIA's device plugin on the node.",
		},
		{
			block(plan.Suspended, facts.SuspendedWhenIdle),
			"Suspended: Ray's autoscaler suspended it, because it was idle. To resume it, set spec.idleSuspend to false.",
		},
		{
			block(plan.NotPermitted, facts.OtherNamespace),
			"NotPermitted: namespace ml may not use queue team-a. " +
				"Use another queue, or ask the queue's administrator to add the namespace to capmgr.io/allowed-namespaces.",
		},
		{
			block(plan.UnmanagedPods, facts.OtherScheduler),
			"UnmanagedPods: 3 of its pods are left to kube-scheduler, because capmgr's webhook was not available " +
				"when they were created. Delete these pods, so that KubeRay creates them again.",
		},
	} {
		f := newFixture()
		test.change(f)
		checkWording(t, f.status(), test.want)
	}
}

func TestResultText(t *testing.T) {
	f := newFixture()
	g5 := &scaling.Offer{Group: &snapshot.NodeGroup{
		Name: "g5", Zone: "a", Template: &snapshot.Node{Allocatable: snapshot.Resources{MilliGPU: 1000}},
	}}
	victims := []*preempt.Victim{{Gang: f.other, Pods: make([]*snapshot.Pod, 1)}}
	withoutDomain := func(refusal scaling.DomainRefusal) facts.Result {
		refusal.Offer, refusal.Constraint = g5, &snapshot.TopologyConstraint{Levels: []string{"rack"}, Required: 1}
		return facts.Result{Reason: plan.TopologyPlacementFailed, Unavailable: &scaling.Unavailable{Domain: &refusal}}
	}
	hourly := &limits.Exceeded{Kind: limits.MaxNewNodesPerHour, Group: g5.Group, Count: 2, Used: 3, Allowed: 4}
	f.x.limitUsers[usedLimit{hourly.ID(), hourly.Used}] = []limits.User{{Gang: "job/vision/serve", Used: 2}, {Used: 1}}
	f.x.users = map[*queue.Queue]*largestUsers{f.queue: {snapshot.GPU: {{f.Info, 2000}}}}
	block := &scaling.Offer{Group: g5.Group, Unavailable: scaling.ReservationBegins, Begins: noon}
	for _, test := range []struct {
		result facts.Result
		want   string
	}{
		{facts.Result{Purchase: &scaling.Purchase{}}, "it does not fit the free capacity"},
		{facts.Result{Victims: victims}, "capmgr is evicting 1 pod of job/vision/serve to make room for it"},
		{
			facts.Result{Victims: victims, Relocated: true},
			"capmgr is moving 1 pod of job/vision/serve to other nodes to make room for it",
		},
		{facts.Result{Err: errors.New("no volume"), Item: f.item(1)}, "the fit check failed: no volume"},
		{
			facts.Result{Progress: &scaling.Progress{Requested: 2, NotAccepted: true}},
			"0 of 2 nodes are usable. No autoscaler has accepted the request",
		},
		{
			facts.Result{Item: f.item(1), Limit: &queue.Exceeded{Queue: f.queue, Requested: 1000, Used: 3000, Allowed: 3000}},
			"it needs 1 GPU, but queue team-a is limited to 3 GPUs and already uses 3 [The use includes 2 GPUs for this workload]",
		},
		{
			facts.Result{Terminating: true, Limit: &queue.Exceeded{Queue: f.queue, Requested: 1000, Used: 3000, Allowed: 3000}},
			"it needs 1 GPU, but queue team-a is limited to 3 GPUs and already uses 3. That includes pods that are terminating",
		},
		{
			facts.Result{Unavailable: &scaling.Unavailable{Limit: hourly}, Item: &queue.Item{Gang: &gang.Info{Gang: &snapshot.Gang{}}}},
			"it needs 2 more nodes with 1 GPU each, but the cluster may buy at most 4 nodes per hour and has already bought 3 " +
				"[The use includes 2 nodes for job/vision/serve and 1 node for spare capacity]",
		},
		{
			facts.Result{Unavailable: &scaling.Unavailable{Zone: g5}},
			"its GPU pods must share a zone. Node group g5 would fit, but is in zone a",
		},
		{
			facts.Result{Unavailable: &scaling.Unavailable{Offer: block}},
			"node group g5 cannot help: its capacity reservation begins on Jan 1 at 12:00 UTC",
		},
		{
			withoutDomain(scaling.DomainRefusal{ChosenAtLaunch: true}),
			"its pods must share one rack, but " +
				"the cloud cannot promise that for new nodes of node group g5, which has no placement group",
		},
		{
			withoutDomain(scaling.DomainRefusal{MissingLabel: "rack"}),
			"its pods must share one rack, but new nodes of node group g5 would not have the label rack",
		},
	} {
		c := f.x.causeOf(&test.result)
		if !c.background.IsZero() {
			c.text = message.Format("%s [%s]", c.text, c.background)
		}
		checkWording(t, c.text, test.want)
	}
}

func TestSetting(t *testing.T) {
	g5 := &snapshot.NodeGroup{Name: "g5"}
	for want, limit := range map[string]limits.Exceeded{
		"maxNodes of node group g5 in the configuration":       {Kind: limits.MaxNodesOfGroup, Group: g5},
		"limits.maxNodes in the configuration":                 {Kind: limits.MaxNodesOfCluster},
		"scaling.maxGPUs of queue team-a in the configuration": {Kind: limits.MaxGPUsOfQueue, Queue: "team-a"},
		"defaults.scaling.maxNodes.g5 in the configuration": {
			Kind: limits.MaxNodesOfQueue, Group: g5, Queue: "team-a", Source: limits.InDefaults,
		},
		"maxHourlyCost in the annotation capmgr.io/scaling of queue team-a": {
			Kind: limits.MaxHourlyCost, Queue: "team-a", Source: limits.InAnnotation,
		},
	} {
		checkWording(t, Setting(&limit), want)
	}
}
