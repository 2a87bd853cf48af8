package aws

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
)

// ec2Client has the operations of EC2 that capmgr calls. An *ec2.Client must not be stored in an interface or a field:
// templates call methods by name, so the linker would keep all of its operations, which take tens of megabytes.
type ec2Client struct {
	createFleet                  ec2Call[ec2.CreateFleetInput, ec2.CreateFleetOutput]
	createTags                   ec2Call[ec2.CreateTagsInput, ec2.CreateTagsOutput]
	describeCapacityReservations ec2Call[
		ec2.DescribeCapacityReservationsInput, ec2.DescribeCapacityReservationsOutput,
	]
	describeInstances              ec2Call[ec2.DescribeInstancesInput, ec2.DescribeInstancesOutput]
	describeInstanceTypes          ec2Call[ec2.DescribeInstanceTypesInput, ec2.DescribeInstanceTypesOutput]
	describeLaunchTemplates        ec2Call[ec2.DescribeLaunchTemplatesInput, ec2.DescribeLaunchTemplatesOutput]
	describeLaunchTemplateVersions ec2Call[
		ec2.DescribeLaunchTemplateVersionsInput, ec2.DescribeLaunchTemplateVersionsOutput,
	]
	describeSpotPriceHistory ec2Call[ec2.DescribeSpotPriceHistoryInput, ec2.DescribeSpotPriceHistoryOutput]
	reservationGroups        ec2Call[
		ec2.GetGroupsForCapacityReservationInput, ec2.GetGroupsForCapacityReservationOutput,
	]
	runInstances ec2Call[ec2.RunInstancesInput, ec2.RunInstancesOutput]
}

type ec2Call[In, Out any] func(context.Context, *In, ...func(*ec2.Options)) (*Out, error)

func newEC2Client(c *ec2.Client) *ec2Client {
	return &ec2Client{
		createFleet:                    c.CreateFleet,
		createTags:                     c.CreateTags,
		describeCapacityReservations:   c.DescribeCapacityReservations,
		describeInstances:              c.DescribeInstances,
		describeInstanceTypes:          c.DescribeInstanceTypes,
		describeLaunchTemplates:        c.DescribeLaunchTemplates,
		describeLaunchTemplateVersions: c.DescribeLaunchTemplateVersions,
		describeSpotPriceHistory:       c.DescribeSpotPriceHistory,
		reservationGroups:              c.GetGroupsForCapacityReservation,
		runInstances:                   c.RunInstances,
	}
}

// CreateFleet calls EC2.
func (c *ec2Client) CreateFleet(
	ctx context.Context, in *ec2.CreateFleetInput, options ...func(*ec2.Options),
) (*ec2.CreateFleetOutput, error) {
	return c.createFleet(ctx, in, options...)
}

// CreateTags calls EC2.
func (c *ec2Client) CreateTags(
	ctx context.Context, in *ec2.CreateTagsInput, options ...func(*ec2.Options),
) (*ec2.CreateTagsOutput, error) {
	return c.createTags(ctx, in, options...)
}

// DescribeCapacityReservations calls EC2.
func (c *ec2Client) DescribeCapacityReservations(
	ctx context.Context, in *ec2.DescribeCapacityReservationsInput, options ...func(*ec2.Options),
) (*ec2.DescribeCapacityReservationsOutput, error) {
	return c.describeCapacityReservations(ctx, in, options...)
}

// DescribeInstances calls EC2.
func (c *ec2Client) DescribeInstances(
	ctx context.Context, in *ec2.DescribeInstancesInput, options ...func(*ec2.Options),
) (*ec2.DescribeInstancesOutput, error) {
	return c.describeInstances(ctx, in, options...)
}

// DescribeInstanceTypes calls EC2.
func (c *ec2Client) DescribeInstanceTypes(
	ctx context.Context, in *ec2.DescribeInstanceTypesInput, options ...func(*ec2.Options),
) (*ec2.DescribeInstanceTypesOutput, error) {
	return c.describeInstanceTypes(ctx, in, options...)
}

// DescribeLaunchTemplates calls EC2.
func (c *ec2Client) DescribeLaunchTemplates(
	ctx context.Context, in *ec2.DescribeLaunchTemplatesInput, options ...func(*ec2.Options),
) (*ec2.DescribeLaunchTemplatesOutput, error) {
	return c.describeLaunchTemplates(ctx, in, options...)
}

// DescribeLaunchTemplateVersions calls EC2.
func (c *ec2Client) DescribeLaunchTemplateVersions(
	ctx context.Context, in *ec2.DescribeLaunchTemplateVersionsInput, options ...func(*ec2.Options),
) (*ec2.DescribeLaunchTemplateVersionsOutput, error) {
	return c.describeLaunchTemplateVersions(ctx, in, options...)
}

// DescribeSpotPriceHistory calls EC2.
func (c *ec2Client) DescribeSpotPriceHistory(
	ctx context.Context, in *ec2.DescribeSpotPriceHistoryInput, options ...func(*ec2.Options),
) (*ec2.DescribeSpotPriceHistoryOutput, error) {
	return c.describeSpotPriceHistory(ctx, in, options...)
}

// RunInstances calls EC2.
func (c *ec2Client) RunInstances(
	ctx context.Context, in *ec2.RunInstancesInput, options ...func(*ec2.Options),
) (*ec2.RunInstancesOutput, error) {
	return c.runInstances(ctx, in, options...)
}

// GetGroupsForCapacityReservation calls EC2.
func (c *ec2Client) GetGroupsForCapacityReservation(
	ctx context.Context, in *ec2.GetGroupsForCapacityReservationInput, options ...func(*ec2.Options),
) (*ec2.GetGroupsForCapacityReservationOutput, error) {
	return c.reservationGroups(ctx, in, options...)
}
