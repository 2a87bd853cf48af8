package ledger

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Accountant continues a ledger. It takes each snapshot to hold until the next one. Its results depend only on its input,
// and it belongs to one goroutine.
type Accountant struct {
	fleet *fleet
	books *books
	// now is the latest time that it was told. It never goes back, so that no second is counted twice.
	now        time.Time
	hasStarted bool

	// lastRate is what all nodes cost when the previous leader last saved the ledger.
	lastRate rate
	// lastUsers has the users of the machines at that time. It is nil once the machines have been seen.
	lastUsers     map[string][]user
	treeAtUpgrade tree
	launches      launches
}

// NewAccountant returns an Accountant that continues a ledger, which may be empty. The prices are for nodes outside of node groups.
func NewAccountant(l *Ledger, prices []v1alpha1.NodePrice) *Accountant {
	return &Accountant{
		fleet: newFleet(prices), books: openBooks(l), now: l.AsOf, lastRate: l.rate, lastUsers: l.users, treeAtUpgrade: l.treeAtUpgrade,
	}
}

// SetKeptNodes sets the queues for which empty nodes are kept, as in plan.Plan.KeptFor. It applies from the next call of Observe on.
func (a *Accountant) SetKeptNodes(keptFor map[string]string) { a.fleet.keptFor = keptFor }

// Observe counts the time until a snapshot, and takes note of it and of the steps that were planned for it. The first call
// fills the gap since the end of the ledger.
func (a *Accountant) Observe(s *snapshot.Snapshot, steps []plan.Step) {
	before := a.fleet.snapshot.Gangs
	if !a.hasStarted {
		a.start(s)
	} else {
		a.moveTo(s.Now)
		a.bookLosses(s)
		a.divide(s)
		a.bookLateLaunches()
	}
	a.noteOutcomes(before, s.Gangs)
	a.noteEvictions(steps)
}

func (a *Accountant) start(s *snapshot.Snapshot) {
	gap := span{a.now, later(a.now, wholeSecond(s.Now))}
	if gap.from.IsZero() {
		gap.from, a.books.since, a.books.today = gap.to, gap.to, gap.to.Truncate(Day)
		a.treeAtUpgrade = tree{}
	}
	a.now, a.hasStarted = gap.to, true
	a.divide(s)
	a.lastUsers = nil
	if a.treeAtUpgrade == nil {
		a.treeAtUpgrade = a.books.tree.nested()
	}
	a.launches = launchesAfter(gap.from, a.fleet)
	a.fill(gap)
}

// moveTo moves the time forward, and closes the days that end on the way.
func (a *Accountant) moveTo(t time.Time) {
	a.now = later(a.now, wholeSecond(t))
	for end := a.books.today.Add(Day); !end.After(a.now); end = end.Add(Day) {
		a.books.closeDay(end, a.fleet.snapshot)
	}
}

// divide replaces the charges of the machines that have changed.
func (a *Accountant) divide(s *snapshot.Snapshot) {
	f := a.fleet
	if !slices.EqualFunc(f.snapshot.Queues, s.Queues, chargeAlike) {
		a.books.setTree(a.books.tree.with(s), a.now)
	}
	changed := map[string]*machine{}
	for name := range f.update(s) { // New machines are made first, while the instances that they were before are still known.
		changed[name] = f.machines[name]
		if changed[name] == nil {
			changed[name] = a.newMachine(name)
		}
	}
	for name, m := range changed {
		m.countUse(a.now)
		a.books.addCapacity(m.node, -1, a.now)
		for _, c := range m.charges {
			a.books.stop(c, a.now)
		}
		if !f.isBilled(name) {
			delete(f.machines, name)
			continue
		}
		f.machines[name], m.node = m, s.Node(name)
		a.books.addCapacity(m.node, 1, a.now)
		shares := f.shares(m)
		m.charges = make([]charge, len(shares))
		for k, share := range shares {
			m.charges[k] = a.books.begin(share, a.now)
		}
	}
}

// newMachine returns a machine with the users that the previous leader knew, and with the buyer that it had before its node registered.
func (a *Accountant) newMachine(name string) *machine {
	m, asInstance := &machine{name: name}, name
	if n := a.fleet.snapshot.Node(name); n != nil {
		m.users, asInstance = slices.Clone(a.lastUsers[name]), machineName(&snapshot.Instance{ID: n.InstanceID})
	}
	if before := a.fleet.machines[asInstance]; before != nil {
		m.lastUser = before.lastUser
	} else if stored := a.lastUsers[asInstance]; len(stored) > 0 {
		m.lastUser = stored[0].Account
	}
	return m
}

// Advance counts the time until t, in which nothing has changed. It does nothing before the first snapshot.
func (a *Accountant) Advance(t time.Time) {
	if a.hasStarted {
		a.moveTo(t)
		a.books.bookAll(a.now, a.fleet.snapshot)
	}
}

// Ledger returns everything that has been counted.
func (a *Accountant) Ledger() *Ledger {
	l := a.totals()
	l.today.Records, l.users = a.books.records(), a.lastUsers
	if a.hasStarted {
		l.users = a.fleet.users(a.now)
	}
	return l
}

// PastUsage returns the same as Ledger.PastUsage, with less effort.
func (a *Accountant) PastUsage(fairShare *v1alpha1.TimeBasedFairShare) *snapshot.PastUsage {
	return a.totals().PastUsage(fairShare)
}

// totals returns the ledger without the workloads of the current day.
func (a *Accountant) totals() *Ledger {
	a.Advance(a.now)
	b := a.books
	l := &Ledger{Since: b.since, AsOf: a.now, archive: b.archive, today: day{Start: b.today, Entries: b.journal.entries()}, rate: a.lastRate}
	l.treeAtUpgrade = a.treeAtUpgrade
	if a.hasStarted {
		l.rate, l.hourly = b.rates()
	}
	return l
}

// Counts is what has been booked for one account. Unlike the ledger, it is never corrected, so that it can feed counters.
type Counts struct {
	// Parts is indexed by the Category that the time had when it passed.
	Parts [NumCategories]Amount
	// Destroyed is how much of Used has turned out to be Lost.
	Destroyed Amount
	// Reclaimable is how much of Idle an idle policy could have taken back.
	Reclaimable Amount
}

// TakeCounts returns what has been booked since the last call.
func (a *Accountant) TakeCounts() map[Account]*Counts {
	counts := a.books.counts
	a.books.counts = map[Account]*Counts{}
	return counts
}
