package ledger

import (
	"cmp"
	"maps"
	"slices"
	"time"
	"unique"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// books turns running charges into the entries and records of the current day. A payer is booked only when its charges
// change or somebody asks, so an unchanged workload costs no time in a cycle.
type books struct {
	since   time.Time
	archive archive
	// tree has the ancestors with which queues are charged now.
	tree tree

	today    time.Time
	journal  journal
	payers   map[owner]*payer
	finished []*record
	counts   map[Account]*Counts
}

// payer has the sums of the charges of one owner.
type payer struct {
	account Account
	// record is nil if the owner is not a workload.
	record      *record
	bookedUntil time.Time
	// runningSince is the earliest start of the pods that were added since the last booking. It may be before the ledger saw them.
	runningSince time.Time

	runningPods int
	// flows has the sum of the charges for each GPU model. It is empty if there are no charges.
	flows []sumOfCharges
}

type sumOfCharges struct {
	charges int
	// Flows are large and most of them are equal, so they are interned.
	flow unique.Handle[flow]
}

func newPayer(a Account, r *record) *payer { return &payer{account: a, record: r} }

// add adds a flow to the payer, or subtracts it if the sign is -1.
func (p *payer) add(sign int64, f flow) {
	k := slices.IndexFunc(p.flows, func(s sumOfCharges) bool { return s.flow.Value().gpuModel == f.gpuModel })
	if k < 0 {
		p.flows = append(p.flows, sumOfCharges{1, unique.Make(f)})
		return
	}
	if p.flows[k].charges += int(sign); p.flows[k].charges == 0 {
		p.flows = slices.Delete(p.flows, k, k+1)
		return
	}
	sum := p.flows[k].flow.Value()
	for c := range sum.rates {
		sum.rates[c] = sum.rates[c].add(f.rates[c].times(sign))
	}
	sum.reclaimable, sum.marks = sum.reclaimable.add(f.reclaimable.times(sign)), sum.marks.plus(sign, f.marks)
	sum.allocated, sum.capacity = sum.allocated.Add(f.allocated.Times(sign)), sum.capacity.Add(f.capacity.Times(sign))
	p.flows[k].flow = unique.Make(sum)
}

// rates returns the sum of the charges for all GPU models.
func (p *payer) rates() (rates [NumCategories]rate) {
	for _, sum := range p.flows {
		for c, r := range sum.flow.Value().rates {
			rates[c] = rates[c].add(r)
		}
	}
	return rates
}

// charge is a share that is being paid for.
type charge struct {
	payer *payer
	pod   *snapshot.Pod
	terms unique.Handle[terms]
	// isRunning is true for a pod that counts as runtime of its workload.
	isRunning bool
}

func (c charge) flow() flow {
	t := c.terms.Value()
	f := flow{gpuModel: t.gpuModel, marks: t.marks}
	f.rates[Spare] = t.free
	f.rates[t.category] = f.rates[t.category].add(t.rate)
	if t.isReclaimable {
		f.reclaimable = t.rate
	}
	if c.pod != nil {
		f.allocated = c.pod.Request
	}
	return f
}

func openBooks(l *Ledger) *books {
	b := &books{
		since: l.Since, archive: l.archive, today: l.today.Start, tree: lastTree(l.recentDays()),
		journal: journal{}, payers: map[owner]*payer{}, counts: map[Account]*Counts{},
	}
	for _, e := range l.today.Entries {
		b.journal.add(e)
	}
	for _, r := range l.today.Records {
		if r.Finished {
			b.finished = append(b.finished, r)
		} else {
			b.payers[owner{r.Account(), r.Ref}] = newPayer(r.Account(), new(*r))
		}
	}
	return b
}

// payerOf returns the payer for an owner, booked up to now.
func (b *books) payerOf(o owner, now time.Time) *payer {
	p := b.payers[o]
	if p == nil {
		p = newPayer(o.Account, nil)
		if o.workload.Name != "" {
			p.record = &record{Workload: Workload{Ref: o.workload, Queue: o.Queue}, WorkingSince: now}
		}
		b.payers[o] = p
	}
	b.book(p, now)
	return p
}

// begin starts to charge a share.
func (b *books) begin(s share, now time.Time) charge {
	p := b.payerOf(s.owner, now)
	c := charge{payer: p, pod: s.pod, terms: unique.Make(s.terms)}
	p.add(1, c.flow())
	if p.record == nil {
		return c
	}
	p.record.describe(s)
	if c.pod != nil && !isLeaving(c.pod) && (s.gang == nil || s.gang.End == nil) {
		c.isRunning = true
		p.runningPods++
		p.runningSince = earlier(cmp.Or(p.runningSince, now), wholeSecond(cmp.Or(c.pod.Started, now)))
	}
	return c
}

// stop ends a charge.
func (b *books) stop(c charge, now time.Time) {
	p := c.payer
	b.book(p, now)
	p.add(-1, c.flow())
	if c.isRunning {
		p.runningPods--
	}
}

// setTree changes the ancestors with which queues are charged from now on.
func (b *books) setTree(t tree, now time.Time) {
	if maps.Equal(b.tree, t) {
		return
	}
	for _, p := range b.payers {
		b.book(p, now)
	}
	b.tree = t
}

// addCapacity adds a node to the capacity of the cluster, or subtracts it if the sign is -1. The node may be nil.
func (b *books) addCapacity(n *snapshot.Node, sign int64, now time.Time) {
	if n != nil {
		b.payerOf(owner{}, now).add(sign, flow{capacity: n.Allocatable})
	}
}

// book counts the charges of a payer up to a time.
func (b *books) book(p *payer, until time.Time) {
	s := span{p.bookedUntil, until}
	if !s.from.Before(s.to) {
		return
	}
	p.bookedUntil = until
	if len(p.flows) == 0 {
		return
	}
	for _, sum := range p.flows {
		b.post(p, sum.flow.Value(), s)
	}
	if r := p.record; r != nil {
		rates := p.rates()
		r.MilliGPUs = max(r.MilliGPUs, rates[Used].add(rates[Idle]).add(rates[Lost]).MilliGPU)
		if p.runningPods > 0 {
			r.run(span{cmp.Or(p.runningSince, s.from), s.to})
		}
		if rates[Idle].MilliGPU > 0 {
			r.WorkingSince = until
		}
	}
	p.runningSince = time.Time{}
}

// flow is what accrues in each second of a span.
type flow struct {
	gpuModel            string
	rates               [NumCategories]rate
	reclaimable         rate
	allocated, capacity snapshot.Resources
	marks               Marks
	isEstimate          bool
}

// post adds a flow to the ledger and to the counts.
func (b *books) post(p *payer, f flow, s span) {
	for hour := range s.hours() {
		e, counts := entry{GPUModel: f.gpuModel, Allocated: resourceTime(f.allocated, hour), Capacity: resourceTime(f.capacity, hour)}, b.countsOf(p)
		for c, r := range f.rates {
			e.Usage.Parts[c] = r.over(hour)
			counts.Parts[c] = counts.Parts[c].Add(e.Usage.Parts[c])
		}
		e.Usage.Reclaimable, e.Usage.Marks = f.reclaimable.over(hour), f.marks.over(hour)
		counts.Reclaimable = counts.Reclaimable.Add(e.Usage.Reclaimable)
		if f.isEstimate {
			e.Usage.Estimated = e.Usage.Total()
		}
		b.enter(p, hour, e)
	}
}

// writeOff moves the rate of a charge from Used to Lost for a span of the past, and adds some marks to that span.
func (b *books) writeOff(p *payer, t terms, marks Marks, s span) {
	for hour := range s.hours() {
		e, counts, lost := entry{GPUModel: t.gpuModel}, b.countsOf(p), t.rate.over(hour)
		e.Usage.Parts[Used], e.Usage.Parts[Lost], e.Usage.Marks = Amount{}.Sub(lost), lost, marks.over(hour)
		counts.Destroyed = counts.Destroyed.Add(lost)
		b.enter(p, hour, e)
	}
}

// enter adds the same amounts to the account of a payer and to its workload.
func (b *books) enter(p *payer, hour span, e entry) {
	e.Start, e.Account, e.Ancestors = hour.from.Truncate(time.Hour), p.account, b.tree.of(p.account.Queue)
	b.journal.add(e)
	if p.record != nil {
		p.record.add(e)
	}
}

func (b *books) countsOf(p *payer) *Counts {
	if b.counts[p.account] == nil {
		b.counts[p.account] = &Counts{}
	}
	return b.counts[p.account]
}

// finishAfter is how long a workload must be gone until it has finished. A gang may be missing while its pods are replaced.
const finishAfter = time.Minute

// bookAll counts all charges up to a time, and finishes the workloads that pay nothing and have no gang any more.
func (b *books) bookAll(until time.Time, s *snapshot.Snapshot) {
	gone := map[owner]bool{}
	for o, p := range b.payers {
		b.book(p, until)
		switch {
		case len(p.flows) > 0:
		case p.record == nil:
			delete(b.payers, o)
		case until.Sub(p.record.Ended) >= finishAfter:
			gone[o] = true
		}
	}
	if len(gone) == 0 {
		return
	}
	for _, g := range s.Gangs {
		if g.End == nil {
			delete(gone, ownerOfGang(g))
		}
	}
	for o := range gone {
		r := b.payers[o].record
		r.Finished, r.Ended, r.WorkingSince = true, cmp.Or(r.Ended, until), time.Time{}
		if r.Started.IsZero() && !r.Submitted.IsZero() {
			r.Wait = max(0, until.Sub(r.Submitted))
		}
		b.finished = append(b.finished, r)
		delete(b.payers, o)
	}
	if len(b.finished) > 2*maxWorkloads {
		b.finished = costliest(b.finished, maxWorkloads)
	}
}

// records returns the records of the current day that are worth storing. Later bookings do not change them.
func (b *books) records() []*record {
	records := slices.Clone(b.finished)
	for _, p := range b.payers {
		if p.record != nil {
			records = append(records, p.record)
		}
	}
	records = costliest(records, maxWorkloads)
	for k, r := range records {
		records[k] = new(*r)
	}
	return records
}

// rates returns what all machines cost together, and what each queue pays for them.
func (b *books) rates() (total rate, byQueue map[string]snapshot.Dollars) {
	byQueue = map[string]snapshot.Dollars{}
	for _, p := range b.payers {
		for _, r := range p.rates() {
			if total = total.add(r); r.Hourly > 0 {
				byQueue[p.account.Queue] += r.Hourly
			}
		}
	}
	return total, byQueue
}

// closeDay moves the current day to the archive, and opens another one.
func (b *books) closeDay(next time.Time, s *snapshot.Snapshot) {
	b.bookAll(b.today.Add(Day), s)
	b.archive = b.archive.with(&day{Start: b.today, Entries: b.journal.entries(), Records: b.records()}, b.since)
	b.today, b.journal, b.finished = next, journal{}, nil
	b.tree = b.tree.pruned(lastTree(b.archive.recent), s)
	for _, p := range b.payers {
		if p.record != nil {
			p.record.Booked = nil
		}
	}
}
