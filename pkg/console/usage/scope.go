package usage

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Hidden replaces the name of a queue, namespace or user whose cost a viewer may see only as part of a sum.
const Hidden = "(hidden)"

// scope is the part of the ledger that a viewer may see. It applies the rules of docs/admin/security.md.
type scope struct {
	overview.Viewer
	// ownQueues are the queues in which the viewer has workloads, or has been charged in this month.
	ownQueues map[string]bool
}

// scopeOf returns the scope of a viewer, given the accounts that have been charged in this month. Earlier months do not count,
// so that a team which has left a queue does not keep seeing what others spend there.
func scopeOf(v overview.Viewer, in overview.Input, charged []ledger.Account) scope {
	s := scope{v, v.OwnQueues(in)}
	parents := map[string]bool{}
	for _, q := range in.Snapshot.Queues {
		parents[q.Parent] = true
	}
	for _, a := range charged {
		if s.seesNamespace(a.Namespace) && !parents[a.Queue] && overview.MayUse(in.Snapshot, a.Namespace, a.Queue) {
			s.ownQueues[a.Queue] = true
		}
	}
	delete(s.ownQueues, "")
	return s
}

func (s scope) seesNamespace(name string) bool { return name != "" && s.Namespaces(name) }

// seesWhole reports whether the viewer may see all the cost of a queue, including what other namespaces spend there.
func (s scope) seesWhole(queue string) bool { return s.Nodes || s.ownQueues[queue] }

// includes reports whether the cost of an account is in the viewer's totals.
func (s scope) includes(a ledger.Account) bool {
	return s.seesWhole(a.Queue) || s.seesNamespace(a.Namespace)
}

// masked returns an account without the names that the viewer may not see.
func (s scope) masked(a ledger.Account) ledger.Account {
	if s.seesNamespace(a.Namespace) {
		return a
	}
	if a.Namespace != "" {
		a.Namespace = Hidden
	}
	if a.Queue != "" && !s.Queues && !s.ownQueues[a.Queue] {
		a.Queue = Hidden
	}
	return a
}

// rowKey is what tells the rows of a report apart.
type rowKey struct {
	ledger.Account
	workload  snapshot.ObjectRef
	date      time.Time
	ancestors ledger.Ancestors
	user      string
	gpuModel  string
}

// byPlace is like ledger.ByQueue, but has a row for each place that a queue has had in the tree.
const byPlace ledger.Grouping = "place"

// departmentOf returns the top-level queue of a row as the viewer may see it.
func (s scope) departmentOf(r ledger.Row) string {
	switch ancestors := r.Ancestors.Names(); {
	case len(ancestors) == 0:
		return s.masked(r.Account).Queue
	case s.Queues:
		return ancestors[0]
	}
	return Hidden
}

// userOf returns the user of a row as the viewer may see it.
func (s scope) userOf(r ledger.Row) string {
	if s.masked(r.Account).Namespace == Hidden {
		return Hidden
	}
	return r.User
}

// group adds up the rows by workload or by model that the viewer may see. Rows whose names are hidden merge, so that not even their number
// shows. The costliest row is first.
func (s scope) group(detailed []ledger.Row, by ledger.Grouping) (rows []ledger.Row) {
	index := map[rowKey]int{}
	for _, r := range detailed {
		if !s.includes(r.Account) {
			continue
		}
		key := rowKey{Account: s.masked(r.Account), date: r.Date}
		switch {
		case by == ByDepartment:
			key.Account = ledger.Account{Queue: s.departmentOf(r)}
		case by == ByUser:
			key.Account, key.user = ledger.Account{}, s.userOf(r)
		case by == ledger.ByModel:
			key.Account, key.gpuModel = ledger.Account{}, cmp.Or(r.GPUModel, UnknownModel)
		case by == byPlace:
			key.Namespace, key.ancestors = "", r.Ancestors
		case by == ledger.ByQueue:
			key.Namespace = ""
		case by == ledger.ByNamespace:
			key.Queue = ""
		case s.seesNamespace(r.Namespace):
			key.workload = r.Workload
		}
		k, found := index[key]
		if !found {
			row := ledger.Row{Account: key.Account, Workload: key.workload, Date: key.date, Ancestors: key.ancestors, User: key.user, GPUModel: key.gpuModel}
			k, rows = len(rows), append(rows, row)
			index[key] = k
		}
		rows[k].Usage = rows[k].Usage.Add(r.Usage)
	}
	slices.SortStableFunc(rows, func(a, b ledger.Row) int {
		return cmp.Or(b.Usage.Total().Compare(a.Usage.Total()), cmp.Compare(a.Queue, b.Queue), cmp.Compare(a.Namespace, b.Namespace),
			cmp.Compare(a.User, b.User), cmp.Compare(a.GPUModel, b.GPUModel))
	})
	return rows
}
