package explain

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// This file attaches the numbers of a status to its text, so that they can be checked without reading the sentences.

// amountText prints an amount with its unit, as in "2 GPUs".
func amountText(kind plan.FactKind, of string, d snapshot.Dimension, amount int64) message.Text {
	return plan.Fact{Kind: kind, Of: of, Resource: d, Amount: amount}.In(message.Plain(d.Format(amount)))
}

// countText prints a number with its noun, as in "2 pods".
func countText(kind plan.FactKind, of string, n int, noun string) message.Text {
	return plan.Fact{Kind: kind, Of: of, Amount: int64(n)}.In(message.Plain(plan.Count(n, noun)))
}

// partText prints a part of a total, as in "2 of 4 workers".
func partText(kind plan.FactKind, of string, n, total int, noun string) message.Text {
	return plan.Fact{Kind: kind, Of: of, Amount: int64(n), Total: int64(total)}.In(message.Format("%d of %d %s", n, total, noun))
}

// withLimitFacts is for a text that says which nodes are needed, what a scaling limit allows, and how much of it is used.
func withLimitFacts(l *limits.Exceeded, text message.Text) message.Text {
	text = plan.Fact{Kind: plan.FactNeededNodes, Amount: int64(l.Count)}.In(text)
	if t := l.Group.Template; t != nil {
		text = plan.Fact{Kind: plan.FactGPUsOfGroup, Of: l.Group.Name, Amount: t.Allocatable.MilliGPU}.In(text)
	}
	use := plan.Fact{Amount: l.Used, Total: l.Allowed}
	switch {
	case l.Kind == limits.MaxNodesOfGroup:
		use.Kind, use.Of = plan.FactNodesOfGroup, l.Group.Name
	case l.Kind == limits.MaxGPUsOfQueue:
		use.Kind, use.Of = plan.FactPurchasedGPUs, l.Queue
	case l.Kind == limits.MaxNodesOfCluster:
		use.Kind = plan.FactNodesOfCluster
	case l.Kind == limits.MaxHourlyCost && l.Queue == "":
		use.Kind = plan.FactCostOfCluster
	default:
		return text
	}
	return use.In(text)
}
