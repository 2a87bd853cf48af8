package message

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// reader sees the listed objects, and everything in the listed namespaces.
type reader []Object

func (r reader) Sees(o Object) bool {
	return slices.Contains(r, o) || o.Namespace != "" && slices.Contains(r, Object{Namespace: o.Namespace})
}

var (
	train = Object{Kind: "H2OCluster", Namespace: "ml", Name: "train"}
	team  = reader{{Namespace: "ml"}, {Kind: QueueKind, Name: "a"}}
)

func TestRendering(t *testing.T) {
	workload := Workload(train, "ml/train")
	for _, c := range []struct {
		text                Text
		full, team, foreign string
	}{
		{
			Format("%d%% of %s use %.1f GPUs of %s", 50, workload, 1.5, Queue("a")),
			"50% of ml/train use 1.5 GPUs of queue a", "50% of ml/train use 1.5 GPUs of queue a",
			"50% of a workload of another namespace use 1.5 GPUs of another queue",
		},
		{
			Format("%-12s waits", QueueName("a")), "a waits", "a waits", "another queue waits",
		},
		{ // Users' text is never taken for a verb or a name.
			Format("%s: %s", "100%s of registry/ml/train", Queue("a")),
			"100%s of registry/ml/train: queue a", "100%s of registry/ml/train: queue a",
			"100%s of registry/ml/train: another queue",
		},
		{ // A choice deals with its own gap, so the choice around it keeps its wording.
			Format("%s ends%s", workload, Format(" on %s", NodeName("n")).Optional()).Or(Plain("other work ends")),
			"ml/train ends on n", "ml/train ends", "other work ends",
		},
		{
			Sentences(ForOperators(Plain("It costs $1")), Private("ml", Plain("It failed")), Plain("Retry")),
			"It costs $1. It failed. Retry", "It failed. Retry", "Retry",
		},
		{
			Private("ml", Format("evicted for %s", Queue("b"))),
			"evicted for queue b", "evicted for another queue", "",
		},
		{NodeUsedBy("ml", "n").Capitalized(), "Node n", "Node n", "A node"},
		{
			Format("%s waits", workload).Capitalized(),
			"ml/train waits", "ml/train waits", "A workload of another namespace waits",
		},
		{List(Plain("x"), Plain("y"), QueueName("a")), "x, y and a", "x, y and a", "x, y and another queue"},
		{Text{}.Capitalized(), "", "", ""},
	} {
		got := []string{c.text.String(), c.text.For(team).String(), c.text.For(reader{}).String()}
		if diff := cmp.Diff([]string{c.full, c.team, c.foreign}, got); diff != "" {
			t.Error(diff)
		}
	}
}

func TestSpansOfARenderedTextHaveNoHiddenObject(t *testing.T) {
	text := Format("%s waits for %s in %s", Workload(train, "train"), Node("n"), Queue("a")).For(team)
	onlyWorkloads := func(s Span) Span {
		if s.Namespace == "" {
			s.Object = Object{}
		}
		return s
	}
	want := Spans{{Text: "train", Object: train}, {Text: " waits for a node in queue a"}}
	if diff := cmp.Diff(want, text.Spans(onlyWorkloads)); diff != "" {
		t.Error(diff)
	}
	if text.Names(func(o Object) bool { return o.Kind == NodeKind }) {
		t.Error("the rendered text still names the node")
	}
}

func TestClausesSurviveStorage(t *testing.T) {
	text := Format("why: %s", Plain("ä (x; y)").And("%s is full", Queue("b"))).And("end").For(team)
	want := []string{"why: ä (x; y)", "another queue is full", "end"}
	if diff := cmp.Diff(want, Restore(text.String(), text.ClauseLengths()).Clauses()); diff != "" {
		t.Error(diff)
	}
	for _, edited := range [][]int{{-1}, {0}, {3}, {1 << 62}, {14, 100}} {
		if got := Restore(text.String(), edited).Clauses(); !slices.Equal(got, []string{text.String()}) {
			t.Errorf("lengths %v: got %q, want one clause", edited, got)
		}
	}
}

func TestJSONIsAString(t *testing.T) {
	type status struct {
		Message Text `json:"message"`
		Advice  Text `json:"advice,omitzero"`
	}
	data, err := json.Marshal(status{Message: Queue("a")})
	if err != nil || string(data) != `{"message":"queue a"}` {
		t.Fatalf("got %s, %v", data, err)
	}
	var decoded status
	if err := json.Unmarshal(data, &decoded); err != nil || decoded.Message.String() != "queue a" {
		t.Errorf("decoded %q, %v", decoded.Message, err)
	}
}
