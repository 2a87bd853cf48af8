package plan

import (
	"slices"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/message"
)

func TestEveryTextOfAStoredStatusKeepsItsClauses(t *testing.T) {
	two := message.Plain("one; not two").And("two")
	parsed, err := ParseStatus(Status{Reason: ExceedsLimit, Message: two, NextAction: two, Advice: two}.Text())
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []message.Text{parsed.Message, parsed.NextAction, parsed.Advice} {
		if got := text.Clauses(); !slices.Equal(got, two.Clauses()) {
			t.Errorf("got the clauses %q, want %q", got, two.Clauses())
		}
	}
}
