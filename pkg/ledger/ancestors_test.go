package ledger

import (
	"crypto/rand"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestMoneyStaysWithAncestors(t *testing.T) {
	type queues = []*snapshot.Queue
	type spending = map[string]snapshot.Dollars
	left, right, top := &snapshot.Queue{Name: "left", Parent: "top"}, &snapshot.Queue{Name: "right"}, &snapshot.Queue{Name: "top"}
	a := &snapshot.Queue{Name: "a", Parent: "left"}
	for name, test := range map[string]struct {
		after queues
		want  spending
	}{
		"moved":          {queues{{Name: "a", Parent: "right"}, left, right, top}, spending{"top": dollar, "left": dollar, "right": 96 * dollar}},
		"deleted":        {queues{left, top}, spending{"top": 97 * dollar, "left": 97 * dollar}},
		"parent deleted": {queues{a, top}, spending{"top": 97 * dollar, "left": 97 * dollar}},
		"cycle":          {queues{a, {Name: "left", Parent: "a"}, top}, spending{"top": dollar, "left": 97 * dollar}},
	} {
		for _, restarts := range []bool{false, true} {
			c := busyCluster(t)
			c.queues = queues{a, left, right, top}
			c.pass(15 * time.Minute)
			c.save()
			if restarts {
				c.open()
			}
			c.queues = test.after
			c.pass(Day)
			c.save()
			if got := c.stored().PastUsage(nil).DescendantCost; !maps.Equal(got, test.want) {
				t.Errorf("%s, restarts %t: got %v, want %v", name, restarts, got, test.want)
			}
		}
	}
}

// The names and amounts are random, so that they compress badly.
func TestSumsOfManyQueuesAreExact(t *testing.T) {
	c := newCluster(t)
	l := &Ledger{Since: start, AsOf: start.Add(2 * time.Hour), today: day{Start: start.Truncate(Day)}, treeAtUpgrade: tree{}}
	for k := range MaxQueues {
		e := entry{Account: Account{Queue: (rand.Text() + rand.Text() + rand.Text())[:63]}, Ancestors: Ancestors(fmt.Sprintf("/unit-%d/", k%100))}
		l.treeAtUpgrade[e.Queue] = e.Ancestors
		for hour := range 2 {
			e.Start, e.Namespace = start.Add(time.Duration(hour)*time.Hour), rand.Text()
			for c := range e.Usage.Parts {
				e.Usage.Parts[c] = Amount{mathrand.Int64N(1e8), mathrand.N(100 * dollar)}
			}
			for m := range e.Usage.Marks {
				e.Usage.Marks[m] = mathrand.Int64N(1e8)
			}
			l.today.Entries = append(l.today.Entries, e)
		}
	}
	if err := c.writer.Save(t.Context(), l); err != nil {
		t.Fatal(err)
	}
	if got, want := c.stored().Month(), l.Month(); !maps.Equal(got.ToDate, want.ToDate) || !maps.Equal(got.OfDescendants, want.OfDescendants) {
		t.Errorf("the next leader knows %d of %d queues", len(got.ToDate), len(want.ToDate))
	}
}
