package execute

import (
	"context"
	"slices"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// withdrawer returns the provider of a node group if its launches can be withdrawn, and nil otherwise.
func (l *launcher) withdrawer(group string) (w cloud.Withdrawer) {
	if g := l.cache.NodeGroup(group); g != nil {
		w, _ = l.cloud.providers[g.Provider].(cloud.Withdrawer)
	}
	return w
}

// needsWithdrawal reports whether a provider has to be told when the request is closed.
func (l *launcher) needsWithdrawal(r *v1alpha1.CapacityRequest) bool {
	return slices.ContainsFunc(r.Spec.Nodes, func(n v1alpha1.NodeRequest) bool {
		return l.withdrawer(n.NodeGroup) != nil
	})
}

// closedError ends the wait for nodes of a request that a plan has closed.
type closedError struct{ step plan.UpdateCapacityRequest }

// Error describes the step that closed the request.
func (c closedError) Error() string { return c.step.String() }

// startWithdrawal withdraws and closes a request in the background. If the launch is still running, it is told to stop and then
// does both itself.
func (l *launcher) startWithdrawal(ctx context.Context, r *v1alpha1.CapacityRequest, s plan.UpdateCapacityRequest) {
	running, _ := l.stoppers.Load(keyOf(r))
	if stop, ok := running.(context.CancelCauseFunc); ok {
		stop(closedError{s})
		return
	}
	l.tasks.start(launchKey(r), func() { l.withdrawAndClose(ctx, r, nil, s) })
}

// withdrawAndClose withdraws the launches of a request and closes it. The status is written last, because a new leader
// ignores closed requests.
func (l *launcher) withdrawAndClose(ctx context.Context, r *v1alpha1.CapacityRequest, launches []LaunchOutcome,
	s plan.UpdateCapacityRequest,
) {
	l.withdraw(ctx, r)
	if ctx.Err() != nil {
		return
	}
	l.status.reportFailure(r, s)
	l.status.patchUntilDone(ctx, r, func(st *v1alpha1.CapacityRequestStatus) {
		for _, n := range NodeStatuses(l.cache, launches, l.now()) {
			*groupStatus(st, n.NodeGroup) = n
		}
	}, closingConditions(r, s)...)
	l.log.Info("Closed CapacityRequest", "request", keyOf(r), "state", s.State, "reason", s.Reason)
}

// withdraw withdraws the launches of a request, and retries until that succeeds.
func (l *launcher) withdraw(ctx context.Context, r *v1alpha1.CapacityRequest) {
	for _, n := range r.Spec.Nodes {
		if w := l.withdrawer(n.NodeGroup); w != nil && ctx.Err() == nil {
			l.tasks.retry(ctx, func() error { return w.Withdraw(ctx, l.launchRequest(r, n)) },
				"Failed to withdraw a launch; will retry", "request", keyOf(r), "nodeGroup", n.NodeGroup)
		}
	}
}
