package execute

import (
	"cmp"
	"context"
	"errors"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/state"
)

// recordLaunches sets Provisioned if all instances exist. Otherwise it sets Failed, and terminates what
// was launched.
func (l *launcher) recordLaunches(ctx context.Context, r *v1alpha1.CapacityRequest, launches []groupLaunch) {
	var nodes []v1alpha1.NodeStatus
	var failure error
	for _, launch := range launches {
		nodes = append(nodes, l.nodeStatus(launch))
		if !errors.Is(launch.err, errOtherGroupFailed) {
			failure = errors.Join(failure, launch.err)
		}
	}
	setNodes := func(s *v1alpha1.CapacityRequestStatus) { s.Nodes = nodes }
	metrics.RecordLaunches(nodes)
	if failure != nil {
		l.log.Error(failure, "Partial launch; terminating the instances that were launched", "request", keyOf(r))
		// The request must have failed before the next observation, which would count the instances as upcoming nodes.
		l.status.patchUntilDone(ctx, r, setNodes, LaunchConditions(r, failure)...)
		l.releaseRequest(ctx, r, nodes)
		return
	}
	l.cloud.observe(ctx)
	l.log.Info("Launched nodes", "request", keyOf(r), "nodes", r.Spec.TotalNodes())
	l.status.patchUntilDone(ctx, r, setNodes, LaunchConditions(r, nil)...)
	if l.cache.LimitsNewNodes() {
		if err := l.store.save(ctx); err != nil && ctx.Err() == nil {
			l.log.Error(err, "Failed to persist the time of a purchase", "request", keyOf(r))
		}
	}
}

// nodeStatus describes the outcome of a launch in one node group.
func (l *launcher) nodeStatus(launch groupLaunch) v1alpha1.NodeStatus {
	st := v1alpha1.NodeStatus{NodeGroup: launch.group, Instances: launch.instances}
	var closed closedError
	switch {
	case launch.err == nil, errors.As(launch.err, &closed):
	case errors.Is(launch.err, errOtherGroupFailed), errors.Is(launch.err, errGangGone), errors.Is(launch.err, cloud.ErrStale):
		st.Message = truncate(launch.err.Error())
	default:
		st.Message = truncate(launch.err.Error())
		st.SetLaunchFailure(LaunchFailure(l.cache, launch.group, launch.zone, launch.err, l.now()))
	}
	return st
}

// releaseRequest withdraws the launches of a failed request, or else terminates their instances. An instance that has
// become a node is drained first.
func (l *launcher) releaseRequest(ctx context.Context, r *v1alpha1.CapacityRequest, nodes []v1alpha1.NodeStatus) {
	l.withdraw(ctx, r)
	for _, n := range nodes {
		g := l.cache.NodeGroup(n.NodeGroup)
		if len(n.Instances) == 0 || g == nil || l.withdrawer(n.NodeGroup) != nil {
			continue
		}
		if !l.tasks.retry(ctx, func() error { return l.terminator.terminateUnused(ctx, g, n.Instances) },
			"Failed to terminate instances; will retry", "request", keyOf(r), "nodeGroup", n.NodeGroup) {
			return
		}
	}
	if ctx.Err() != nil {
		return
	}
	l.cloud.observe(ctx) // Once the request is released, its instances count as the cloud lists them.
	l.status.patchUntilDone(ctx, r, nil, NodesReturned())
}

// LaunchFailure describes a failed launch. It names the market of the node group, so that all groups of that
// market back off.
func LaunchFailure(c *state.Cache, group, zone string, err error, at time.Time) *v1alpha1.LaunchFailure {
	out := &v1alpha1.LaunchFailure{Reason: launchErrorReason(err), At: metav1.NewTime(at)}
	if errors.Is(err, cloud.ErrGroupFull) || c.Traits(group).HidesInstances {
		return out // The error says nothing about other groups of the same market.
	}
	out.InstanceType, out.Zone, out.CapacityType = c.Market(group)
	out.Zone = cmp.Or(zone, out.Zone)
	return out
}

// failureReason returns the reason of the condition Failed for the errors of a request's launches.
func failureReason(err error) string {
	var partial *cloud.PartialLaunchError
	if errors.As(err, &partial) && partial.Got > 0 {
		return v1alpha1.ReasonPartialFill
	}
	return launchErrorReason(err)
}

func launchErrorReason(err error) string {
	switch {
	case errors.Is(err, cloud.ErrInsufficientCapacity), errors.Is(err, cloud.ErrGroupFull):
		return v1alpha1.ReasonInsufficientCapacity
	case errors.Is(err, cloud.ErrQuota):
		return v1alpha1.ReasonQuotaExceeded
	case errors.Is(err, cloud.ErrThrottled):
		return v1alpha1.ReasonThrottled
	case errors.Is(err, cloud.ErrStale):
		return v1alpha1.ReasonPodsReplaced
	}
	return v1alpha1.ReasonProviderRefused
}
