package execute

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// launcher launches the nodes of CapacityRequests and records the outcome. A gang cannot use only some of its nodes, so
// after a partial launch the launcher returns the instances that it got, unless they could not be bought back. See KeepsInstances.
//
// At most one task runs for each request, whether it launches, withdraws or terminates.
type launcher struct {
	*environment
	cloud      *cloudAccess
	status     *requestStatusWriter
	terminator *terminator
	store      *stateStore

	// stoppers maps the key of a request to the context.CancelCauseFunc that ends its running launch.
	stoppers sync.Map
}

const launchKeyPrefix = "launch "

// launchKey is the key of all background work for a CapacityRequest.
func launchKey(r *v1alpha1.CapacityRequest) string { return launchKeyPrefix + keyOf(r) }

// hasOrphanLaunch reports whether a launch is still running although its CapacityRequest was deleted with its gang. Snapshots
// do not count the nodes of such a launch.
func (l *launcher) hasOrphanLaunch() bool {
	return l.tasks.anyRunning(func(key string) bool {
		request, isLaunch := strings.CutPrefix(key, launchKeyPrefix)
		namespace, name, _ := strings.Cut(request, "/")
		return isLaunch && l.cache.Request(namespace, name) == nil
	})
}

// continueOpenRequests continues what a previous leader or a failed attempt has left unfinished. It repeats launches
// with the same client tokens, and terminates the instances of failed requests.
func (l *launcher) continueOpenRequests(ctx context.Context) {
	for _, r := range l.cache.OpenRequests() {
		if isTrue(r, v1alpha1.ConditionFailed) {
			l.tasks.start(launchKey(r), func() { l.releaseRequest(ctx, r, r.Status.Nodes) })
			continue
		}
		l.start(ctx, r, nil)
	}
}

// start launches the nodes of a request in the background and records the outcome. probes is the argument of LaunchInStages.
func (l *launcher) start(ctx context.Context, r *v1alpha1.CapacityRequest, probes []string) {
	l.tasks.start(launchKey(r), func() {
		if latest := l.cache.Request(r.Namespace, r.Name); latest != nil && isTrue(latest, v1alpha1.ConditionReleased) {
			return // The request was closed after the caller had read it.
		}
		waitCtx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		l.stoppers.Store(keyOf(r), cancel)
		defer l.stoppers.Delete(keyOf(r))
		if isTrue(r, v1alpha1.ConditionAccepted) {
			probes = nil // Any of the launches may have been made before, and only repeating it reveals its instances.
		} else { // A launch may take a minute, and users should see that it has begun.
			if err := l.status.patch(ctx, r, nil, launchingCondition); err != nil {
				l.log.Error(err, "Failed to set CapacityRequest status before the launch", "request", keyOf(r))
			}
		}
		launches := LaunchInStages(r, probes, func(parts []v1alpha1.NodeRequest) []LaunchOutcome {
			return l.launchAll(ctx, waitCtx, cancel, r, parts)
		})
		var errs []error
		for _, launch := range launches {
			errs = append(errs, launch.Err)
		}
		var closed closedError
		switch {
		case ctx.Err() != nil: // The next leader repeats the launch with the same client tokens.
		case errors.As(errors.Join(errs...), &closed):
			l.withdrawAndClose(ctx, r, launches, closed.step)
		default:
			l.recordLaunches(ctx, r, launches)
		}
	})
}

// LaunchInStages first launches the parts of a request whose client tokens are in probes, and launches the other parts only if that
// succeeds. It returns an outcome for each part, in the order of the request.
func LaunchInStages(r *v1alpha1.CapacityRequest, probes []string, launch func([]v1alpha1.NodeRequest) []LaunchOutcome) []LaunchOutcome {
	parts := r.Spec.Launches()
	outcomes, failed := make([]LaunchOutcome, len(parts)), false
	for _, isProbe := range [...]bool{true, false} {
		var stage []v1alpha1.NodeRequest
		var positions []int
		for k, n := range parts {
			if slices.Contains(probes, n.ClientToken) == isProbe {
				stage, positions = append(stage, n), append(positions, k)
				outcomes[k] = LaunchOutcome{Request: n, Err: errOtherGroupFailed}
			}
		}
		if failed {
			break
		}
		for k, outcome := range launch(stage) {
			outcomes[positions[k]], failed = outcome, failed || outcome.Err != nil
		}
	}
	return outcomes
}

// launchAll launches some parts of a request in parallel. When one launch fails, it stops waiting for the others, because a gang cannot use
// only some of its nodes.
func (l *launcher) launchAll(
	ctx, waitCtx context.Context, cancel context.CancelCauseFunc, r *v1alpha1.CapacityRequest, parts []v1alpha1.NodeRequest,
) []LaunchOutcome {
	launches := make([]LaunchOutcome, len(parts))
	var all sync.WaitGroup
	var first firstLaunch
	for k, n := range parts {
		all.Go(func() {
			until := ctx // A launch that cannot be withdrawn is repeated until its outcome is known.
			if l.withdrawer(n.NodeGroup) != nil {
				until = waitCtx
			}
			// A panic fails the request, because retries might panic forever. Any instances that the cloud has already launched
			// carry the request's tag, and are treated as its orphans.
			ids, err := guard.Get(launchKey(r), func() ([]string, error) { return l.launch(ctx, until, r, n, &first) })
			if err != nil {
				cancel(errOtherGroupFailed)
			}
			launches[k] = LaunchOutcome{n, ids, err}
		})
	}
	all.Wait()
	return launches
}

