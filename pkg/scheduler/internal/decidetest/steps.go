package decidetest

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// The functions in this file take the wording out of messages and steps. Package explain tests the sentences, so that
// rewording one changes no test here.

// FactsIn returns the reasons and the names of workloads, queues and nodes that a message mentions, in their order.
func FactsIn(text message.Text) string {
	var facts []string
	for _, span := range text.Spans(nil) {
		if span.Object != (message.Object{}) {
			facts = append(facts, span.Text)
			continue
		}
		for _, word := range strings.Fields(span.Text) {
			if word = strings.Trim(word, ".,:;()"); slices.Contains(plan.Reasons(), plan.Reason(word)) {
				facts = append(facts, word)
			}
		}
	}
	return strings.Join(facts, ", ")
}

// stepText prints a step with the facts behind it instead of its message.
func stepText(step plan.Step) string {
	switch s := step.(type) {
	case plan.Evict:
		s.Reason = because(s.Reason, s.Beneficiary)
		if s.Relocates {
			s.Reason = message.Format("%s, to move them", s.Reason)
		}
		step = s
	case plan.Suspend:
		s.Reason = because(s.Reason, s.Beneficiary)
		step = s
	case plan.Resume:
		s.Reason = because(s.Reason)
		step = s
	case plan.ResizeWorkerGroup:
		s.Reason = because(s.Reason, s.Beneficiaries...)
		step = s
	case plan.SetMaxReplicas:
		s.Reason = because(s.Reason)
		step = s
	case plan.TerminateNode:
		s.Reason = message.Text{}
		if s.Cause == plan.NodeIdle {
			s.Reason = message.Plain("idle")
		}
		step = s
	case plan.UpdateCapacityRequest:
		s.Message = because(s.Message)
		step = s
	}
	// An empty message leaves its punctuation behind.
	return strings.TrimSuffix(strings.NewReplacer(" :", ":", " ,", ",").Replace(step.String()), ": ")
}

// because names the gangs for which a step is taken. If there are none, it returns the facts in the step's message.
func because(reason message.Text, beneficiaries ...snapshot.ObjectRef) message.Text {
	var names []message.Text
	for _, gang := range beneficiaries {
		if gang != (snapshot.ObjectRef{}) {
			names = append(names, gang.Mention())
		}
	}
	if len(names) > 0 {
		return message.Format("for %s", message.List(names...))
	}
	if facts := FactsIn(reason); facts != "" {
		return message.Plain("because of " + facts)
	}
	return message.Text{}
}
