package lint

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

type seesAll bool

func (r seesAll) Sees(message.Object) bool { return bool(r) }

// Users must not be able to find the queues of other teams by trying similar names.
func TestSuggestedQueueIsHiddenLikeItsName(t *testing.T) {
	s := &plan.Status{Reason: plan.QueueNotFound, Queue: "servng", Advice: message.Plain("Create it")}
	for reader, want := range map[seesAll]string{true: "Did you mean serving? Create it", false: "Create it"} {
		if got := AdviceAmong([]string{"research", "serving"}, s).For(reader).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