// errOtherGroupFailed ends the wait for nodes after a launch in another group of the request has failed.
var errOtherGroupFailed = errors.New("canceled: launch in another node group of the request failed")

// errGangGone ends the launch for a request that was deleted with its gang.
var errGangGone = errors.New("gang is gone")

// pendingInterval is the time between two calls for a pending launch.
const pendingInterval = time.Second

// launch repeats a launch with the same client token until it definitely succeeds or fails. Canceling ctx aborts the running
// call. Canceling until only ends the wait: one last call then collects the nodes that exist by that time.
func (l *launcher) launch(ctx, until context.Context, r *v1alpha1.CapacityRequest, n v1alpha1.NodeRequest,
	first *firstLaunch,
) (ids []string, err error) {
	g := l.cache.NodeGroup(n.NodeGroup)
	if g == nil {
		return nil, fmt.Errorf("node group %s is not configured: %w", n.NodeGroup, cloud.ErrRejected)
	}
	var progress launchProgress
	for pauses := RetryBackoff(); ctx.Err() == nil; {
		request := l.launchRequest(r, n)
		request.Pending = progress.reason != ""
		switch latest := l.cache.Request(r.Namespace, r.Name); {
		case request.Pending && (latest == nil || latest.UID != r.UID):
			return ids, closedError{
				plan.UpdateCapacityRequest{State: plan.RequestReleased, Reason: v1alpha1.ReasonGangGone},
			}
		case latest == nil && (err == nil || errors.Is(err, cloud.ErrThrottled)): // Nothing was launched.
			return nil, errGangGone
		}
		ids, err = l.cloud.providers[g.Provider].Launch(ctx, request)
		if len(ids) > 0 {
			first.record(l.now())
		}
		late := first.age(l.now()) > maxPartialAge ||
			l.now().Sub(r.CreationTimestamp.Time) > g.ProvisionTimeout.Duration
		var pending cloud.PendingError
		switch {
		case err != nil && until.Err() != nil:
			return ids, context.Cause(until)
		case errors.As(err, &pending):
			progress = l.recordProgress(until, r, n, ids, pending, progress)
			clock.Sleep(until, pendingInterval)
		case !isRetriable(err), errors.Is(err, cloud.ErrThrottled) && late && !request.Pending:
			return ids, err
		default:
			l.log.Error(err, "Failed to launch nodes; will retry with the same client token",
				"request", keyOf(r), "nodeGroup", n.NodeGroup)
			clock.Sleep(until, pauses.Step())
		}
	}
	return ids, context.Cause(ctx)
}

// isRetriable reports whether repeating a launch with the same client token may give a different result.
func isRetriable(err error) bool {
	var partial *cloud.PartialLaunchError
	final := errors.As(err, &partial) && partial.Final
	return !final && (errors.Is(err, cloud.ErrThrottled) || errors.Is(err, cloud.ErrUnknownOutcome))
}

// launchRequest converts one launch of a CapacityRequest into a request to the provider. The node group must be configured.
func (l *launcher) launchRequest(r *v1alpha1.CapacityRequest, n v1alpha1.NodeRequest) cloud.LaunchRequest {
	out := cloud.LaunchRequest{
		Group:              state.GroupConfig(*l.cache.NodeGroup(n.NodeGroup)),
		Count:              int(n.Count),
		Zone:               n.Zone,
		Token:              n.ClientToken,
		CapacityRequest:    keyOf(r),
		CapacityRequestUID: string(r.UID),
		Created:            r.CreationTimestamp.Time,
		Needs:              l.cache.LaunchNeeds(r, n.NodeGroup),
		Registered:         l.cache.ArrivedNodes(r, n.NodeGroup),
	}
	for _, p := range n.Pods {
		out.Pods = append(out.Pods, cloud.Pod{
			Namespace: r.Namespace,
			Name:      p.Name,
			UID:       string(p.UID),
			Waiting:   l.cache.Pod(p.UID) != nil,
			Deleted:   !l.cache.HasPod(p.UID),
		})
	}
	return out
}

// maxPartialAge is how long a throttled launch is retried once another launch of the same request has returned instances. Those
// instances already cost money, but the gang cannot use them until it has the rest.
const maxPartialAge = 30 * time.Second

// firstLaunch is the time at which the first instances of a request were launched.
type firstLaunch struct {
	mu sync.Mutex
	at time.Time
}

func (f *firstLaunch) record(at time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.at.IsZero() {
		f.at = at
	}
}

// age returns the time since the first launch, or 0 if there was none.
func (f *firstLaunch) age(now time.Time) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.at.IsZero() {
		return 0
	}
	return now.Sub(f.at)
}
