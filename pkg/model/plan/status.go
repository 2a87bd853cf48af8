package plan

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Reason says why a gang is in its current state. The list of reasons is closed, and docs/use/troubleshooting.md explains each of them.
type Reason string

// Every reason except Running says why a gang does not run.
const (
	Running Reason = "Running"
	// Suspended means that the workload was suspended by its user, because it was idle, or for its deletion.
	Suspended Reason = "Suspended"
	// Paused means that the workload, its queue or an ancestor has the annotation capmgr.io/paused.
	Paused Reason = "Paused"
	// Finished means that the gang's owner has succeeded or has failed for good.
	Finished Reason = "Finished"
	// Preempted means that the gang is being evicted.
	Preempted Reason = "Preempted"
	// GangIncomplete means that some pods of the gang do not exist yet.
	GangIncomplete Reason = "GangIncomplete"
	// UnmanagedPods means that kube-scheduler schedules some pods of the gang.
	UnmanagedPods Reason = "UnmanagedPods"
	// QueueNotFound means that the gang names no queue, or a queue that does not exist.
	QueueNotFound Reason = "QueueNotFound"
	// NotLeafQueue means that the gang's queue has children.
	NotLeafQueue Reason = "NotLeafQueue"
	// NotPermitted means that the gang's namespace may not use the queue.
	NotPermitted Reason = "NotPermitted"
	// Misconfigured means that the spec of the queue or of the owner is invalid.
	Misconfigured Reason = "Misconfigured"
	// ExceedsLimit means that the gang alone exceeds a limit of its queue or of an ancestor.
	ExceedsLimit Reason = "ExceedsLimit"
	// WaitingForQuota means that other work uses up the limit of the gang's queue.
	WaitingForQuota Reason = "WaitingForQuota"
	// NonPreemptibleOverQuota means that the gang would exceed the quota, to which non-preemptible work is confined.
	NonPreemptibleOverQuota Reason = "NonPreemptibleOverQuota"
	// NoNodeFits means that no node fits, and that nothing may be bought.
	NoNodeFits Reason = "NoNodeFits"
	// NoMatchingNodeGroup means that no node group has nodes that fit.
	NoMatchingNodeGroup Reason = "NoMatchingNodeGroup"
	// TopologyPlacementFailed means that no domain of a required topology level has room.
	TopologyPlacementFailed Reason = "TopologyPlacementFailed"
	// PurchasesDisabled means that the gang's queue is not configured to buy nodes.
	PurchasesDisabled Reason = "PurchasesDisabled"
	// ScalingLimitReached means that a limit on nodes or GPUs of the queue, the node group or the cluster is reached.
	ScalingLimitReached Reason = "ScalingLimitReached"
	// BudgetExceeded means that an hourly or monthly cost limit of the queue or the cluster is reached.
	BudgetExceeded Reason = "BudgetExceeded"
	// WaitingForNodes means that nodes for the gang are on their way.
	WaitingForNodes Reason = "WaitingForNodes"
	// CapacityUnavailable means that the cloud refuses to launch nodes.
	CapacityUnavailable Reason = "CapacityUnavailable"
	// WaitingForPreemption means that other pods are being evicted for the gang.
	WaitingForPreemption Reason = "WaitingForPreemption"
	// WaitingForVolumes means that the gang's volume claims are being bound. Its capacity is held in the meantime.
	WaitingForVolumes Reason = "WaitingForVolumes"
	// BindRejected means that the API server refused to bind a pod.
	BindRejected Reason = "BindRejected"
	// BackingOff means that the gang failed recently, and will be retried later.
	BackingOff Reason = "BackingOff"
	// FieldConflict means that another client writes the same fields as capmgr.
	FieldConflict Reason = "FieldConflict"
)

// Reasons returns all reasons.
func Reasons() []Reason {
	return []Reason{
		Running, Suspended, Paused, Finished, Preempted, GangIncomplete, UnmanagedPods,
		QueueNotFound, NotLeafQueue, NotPermitted, Misconfigured,
		ExceedsLimit, WaitingForQuota, NonPreemptibleOverQuota, NoNodeFits, NoMatchingNodeGroup,
		TopologyPlacementFailed, PurchasesDisabled,
		ScalingLimitReached, BudgetExceeded, WaitingForNodes,
		CapacityUnavailable, WaitingForPreemption, WaitingForVolumes,
		BindRejected, BackingOff, FieldConflict,
	}
}

