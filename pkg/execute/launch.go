package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// createRequest creates a CapacityRequest before its launch. The name is a function of gang and attempt, so that a
// repeated creation is one object.
//
// A request that may exist although its creation was not confirmed is kept in unconfirmed.
func (e *Executor) createRequest(ctx context.Context, s plan.CreateCapacityRequest) error {
	r := NewCapacityRequest(s)
	if err := e.recordPurchase(ctx, s); err != nil {
		return fmt.Errorf("create CapacityRequest for %s: %w", s.Gang, err)
	}
	err := e.Client.Create(ctx, r)
	if apierrors.IsAlreadyExists(err) {
		e.unconfirmed = append(e.unconfirmed, client.ObjectKeyFromObject(r))
		return nil
	}
	if err != nil {
		if !isDefinite(err) {
			e.unconfirmed = append(e.unconfirmed, client.ObjectKeyFromObject(r))
		}
		return fmt.Errorf("create CapacityRequest for %s: %w", s.Gang, err)
	}
	e.Cache.AssumeRequest(r)
	e.Log.Info("Created CapacityRequest", "gang", s.Gang.String(), "request", r.Name, "attempt", s.Attempt,
		"nodeGroups", r.Spec.GroupNames(), "nodes", r.Spec.TotalNodes(), "hourlyCost", r.Spec.HourlyCost)
	e.event(s.Gang, "Normal", "ScaleUpRequested", "Requested "+s.Nodes())
	return nil
}

// NewCapacityRequest returns the object that a step creates.
func NewCapacityRequest(s plan.CreateCapacityRequest) *v1alpha1.CapacityRequest {
	r := &v1alpha1.CapacityRequest{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.Gang.Namespace,
			Name:      s.Request,
			Labels:    map[string]string{v1alpha1.PodSetLabel: s.PodSetHash},
		},
		Spec: v1alpha1.CapacityRequestSpec{
			Gang: v1alpha1.GangReference{
				APIVersion: s.Gang.APIVersion,
				Kind:       s.Gang.Kind,
				Name:       s.Gang.Name,
				UID:        types.UID(s.Gang.UID),
			},
			Queue:      s.Queue,
			Attempt:    s.Attempt,
			HourlyCost: v1alpha1.Dollars(s.HourlyCost).String(),
		},
	}
	if s.Gang.Kind != v1alpha1.NodeGroupKind { // a node group is part of the configuration, not an object
		r.OwnerReferences = []metav1.OwnerReference{{
			APIVersion: s.Gang.APIVersion,
			Kind:       s.Gang.Kind,
			Name:       s.Gang.Name,
			UID:        types.UID(s.Gang.UID),
		}}
	}
	for _, p := range s.Purchases {
		n := v1alpha1.NodeRequest{NodeGroup: p.Group, Count: int32(p.Count), Zone: p.Zone, ClientToken: p.Token} //nolint:gosec // limited by the group's maximum
		for _, pod := range p.Pods {
			//nolint:gosec // less than the count
			n.Pods = append(n.Pods, v1alpha1.PodReference{
				Name:         pod.Name,
				UID:          types.UID(pod.UID),
				Node:         int32(pod.Node),
				ExistingNode: pod.ExistingNode,
			})
		}
		r.Spec.Nodes = append(r.Spec.Nodes, n)
	}
	return r
}

// confirmRequests finds out whether the unconfirmed requests exist.
func (e *Executor) confirmRequests(ctx context.Context) error {
	for len(e.unconfirmed) > 0 {
		r := &v1alpha1.CapacityRequest{}
		err := e.Client.Get(ctx, e.unconfirmed[0], r)
		switch {
		case err == nil:
			e.Cache.AssumeRequest(r)
		case !apierrors.IsNotFound(err):
			return fmt.Errorf("get unconfirmed CapacityRequest %s: %w", e.unconfirmed[0], err)
		}
		e.unconfirmed = e.unconfirmed[1:]
	}
	return nil
}

// assumedLaunchTime is how long a launch is assumed to take if the manager dies before recording it.
const assumedLaunchTime = time.Minute

