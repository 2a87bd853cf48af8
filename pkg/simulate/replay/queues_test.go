package replay

import (
	"context"
	"errors"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

func TestQueueWarnings(t *testing.T) {
	r := replayOf(t, "4", traceHeader+"a,0,60,1,research\nb,0,60,1,vision\nc,0,60,1,visoin\n")
	if got := r.QueueWarnings(); len(got) > 0 {
		t.Errorf("got %q without any Queues", got)
	}
	r.Queues = []*queuev2.Queue{
		{ObjectMeta: metav1.ObjectMeta{Name: "research"}},
		{ObjectMeta: metav1.ObjectMeta{Name: "vision"}, Spec: queuev2.QueueSpec{ParentQueue: "research"}},
	}
	got := r.QueueWarnings()
	if len(got) != 2 || !strings.HasSuffix(got[0], "use one of its children: vision") || !strings.HasSuffix(got[1], "did you mean vision?") {
		t.Errorf("got %q", got)
	}
}

func TestCanceledComparisonRunsNoJobs(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	c, err := replayOf(t, "4", cleanTrace).Compare(ctx)
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got the error %v", err)
	}
	for _, system := range c.Systems {
		if system.Unfinished != c.Jobs {
			t.Errorf("%s went on after it was canceled", system.Name)
		}
	}
}
