package plan_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

func TestFormerNames(t *testing.T) {
	status := &plan.Status{Queue: "a", Reason: plan.ScalingLimitReached, Message: message.Plain("full"), NextAction: message.Plain("Waits")}
	const former = `{"queue":"a","reason":"BoundReached","message":"full","doing":"Waits"}`
	if got := status.FormerText(); got != former {
		t.Errorf("got the annotation %s, want %s", got, former)
	}
	p := &plan.Plan{Statuses: []*plan.Status{status}, Truncated: true, Steps: []plan.Step{
		plan.ResizeWorkerGroup{
			DesiredReplicas: 7, Reason: message.Plain("quota"), RemovedWorkers: []plan.RemovedWorker{{Replica: "r"}},
		},
	}}
	fields, err := p.WithFormerFields()
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`"verdicts":[` + former, `"nextAction":"Waits"`, `"reason":"ScalingLimitReached"`, `"unfinished":true`,
		`"wish":7`, `"desiredReplicas":7`, `"because":"quota"`, `"leavers":[{`, `"unit":"r"`,
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%s is missing in %s", want, text)
		}
	}
}
