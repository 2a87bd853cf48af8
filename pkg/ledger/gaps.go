package ledger

import (
	"maps"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxGap is how far back a gap is filled. It is longer than any month.
const maxGap = 35 * Day

// fill estimates a time in which no manager ran, from the machines that exist at its end.
func (a *Accountant) fill(gap span) {
	gap.from = later(gap.from, gap.to.Add(-maxGap))
	created := a.fleet.creationTimes()

	// Machines that were paid for before the gap and are gone have ended at some time in it. Its middle is the best guess.
	gone := a.lastRate
	for name, m := range a.fleet.machines {
		if !created[name].After(gap.from) {
			gone = gone.sub(rate(a.fleet.billOf(m).Rate))
		}
	}
	gone = rate{max(0, gone.MilliGPU), max(0, gone.Hourly)}
	middle := wholeSecond(gap.from.Add(gap.to.Sub(gap.from) / 2))

	for b := a.books; ; {
		end := b.today.Add(Day)
		today := span{later(gap.from, b.today), earlier(gap.to, end)}
		for name, m := range a.fleet.machines {
			a.estimate(m, span{later(today.from, created[name]), today.to}, created[name].After(gap.from))
		}
		if gone != (rate{}) {
			b.post(b.payerOf(owner{}, a.now), estimateOf(ScaleDown, gone, &machine{}), span{today.from, earlier(today.to, middle)})
		}
		if end.After(gap.to) {
			return
		}
		b.closeDay(later(end, gap.from.Truncate(Day)), a.fleet.snapshot)
	}
}

// estimate charges a machine as it is now. Before a pod started, its share was booting if the machine is new, and else spare.
func (a *Accountant) estimate(m *machine, s span, isNew bool) {
	b := a.books
	nobody := b.payerOf(owner{}, a.now)
	if m.node != nil {
		b.post(nobody, flow{capacity: m.node.Allocatable}, s)
	}
	for _, c := range m.charges {
		t := c.terms.Value()
		paid := t.rate.add(t.free)
		f, started := estimateOf(t.category, t.rate, m), s.from
		f.rates[Spare], f.marks = f.rates[Spare].add(t.free), m.price.marks(paid)
		if c.pod != nil {
			f.marks[Unmeasured] = f.rates[Used].MilliGPU
			f.allocated, started = c.pod.Request, later(s.from, earlier(s.to, wholeSecond(c.pod.Started)))
		}
		b.post(c.payer, f, span{started, s.to})
		if isNew {
			b.post(c.payer, estimateOf(Booting, paid, m), span{s.from, started})
		} else {
			b.post(nobody, estimateOf(Spare, paid, m), span{s.from, started})
		}
	}
}

func estimateOf(c Category, r rate, m *machine) flow {
	f := flow{gpuModel: m.gpuModel, isEstimate: true, marks: m.price.marks(r)}
	f.rates[c] = r
	return f
}

// creationTimes returns since when each machine exists.
func (f *fleet) creationTimes() map[string]time.Time {
	created := map[string]time.Time{}
	for _, n := range f.snapshot.Nodes {
		if n.Object != nil {
			created[n.Name] = wholeSecond(n.Object.CreationTimestamp.Time)
		}
	}
	for _, g := range f.groups {
		for k := range g.Instances {
			if i := &g.Instances[k]; !i.Launched.IsZero() {
				created[machineName(i)] = wholeSecond(i.Launched)
			}
		}
	}
	return created
}

// launches finds the instances that the cloud lists for the first time. They have been billed since their launch.
type launches struct {
	// after is the time before which all launches have been counted.
	after time.Time
	// seen has the launch times of the later instances that have been counted, by ID.
	seen map[string]time.Time
}

// maxListingDelay is how late an instance may be listed and still be counted from its launch.
const maxListingDelay = 15 * time.Minute

// launchesAfter returns launches for which the present instances are not new.
func launchesAfter(t time.Time, f *fleet) launches {
	l := launches{after: t, seen: map[string]time.Time{}}
	l.forEachNew(f, func(*snapshot.NodeGroup, *snapshot.Instance) {})
	return l
}

func (l *launches) forEachNew(f *fleet, do func(*snapshot.NodeGroup, *snapshot.Instance)) {
	l.after = later(l.after, f.snapshot.Now.Add(-maxListingDelay))
	maps.DeleteFunc(l.seen, func(_ string, launched time.Time) bool { return launched.Before(l.after.Add(-maxListingDelay)) })
	for _, g := range f.groups {
		for k := range g.Instances {
			if i := &g.Instances[k]; !i.NotLaunched && !i.Launched.Before(l.after) && l.seen[i.ID].IsZero() {
				l.seen[i.ID] = i.Launched
				do(g, i)
			}
		}
	}
}

// bookLateLaunches charges new instances for the time in which the cloud did not list them yet.
func (a *Accountant) bookLateLaunches() {
	a.launches.forEachNew(a.fleet, func(g *snapshot.NodeGroup, i *snapshot.Instance) {
		// Another autoscaler tells nothing about an instance before it is a node.
		if g.HidesInstances {
			return
		}
		f := flow{gpuModel: a.fleet.modelOf(g, nil)}
		f.rates[Booting] = a.fleet.rateOfGroup(g)
		f.marks = a.fleet.groupPrices[g.Name].marks(f.rates[Booting])
		a.books.post(a.books.payerOf(a.fleet.notes[machineName(i)].buyer, a.now), f, span{wholeSecond(i.Launched), a.now})
	})
}
