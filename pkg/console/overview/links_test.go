package overview

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Only references become links: not a longer name, and not a name that a message happens to quote.
func TestLinks(t *testing.T) {
	s := &snapshot.Snapshot{Queues: []*snapshot.Queue{{Name: "a"}, {Name: "a.b"}}, Gangs: []*snapshot.Gang{
		{Kind: "Job", Namespace: "ml", Name: "x"}, {Kind: "Job", Namespace: "ml", Name: "quoted"}}}
	status := &plan.Status{Queue: "a", References: &plan.References{Workloads: []string{"job/ml/x", "job/ml/gone"}}}
	text := "rayjob/ml/x, job/ml/x-2, job/ml/quoted, job/ml/gone, queue a.b (job/ml/x: 1) of queue a."
	v := view{Viewer: Administrator(), reader: Administrator().Reader(s)}
	got := ""
	for _, p := range v.hide(statusText(status, text)) {
		if p.Name != "" {
			p.Text = "[" + p.Text + "]"
		}
		got += p.Text
	}
	if want := "Rayjob/ml/x, job/ml/x-2, job/ml/quoted, job/ml/gone, queue a.b ([x]: 1) of queue [a]."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
