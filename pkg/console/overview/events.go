package overview

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Event is something that capmgr did, rendered for a viewer.
type Event struct {
	Time time.Time     `json:"time"`
	Text message.Spans `json:"text"`

	// Hourly is the amount by which the event changed the cost per hour.
	Hourly snapshot.Dollars `json:"hourlyMicroDollars,omitempty"`
}

// record is an Event as the history stores it, before any names are hidden.
type record struct {
	time   time.Time
	text   message.Text
	hourly snapshot.Dollars

	// about has the workloads and namespaces that the event concerns.
	about []message.Object
	// key identifies the step, so that a step that is planned again because it has not finished is recorded only once.
	key string
	// subject is set for steps that can be taken again with the same key, such as a resize. It names what the step changes.
	subject string
	// terminated is the number of nodes that were terminated.
	terminated int
	// node is set for a termination.
	node formerNode
}

// recordAbout returns a record that concerns one workload.
func recordAbout(o snapshot.ObjectRef, key string, text message.Text) record {
	return record{key: key, text: text, about: []message.Object{o.Object()}}
}

// changing returns the record with a subject.
func (r record) changing(subject string) record {
	r.subject = subject
	return r
}

// because returns the reason of a step as a suffix for a sentence. Only users of the workload's namespace may read it.
func because(o snapshot.ObjectRef, reason message.Text) message.Text {
	if reason.IsZero() {
		return reason
	}
	return message.Private(o.Namespace, message.Format(": %s", reason))
}

// evictedBecause is like because, for a reason that completes the phrase "evicted <reason>". Readers who may not see the victim only learn
// who gets its capacity.
func evictedBecause(victim, beneficiary snapshot.ObjectRef, reason message.Text) message.Text {
	var forOthers message.Text
	if beneficiary.UID != "" {
		forOthers = message.Format(" for %s", workload(beneficiary))
	}
	if reason.IsZero() {
		return forOthers
	}
	// The inner Or accepts placeholders in the reason. Without it, the victim's users would lose the whole reason if it names a workload
	// that they may not see.
	return message.Private(victim.Namespace, message.Format(" %s", reason.Or(reason))).Or(forOthers)
}

// recordOf describes a step for people. The text is empty for steps that are mere bookkeeping.
func recordOf(s *snapshot.Snapshot, step plan.Step) record {
	switch step := step.(type) {
	case plan.CreateCapacityRequest:
		r := recordAbout(step.Gang, "launch/"+step.Request, message.Format("Requested %s %s", step.Nodes(), purposeOf(s, step)))
		r.hourly = step.HourlyCost
		return r
	case plan.UpdateCapacityRequest:
		if step.State == plan.RequestFailed {
			why := message.Private(step.Namespace, message.Format(" (%s): %s", step.Request, step.Message))
			return recordAbout(snapshot.ObjectRef{Namespace: step.Namespace}, "failed/"+step.Request,
				message.Format("A purchase failed%s", why))
		}
	case plan.Bind:
		return bindRecord(s, step)
	case plan.Evict:
		return evictionRecord(s, step)
	case plan.Suspend:
		return suspensionRecord(step)
	case plan.Resume:
		text := message.Format("Resumed %s: capacity is available", workload(step.Object))
		return recordAbout(step.Object, "resume", text).changing(step.Object.UID)
	case plan.ResizeWorkerGroup:
		if step.From != step.To {
			return resizeRecord(step)
		}
	case plan.TerminateNode:
		r := record{
			key:        "terminate/" + step.Instance,
			text:       message.Format("Terminated %s: %s", message.NodeName(cmp.Or(step.Node, step.Instance)), step.Reason),
			terminated: 1,
			node:       formerNode{name: cmp.Or(step.Node, step.Instance), instance: step.Instance},
		}
		if g := s.NodeGroup(step.Group); g != nil {
			r.hourly, r.node.gpus = -g.Price, gpusOfNode(g)
		}
		return r
	}
	return record{}
}

