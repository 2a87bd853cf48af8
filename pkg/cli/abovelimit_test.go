package cli

import (
	"slices"
	"testing"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

func TestExplainQueueAboveItsLimit(t *testing.T) {
	q, e := &queuev2.Queue{}, &queueExplanation{}
	q.Status.Conditions = []queuev2.QueueCondition{{Type: queuev2.QueueActive, Reason: "AboveLimit", Message: "it uses 7 GPUs"}}
	e.addMistakes(q, nil)
	if want := "The queue is above its limit: it uses 7 GPUs"; !slices.Contains(e.Notes, want) {
		t.Errorf("got the notes %q, want %q", e.Notes, want)
	}
}
