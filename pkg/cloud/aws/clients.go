package aws

import (
	"context"
	"slices"
	"strings"

	awssdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/eks"
	"github.com/aws/aws-sdk-go-v2/service/pricing"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// The interfaces in this file list every AWS operation that this package can call. A test in deploy reads them from this file and
// compares them with the IAM policies, so declare each new operation here.

type groupReader interface {
	DescribeAutoScalingGroups(context.Context, *autoscaling.DescribeAutoScalingGroupsInput, ...func(*autoscaling.Options)) (*autoscaling.DescribeAutoScalingGroupsOutput, error)
}

type launcher interface {
	LaunchInstances(context.Context, *autoscaling.LaunchInstancesInput, ...func(*autoscaling.Options)) (*autoscaling.LaunchInstancesOutput, error)
}

type terminator interface {
	TerminateInstanceInAutoScalingGroup(context.Context, *autoscaling.TerminateInstanceInAutoScalingGroupInput, ...func(*autoscaling.Options)) (*autoscaling.TerminateInstanceInAutoScalingGroupOutput, error)
}

// sizeSetter is only called by MatchDesiredSize, because it overwrites concurrent changes.
type sizeSetter interface {
	SetDesiredCapacity(context.Context, *autoscaling.SetDesiredCapacityInput, ...func(*autoscaling.Options)) (*autoscaling.SetDesiredCapacityOutput, error)
}

type instanceReader interface {
	DescribeInstances(context.Context, *ec2.DescribeInstancesInput, ...func(*ec2.Options)) (*ec2.DescribeInstancesOutput, error)
}

type typeReader interface {
	DescribeInstanceTypes(context.Context, *ec2.DescribeInstanceTypesInput, ...func(*ec2.Options)) (*ec2.DescribeInstanceTypesOutput, error)
}

type templateReader interface {
	DescribeLaunchTemplateVersions(context.Context, *ec2.DescribeLaunchTemplateVersionsInput, ...func(*ec2.Options)) (*ec2.DescribeLaunchTemplateVersionsOutput, error)
}

type reservationReader interface {
	DescribeCapacityReservations(context.Context, *ec2.DescribeCapacityReservationsInput, ...func(*ec2.Options)) (*ec2.DescribeCapacityReservationsOutput, error)
}

type membershipReader interface {
	GetGroupsForCapacityReservation(context.Context, *ec2.GetGroupsForCapacityReservationInput, ...func(*ec2.Options)) (*ec2.GetGroupsForCapacityReservationOutput, error)
}

// tagReader is only called to inspect groups.
type tagReader interface {
	DescribeLaunchTemplates(context.Context, *ec2.DescribeLaunchTemplatesInput, ...func(*ec2.Options)) (*ec2.DescribeLaunchTemplatesOutput, error)
}

type tagger interface {
	CreateTags(context.Context, *ec2.CreateTagsInput, ...func(*ec2.Options)) (*ec2.CreateTagsOutput, error)
}

// dryRunner has the operations that Auto Scaling calls with our credentials when it launches instances. capmgr calls
// them only as dry runs, because LaunchInstances has no dry run of its own.
type dryRunner interface {
	CreateFleet(context.Context, *ec2.CreateFleetInput, ...func(*ec2.Options)) (*ec2.CreateFleetOutput, error)
	RunInstances(context.Context, *ec2.RunInstancesInput, ...func(*ec2.Options)) (*ec2.RunInstancesOutput, error)
}

type nodegroupReader interface {
	DescribeNodegroup(context.Context, *eks.DescribeNodegroupInput, ...func(*eks.Options)) (*eks.DescribeNodegroupOutput, error)
}

type priceReader interface {
	GetProducts(context.Context, *pricing.GetProductsInput, ...func(*pricing.Options)) (*pricing.GetProductsOutput, error)
}

type spotPriceReader interface {
	DescribeSpotPriceHistory(context.Context, *ec2.DescribeSpotPriceHistoryInput, ...func(*ec2.Options)) (*ec2.DescribeSpotPriceHistoryOutput, error)
}

type queueReader interface {
	GetQueueUrl(context.Context, *sqs.GetQueueUrlInput, ...func(*sqs.Options)) (*sqs.GetQueueUrlOutput, error) //nolint:revive // the name in the SDK
	ReceiveMessage(context.Context, *sqs.ReceiveMessageInput, ...func(*sqs.Options)) (*sqs.ReceiveMessageOutput, error)
	DeleteMessage(context.Context, *sqs.DeleteMessageInput, ...func(*sqs.Options)) (*sqs.DeleteMessageOutput, error)
}

// clients has a field for each interface, so that a test needs to fake only the operations that it uses.
type clients struct {
	groups       groupReader
	launch       launcher
	terminate    terminator
	sizes        sizeSetter
	instances    instanceReader
	types        typeReader
	templates    templateReader
	tags         tagger
	nodegroups   nodegroupReader
	dryRuns      dryRunner
	reservations reservationReader
	memberships  membershipReader
	templateTags tagReader
	prices       priceReader
	spotPrices   spotPriceReader
	queues       queueReader
}

// connect creates the SDK clients. If endpoint is not empty, all of them send their requests to it.
func connect(cfg awssdk.Config, endpoint string) clients {
	if endpoint != "" {
		cfg.BaseEndpoint = &endpoint
		cfg.ConfigSources = nil // They could override the endpoint for single services.
	}
	cfg.APIOptions = append(slices.Clip(cfg.APIOptions), PlainRequestBodies)
	groups := autoscaling.NewFromConfig(cfg)
	machines := ec2.NewFromConfig(cfg)
	prices := pricing.NewFromConfig(cfg, func(o *pricing.Options) { o.Region = pricingRegion(cfg.Region) })
	return clients{
		groups:       describeAutoScalingGroups(groups.DescribeAutoScalingGroups),
		launch:       launchInstances(groups.LaunchInstances),
		terminate:    terminateInstanceInAutoScalingGroup(groups.TerminateInstanceInAutoScalingGroup),
		sizes:        setDesiredCapacity(groups.SetDesiredCapacity),
		instances:    describeInstances(machines.DescribeInstances),
		types:        describeInstanceTypes(machines.DescribeInstanceTypes),
		templates:    describeLaunchTemplateVersions(machines.DescribeLaunchTemplateVersions),
		tags:         createTags(machines.CreateTags),
		spotPrices:   describeSpotPriceHistory(machines.DescribeSpotPriceHistory),
		nodegroups:   describeNodegroup(eks.NewFromConfig(cfg).DescribeNodegroup),
		dryRuns:      dryRuns{machines.CreateFleet, machines.RunInstances},
		prices:       prices,
		queues:       sqs.NewFromConfig(cfg),
		reservations: describeCapacityReservations(machines.DescribeCapacityReservations),
		memberships:  getGroupsForCapacityReservation(machines.GetGroupsForCapacityReservation),
		templateTags: describeLaunchTemplates(machines.DescribeLaunchTemplates),
	}
}

// reportRequests returns an SDK option that calls report after each request.
func reportRequests(report func(operation string, err error)) func(*middleware.Stack) error {
	reporter := middleware.FinalizeMiddlewareFunc("ReportRequest",
		func(ctx context.Context, in middleware.FinalizeInput, next middleware.FinalizeHandler) (
			middleware.FinalizeOutput, middleware.Metadata, error,
		) {
			out, metadata, err := next.HandleFinalize(ctx, in)
			if err != nil {
				report(middleware.GetOperationName(ctx), classify(err))
			} else {
				report(middleware.GetOperationName(ctx), nil)
			}
			return out, metadata, err
		})
	return func(s *middleware.Stack) error { return s.Finalize.Insert(reporter, "Retry", middleware.After) }
}

// checkChanges returns an SDK option that calls check before each request that changes something. If the check fails, the request
// is not sent. Its outcome still counts as unknown, because an earlier attempt may have reached AWS.
func checkChanges(check func() error) func(*middleware.Stack) error {
	checker := middleware.FinalizeMiddlewareFunc("CheckChange",
		func(ctx context.Context, in middleware.FinalizeInput, next middleware.FinalizeHandler) (
			middleware.FinalizeOutput, middleware.Metadata, error,
		) {
			if !isRead(middleware.GetOperationName(ctx)) {
				if err := check(); err != nil {
					return middleware.FinalizeOutput{}, middleware.Metadata{}, &smithyhttp.RequestSendError{Err: err}
				}
			}
			return next.HandleFinalize(ctx, in)
		})
	return func(s *middleware.Stack) error { return s.Finalize.Insert(checker, "Retry", middleware.After) }
}

// isRead reports whether an operation changes nothing.
func isRead(operation string) bool {
	return slices.ContainsFunc([]string{"Describe", "Get", "Receive"}, func(prefix string) bool {
		return strings.HasPrefix(operation, prefix)
	})
}

// retryThrottlesOnly makes the SDK retry a call only if AWS did nothing. A retry after a lost answer could decrement
// the desired size twice, or report a successful launch as throttled.
func retryThrottlesOnly(o *autoscaling.Options) {
	if r, ok := o.Retryer.(awssdk.RetryerV2); ok {
		o.Retryer = throttleRetryer{r}
	} else {
		o.Retryer = awssdk.NopRetryer{}
	}
}

type throttleRetryer struct{ awssdk.RetryerV2 }

// IsErrorRetryable is true for throttled calls only.
func (throttleRetryer) IsErrorRetryable(err error) bool {
	return retry.IsErrorThrottles(retry.DefaultThrottles).IsErrorThrottle(err) == awssdk.TrueTernary
}

// retryUntilVisible retries a call until EC2 knows a new instance.
func retryUntilVisible(o *ec2.Options) {
	o.Retryer = retry.AddWithErrorCodes(o.Retryer, "InvalidInstanceID.NotFound")
}