// purposeOf says why nodes are bought. It completes the sentence "Requested 2 x g5-xlarge".
func purposeOf(s *snapshot.Snapshot, step plan.CreateCapacityRequest) message.Text {
	buyer := step.Gang
	isSpare := func(b snapshot.Buffer) bool { return b.IsDefault() && b.ID == buyer.GangID() }
	switch owner := s.WarmOwner(buyer); {
	case step.PodSetHash == snapshot.CanaryPodSet:
		return message.Plain("to test whether such nodes are available and work")
	case !owner.IsZero() && buyer.Kind == v1alpha1.QueueKind:
		return message.Format("to maintain the minGPUs of %s", owner)
	case !owner.IsZero():
		return message.Format("to maintain the minNodes of %s", owner)
	case slices.ContainsFunc(s.Buffers, isSpare):
		return message.Format("as spare GPUs for %s, because workloads keep arriving", message.Queue(step.Queue))
	case buyer.Kind == v1alpha1.BufferKind: // A buffer has no page, so its name is not a link.
		name := message.Private(buyer.Namespace, message.Format("CapacityBuffer %s/%s", buyer.Namespace, buyer.Name))
		return message.Format("as spare capacity for %s", name.Or(message.Plain("a CapacityBuffer of another namespace")))
	}
	return message.Format("for %s", workload(buyer))
}

func suspensionRecord(step plan.Suspend) record {
	isForOthers := step.Beneficiary.UID != ""
	if isForOthers && step.Mode != snapshot.SuspendedIdle {
		return record{} // A preemption is recorded by the eviction of its pods. An idle workload is suspended without an eviction.
	}
	why := because(step.Object, step.Reason)
	if isForOthers || step.Mode == snapshot.SuspendedByPreemption {
		why = evictedBecause(step.Object, step.Beneficiary, step.Reason)
	}
	r := recordAbout(step.Object, "suspend", message.Format("Suspended %s%s", workload(step.Object), why))
	if isForOthers {
		r.about = append(r.about, step.Beneficiary.Object())
	}
	return r.changing(step.Object.UID)
}

func resizeRecord(step plan.ResizeWorkerGroup) record {
	why := because(step.Cluster, step.Reason)
	if len(step.Beneficiaries) > 0 {
		why = message.Format(" for %s", workload(step.Beneficiaries[0]))
	}
	if others := len(step.Beneficiaries) - 1; others > 0 {
		why = message.Format("%s and %s", why, plan.Count(others, "other workload"))
	}
	text := message.Format("Scaled %s from %d to %s%s", workload(step.Cluster), step.From, plan.Count(step.To, "worker"), why)
	return recordAbout(step.Cluster, fmt.Sprintf("resize/%d/%d", step.From, step.To), text).changing(step.Cluster.UID + "/" + step.Name)
}

func evictionRecord(s *snapshot.Snapshot, step plan.Evict) record {
	what := workload(step.Gang)
	if !step.Whole {
		what = message.Format("%s of %s", plan.Count(len(step.Pods), "pod"), what)
	}
	text := message.Format("Evicted %s%s", what, evictedBecause(step.Gang, step.Beneficiary, step.Reason))
	if g := s.Gang(step.Gang.GangID()); g != nil && g.IsAbandoned() && step.Beneficiary.UID != "" {
		text = message.Format("Gave the capacity of %s, which had finished, to %s", workload(step.Gang), workload(step.Beneficiary))
	}
	r := recordAbout(step.Gang, "evict/"+string(step.Gang.GangID())+step.Pods[0].UID, text)
	if step.Beneficiary.UID != "" {
		r.about = append(r.about, step.Beneficiary.Object())
	}
	return r
}

func bindRecord(s *snapshot.Snapshot, step plan.Bind) record {
	r := recordAbout(step.Gang, "bind/"+step.Assignments[0].UID, message.Format("Started %s", workload(step.Gang)))
	g := s.Gang(step.Gang.GangID())
	if g == nil {
		return r
	}
	gpus, running := int64(0), false
	for _, p := range g.Members {
		running = running || p.Node != ""
		if slices.ContainsFunc(step.Assignments, func(a plan.Assignment) bool { return a.UID == p.UID }) {
			gpus += p.Request.MilliGPU
		}
	}
	if running {
		r.text = message.Format("Added %s to %s", plan.Count(len(step.Assignments), "pod"), workload(step.Gang))
	}
	if gpus > 0 {
		r.text = message.Format("%s on %s", r.text, snapshot.FormatGPUs(gpus))
	}
	return r
}
