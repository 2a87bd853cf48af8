package aws

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/eks"
)

// groupClient has the operations of EC2 Auto Scaling and EKS that capmgr calls, for the same reason as ec2Client.
type groupClient struct {
	describe  groupCall[autoscaling.DescribeAutoScalingGroupsInput, autoscaling.DescribeAutoScalingGroupsOutput]
	launch    groupCall[autoscaling.LaunchInstancesInput, autoscaling.LaunchInstancesOutput]
	setSize   groupCall[autoscaling.SetDesiredCapacityInput, autoscaling.SetDesiredCapacityOutput]
	terminate groupCall[autoscaling.TerminateInstanceInAutoScalingGroupInput,
		autoscaling.TerminateInstanceInAutoScalingGroupOutput]
	nodegroup func(context.Context, *eks.DescribeNodegroupInput, ...func(*eks.Options)) (
		*eks.DescribeNodegroupOutput, error)
}

type groupCall[In, Out any] func(context.Context, *In, ...func(*autoscaling.Options)) (*Out, error)

func newGroupClient(groups *autoscaling.Client, clusters *eks.Client) *groupClient {
	return &groupClient{
		describe:  groups.DescribeAutoScalingGroups,
		launch:    groups.LaunchInstances,
		setSize:   groups.SetDesiredCapacity,
		terminate: groups.TerminateInstanceInAutoScalingGroup,
		nodegroup: clusters.DescribeNodegroup,
	}
}

// DescribeAutoScalingGroups calls EC2 Auto Scaling.
func (c *groupClient) DescribeAutoScalingGroups(
	ctx context.Context, in *autoscaling.DescribeAutoScalingGroupsInput, options ...func(*autoscaling.Options),
) (*autoscaling.DescribeAutoScalingGroupsOutput, error) {
	return c.describe(ctx, in, options...)
}

// LaunchInstances calls EC2 Auto Scaling.
func (c *groupClient) LaunchInstances(
	ctx context.Context, in *autoscaling.LaunchInstancesInput, options ...func(*autoscaling.Options),
) (*autoscaling.LaunchInstancesOutput, error) {
	return c.launch(ctx, in, options...)
}

// SetDesiredCapacity calls EC2 Auto Scaling.
func (c *groupClient) SetDesiredCapacity(
	ctx context.Context, in *autoscaling.SetDesiredCapacityInput, options ...func(*autoscaling.Options),
) (*autoscaling.SetDesiredCapacityOutput, error) {
	return c.setSize(ctx, in, options...)
}

// TerminateInstanceInAutoScalingGroup calls EC2 Auto Scaling.
func (c *groupClient) TerminateInstanceInAutoScalingGroup(
	ctx context.Context, in *autoscaling.TerminateInstanceInAutoScalingGroupInput,
	options ...func(*autoscaling.Options),
) (*autoscaling.TerminateInstanceInAutoScalingGroupOutput, error) {
	return c.terminate(ctx, in, options...)
}

// DescribeNodegroup calls EKS.
func (c *groupClient) DescribeNodegroup(
	ctx context.Context, in *eks.DescribeNodegroupInput, options ...func(*eks.Options),
) (*eks.DescribeNodegroupOutput, error) {
	return c.nodegroup(ctx, in, options...)
}
