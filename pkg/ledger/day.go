package ledger

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// day has everything that was booked on one day. A day never changes after it has ended. Work that is lost later is
// therefore corrected by entries of the later day, which carry the time of the work.
type day struct {
	Start time.Time `json:"start"`
	// Entries have the totals. In the summary of a day, there is one for each date instead of each hour.
	Entries []entry `json:"entries,omitempty"`
	// Records say which workloads a part of these totals belongs to. A summary has none.
	Records []*record `json:"workloads,omitempty"`
}

// entry is what one account was charged for one hour.
type entry struct {
	Start time.Time `json:"start"`
	Account
	// Ancestors are those that the queue had when it was charged.
	Ancestors Ancestors `json:"ancestors,omitempty"`
	// GPUModel is the model of the machines. Earlier releases record none, and add up the entries that differ only in it.
	GPUModel string `json:"gpuModel,omitempty"`

	Usage     Usage        `json:"usage,omitzero"`
	Allocated ResourceTime `json:"allocated,omitzero"`
	// Capacity is the capacity of the cluster. Only the account without an owner has it.
	Capacity ResourceTime `json:"capacity,omitzero"`
}

type entryKey struct {
	start     int64
	ancestors Ancestors
	gpuModel  string
	Account
}

// journal adds up entries that have the same time, account, ancestors and GPU model.
type journal map[entryKey]*entry

func (j journal) add(e entry) {
	key := entryKey{e.Start.Unix(), e.Ancestors, e.GPUModel, e.Account}
	sum := j[key]
	if sum == nil {
		j[key] = new(e)
		return
	}
	sum.Usage, sum.Allocated, sum.Capacity = sum.Usage.Add(e.Usage), sum.Allocated.Add(e.Allocated), sum.Capacity.Add(e.Capacity)
}

// entries returns copies of the entries. They are sorted by account, because similar neighbors compress well.
func (j journal) entries() []entry {
	byAccount := map[Account][]*entry{}
	for _, e := range j {
		byAccount[e.Account] = append(byAccount[e.Account], e)
	}
	entries := make([]entry, 0, len(j))
	for _, account := range slices.SortedFunc(maps.Keys(byAccount), Account.compare) { // Names are slow to compare, so each is sorted once.
		slices.SortFunc(byAccount[account], func(a, b *entry) int {
			return cmp.Or(cmp.Compare(a.GPUModel, b.GPUModel), a.Start.Compare(b.Start), cmp.Compare(a.Ancestors, b.Ancestors))
		})
		for _, e := range byAccount[account] {
			entries = append(entries, *e)
		}
	}
	return entries
}

// summary returns what is kept of the day for 13 months.
func (d *day) summary() *day {
	j := journal{}
	for _, e := range d.Entries {
		if e.Usage != (Usage{}) {
			j.add(entry{Start: e.Start.Truncate(Day), Account: e.Account, Ancestors: e.Ancestors, GPUModel: e.GPUModel, Usage: e.Usage})
		}
	}
	return &day{Start: d.Start, Entries: j.entries()}
}

// reduced returns the day with the same totals and less detail. Only the costliest workloads and accounts keep their
// names. Among the other accounts, the costliest queues keep their names, and as many of them as accounts also keep their hours.
func (d *day) reduced(workloads, accounts, queues int) *day {
	named := costliestAccounts(d.Entries, accounts, func(a Account) Account { return a })
	if len(d.Records) <= workloads && !slices.ContainsFunc(d.Entries, func(e entry) bool { return !named[e.Account] }) {
		return d
	}
	queueOf := func(a Account) Account { return Account{Queue: a.Queue} }
	hourly, daily := costliestAccounts(d.Entries, accounts, queueOf), costliestAccounts(d.Entries, queues, queueOf)
	// The sum of a date goes into an hour in which the queue was charged, because the fair share skips hours without nodes.
	j, hourOfDate := journal{}, map[entryKey]time.Time{}
	for _, e := range d.Entries {
		switch {
		case named[e.Account]:
		case hourly[queueOf(e.Account)]:
			e.Namespace = Other
		case daily[queueOf(e.Account)]:
			date := entryKey{e.Start.Truncate(Day).Unix(), e.Ancestors, "", queueOf(e.Account)}
			hourOfDate[date] = cmp.Or(hourOfDate[date], e.Start)
			e.Start, e.Namespace = hourOfDate[date], Other
		default:
			e.Account, e.Ancestors = Account{Other, Other}, noAncestors
		}
		j.add(e)
	}
	records := slices.DeleteFunc(slices.Clone(d.Records), func(r *record) bool { return len(r.Booked) > 0 && !named[r.Account()] })
	return &day{Start: d.Start, Entries: j.entries(), Records: costliest(records, workloads)}
}

// costliestAccounts groups entries, and returns the groups that cost most. The account without an owner is always among them.
func costliestAccounts(entries []entry, limit int, groupOf func(Account) Account) map[Account]bool {
	totals := map[Account]Amount{}
	for _, e := range entries {
		totals[groupOf(e.Account)] = totals[groupOf(e.Account)].Add(e.Usage.Total())
	}
	delete(totals, Account{})
	sorted := slices.SortedFunc(maps.Keys(totals), func(a, b Account) int { return cmp.Or(totals[b].Compare(totals[a]), a.compare(b)) })
	set := map[Account]bool{{}: true}
	for _, a := range sorted[:min(limit, len(sorted))] {
		set[a] = true
	}
	return set
}
