package aws

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/eks"
)

// The linker keeps every method of a type that can be reached from an interface, because templates may call it by name. For the large
// clients of the SDK, that would be a quarter of the binary. Each type in this file turns a single method into an interface of clients.go.
// A struct that wraps a client would not help, because the linker follows its fields.

type operation[In, Out, Options any] func(context.Context, *In, ...func(*Options)) (*Out, error)

type createFleet operation[ec2.CreateFleetInput, ec2.CreateFleetOutput, ec2.Options]

// CreateFleet calls the function.
func (f createFleet) CreateFleet(
	ctx context.Context, in *ec2.CreateFleetInput, options ...func(*ec2.Options),
) (*ec2.CreateFleetOutput, error) {
	return f(ctx, in, options...)
}

type createTags operation[ec2.CreateTagsInput, ec2.CreateTagsOutput, ec2.Options]

// CreateTags calls the function.
func (f createTags) CreateTags(
	ctx context.Context, in *ec2.CreateTagsInput, options ...func(*ec2.Options),
) (*ec2.CreateTagsOutput, error) {
	return f(ctx, in, options...)
}

type describeCapacityReservations operation[ec2.DescribeCapacityReservationsInput, ec2.DescribeCapacityReservationsOutput, ec2.Options]

// DescribeCapacityReservations calls the function.
func (f describeCapacityReservations) DescribeCapacityReservations(
	ctx context.Context, in *ec2.DescribeCapacityReservationsInput, options ...func(*ec2.Options),
) (*ec2.DescribeCapacityReservationsOutput, error) {
	return f(ctx, in, options...)
}

type describeInstanceTypes operation[ec2.DescribeInstanceTypesInput, ec2.DescribeInstanceTypesOutput, ec2.Options]

// DescribeInstanceTypes calls the function.
func (f describeInstanceTypes) DescribeInstanceTypes(
	ctx context.Context, in *ec2.DescribeInstanceTypesInput, options ...func(*ec2.Options),
) (*ec2.DescribeInstanceTypesOutput, error) {
	return f(ctx, in, options...)
}

type describeInstances operation[ec2.DescribeInstancesInput, ec2.DescribeInstancesOutput, ec2.Options]

// DescribeInstances calls the function.
func (f describeInstances) DescribeInstances(
	ctx context.Context, in *ec2.DescribeInstancesInput, options ...func(*ec2.Options),
) (*ec2.DescribeInstancesOutput, error) {
	return f(ctx, in, options...)
}

type describeLaunchTemplateVersions operation[ec2.DescribeLaunchTemplateVersionsInput, ec2.DescribeLaunchTemplateVersionsOutput, ec2.Options]

// DescribeLaunchTemplateVersions calls the function.
func (f describeLaunchTemplateVersions) DescribeLaunchTemplateVersions(
	ctx context.Context, in *ec2.DescribeLaunchTemplateVersionsInput, options ...func(*ec2.Options),
) (*ec2.DescribeLaunchTemplateVersionsOutput, error) {
	return f(ctx, in, options...)
}

type describeLaunchTemplates operation[ec2.DescribeLaunchTemplatesInput, ec2.DescribeLaunchTemplatesOutput, ec2.Options]

// DescribeLaunchTemplates calls the function.
func (f describeLaunchTemplates) DescribeLaunchTemplates(
	ctx context.Context, in *ec2.DescribeLaunchTemplatesInput, options ...func(*ec2.Options),
) (*ec2.DescribeLaunchTemplatesOutput, error) {
	return f(ctx, in, options...)
}

type describeSpotPriceHistory operation[ec2.DescribeSpotPriceHistoryInput, ec2.DescribeSpotPriceHistoryOutput, ec2.Options]

// DescribeSpotPriceHistory calls the function.
func (f describeSpotPriceHistory) DescribeSpotPriceHistory(
	ctx context.Context, in *ec2.DescribeSpotPriceHistoryInput, options ...func(*ec2.Options),
) (*ec2.DescribeSpotPriceHistoryOutput, error) {
	return f(ctx, in, options...)
}

type getGroupsForCapacityReservation operation[ec2.GetGroupsForCapacityReservationInput, ec2.GetGroupsForCapacityReservationOutput, ec2.Options]

// GetGroupsForCapacityReservation calls the function.
func (f getGroupsForCapacityReservation) GetGroupsForCapacityReservation(
	ctx context.Context, in *ec2.GetGroupsForCapacityReservationInput, options ...func(*ec2.Options),
) (*ec2.GetGroupsForCapacityReservationOutput, error) {
	return f(ctx, in, options...)
}

type runInstances operation[ec2.RunInstancesInput, ec2.RunInstancesOutput, ec2.Options]

// RunInstances calls the function.
func (f runInstances) RunInstances(
	ctx context.Context, in *ec2.RunInstancesInput, options ...func(*ec2.Options),
) (*ec2.RunInstancesOutput, error) {
	return f(ctx, in, options...)
}

type describeAutoScalingGroups operation[autoscaling.DescribeAutoScalingGroupsInput, autoscaling.DescribeAutoScalingGroupsOutput, autoscaling.Options]

// DescribeAutoScalingGroups calls the function.
func (f describeAutoScalingGroups) DescribeAutoScalingGroups(
	ctx context.Context, in *autoscaling.DescribeAutoScalingGroupsInput, options ...func(*autoscaling.Options),
) (*autoscaling.DescribeAutoScalingGroupsOutput, error) {
	return f(ctx, in, options...)
}

type launchInstances operation[autoscaling.LaunchInstancesInput, autoscaling.LaunchInstancesOutput, autoscaling.Options]

// LaunchInstances calls the function.
func (f launchInstances) LaunchInstances(
	ctx context.Context, in *autoscaling.LaunchInstancesInput, options ...func(*autoscaling.Options),
) (*autoscaling.LaunchInstancesOutput, error) {
	return f(ctx, in, options...)
}

type setDesiredCapacity operation[autoscaling.SetDesiredCapacityInput, autoscaling.SetDesiredCapacityOutput, autoscaling.Options]

// SetDesiredCapacity calls the function.
func (f setDesiredCapacity) SetDesiredCapacity(
	ctx context.Context, in *autoscaling.SetDesiredCapacityInput, options ...func(*autoscaling.Options),
) (*autoscaling.SetDesiredCapacityOutput, error) {
	return f(ctx, in, options...)
}

type terminateInstanceInAutoScalingGroup operation[autoscaling.TerminateInstanceInAutoScalingGroupInput, autoscaling.TerminateInstanceInAutoScalingGroupOutput, autoscaling.Options]

// TerminateInstanceInAutoScalingGroup calls the function.
func (f terminateInstanceInAutoScalingGroup) TerminateInstanceInAutoScalingGroup(
	ctx context.Context, in *autoscaling.TerminateInstanceInAutoScalingGroupInput, options ...func(*autoscaling.Options),
) (*autoscaling.TerminateInstanceInAutoScalingGroupOutput, error) {
	return f(ctx, in, options...)
}

type describeNodegroup operation[eks.DescribeNodegroupInput, eks.DescribeNodegroupOutput, eks.Options]

// DescribeNodegroup calls the function.
func (f describeNodegroup) DescribeNodegroup(
	ctx context.Context, in *eks.DescribeNodegroupInput, options ...func(*eks.Options),
) (*eks.DescribeNodegroupOutput, error) {
	return f(ctx, in, options...)
}

// dryRuns implements dryRunner.
type dryRuns struct {
	createFleet
	runInstances
}
