package plan

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Reason is why a gang is in its state, out of the closed list that docs/reasons.md explains.
type Reason string

// Reasons. Every one but Running says why a gang does not run.
const (
	Running                 Reason = "Running"
	Suspended               Reason = "Suspended"               // by its user, when idle, or for its deletion
	Finished                Reason = "Finished"                // its owner has succeeded or failed for good
	Preempted               Reason = "Preempted"               // it is being evicted
	GangIncomplete          Reason = "GangIncomplete"          // not all of its pods exist yet
	UnmanagedPods           Reason = "UnmanagedPods"           // kube-scheduler schedules some of its pods
	QueueNotFound           Reason = "QueueNotFound"           // it names no queue, or one that does not exist
	NotLeafQueue            Reason = "NotLeafQueue"            // its queue has children
	NotPermitted            Reason = "NotPermitted"            // its namespace may not use the queue
	Misconfigured           Reason = "Misconfigured"           // the queue's or the owner's spec is invalid
	ExceedsLimit            Reason = "ExceedsLimit"            // it alone exceeds a limit of its queue or an ancestor
	WaitingForQuota         Reason = "WaitingForQuota"         // other work uses the limit of its queue
	NonPreemptibleOverQuota Reason = "NonPreemptibleOverQuota" // non-preemptible work is confined to the quota
	NoNodeFits              Reason = "NoNodeFits"              // no node fits, and nothing may be bought
	NoMatchingNodeGroup     Reason = "NoMatchingNodeGroup"     // no node group has nodes that fit
	TopologyPlacementFailed Reason = "TopologyPlacementFailed" // no domain of a required topology level has room
	PurchasesDisabled       Reason = "PurchasesDisabled"       // its queue is not configured to buy nodes
	ScalingLimitReached     Reason = "ScalingLimitReached"     // a limit on nodes or GPUs of queue, group or cluster
	BudgetExceeded          Reason = "BudgetExceeded"          // a limit on dollars per hour of queue or cluster
	WaitingForNodes         Reason = "WaitingForNodes"         // nodes are coming
	CapacityUnavailable     Reason = "CapacityUnavailable"     // the cloud refuses to launch nodes
	WaitingForPreemption    Reason = "WaitingForPreemption"    // others are being evicted for it
	WaitingForVolumes       Reason = "WaitingForVolumes"       // its claims are being bound; its capacity is held
	BindRejected            Reason = "BindRejected"            // the API server refused to bind a pod
	BackingOff              Reason = "BackingOff"              // it failed recently, and is retried later
	FieldConflict           Reason = "FieldConflict"           // another client writes the same fields
)

