package execute

import (
	"context"
	"errors"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// handleFailure cleans up after a bind that failed for some or all pods of a gang. After a transient error, the next plan binds
// the remaining pods. After a rejection, the gang is rolled back.
func (b *binder) handleFailure(ctx context.Context, g *gangBind) {
	if ctx.Err() == nil {
		b.log.Error(errors.Join(g.errs...), "Failed to bind pods", "gang", g.Gang.String(), "queue", g.Queue)
	}
	for _, a := range g.untried {
		b.cache.ForgetAssumedBind(types.UID(a.UID))
	}
	for k, a := range g.failed {
		if isRejected(g.errs[k]) {
			b.cache.RecordRefusedBind(a.Node, b.now())
		}
		if isDefinite(g.errs[k]) {
			b.forgetBind(ctx, a)
			continue
		}
		b.tasks.start("confirm bind "+a.UID, func() { b.confirmBind(ctx, a) })
	}
	lasting := slices.ContainsFunc(g.errs, wouldFailAgain) || g.missing.Action != ""
	if wait := backoffAfter(b.history.record(g, b.now()), lasting); wait > 0 {
		b.cache.BackOffStart(g.Gang.GangID(), b.now().Add(wait), g.failure())
	}
	if slices.ContainsFunc(g.errs, isRejected) {
		b.rollBack(ctx, g)
	}
}

// failure says why a gang was not bound.
func (g *gangBind) failure() snapshot.StartFailure {
	switch {
	case g.missing.Action != "":
		return g.missing
	case g.volumeError != nil:
		return snapshot.StartFailure{Action: snapshot.BindVolume, Message: g.volumeError.Error()}
	}
	k := max(0, slices.IndexFunc(g.errs, isRejected))
	failure := snapshot.StartFailure{Action: snapshot.BindPod, Message: messageOf(g.errs[k])}
	if k < len(g.failed) {
		failure.Node = g.failed[k].Node
	}
	return failure
}

// forgetBind frees the capacity and the devices of a pod that was not bound.
func (b *binder) forgetBind(ctx context.Context, a plan.Assignment) {
	if len(a.Claims) == 0 {
		b.cache.ForgetAssumedBind(types.UID(a.UID))
		return
	}
	b.tasks.start("release claims of "+a.UID, func() {
		b.tasks.retry(ctx, func() error {
			return b.claims.release(ctx, a)
		}, "Failed to release resource claims; will retry", "pod", a.Namespace+"/"+a.Pod)
		// The pod may only become pending again once its claims are released, because its next bind allocates the same claims.
		b.cache.ForgetAssumedBind(types.UID(a.UID))
	})
}

// confirmBind finds out whether a bind that got no response has succeeded. Until that is known, the cache assumes that the pod
// is bound, so that its resources are not allocated to another pod.
func (b *binder) confirmBind(ctx context.Context, a plan.Assignment) {
	b.tasks.retry(ctx, func() error {
		pod, err := b.kube.CoreV1().Pods(a.Namespace).Get(ctx, a.Pod, metav1.GetOptions{})
		if apierrors.IsNotFound(err) || err == nil && (string(pod.UID) != a.UID || pod.Spec.NodeName == "") {
			b.forgetBind(ctx, a)
			return nil
		}
		return err
	}, "Failed to get pod after an unconfirmed bind; will retry", "pod", a.Namespace+"/"+a.Pod)
}

// rollBack evicts the pods that were bound before another pod of their gang was rejected. If the gang was already running some
// pods, nothing is evicted. The exception is a gang that has never reached its minimum and whose grace period is over: it loses
// its earlier pods too.
func (b *binder) rollBack(ctx context.Context, g *gangBind) {
	id := g.Gang.GangID()
	running, expired := b.runningPods(g.before)
	evict := g.bound
	switch {
	case expired:
		evict = append(evict, running...)
	case len(running) > 0:
		return
	}
	for _, a := range evict {
		p := plan.PodRef{Namespace: a.Namespace, Name: a.Pod, UID: a.UID}
		b.tasks.start("roll back "+p.UID, func() { b.evictUnlessComplete(ctx, id, p, g.failed) })
	}
}

// runningPods returns the bound pods of a gang. expired is true if the gang has never reached its minimum, and has been partly
// bound for longer than its grace period.
func (b *binder) runningPods(g *snapshot.Gang) (pods []plan.Assignment, expired bool) {
	if g == nil {
		return nil, false
	}
	for _, p := range g.Members {
		if p.Node != "" && !p.Terminating {
			pods = append(pods, plan.Assignment{Namespace: p.Namespace, Pod: p.Name, UID: p.UID, Node: p.Node})
		}
	}
	return pods, !g.BelowMinimumSince.IsZero() && !g.WasComplete &&
		g.BelowMinimumGrace >= 0 && b.now().Sub(g.BelowMinimumSince) >= g.BelowMinimumGrace
}

// evictUnlessComplete evicts a pod, and retries until that succeeds. A PodDisruptionBudget may block the eviction for a long
// time, so the attempts stop if the gang reaches its minimum in the meantime.
func (b *binder) evictUnlessComplete(
	ctx context.Context, gang snapshot.GangID, p plan.PodRef, failed []plan.Assignment,
) {
	b.tasks.retry(ctx, func() error {
		if g := b.cache.Gang(gang); g != nil && hasMinimum(b.withoutFailedBinds(g, failed)) {
			return nil
		}
		return evictPod(ctx, b.kube, p)
	}, "Failed to roll back bind; will retry", "pod", p.Namespace+"/"+p.Name)
}

// withoutFailedBinds returns a copy of a gang without the pods whose bind has failed. The last snapshot may still
// assume that they are bound.
func (b *binder) withoutFailedBinds(g *snapshot.Gang, failed []plan.Assignment) *snapshot.Gang {
	out := *g
	out.Members = slices.DeleteFunc(slices.Clone(g.Members), func(p *snapshot.Pod) bool {
		return slices.ContainsFunc(failed, func(a plan.Assignment) bool {
			return a.UID == p.UID && b.cache.BindObstacle(types.UID(a.UID), a.Node) == "" // The pod is pending again.
		})
	})
	return &out
}
