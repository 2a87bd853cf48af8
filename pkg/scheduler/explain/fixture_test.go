package explain

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// fixture has the facts of a decision about the gang job/ml/train of queue team-a, which runs its minimum of one pod
// on node gpu-1. A test changes the facts, and reads what the Explainer makes of them.
type fixture struct {
	*facts.Outcome
	x     *Explainer
	queue *queue.Queue
	node  *snapshot.Node
	other *gang.Info // job/vision/serve of queue team-b
}

func newFixture() *fixture {
	train := &gang.Info{Gang: &snapshot.Gang{
		Kind: "Job", Namespace: "ml", Name: "train", Queue: "team-a", Groups: []snapshot.Subgroup{{Name: "w", Min: 1}},
	}}
	train.ID = train.Ref().GangID()
	queues := queue.New([]*snapshot.Queue{{Name: "team-a"}}, &journal.Journal{})
	f := &fixture{
		Outcome: &facts.Outcome{Info: train, Result: facts.Result{Reason: plan.Running}},
		queue:   queues.ByName["team-a"],
		node:    &snapshot.Node{Name: "gpu-1"},
		other:   &gang.Info{Gang: &snapshot.Gang{Kind: "Job", Namespace: "vision", Name: "serve", Queue: "team-b"}},
	}
	f.x = New(Decision{
		Snapshot: &snapshot.Snapshot{Now: noon, Gangs: []*snapshot.Gang{train.Gang}, Nodes: []*snapshot.Node{f.node}},
		Queues:   queues,
		Nodes:    &placement.Model{},
		Victims:  &preempt.Index{},
	})
	f.addRunningPod()
	f.setPlace(1)
	return f
}

func (f *fixture) newPod() *snapshot.Pod {
	p := &snapshot.Pod{
		Namespace: f.Namespace, Name: fmt.Sprint("train-", len(f.Members)), Gang: f.ID, Group: "w",
		Request: snapshot.Resources{MilliGPU: 1000},
	}
	f.Members = append(f.Members, p)
	return p
}

func (f *fixture) addRunningPod() {
	p := f.newPod()
	p.Node, p.Started = f.node.Name, noon
	f.Running, f.node.Pods = append(f.Running, p), append(f.node.Pods, p)
}

// addWaitingPod adds a pod above the minimum.
func (f *fixture) addWaitingPod() {
	f.Elastic = append(f.Elastic, gang.Unit{Group: "w", Pods: []*snapshot.Pod{f.newPod()}})
}

// setPlace puts the gang behind others of its queue. The first place is 1.
func (f *fixture) setPlace(place int) {
	waiting := append(make([]*gang.Info, place-1), f.Info)
	f.x.places[f.Queue] = waiting[:min(place, maxPlaces)]
}

// item returns n new pods of the gang that are to be placed together.
func (f *fixture) item(n int) *queue.Item {
	item := &queue.Item{Gang: f.Info}
	for range n {
		item.Pods = append(item.Pods, f.newPod())
	}
	return item
}

// status returns the reason and all sentences of the gang's status. The background is in brackets.
func (f *fixture) status() message.Text {
	s := f.x.statusOf(f.Outcome, f.Info)
	text := message.Format("%s: %s", s.Reason, s.Paragraph())
	if s.Background.IsZero() {
		return text
	}
	return message.Format("%s [%s.]", text, s.Background)
}

// fixtureNames matches the names of the workloads, queues and nodes of a fixture.
var fixtureNames = regexp.MustCompile(`\b(train|serve|vision)\b|team-|gpu-\d`)

// checkWording compares a text with the sentence that a reader gets who may see all names. It also checks that a reader
// from another namespace gets none of the names.
func checkWording(t *testing.T, got message.Text, want string) {
	t.Helper()
	if got.String() != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	if shown := got.For(stranger{}).String(); fixtureNames.MatchString(shown) {
		t.Errorf("a stranger reads %q", shown)
	}
}
