package execute

import (
	"strings"
	"testing"

	"k8s.io/client-go/tools/record"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestNamespacesReadOnlyTheirNames(t *testing.T) {
	events := record.NewFakeRecorder(2)
	e := New(Config{Events: events})
	e.SetSnapshot(&snapshot.Snapshot{Nodes: []*snapshot.Node{{Name: "secret-1"}}})
	text := message.Format("for %s", snapshot.Mention("job/red/secret"))
	blue := plan.Status{Gang: snapshot.ObjectRef{Namespace: "blue"}, Message: text, NextAction: text, Advice: text,
		PreemptedFor: text, Details: &plan.Details{Nodes: []plan.NodeLine{{Example: message.NodeName("secret-1").Optional(), Obstacle: text}}}}
	red := blue
	red.Gang.Namespace = "red"

	got := e.readers.statuses([]*plan.Status{&blue, &red})
	if written := got[0].Text() + got[0].Details.Text(); strings.Contains(written, "secret") {
		t.Errorf("another namespace reads %s", written)
	}
	if got[1].Text() != red.Text() || blue.Details.Nodes[0].Example.String() == "" {
		t.Errorf("its own namespace reads %s, and the plan has %s", got[1].Text(), blue.Details.Text())
	}
	if again := e.readers.statuses([]*plan.Status{&blue}); again[0] != got[0] {
		t.Error("an unchanged status is another pointer, and would be encoded in every cycle")
	}

	e.event(blue.Gang, "Warning", "Preempted", message.Format("Evicted 1 pod %s", text))
	e.event(blue.Gang, "Normal", "Scheduled", message.Plain("Bound p to secret-1"))
	for _, want := range []string{"Evicted 1 pod for a workload of another namespace", "Bound p to secret-1"} {
		if got := <-events.Events; !strings.HasSuffix(got, want) {
			t.Errorf("got event %q, want %q", got, want)
		}
	}
}
