package preempt_test

import "testing"

func TestDisplaced(t *testing.T) {
	for name, test := range map[string]struct {
		priority   int32
		gpus, free int64
		want       string
	}{
		"lower priorities":                  {priority: 75, gpus: 2, want: "a-0 b-0"},
		"only as much as it needs":          {priority: 75, gpus: 1, want: "a-0"},
		"nothing of the same priority":      {priority: 50, gpus: 2},
		"nothing if that is not enough":     {priority: 75, gpus: 3},
		"nothing if it fits on a free node": {priority: 75, gpus: 2, free: 2},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			f.queue("q", 0)
			n := f.node("n1", 2)
			f.running("a", "q", 1, n)
			f.running("b", "q", 1, n)
			f.running("victim", "q", test.gpus, f.node("n2", test.gpus)).Priority = test.priority
			f.node("n3", test.free)
			c := f.cluster()
			if got := names(c.Displaced(c.Victims.ByGang["victim"][0])); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
			if c.Journal.Checkpoint() != 0 {
				t.Error("the cluster has changed")
			}
		})
	}
}
