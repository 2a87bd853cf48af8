package execute

import (
	"context"
	"slices"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// withdrawer returns the provider of a node group if its launches can be withdrawn, and nil otherwise.
func (e *Executor) withdrawer(group string) (w cloud.Withdrawer) {
	if g := e.Cache.NodeGroup(group); g != nil {
		w, _ = e.Providers[g.Provider].(cloud.Withdrawer)
	}
	return w
}

func (e *Executor) needsWithdrawal(r *v1alpha1.CapacityRequest) bool {
	return slices.ContainsFunc(r.Spec.Nodes, func(n v1alpha1.NodeRequest) bool {
		return e.withdrawer(n.NodeGroup) != nil
	})
}

// closedError ends the wait for nodes of a request that a plan has closed.
type closedError struct{ step plan.UpdateCapacityRequest }

// Error describes the step that closed the request.
func (c closedError) Error() string { return c.step.String() }

// startWithdrawal withdraws and closes a request. If its launch is still running, the launch stops and does that.
func (e *Executor) startWithdrawal(ctx context.Context, r *v1alpha1.CapacityRequest, s plan.UpdateCapacityRequest) {
	running, _ := e.stopLaunch.Load(keyOf(r))
	if stop, ok := running.(context.CancelCauseFunc); ok {
		stop(closedError{s})
		return
	}
	e.startUnlessRunning(launchKey(r), func() { e.withdrawAndClose(ctx, r, nil, s) })
}

// withdrawAndClose sets the final status last, because a new leader ignores closed requests.
func (e *Executor) withdrawAndClose(ctx context.Context, r *v1alpha1.CapacityRequest, launches []groupLaunch,
	s plan.UpdateCapacityRequest,
) {
	e.withdraw(ctx, r)
	if ctx.Err() != nil {
		return
	}
	e.reportFailure(r, s)
	e.setStatus(ctx, r, func(st *v1alpha1.CapacityRequestStatus) {
		for _, l := range launches {
			*groupStatus(st, l.group) = e.nodeStatus(l)
		}
	}, closingConditions(r, s)...)
	e.Log.Info("Closed CapacityRequest", "request", keyOf(r), "state", s.State, "reason", s.Reason)
}

// withdraw withdraws the launches of a request, and retries until that succeeds.
func (e *Executor) withdraw(ctx context.Context, r *v1alpha1.CapacityRequest) {
	for _, n := range r.Spec.Nodes {
		if w := e.withdrawer(n.NodeGroup); w != nil && ctx.Err() == nil {
			e.retry(ctx, func() error { return w.Withdraw(ctx, e.launchRequest(r, n)) },
				"Failed to withdraw a launch; will retry", "request", keyOf(r), "nodeGroup", n.NodeGroup)
		}
	}
}