// Status says whether a gang runs, and if not, why.
type Status struct {
	Gang   snapshot.ObjectRef `json:"gang"`
	Queue  string             `json:"queue"`
	Reason Reason             `json:"reason"`
	// Health says whether the containers work. It is empty for a gang without pods on nodes.
	Health snapshot.Health `json:"health,omitempty"`

	// Message gives the numbers and names behind the reason.
	Message message.Text `json:"message"`
	// NextAction says what capmgr does about it.
	NextAction message.Text `json:"nextAction,omitzero"`
	// Advice says what the user can do.
	Advice message.Text `json:"advice,omitzero"`
	// Background has what else is known, such as who uses a limit or why the nodes are Spot nodes. It is shown only on request.
	Background message.Text `json:"background,omitzero"`

	// ETA is when the gang is expected to start, or zero if that is not known.
	ETA time.Time `json:"eta,omitzero"`
	// ETAIsRetry is true if ETA is only the time of the next attempt, which may fail as well.
	ETAIsRetry bool `json:"etaIsRetry,omitempty"`

	// PreemptedFor names the gang for which this one was stopped, until this one runs again.
	PreemptedFor message.Text `json:"preemptedFor,omitzero"`

	Obstacle Obstacle `json:"-"`

	// Details has the nodes and node groups that were considered when the status last changed. It may be nil.
	Details *Details `json:"-"`

	// OtherObjects get the status as well, unless they are zero.
	OtherObjects [2]snapshot.ObjectRef `json:"-"`
	// Controller is the Deployment or StatefulSet of a gang that is a single pod.
	Controller snapshot.ObjectRef `json:"-"`

	// Warning is a part of a running gang's message that the owner also gets as an event.
	Warning message.Text `json:"-"`
	// WarningReason is the reason of that event.
	WarningReason string `json:"-"`

	// Provisional is true if the status is likely to change within seconds, so that it is not worth writing.
	Provisional bool `json:"-"`
	// LastWritten is the status that the owner has now, in the form of Text.
	LastWritten string `json:"-"`
}

// Obstacle describes what keeps a gang waiting, in a form that programs can read instead of parsing the messages.
type Obstacle struct {
	// NeedsAction is true if the wait does not end until somebody changes the workload, a setting or the cluster.
	NeedsAction bool
	// Wait says whether the gang has a place in its queue. See Plan.Places.
	Wait Wait
	// AwaitsOldPods is true if pods are missing while those that they replace are still being drained or terminate in time.
	AwaitsOldPods bool
	// WaitsForItself is true for the new version of a service if the old one uses up the limit of their queue.
	WaitsForItself bool
	// Limit is the limit or quota of a queue that the gang would exceed. It is zero if there is none.
	Limit QueueLimit
	// ScalingLimit is the limit that keeps nodes from being bought. It is zero if there is none.
	ScalingLimit ScalingLimit
	// ExceedsAlone is true if the scaling limits would refuse the gang's nodes even if nothing else counted against them.
	ExceedsAlone bool
	// IsBesideEmptyNodes is true if the scaling limits keep the gang off empty nodes.
	IsBesideEmptyNodes bool
	// AwaitsNodeGroup is true if a node group that the limits allow provides no nodes. The reason may name a limit on other groups.
	AwaitsNodeGroup bool
	// RefusedNodeGroup is the node group that the gang would buy from if the cloud had not refused to launch its nodes.
	RefusedNodeGroup string
	// FailedAutoscaler names the cluster's own autoscaler if the gang has waited for its nodes in vain.
	FailedAutoscaler string
	// NeedsUnusableNode is true if a pod suits only nodes that are cordoned or not ready, and no others can be bought.
	NeedsUnusableNode bool
	// ToGrowth is why a running gang will not get the other pods that it asks for until somebody acts. A limit does not count.
	ToGrowth Reason
	// ToRecovery is why a running gang could not get a lost pod back.
	ToRecovery Reason
	// ToRestart is why a running gang, which gets its lost pods back, could not start again if it were stopped.
	ToRestart Reason
	// ToUpdate is why a running service, which gets its lost pods back, could not get any others.
	ToUpdate Reason
}

// ScalingLimit identifies a scaling limit. Queue is empty for a limit of the cluster, and NodeGroup for a limit on all node groups.
type ScalingLimit struct{ Field, Queue, NodeGroup string }

// QueueLimit is the limit or quota of one resource of a queue.
type QueueLimit struct {
	Queue    string
	Resource snapshot.Dimension
	IsQuota  bool
	Allowed  int64
	// GPUModel is empty unless the limit or quota is for one model.
	GPUModel string
}

// Field returns "quota" or "limit".
func (l QueueLimit) Field() string {
	if l.IsQuota {
		return "quota"
	}
	return "limit"
}

