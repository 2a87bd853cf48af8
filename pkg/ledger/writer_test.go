package ledger

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// busyCluster has one job that costs $4 an hour.
func busyCluster(t *testing.T) *cluster {
	c := newCluster(t)
	c.addNode("n")
	c.run("job", "a", 4, "n")
	return c
}

func (c *cluster) expectEverythingStored() {
	c.t.Helper()
	expect(c.t, c.stored(), map[string]hours{"a/job": {Used: 4 * c.time.Sub(start).Hours()}})
}

// failingStore lets a number of writes succeed. The next one fails, either before or after it has taken effect.
type failingStore struct {
	Store

	successes     int
	losesResponse bool
}

func (s *failingStore) Write(ctx context.Context, name string, o Object) (string, error) {
	s.successes--
	if s.successes != -1 {
		return s.Store.Write(ctx, name, o)
	}
	if s.losesResponse {
		_, _ = s.Store.Write(ctx, name, o)
	}
	return "", errors.New("the connection was reset")
}

func TestFailureAtEveryWrite(t *testing.T) {
	for successes := range 3 {
		for _, losesResponse := range []bool{false, true} {
			for _, crashes := range []bool{false, true} {
				t.Run(fmt.Sprintf("write %d, loses response %t, crashes %t", successes, losesResponse, crashes), func(t *testing.T) {
					c := busyCluster(t)
					c.pass(time.Hour)
					c.save()
					c.pass(Day)
					c.writer.store = &failingStore{c.store, successes, losesResponse}
					if c.writer.Save(t.Context(), c.Ledger()) == nil {
						t.Fatal("no write has failed")
					}
					if l := c.stored(); sum(l.Rows(Query{}, ByQueue)).Total().GPUHours() != 4*l.AsOf.Sub(start).Hours() {
						t.Errorf("a reader sees %v as of %s", l.Rows(Query{}, ByQueue), l.AsOf)
					}
					if crashes {
						c.open()
					}
					c.pass(time.Hour)
					c.save()
					c.expectEverythingStored()
				})
			}
		}
	}
}

func TestFormerLeaderCannotWrite(t *testing.T) {
	for _, paused := range []time.Duration{time.Hour, 2 * Day} {
		c := busyCluster(t)
		c.pass(time.Hour)
		c.save()
		former := *c
		c.open()
		c.pass(paused)
		c.save()

		before := maps.Clone(c.store)
		former.group.Price = dollar
		former.pass(paused)
		for range 2 {
			if err := former.writer.Save(t.Context(), former.Ledger()); !errors.Is(err, ErrConflict) {
				t.Errorf("got %v, want a conflict", err)
			}
		}
		if !maps.EqualFunc(before, c.store, func(a, b Object) bool { return a.Version == b.Version }) {
			t.Error("the former leader has changed the ledger")
		}
	}
}

func TestDamageIsReportedAndKept(t *testing.T) {
	flipBit := func(data []byte) []byte {
		data = slices.Clone(data)
		data[len(data)/2] ^= 1
		return data
	}
	for _, name := range []string{headName, dayName(start), monthName(start)} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, restarts %t", name, restarts), func(t *testing.T) {
				c := busyCluster(t)
				c.pass(Day)
				c.save()
				damaged := flipBit(c.store[name].Data)
				c.store[name] = Object{Data: damaged, Version: "100"}
				if damage := c.stored().Damage; len(damage) != 1 || damage[0].Object != name {
					t.Errorf("got the damage %v", damage)
				}
				if restarts {
					c.open()
				}
				c.pass(Day)
				c.save()

				l := c.stored()
				if len(l.Damage) != 1 || !bytes.Equal(c.store[l.Damage[0].Object].Data, damaged) {
					t.Errorf("the damaged data is not kept: %v", l.Damage)
				}
				if got := sum(l.Rows(Query{}, ByWorkload)).Total().Cost; got != 4*48*dollar {
					t.Errorf("the total is %s", got)
				}
			})
		}
	}
}

func TestDamageIsNeverOverwritten(t *testing.T) {
	c := busyCluster(t)
	for _, name := range append(slices.Clone(damagedNames), headName) {
		c.store[name] = Object{Data: []byte(name), Version: "1"}
	}
	c.open()
	c.pass(time.Hour)
	if err := c.writer.Save(t.Context(), c.Ledger()); err == nil || string(c.store[headName].Data) != headName {
		t.Fatalf("the head was overwritten without a copy: %v", err)
	}
	delete(c.store, damagedNames[1])
	c.save()
	c.expectEverythingStored()
}

func TestThirteenMonthsAreKept(t *testing.T) {
	c := busyCluster(t)
	for range 16 {
		c.pass(30 * Day)
		c.save()
	}
	l := c.stored()
	from := startOfMonth(c.time).AddDate(0, -Months, 0)
	if got := sum(l.Rows(Query{From: from}, ByNamespace)).Total().GPUHours(); got != 4*c.time.Sub(from).Hours() {
		t.Errorf("got %g GPU-hours since %s", got, from)
	}
	for name := range c.store {
		if !slices.Contains(ObjectNames(), name) {
			t.Errorf("%s is not among the names of the ledger", name)
		}
	}
}

func TestLargeDayKeepsItsTotal(t *testing.T) {
	d, want := &day{Start: start.Truncate(Day)}, Usage{}
	for k := range 4000 {
		var name string
		for len(name) < 200 {
			name += rand.Text()
		}
		u := Usage{Parts: hours{Used: float64(k + 1)}.parts()}
		r := &record{Workload: Workload{Queue: name, Ref: snapshot.ObjectRef{Namespace: rand.Text(), Name: rand.Text()}}}
		r.add(entry{Start: start, Usage: u})
		d.Records, d.Entries, want = append(d.Records, r), append(d.Entries, entry{Start: start, Account: r.Account(), Usage: u}), want.Add(u)
	}
	data := document{Since: start, AsOf: start, Days: []*day{d}}.encode(gzip.BestSpeed)
	l, err := Load(t.Context(), MemoryStore{headName: {Data: data}})
	if err != nil || len(data) > maxObjectBytes {
		t.Fatalf("got %d bytes and the error %v", len(data), err)
	}
	rows := l.Rows(Query{}, ByWorkload)
	if got := sum(rows); got != want || rows[0].Queue != Other || rows[1].Workload != d.Records[len(d.Records)-1].Ref {
		t.Errorf("got the total %v, want %v; the first rows are %v", got, want, rows[:2])
	}
}
