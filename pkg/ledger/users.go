package ledger

import (
	"cmp"
	"slices"
	"time"
)

// user is an account that has used a machine. The users share the time in which the empty machine waits to be terminated.
type user struct {
	Account

	// Use is billing.Part.Use multiplied by seconds.
	Use int64 `json:"use"`
}

// maxUsers is the number of users that a machine remembers. The one that has used it least makes room for a new one.
const maxUsers = 32

// countUse adds the time since the last call to the users of a machine.
func (m *machine) countUse(now time.Time) {
	seconds := span{m.countedUntil, now}.seconds()
	m.countedUntil = now
	for _, c := range m.charges {
		use := c.terms.Value().use
		if use == 0 || seconds <= 0 {
			continue
		}
		k := slices.IndexFunc(m.users, func(u user) bool { return u.Account == c.payer.account })
		if k < 0 {
			slices.SortStableFunc(m.users, func(a, b user) int { return cmp.Compare(b.Use, a.Use) })
			k = min(len(m.users), maxUsers-1)
			m.users = append(m.users[:k], user{Account: c.payer.account})
		}
		m.users[k].Use += use * seconds
	}
}

// users returns the users of the machines that may be terminated one day, for the next leader.
func (f *fleet) users(now time.Time) map[string][]user {
	users := map[string][]user{}
	for name, m := range f.machines {
		m.countUse(now)
		switch {
		case m.node != nil && !m.mayGo:
		case len(m.users) > 0:
			users[name] = slices.Clone(m.users)
		case m.lastUser != Account{}:
			users[name] = []user{{m.lastUser, 1}}
		}
	}
	return users
}
