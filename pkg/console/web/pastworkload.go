package web

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// viewPastWorkload shows a workload that only the ledger remembers, so that a page that is open when its workload ends can show the cost.
func (s *Server) viewPastWorkload(r *http.Request, in overview.Input, o *overview.Overview) (view, error) {
	l, viewer, err := s.ledgerFor(r, o)
	if errors.Is(err, errNoLedger) {
		return nil, errNotFound
	}
	if err != nil {
		return nil, err
	}
	for _, w := range slices.Backward(s.answers.kept(l)) {
		if w.Ref.Namespace != r.PathValue("namespace") || w.Ref.Name != r.PathValue("name") || !strings.EqualFold(w.Ref.Kind, r.PathValue("kind")) {
			continue
		}
		if existingWorkloads(in.Snapshot)[w.Ref] || !viewer.Namespaces(w.Ref.Namespace) {
			break
		}
		row := pastRowOf(w)
		row.Since = cmp.Or(row.Since, l.AsOf)
		details := overview.PastWorkloadOf(in, viewer, w.Ref, w.Submitted, row)
		details.Cost, details.Why = w.Usage.Total().Cost, message.Spans{{Text: endText(w)}}
		return workloadView{WorkloadDetails: details, Charged: w.Usage}, nil
	}
	return nil, errNotFound
}

// existingWorkloads returns the workloads that have a gang in a snapshot, as the ledger names them.
func existingWorkloads(s *snapshot.Snapshot) map[snapshot.ObjectRef]bool {
	exists := make(map[snapshot.ObjectRef]bool, len(s.Gangs))
	for _, g := range s.Gangs {
		exists[ledger.WorkloadOf(g)] = true
	}
	return exists
}

// hasJustGone reports whether a workload is gone although its record is still open, as it is for a minute or two. The pods of other
// schedulers have no gangs either, but they keep running.
func hasJustGone(w ledger.Workload, l *ledger.Ledger, exists map[snapshot.ObjectRef]bool) bool {
	return !exists[w.Ref] && w.Ended.Before(l.AsOf)
}

// pastRowOf describes a workload that is gone.
func pastRowOf(w ledger.Workload) workload {
	return workload{
		Name: message.Spans{{Text: w.Ref.Name, Object: w.Ref.Object()}}, Queue: w.Queue, User: w.User,
		Reason: plan.Finished, Ending: endingOf(w), GPUs: w.MilliGPUs, GPUModels: w.GPUModels, Since: w.Ended, Runtime: w.Runtime,
	}
}

func endingOf(w ledger.Workload) overview.Ending {
	switch {
	case w.Outcome == ledger.Completed:
		return overview.Finished
	case w.Outcome == ledger.Deleted:
		return overview.Deleted
	case w.Outcome == ledger.Failed || w.WasFailing:
		return overview.Failed
	case w.Finished && w.Started.IsZero(): // An open record may be a minute behind.
		return overview.NeverRan
	}
	return overview.Ended
}

func endText(w ledger.Workload) string {
	text := cmp.Or(map[ledger.Outcome]string{
		ledger.Completed: "It has finished", ledger.Failed: "It has failed", ledger.Deleted: "It was deleted",
	}[w.Outcome], "It is gone")
	switch {
	case w.WasFailing && w.Outcome != ledger.Completed: // The runtime would include the time in which its pods did not work.
		return text + ". Its pods were failing until then"
	case !w.Started.IsZero():
		return fmt.Sprintf("%s. It waited for %s and ran for %s", text, overview.Duration(w.Wait), overview.Duration(w.Runtime))
	case w.Finished:
		return text + ", and never ran"
	}
	return text
}
