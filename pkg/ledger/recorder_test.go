package ledger

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
)

// lead runs a Recorder for some time, with ten cycles a second, and then shuts it down. It returns what was counted as used.
func (c *cluster) lead(store Store, d time.Duration) (used Amount) {
	r := &Recorder{Store: store, Log: logr.Discard(), Saved: func(counts map[Account]*Counts, _ []Damage, _ error) {
		if a := counts[Account{"a", "a"}]; a != nil {
			used = used.Add(a.Parts[Used])
		}
	}}
	ctx, stop := context.WithCancel(c.t.Context())
	go func() { _ = r.Start(ctx) }()
	for end := time.Now().Add(d); ; time.Sleep(100 * time.Millisecond) {
		c.time = time.Now()
		r.Observe(c.snapshot(), nil)
		if !c.time.Before(end) {
			break
		}
	}
	stop()
	synctest.Wait()
	return used
}

func TestRecorder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.time = time.Now()
		c.addNode("n")
		c.run("job", "a", 4, "n")

		used := c.lead(&failingStore{Store: c.store, successes: 3, losesResponse: true}, 15*time.Minute)
		if writes, _ := strconv.Atoi(c.store[headName].Version); writes < 14 || writes > 17 {
			t.Errorf("got %d writes in 15 minutes, want about one a minute", writes)
		}
		time.Sleep(30 * time.Minute)
		used = used.Add(c.lead(c.store, 15*time.Minute))

		l := c.stored()
		expect(t, l, map[string]hours{"a/job": {Used: 4}})
		if total := sum(l.Rows(Query{}, ByQueue)); total.Estimated.Cost != 2*dollar || used != total.Total() {
			t.Errorf("%s are estimated, want the $2 of the gap; the counters have %v", total.Estimated.Cost, used)
		}
	})
}
