// Package aws implements cloud.Provider with EC2 Auto Scaling groups, including the groups behind EKS managed node groups. It
// launches instances with LaunchInstances, which returns their IDs at once. It terminates them by ID, which also lowers the
// desired size of the group.
package aws

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/time/rate"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

var _ cloud.Provider = (*Provider)(nil)

// Options configures a Provider. The zero value uses the environment, as other AWS tools do.
type Options struct {
	// Region defaults to the region from the environment.
	Region string
	// Endpoint replaces the endpoints of all services.
	Endpoint string
	// ClusterName is the value of the tag capmgr.io/cluster on new instances.
	ClusterName string

	// InterruptionQueue is the name of the SQS queue for ReceiveInterruptions.
	InterruptionQueue string

	// OnTagFailure, if set, is called with instances that were launched but could not be tagged. If the manager restarts before
	// it has recorded them, it cannot find them by their tags.
	OnTagFailure func(group string, instances []string, err error)

	// OnPriceFailure, if set, is called when prices could not be read. The provider then uses the last known or the built-in
	// prices.
	OnPriceFailure func(error)

	// OnRequest, if set, is called after each request to AWS, including each retry. An error wraps one of the errors of package
	// cloud.
	OnRequest func(operation string, err error)

	// BeforeChange, if set, is called before each request that changes something, including each retry. If it returns an error,
	// the request is not sent.
	BeforeChange func() error

	// Now defaults to time.Now.
	Now func() time.Time
}

// Provider implements cloud.Provider.
type Provider struct {
	api  clients
	opts Options

	// These rate limits stay below the limits of an AWS account, which other clients share. Each kind of call has its own
	// limiter, so that neither reads nor terminations delay a launch.
	describes    *rate.Limiter
	launches     *rate.Limiter
	pricing      *rate.Limiter
	tagging      *rate.Limiter
	terminations *rate.Limiter

	launching groupLocks

	types        *cache[catalog.InstanceType]
	nodegroups   *cache[nodegroup]
	templates    *cache[template]
	prices       *cache[price]
	reservations *cache[reservationList]
	memberships  *cache[membership] // The keys are reservation IDs.
	queues       *cache[string]     // This maps names to URLs.
}

// New returns a provider, or an error if the region or the credentials are missing. It does not call AWS.
func New(ctx context.Context, o Options) (*Provider, error) {
	cfg, err := loadConfig(ctx, o)
	if err != nil {
		return nil, err
	}
	o.Region = cfg.Region
	if o.OnRequest != nil {
		cfg.APIOptions = append(cfg.APIOptions, reportRequests(o.OnRequest))
	}
	if o.BeforeChange != nil {
		cfg.APIOptions = append(cfg.APIOptions, checkChanges(o.BeforeChange))
	}
	return newProvider(connect(cfg, o.Endpoint), o), nil
}

func newProvider(api clients, o Options) *Provider {
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Provider{
		api:          api,
		opts:         o,
		describes:    rate.NewLimiter(10, 20),
		launches:     rate.NewLimiter(2, 10),
		pricing:      rate.NewLimiter(10, 20),
		tagging:      rate.NewLimiter(2, 10),
		terminations: rate.NewLimiter(2, 10),
		types:        newCache[catalog.InstanceType](o.Now),
		nodegroups:   newCache[nodegroup](o.Now),
		templates:    newCache[template](o.Now),
		prices:       newCache[price](o.Now),
		reservations: newCache[reservationList](o.Now),
		memberships:  newCache[membership](o.Now),
		queues:       newCache[string](o.Now),
	}
}

// These timeouts include the SDK's retries. A launch needs longer, because LaunchInstances waits until EC2 has launched the
// instances.
const (
	describeTimeout  = time.Minute
	launchTimeout    = 2 * time.Minute
	terminateTimeout = 2 * time.Minute
	tagTimeout       = 10 * time.Second
)

// call waits for the rate limiter and makes one call. An error wraps one of the errors of package cloud.
func call[O any](
	ctx context.Context, limiter *rate.Limiter, timeout time.Duration, send func(context.Context) (O, error),
) (O, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var none O
	if err := wait(ctx, limiter); err != nil {
		return none, err
	}
	out, err := send(ctx)
	if err != nil {
		return none, classify(err)
	}
	return out, nil
}

// wait waits for a rate limiter. If the wait would exceed the deadline of ctx, it returns ErrThrottled at once.
func wait(ctx context.Context, limiter *rate.Limiter) error {
	err := limiter.Wait(ctx)
	if err == nil || ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("%w: client-side rate limit: %w", cloud.ErrThrottled, err)
}
