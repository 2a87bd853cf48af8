package plan

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Fact is a number that a status states, in a form that does not depend on the wording. It has only what the sentence says, because a status
// is reused for as long as it reads the same.
type Fact struct {
	Kind FactKind
	// Of names what the number is about. It is empty for the gang itself and for the cluster.
	Of string
	// Resource is set if the amount is of a resource.
	Resource snapshot.Dimension
	// Amount is a count, or has the unit of snapshot.Resources or snapshot.Dollars. Total is the second number in "2 of 4".
	Amount, Total int64
}

// FactKind says what the number of a Fact means.
type FactKind string

// These facts are about the gang.
const (
	FactScheduledPods FactKind = "the scheduled pods"
	FactEvictedPods   FactKind = "its evicted pods"
	FactVictims       FactKind = "its victims"
	FactPodRequest    FactKind = "the needs of a pod"
	FactGangRequest   FactKind = "the needs of the gang"
	FactPlace         FactKind = "the place in the queue"
	FactBlockedNodes  FactKind = "the nodes with an obstacle"
	FactNeededNodes   FactKind = "the nodes that are needed"
	FactUsableNodes   FactKind = "the usable nodes"
	FactPurchasePrice FactKind = "the price of a purchase"
)

// These facts are about a subgroup of the gang.
const (
	FactRunningPods   FactKind = "the running pods"
	FactMinimum       FactKind = "the minimum"
	FactUncreatedPods FactKind = "the missing pods"
	FactFittingPods   FactKind = "the pods that fit"
)

// These facts are about a queue or the cluster. For a scaling limit, Amount is what is used, and Total is what is allowed.
const (
	FactLimit          FactKind = "a limit"
	FactQuota          FactKind = "a quota"
	FactUseOfLimit     FactKind = "the use of a limit"
	FactUseOfQuota     FactKind = "the use of a quota"
	FactPurchasedGPUs  FactKind = "the purchased GPUs"
	FactNodesOfCluster FactKind = "the size of the cluster"
	FactCostOfCluster  FactKind = "the cost of the cluster"
	FactMostGPUs       FactKind = "the GPUs that may exist"
)

// These facts are about a node group.
const (
	FactNodesOfGroup FactKind = "the size of a node group"
	FactNodesOfUser  FactKind = "a workload's part of a node group"
	FactGPUsOfGroup  FactKind = "the GPUs of a node group"
	FactBoughtNodes  FactKind = "a purchase"
)

// These facts are about a node or a workload.
const (
	FactSizeOfNode FactKind = "the size of a node"
	FactFreeOnNode FactKind = "the free capacity of a node"
	FactLeftOnNode FactKind = "what the gang's other pods leave of a node"
	FactUseOfGang  FactKind = "a workload's use of a limit"
)

// In returns a text that is known to state the fact.
func (f Fact) In(t message.Text) message.Text { return t.WithNote(f) }

// Facts returns the numbers that a status states. A status that was stored or rendered for a reader has none.
func (s Status) Facts() (facts []Fact) {
	for _, t := range []message.Text{s.Message, s.NextAction, s.Advice, s.Background} {
		for _, note := range t.Notes() {
			if f, is := note.(Fact); is {
				facts = append(facts, f)
			}
		}
	}
	return facts
}
