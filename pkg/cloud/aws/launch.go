package aws

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/capmgr/capmgr/pkg/cloud"
)

const (
	// maxLaunch is the maximum number of instances in one call of LaunchInstances.
	maxLaunch = 100
	// maxToken is the maximum length of a client token.
	maxToken = 64
)

var tokenPattern = regexp.MustCompile(`^[A-Za-z0-9_/-]+$`)

// Launch launches r.Count instances and tags them. More than 100 instances take several calls, whose tokens are derived from
// r.Token. Launch stops at the first call that falls short, because a gang cannot use only some of its nodes.
//
// Instances that cannot be tagged are still returned. See Options.OnTagFailure.
func (p *Provider) Launch(ctx context.Context, r cloud.LaunchRequest) ([]string, error) {
	if err := checkLaunch(r); err != nil {
		return nil, fmt.Errorf("launch %d of %s: %w", r.Count, r.Group.Name, err)
	}
	if p.isOld(r) {
		if ids, err := p.launchedBefore(ctx, r); err != nil || len(ids) > 0 {
			return ids, err
		}
	}
	launching := p.launching.of(r.Group.CloudName)
	launching.RLock()
	defer launching.RUnlock()
	var ids []string
	var err error
	for _, part := range split(r) {
		var got []string
		got, err = p.launchPart(ctx, part)
		ids = append(ids, got...)
		if err != nil {
			err = shortfall(r, len(ids), err)
			break
		}
	}
	p.tagInstances(ctx, r, ids)
	return ids, err
}

// oldRequest is the age from which Launch looks for existing instances before it repeats a request. A launch takes seconds, and
// AWS remembers a client token for only 8 hours.
const oldRequest = 10 * time.Minute

func (p *Provider) isOld(r cloud.LaunchRequest) bool {
	return !r.Created.IsZero() && p.opts.Now().Sub(r.Created) > oldRequest
}

// launchedBefore returns the existing instances that are tagged for a request. After a long outage, the token may have expired,
// so that repeating the request would launch them again.
func (p *Provider) launchedBefore(ctx context.Context, r cloud.LaunchRequest) ([]string, error) {
	found, err := p.describeTagged(ctx, r)
	if err != nil {
		return nil, fmt.Errorf("find instances of %s in %s: %w: %w",
			r.CapacityRequest, r.Group.Name, cloud.ErrUnknownOutcome, err)
	}
	if len(found) > 0 && len(found) < r.Count {
		return found, &cloud.PartialLaunchError{
			Group:  r.Group.Name,
			Asked:  r.Count,
			Got:    len(found),
			Err:    cloud.ErrInsufficientCapacity,
			Detail: "fewer instances exist from an earlier attempt",
		}
	}
	return found, nil
}

// checkLaunch rejects requests that AWS would misinterpret. For example, the SDK generates a token if there is none, and a
// repeated request would then launch more instances.
func checkLaunch(r cloud.LaunchRequest) error {
	switch {
	case r.Count < 1:
		return reject("count must be at least 1")
	case r.Token == "" || len(r.Token) > maxToken:
		return reject("token %q must have 1 to %d characters", r.Token, maxToken)
	case !tokenPattern.MatchString(r.Token):
		return reject("token %q must have only ASCII letters, digits, -, _ and /", r.Token)
	case len(r.CapacityRequest) > maxTagValue:
		return reject("CapacityRequest %q has more than the %d characters of a tag", r.CapacityRequest, maxTagValue)
	}
	return nil
}

// split returns the calls for a request. It is deterministic, so that a repeated request repeats the same tokens.
func split(r cloud.LaunchRequest) []cloud.LaunchRequest {
	if r.Count <= maxLaunch {
		return []cloud.LaunchRequest{r}
	}
	var parts []cloud.LaunchRequest
	for left, n := r.Count, 0; left > 0; left, n = left-maxLaunch, n+1 {
		part := r
		part.Count = min(left, maxLaunch)
		part.Token = partToken(r.Token, n)
		parts = append(parts, part)
	}
	return parts
}

// partToken returns token-n, or a hash of the token with n if that is too long.
func partToken(token string, n int) string {
	suffix := "-" + strconv.Itoa(n)
	if len(token)+len(suffix) <= maxToken {
		return token + suffix
	}
	sum := sha256.Sum256([]byte(token))
	return hex.EncodeToString(sum[:])[:maxToken-len(suffix)] + suffix
}