// recordPurchase persists a purchase for the limit on new nodes per hour, which outlives gang and request.
func (e *Executor) recordPurchase(ctx context.Context, s plan.CreateCapacityRequest) error {
	if !e.Cache.LimitsNewNodes() {
		return nil
	}
	purchase := state.PurchaseRecord{
		Request: s.Gang.Namespace + "/" + s.Request,
		At:      e.Now().Add(assumedLaunchTime),
		Queue:   s.Queue,
	}
	if owner := (v1alpha1.GangReference{APIVersion: s.Gang.APIVersion, Kind: s.Gang.Kind}); !owner.KeepsWarm() {
		purchase.Gang = s.Gang.String()
	}
	for _, p := range s.Purchases {
		purchase.Nodes += p.Count
	}
	e.Cache.RecordPurchase(purchase)
	return e.saveState(ctx)
}

const launchKeyPrefix = "launch "

// launchKey is the key of all background work for a CapacityRequest.
func launchKey(r *v1alpha1.CapacityRequest) string { return launchKeyPrefix + keyOf(r) }

func keyOf(r *v1alpha1.CapacityRequest) string { return r.Namespace + "/" + r.Name }

// hasOrphanLaunch reports whether a launch is running whose CapacityRequest was deleted with its gang. The
// snapshot does not count the nodes it launches.
func (e *Executor) hasOrphanLaunch() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for key := range e.running {
		request, ok := strings.CutPrefix(key, launchKeyPrefix)
		namespace, name, _ := strings.Cut(request, "/")
		if ok && e.Cache.Request(namespace, name) == nil {
			return true
		}
	}
	return false
}

// groupLaunch is the outcome of a launch in one node group.
type groupLaunch struct {
	group, zone string
	instances   []string
	err         error
}

// startLaunch launches the nodes of a request in the background and records the outcome.
func (e *Executor) startLaunch(ctx context.Context, r *v1alpha1.CapacityRequest) {
	e.startUnlessRunning(launchKey(r), func() {
		if latest := e.Cache.Request(r.Namespace, r.Name); latest != nil && isTrue(latest, v1alpha1.ConditionReleased) {
			return // it was closed after the caller had read it
		}
		waitCtx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		e.stopLaunch.Store(keyOf(r), cancel)
		defer e.stopLaunch.Delete(keyOf(r))
		if !isTrue(r, v1alpha1.ConditionAccepted) { // a launch may take a minute
			if err := e.patchStatus(ctx, r, nil, launchingCondition); err != nil {
				e.Log.Error(err, "Failed to set CapacityRequest status before the launch", "request", keyOf(r))
			}
		}
		launches := e.launchAll(ctx, waitCtx, cancel, r)
		var errs []error
		for _, l := range launches {
			errs = append(errs, l.err)
		}
		var closed closedError
		switch {
		case ctx.Err() != nil: // the next leader repeats the launch with the same client tokens
		case errors.As(errors.Join(errs...), &closed):
			e.withdrawAndClose(ctx, r, launches, closed.step)
		default:
			e.recordLaunches(ctx, r, launches)
		}
	})
}

