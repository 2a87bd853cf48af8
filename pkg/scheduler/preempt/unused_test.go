package preempt_test

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

func TestEvictUnused(t *testing.T) {
	for name, test := range map[string]struct {
		free, limit int64
		gpus        []int64
		want        string
	}{
		"for capacity":            {limit: 9, gpus: []int64{1}, want: "done-0"},
		"for a limit":             {free: 1, limit: 2, gpus: []int64{1}, want: "done-0"},
		"nothing if the pods fit": {free: 1, limit: 9, gpus: []int64{1}},
		"no running work":         {limit: 9, gpus: []int64{1, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			f.queue("q", 0).Limit.MilliGPU = test.limit * 1000
			f.running("busy", "q", 1, f.node("n1", 1))
			f.running("done", "q", 1, f.node("n2", 1)).End = &snapshot.End{}
			f.node("n3", test.free)
			c, p := f.cluster(), preemptor("q", 75, test.gpus...)
			p.Victims = preempt.Unused
			victims, _, err := c.Evict(p)
			if got := names(victims); got != test.want || err != nil {
				t.Errorf("got %q and %v, want %q", got, err, test.want)
			}
			if victims == nil && c.Journal.Checkpoint() != 0 {
				t.Error("the cluster has changed although there are no victims")
			}
		})
	}
}
