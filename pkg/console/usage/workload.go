package usage

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// ChargedTo returns all that a gang has been charged, including the runs before its restarts. The ledger charges top owners,
// so the result is zero for a gang that shares its owner, such as one replica of a Deployment.
func ChargedTo(l *ledger.Ledger, s *snapshot.Snapshot, id snapshot.GangID) (u ledger.Usage) {
	g := s.Gang(id)
	if g == nil {
		return u
	}
	owner := ledger.WorkloadOf(g)
	sharesOwner := func(other *snapshot.Gang) bool {
		return other != g && other.Namespace == g.Namespace && ledger.WorkloadOf(other) == owner
	}
	if slices.ContainsFunc(s.Gangs, sharesOwner) {
		return u
	}
	inNamespace := func(a ledger.Account) bool { return a.Namespace == g.Namespace }
	for _, w := range l.Workloads(ledger.Query{From: l.AsOf, Includes: inNamespace}) {
		if w.Ref == owner {
			u = u.Add(w.Usage)
		}
	}
	return u
}