// launchAll launches in all node groups of a request in parallel. A failure in one group ends the wait for the others,
// because a gang cannot use only some of its nodes.
func (e *Executor) launchAll(
	ctx, waitCtx context.Context, cancel context.CancelCauseFunc, r *v1alpha1.CapacityRequest,
) []groupLaunch {
	launches := make([]groupLaunch, len(r.Spec.Nodes))
	var all sync.WaitGroup
	var first firstLaunch
	for k, n := range r.Spec.Nodes {
		all.Go(func() {
			until := ctx // a launch that cannot be withdrawn is repeated until its outcome is known
			if e.withdrawer(n.NodeGroup) != nil {
				until = waitCtx
			}
			// A panic fails the request, because a retry might never end. If the cloud has launched instances by then,
			// they are tagged with the request and are treated as its orphans.
			ids, err := guard.Get(launchKey(r), func() ([]string, error) { return e.launch(ctx, until, r, n, &first) })
			if err != nil {
				cancel(errOtherGroupFailed)
			}
			launches[k] = groupLaunch{n.NodeGroup, n.Zone, slices.Sorted(slices.Values(ids)), err}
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

// launch repeats a launch with the same client token until it succeeds or fails. ctx cancels a running call. When until
// is done, one last call collects the nodes that exist by then.
func (e *Executor) launch(ctx, until context.Context, r *v1alpha1.CapacityRequest, n v1alpha1.NodeRequest,
	first *firstLaunch,
) (ids []string, err error) {
	g := e.Cache.NodeGroup(n.NodeGroup)
	if g == nil {
		return nil, fmt.Errorf("node group %s is not configured: %w", n.NodeGroup, cloud.ErrRejected)
	}
	var progress launchProgress
	for pauses := RetryBackoff(); ctx.Err() == nil; {
		request := e.launchRequest(r, n)
		request.Pending = progress.reason != ""
		switch latest := e.Cache.Request(r.Namespace, r.Name); {
		case request.Pending && (latest == nil || latest.UID != r.UID):
			return ids, closedError{
				plan.UpdateCapacityRequest{State: plan.RequestReleased, Reason: v1alpha1.ReasonGangGone},
			}
		case latest == nil && (err == nil || errors.Is(err, cloud.ErrThrottled)): // nothing was launched
			return nil, errGangGone
		}
		ids, err = e.Providers[g.Provider].Launch(ctx, request)
		if len(ids) > 0 {
			first.record(e.Now())
		}
		late := first.age(e.Now()) > maxPartialAge ||
			e.Now().Sub(r.CreationTimestamp.Time) > g.ProvisionTimeout.Duration
		var pending cloud.PendingError
		switch {
		case err != nil && until.Err() != nil:
			return ids, context.Cause(until)
		case errors.As(err, &pending):
			progress = e.recordProgress(until, r, n, ids, pending, progress)
			clock.Sleep(until, pendingInterval)
		case !isRetriable(err), errors.Is(err, cloud.ErrThrottled) && late && !request.Pending:
			return ids, err
		default:
			e.Log.Error(err, "Failed to launch nodes; will retry with the same client token",
				"request", keyOf(r), "nodeGroup", n.NodeGroup)
			clock.Sleep(until, pauses.Step())
		}
	}
	return ids, context.Cause(ctx)
}

// isRetriable reports whether the same client token may get another answer.
func isRetriable(err error) bool {
	var partial *cloud.PartialLaunchError
	final := errors.As(err, &partial) && partial.Final
	return !final && (errors.Is(err, cloud.ErrThrottled) || errors.Is(err, cloud.ErrUnknownOutcome))
}

// launchRequest is the part of a CapacityRequest for one configured node group, as its provider needs it.
func (e *Executor) launchRequest(r *v1alpha1.CapacityRequest, n v1alpha1.NodeRequest) cloud.LaunchRequest {
	out := cloud.LaunchRequest{
		Group:              state.GroupConfig(*e.Cache.NodeGroup(n.NodeGroup)),
		Count:              int(n.Count),
		Zone:               n.Zone,
		Token:              n.ClientToken,
		CapacityRequest:    keyOf(r),
		CapacityRequestUID: string(r.UID),
		Created:            r.CreationTimestamp.Time,
		Registered:         e.Cache.ArrivedNodes(r, n.NodeGroup),
	}
	for _, p := range n.Pods {
		out.Pods = append(out.Pods, cloud.Pod{
			Namespace: r.Namespace,
			Name:      p.Name,
			UID:       string(p.UID),
			Waiting:   e.Cache.Pod(p.UID) != nil,
			Deleted:   !e.Cache.HasPod(p.UID),
		})
	}
	return out
}

// maxPartialAge is how long a throttled launch is retried after another group of the request has launched
// instances. They cost money and cannot be used alone.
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

// age is zero before the first launch.
func (f *firstLaunch) age(now time.Time) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.at.IsZero() {
		return 0
	}
	return now.Sub(f.at)
}

// recordLaunches sets Provisioned if all instances exist. Otherwise it sets Failed, and terminates what
// was launched.
func (e *Executor) recordLaunches(ctx context.Context, r *v1alpha1.CapacityRequest, launches []groupLaunch) {
	var nodes []v1alpha1.NodeStatus
	var failure error
	for _, l := range launches {
		nodes = append(nodes, e.nodeStatus(l))
		if !errors.Is(l.err, errOtherGroupFailed) {
			failure = errors.Join(failure, l.err)
		}
	}
	setNodes := func(s *v1alpha1.CapacityRequestStatus) { s.Nodes = nodes }
	metrics.RecordLaunches(nodes)
	if failure != nil {
		e.Log.Error(failure, "Partial launch; terminating the instances that were launched", "request", keyOf(r))
		// Set before the next observation, which would count the instances as upcoming nodes.
		e.setStatus(ctx, r, setNodes, LaunchConditions(r, failure)...)
		e.releaseRequest(ctx, r, nodes)
		return
	}
	e.observe(ctx)
	e.Log.Info("Launched nodes", "request", keyOf(r), "nodes", r.Spec.TotalNodes())
	e.setStatus(ctx, r, setNodes, LaunchConditions(r, nil)...)
	if e.Cache.LimitsNewNodes() {
		if err := e.saveState(ctx); err != nil && ctx.Err() == nil {
			e.Log.Error(err, "Failed to persist the time of a purchase", "request", keyOf(r))
		}
	}
}

// observe reads the node groups, so that the next snapshot contains a change that was just made.
func (e *Executor) observe(ctx context.Context) {
	if err := e.Observe(ctx); err != nil && ctx.Err() == nil {
		e.Log.Error(err, "Failed to list node groups")
	}
}

// nodeStatus describes the outcome of a launch in one node group.
func (e *Executor) nodeStatus(l groupLaunch) v1alpha1.NodeStatus {
	st := v1alpha1.NodeStatus{NodeGroup: l.group, Instances: l.instances}
	var closed closedError
	switch {
	case l.err == nil, errors.As(l.err, &closed):
	case errors.Is(l.err, errOtherGroupFailed), errors.Is(l.err, errGangGone), errors.Is(l.err, cloud.ErrStale):
		st.Message = truncate(l.err.Error())
	default:
		st.Message = truncate(l.err.Error())
		st.SetLaunchFailure(LaunchFailure(e.Cache, l.group, l.zone, l.err, e.Now()))
	}
	return st
}

// releaseRequest withdraws the launches of a failed request, or else terminates their instances. An instance that has
// become a node is drained first.
func (e *Executor) releaseRequest(ctx context.Context, r *v1alpha1.CapacityRequest, nodes []v1alpha1.NodeStatus) {
	e.withdraw(ctx, r)
	for _, n := range nodes {
		g := e.Cache.NodeGroup(n.NodeGroup)
		if len(n.Instances) == 0 || g == nil || e.withdrawer(n.NodeGroup) != nil {
			continue
		}
		if !e.retry(ctx, func() error { return e.terminateUnused(ctx, g, n.Instances) },
			"Failed to terminate instances; will retry", "request", keyOf(r), "nodeGroup", n.NodeGroup) {
			return
		}
	}
	if ctx.Err() != nil {
		return
	}
	e.observe(ctx) // from Released on, the instances count as the cloud lists them
	e.setStatus(ctx, r, nil, NodesReturned())
}

// terminateUnused terminates instances of one group. A node on which pods run stays as an ordinary node.
func (e *Executor) terminateUnused(ctx context.Context, g *v1alpha1.NodeGroup, instances []string) error {
	nodes, err := e.nodesOf(ctx, instances)
	if err != nil {
		return err
	}
	var steps []plan.TerminateNode
	for _, id := range instances {
		steps = append(steps, plan.TerminateNode{Group: g.Name, Instance: id, Node: nodes[id]})
	}
	_, err = e.drainAndTerminate(ctx, g, steps)
	return err
}

// LaunchFailure describes a failed launch. It names the market of the node group, so that all groups of that
// market back off.
func LaunchFailure(c *state.Cache, group, zone string, err error, at time.Time) *v1alpha1.LaunchFailure {
	out := &v1alpha1.LaunchFailure{Reason: launchErrorReason(err), At: metav1.NewTime(at)}
	if errors.Is(err, cloud.ErrGroupFull) || c.Traits(group).HidesInstances {
		return out // it says nothing about other groups of the same market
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