// launchPart makes one call. If the call succeeds but launches too few instances, the error is a *partial.
func (p *Provider) launchPart(ctx context.Context, r cloud.LaunchRequest) ([]string, error) {
	count := int32(r.Count) //nolint:gosec // at most maxLaunch
	in := &autoscaling.LaunchInstancesInput{
		AutoScalingGroupName: &r.Group.CloudName,
		ClientToken:          &r.Token,
		RequestedCapacity:    &count,
		// The other strategies launch missing instances later, when they are not needed.
		RetryStrategy: astypes.RetryStrategyNone,
	}
	if r.Zone != "" {
		in.AvailabilityZones = []string{r.Zone}
	}
	out, err := call(ctx, p.launches, launchTimeout, func(
		ctx context.Context,
	) (*autoscaling.LaunchInstancesOutput, error) {
		return p.api.launch.LaunchInstances(ctx, in, retryThrottlesOnly)
	})
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, c := range out.Instances {
		ids = append(ids, c.InstanceIds...)
	}
	switch {
	case len(ids) == r.Count:
		return ids, nil
	case len(ids) == 0 && len(out.Errors) == 0 && !p.isOld(r):
		// After a timeout, AWS returns only the token. The launch continues, and a later call with the same token gets its
		// result.
		return nil, fmt.Errorf("%w: AWS has neither launched instances nor returned an error yet",
			cloud.ErrUnknownOutcome)
	}
	return ids, partialLaunchReason(out.Errors)
}

// partial says why a successful call launched too few instances. AWS repeats this answer for the same token for 8 hours.
type partial struct {
	cloudErr error
	detail   string
}

func (e *partial) Error() string { return e.detail }
func (e *partial) Unwrap() error { return e.cloudErr }

// shortfall returns the error of Launch. If the first call has failed outright, its error is only wrapped.
func shortfall(r cloud.LaunchRequest, got int, err error) error {
	s := &cloud.PartialLaunchError{Group: r.Group.Name, Asked: r.Count, Got: got}
	if why, ok := errors.AsType[*partial](err); ok {
		s.Err, s.Detail, s.Final = why.cloudErr, why.detail, !errors.Is(why.cloudErr, cloud.ErrUnknownOutcome)
		return s
	}
	if got == 0 {
		return fmt.Errorf("launch %d of %s: %w", r.Count, r.Group.Name, err)
	}
	s.Err, s.Detail = mostSevereCloudError(err), err.Error()
	return s
}

// partialLaunchReason returns the most severe reason, together with the messages of all errors.
func partialLaunchReason(errs []astypes.LaunchInstancesError) error {
	why := &partial{cloudErr: cloud.ErrInsufficientCapacity, detail: "no reason given"}
	var words []string
	var causes []error
	for _, e := range errs {
		words = append(words, value(e.ErrorCode)+": "+value(e.ErrorMessage))
		causes = append(causes, classifyLaunchError(value(e.ErrorCode), value(e.ErrorMessage)))
	}
	if len(errs) > 0 {
		slices.Sort(words)
		why.detail = strings.Join(slices.Compact(words), "; ")
		why.cloudErr = mostSevereCloudError(errors.Join(causes...))
	}
	return why
}

// classifyLaunchError classifies an error code in a successful response. An internal AWS error counts as missing capacity, because
// the same token would fail again, while another group may succeed.
func classifyLaunchError(code, message string) error {
	switch code {
	case "InternalError", "InternalFailure", "ServerInternal", "ServiceUnavailable", "Unavailable":
		return cloud.ErrInsufficientCapacity
	}
	if cloudErr, ok := cloudErrorForCode(code, message); ok {
		return cloudErr
	}
	return cloud.ErrRejected
}

// mostSevereCloudError returns the most severe error of package cloud that err wraps.
func mostSevereCloudError(err error) error {
	for _, cloudErr := range []error{
		cloud.ErrUnknownOutcome, cloud.ErrRejected, cloud.ErrQuota,
		cloud.ErrGroupFull, cloud.ErrInsufficientCapacity, cloud.ErrThrottled,
	} {
		if errors.Is(err, cloudErr) {
			return cloudErr
		}
	}
	return err
}
