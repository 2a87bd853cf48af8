package cli

import (
	"context"
	"net/http"
	"slices"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// withAllLimits gives workloads that exceed a limit the same advice as `capmgr status`. Finding every limit that would have to
// be raised takes a simulation, which is too slow for the status that is written in each cycle. If the manager cannot be
// reached, the advice stays as it is.
func (t *leaderTransport) withAllLimits(ctx context.Context, statuses []plan.Status) {
	if !slices.ContainsFunc(statuses, func(s plan.Status) bool { return s.Reason == plan.ExceedsLimit }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, fullerStatusTimeout)
	defer cancel()
	var o overview.Overview
	if t.ask(ctx, http.MethodGet, overviewPath, nil, &o) == nil {
		adoptAdvice(statuses, o.Problems)
	}
}

func adoptAdvice(statuses []plan.Status, problems []overview.Problem) {
	for k, s := range statuses {
		isWorkload := func(span message.Span) bool { return span.Object == s.Gang.Object() }
		for _, p := range problems {
			// A problem without a command was rendered for a user who may not see or change the limits.
			if s.Reason == plan.ExceedsLimit && p.Class == overview.KeepsWaiting && len(p.Command) > 0 &&
				slices.ContainsFunc(slices.Concat(p.Cause, p.Effect), isWorkload) {
				statuses[k].Advice = message.Plain(p.Help.String())
			}
		}
	}
}
