package karpenter

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// A launch waits only briefly for Karpenter, which would keep trying for five minutes. During that time, the other
// instances of the launch would cost money. Karpenter also adds no nodes for anyone else while any NodeClaim is without
// an instance.
const (
	// pollInterval is the time between two reads of the NodeClaims. Karpenter usually answers within a few seconds.
	pollInterval = 500 * time.Millisecond
	// retryTimeout is how long Karpenter may repeat a launch that has failed. It is enough for four attempts.
	retryTimeout = 10 * time.Second
	// answerTimeout is how long Karpenter may take to answer at all. It is enough for a change of its leader.
	answerTimeout = 45 * time.Second
)

// Launch creates the NodeClaims of a request, and waits until Karpenter has launched or refused each of them.
//
// A repeated call creates only the NodeClaims that do not exist, so a token never has more than r.Count instances. It cannot
// tell a NodeClaim that Karpenter has refused and removed from one that was never created, and asks for it again.
func (p *Provider) Launch(ctx context.Context, r cloud.LaunchRequest) ([]string, error) {
	sum := sha256.Sum256([]byte(r.Token))
	l := launch{p, r, fmt.Sprintf("capmgr-%x-", sum[:8])}

	// Even after a rejection, some NodeClaims may exist, and the caller needs to know their instances.
	rejection := l.createMissing(ctx)
	if rejection != nil && !isRejection(rejection) {
		return nil, fmt.Errorf("%w: %w", cloud.ErrUnknownOutcome, rejection)
	}
	claims, err := l.awaitAnswers(ctx)
	if err == nil {
		err = p.deleteClaims(ctx, claims, isWaiting)
	}
	switch {
	case isRejection(err):
		rejection = cmp.Or(rejection, err)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", cloud.ErrUnknownOutcome, err)
	}

	var ids []string
	for _, c := range claims {
		if c.isLaunched() {
			ids = append(ids, c.instanceID())
		}
	}
	slices.Sort(ids)
	if len(ids) >= r.Count {
		return ids, nil
	}
	failure := &cloud.PartialLaunchError{Group: r.Group.Name, Asked: r.Count, Got: len(ids), Final: true}
	if rejection != nil {
		failure.Detail, failure.Err = rejection.Error(), cloud.ErrRejected
	} else {
		failure.Detail, failure.Err = l.whyRefused(ctx, claims)
	}
	return ids, failure
}

// launch is one call of Launch.
type launch struct {
	*Provider
	request cloud.LaunchRequest
	// prefix is the common beginning of the NodeClaim names. Each name ends with a number.
	prefix string
}

// claims returns the NodeClaims of the launch that exist.
func (l launch) claims(ctx context.Context) ([]nodeClaim, error) {
	all, err := l.listClaims(ctx, launchedIn(l.request.Group.Pool.NodePool))
	return slices.DeleteFunc(all, func(c nodeClaim) bool { return !strings.HasPrefix(c.Name, l.prefix) }), err
}

// namesExcept returns the names of the launch's NodeClaims, leaving out the given claims.
func (l launch) namesExcept(claims []nodeClaim) (names []string) {
	for k := range l.request.Count {
		name := fmt.Sprint(l.prefix, k)
		if !slices.ContainsFunc(claims, func(c nodeClaim) bool { return c.Name == name }) {
			names = append(names, name)
		}
	}
	return names
}

// createMissing creates the NodeClaims that do not exist, unless a deleted one shows that the launch cannot succeed any more.
func (l launch) createMissing(ctx context.Context) error {
	claims, err := l.claims(ctx)
	missing := l.namesExcept(claims)
	if err != nil || len(missing) == 0 || slices.ContainsFunc(claims, func(c nodeClaim) bool { return c.isDeleted() }) {
		return err
	}
	group := l.request.Group
	group.Zone = cmp.Or(l.request.Zone, group.Zone)
	b, err := l.readBlueprint(ctx, group.Pool.NodePool)
	if err != nil {
		return err
	}
	if obstacle := b.obstacle(group); obstacle != "" {
		return obstacleError{b.Name, obstacle}
	}
	zone := b.zones(group)[0]
	return writeAll(missing, func(name string) error { return l.createClaim(ctx, b.newClaim(name, zone, l.request)) })
}

// awaitAnswers waits until Karpenter has launched or refused every NodeClaim, or until the time is up. It returns the
// NodeClaims.
func (l launch) awaitAnswers(ctx context.Context) ([]nodeClaim, error) {
	for began := time.Now(); ; {
		claims, err := l.claims(ctx)
		waited := time.Since(began)
		mayLaunch := func(c nodeClaim) bool { return isWaiting(&c) && (c.launchError() == nil || waited < retryTimeout) }
		// Retry a failed read here, because a new call to Launch would start the wait from the beginning.
		if waited >= answerTimeout || ctx.Err() != nil || isRejection(err) || err == nil && !slices.ContainsFunc(claims, mayLaunch) {
			return claims, cmp.Or(ctx.Err(), err)
		}
		clock.Sleep(ctx, pollInterval)
	}
}

// isWaiting reports whether Karpenter still has to launch or refuse a NodeClaim.
func isWaiting(c *nodeClaim) bool { return !c.isLaunched() && !c.isDeleted() }

// isRejection reports whether a call will fail again until a user acts.
func isRejection(err error) bool {
	return errors.Is(err, cloud.ErrRejected) || errors.Is(err, guard.ErrPanic) || meta.IsNoMatchError(err) ||
		apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || apierrors.IsNotFound(err)
}
