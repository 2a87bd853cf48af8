package explain

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

func TestStatusSaysWhyOneWayWasChosen(t *testing.T) {
	f := newFixture()
	victims := []*preempt.Victim{{Gang: f.other, Pods: make([]*snapshot.Pod, 1)}}
	evicts := func(choice *facts.Choice) facts.Result {
		return facts.Result{Reason: plan.WaitingForPreemption, Holds: true, Victims: victims, Choice: choice}
	}
	waits := func(choice *facts.Choice, later []*preempt.Victim) facts.Result {
		return facts.Result{
			Reason: plan.WaitingForNodes, Holds: true, Progress: &scaling.Progress{Requested: 2},
			Choice: choice, LaterVictims: later,
		}
	}
	const evicting, waiting = "capmgr is evicting 1 pod of job/vision/serve to make room for it", "0 of 2 nodes are usable"
	for _, test := range []struct {
		result facts.Result
		want   string
	}{
		{evicts(nil), evicting},
		{waits(nil, nil), waiting},
		{
			evicts(&facts.Choice{Evicting: 0.126, Waiting: 3}),
			evicting + ". Evicting costs about $0.13, and waiting for new nodes would cost $3.00",
		},
		{
			waits(&facts.Choice{Evicting: 12.5, Waiting: 3}, nil),
			waiting + ". Waiting for new nodes costs about $3.00, and evicting other work would cost $12.50",
		},
		{
			waits(&facts.Choice{Evicting: 3, Waiting: 3}, nil),
			waiting + ". Waiting for new nodes costs about $3.00, and evicting other work would cost $3.00",
		},
		{
			waits(&facts.Choice{Evicting: 12.5, Waiting: 3}, victims),
			waiting + ". New nodes alone are not enough, so other work is evicted when they are usable",
		},
	} {
		texts := f.x.textsOf(f.Gang, &test.result)
		checkWording(t, message.Sentences(texts.message, texts.background), test.want)
	}
}