// StatusOf returns a status for a gang, with its objects filled in but no reason yet.
func StatusOf(g *snapshot.Gang) Status {
	s := Status{Gang: g.Ref(), Queue: g.Queue, LastWritten: g.LastStatus}
	if g.Ray.Cluster.UID != "" && g.Ray.Cluster.UID != g.UID {
		s.OtherObjects[0] = g.Ray.Cluster
	} else if g.PodGroup.UID != "" {
		s.OtherObjects[0] = g.PodGroup
	}
	switch {
	case g.Kind == "Pod":
		s.Controller = g.RootOwner
	case g.ReportsForRootOwner && g.RootOwner.UID != g.UID:
		s.OtherObjects[1] = g.RootOwner
	}
	return s
}

// SameAs reports whether two statuses say the same, even if they are about different gangs.
func (s *Status) SameAs(o *Status) bool {
	return s.Reason == o.Reason && s.Health == o.Health && s.Message.Equal(o.Message) && s.NextAction.Equal(o.NextAction) &&
		s.Advice.Equal(o.Advice) && s.Background.Equal(o.Background) && s.ETA.Equal(o.ETA) && s.Provisional == o.Provisional &&
		s.PreemptedFor.Equal(o.PreemptedFor) && s.Obstacle == o.Obstacle && s.ETAIsRetry == o.ETAIsRetry
}

// Unchanged reports whether two statuses say the same about the same objects. It ignores their details.
func (s *Status) Unchanged(o *Status) bool {
	return s.SameAs(o) && s.Gang == o.Gang && s.Queue == o.Queue &&
		s.OtherObjects == o.OtherObjects && s.Controller == o.Controller && s.LastWritten == o.LastWritten
}

// For returns a status that says the same about another gang.
func (s *Status) For(g *snapshot.Gang) Status {
	out := StatusOf(g)
	out.Reason, out.Message, out.NextAction, out.Advice, out.ETA = s.Reason, s.Message, s.NextAction, s.Advice, s.ETA
	out.Provisional, out.PreemptedFor, out.Obstacle, out.ETAIsRetry = s.Provisional, s.PreemptedFor, s.Obstacle, s.ETAIsRetry
	out.Background = s.Background
	return out
}

// EndOf says that a running gang ends, and how that is known.
func EndOf(g *snapshot.Gang) message.Text {
	if g.EndsByDeadline {
		return message.Format("%s ends, by its deadline", g.Ref().Mention())
	}
	return message.Format("%s ends, by its expected runtime", g.Ref().Mention())
}

// UnknownEndOf says that it is not known when a workload ends. where is appended to the workload's name, and may be empty.
func UnknownEndOf(workload, where message.Text) message.Text {
	return message.Format("the end of %s%s is not known", workload, where.Optional()).
		Or(message.Plain("it is not known when the other work ends"))
}

// Objects returns all objects on which the status is written, starting with the gang's owner.
func (s Status) Objects() []snapshot.ObjectRef {
	out := []snapshot.ObjectRef{s.Gang}
	for _, o := range s.OtherObjects {
		if o.UID != "" {
			out = append(out, o)
		}
	}
	return out
}

// Paragraph returns the message, the next action and the advice as sentences.
func (s Status) Paragraph() message.Text {
	return message.Format("%s.", message.Sentences(s.Message, s.NextAction, s.Advice))
}

// Sentence returns the reason, followed by the paragraph. It does not call a failing gang running.
func (s Status) Sentence() string {
	if s.Health == snapshot.Failing {
		return s.State() + ": " + s.Paragraph().String()
	}
	return string(s.Reason) + ": " + s.Paragraph().String()
}

// WithStartTime returns the status with its expected start as a part of the next action, for output that has no field
// for it. See Clock for now and layout.
func (s Status) WithStartTime(now time.Time, layout string) Status {
	if !s.NextAction.IsZero() && !s.ETA.IsZero() {
		s.NextAction = s.NextActionWithETA("is", "at "+Clock(s.ETA, now, layout))
	}
	return s
}

// NextActionWithETA takes the verb "is" or "was", and a time such as "in 4m". The ETA gets a sentence of its own, because the next action
// may end with a sentence about something else.
func (s Status) NextActionWithETA(verb, when string) message.Text {
	switch {
	case s.ETAIsRetry:
		return s.NextAction.Then("The next attempt %s %s", verb, when)
	case s.Reason == Running:
		return s.NextAction.Then("Its next pod %s expected to start %s", verb, when)
	}
	return s.NextAction.Then("It %s expected to start %s", verb, when)
}

// ExpectedStart returns when the gang is expected to start, or zero if that is not known.
func (s Status) ExpectedStart() time.Time {
	if s.ETAIsRetry {
		return time.Time{}
	}
	return s.ETA
}

// Pending reports whether the status is about work that waits to be scheduled.
func (s Status) Pending() bool {
	return s.Reason != Running && s.Reason != Suspended && s.Reason != Finished
}