// Reasons returns the closed list.
func Reasons() []Reason {
	return []Reason{
		Running, Suspended, Finished, Preempted, GangIncomplete, UnmanagedPods,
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
	Gang    snapshot.ObjectRef `json:"gang"`
	Queue   string             `json:"queue"`
	Reason  Reason             `json:"reason"`
	Message string             `json:"message"` // the reason in numbers and names

	NextAction string `json:"nextAction,omitempty"` // what capmgr does about it
	Advice     string `json:"advice,omitempty"`     // what the user can do

	ETA time.Time `json:"eta,omitzero"` // when the gang is expected to start; zero: unknown

	Reserved time.Time `json:"-"` // the start of its reservation, for formerStatus; zero: none

	// the gang for which it was stopped, while it does not run again; "" for none
	PreemptedFor string `json:"preemptedFor,omitempty"`

	// References has what the texts name besides the gang, its queue and the queue's ancestors; nil: nothing.
	References *References `json:"-"`

	// Details has the nodes and node groups that were considered, as they were when the status last changed; nil: none.
	Details *Details `json:"-"`

	OtherObjects [2]snapshot.ObjectRef `json:"-"` // on which the status is written as well; zero: none
	Controller   snapshot.ObjectRef    `json:"-"` // the Deployment or StatefulSet of the gang's single pod; zero: none

	Warning string `json:"-"` // part of the message of a running gang for which its owner gets an event; "" for none

	Provisional bool   `json:"-"` // likely to change within seconds, so that it is not written on the owner
	LastWritten string `json:"-"` // the status as it was last written on the owner
}

// References are objects that a status refers to.
type References struct {
	Workloads []string // as snapshot.ObjectRef prints them
	Queues    []string
}

// StatusOf returns a status without a reason for a gang.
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

// SameAs reports whether two statuses say the same, of whatever gangs.
func (s *Status) SameAs(o *Status) bool {
	return s.Reason == o.Reason && s.Message == o.Message &&
		s.NextAction == o.NextAction && s.Advice == o.Advice && s.ETA.Equal(o.ETA) &&
		s.Provisional == o.Provisional && s.PreemptedFor == o.PreemptedFor
}

// For returns the status of another gang that says the same.
func (s *Status) For(g *snapshot.Gang) Status {
	out := StatusOf(g)
	out.Reason, out.Message, out.NextAction, out.Advice, out.ETA = s.Reason, s.Message, s.NextAction, s.Advice, s.ETA
	out.Provisional, out.PreemptedFor, out.References = s.Provisional, s.PreemptedFor, s.References
	return out
}

// EndOf says that a running gang ends, and how that is known.
func EndOf(g *snapshot.Gang) string {
	if g.EndsByDeadline {
		return g.Ref().String() + " ends, by its deadline"
	}
	return g.Ref().String() + " ends, by its expected runtime"
}

// Objects returns all objects on which the status is written, the gang's owner first.
func (s Status) Objects() []snapshot.ObjectRef {
	out := []snapshot.ObjectRef{s.Gang}
	for _, o := range s.OtherObjects {
		if o.UID != "" {
			out = append(out, o)
		}
	}
	return out
}

// Sentence is the status in one paragraph.
func (s Status) Sentence() string {
	parts := []string{string(s.Reason) + ": " + s.Message + "."}
	if s.NextAction != "" {
		parts = append(parts, s.NextAction+".")
	}
	if s.Advice != "" {
		parts = append(parts, s.Advice+".")
	}
	return strings.Join(parts, " ")
}

// Pending reports whether the status is about work that waits to be scheduled.
func (s Status) Pending() bool {
	return s.Reason != Running && s.Reason != Suspended && s.Reason != Finished
}

// stored is the part of a status that is written on the owner. It has nothing that changes with time alone, so that
// it is written only when something happened.
type stored struct {
	Queue      string `json:"queue"`
	Reason     Reason `json:"reason"`
	Message    string `json:"message"`
	NextAction string `json:"nextAction,omitempty"`
	Advice     string `json:"advice,omitempty"`
	ETA        string `json:"eta,omitempty"` // RFC 3339, to the second

	PreemptedFor string `json:"preemptedFor,omitempty"` // read back by a new leader
}

// Text is the status as it is written on the owner.
func (s Status) Text() string {
	out := stored{
		Queue:        s.Queue,
		Reason:       s.Reason,
		Message:      s.Message,
		NextAction:   s.NextAction,
		Advice:       s.Advice,
		PreemptedFor: s.PreemptedFor,
	}
	if !s.ETA.IsZero() {
		out.ETA = s.ETA.UTC().Format(time.RFC3339)
	}
	text, err := json.Marshal(out)
	if err != nil { // strings only: cannot happen
		return fmt.Sprintf(`{"reason":%q}`, s.Reason)
	}
	return string(text)
}

// ParseStatus reads what Text wrote. It does not know the gang.
func ParseStatus(text string) (Status, error) {
	var in stored
	if err := json.Unmarshal([]byte(text), &in); err != nil {
		return Status{}, fmt.Errorf("parse status: %w", err)
	}
	s := Status{
		Queue:        in.Queue,
		Reason:       in.Reason,
		Message:      in.Message,
		NextAction:   in.NextAction,
		Advice:       in.Advice,
		PreemptedFor: in.PreemptedFor,
	}
	if in.ETA != "" {
		var err error
		if s.ETA, err = time.Parse(time.RFC3339, in.ETA); err != nil {
			return Status{}, fmt.Errorf("parse status: eta: %w", err)
		}
	}
	return s, nil
}

// PreviousReason returns the reason that was last written, "" if there is none.
func (s Status) PreviousReason() Reason {
	if s.LastWritten == "" {
		return ""
	}
	last, err := ParseStatus(s.LastWritten)
	if err != nil { // another client changed it: any reason is news
		return ""
	}
	return last.Reason
}
