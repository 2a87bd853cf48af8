package aws

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// maxTerminate is the maximum number of instances per call.
const maxTerminate = 100

// Terminate terminates the given instances if they are still in the group. It reads the group first, because terminating an
// instance that is already terminating would lower the desired size a second time.
func (p *Provider) Terminate(ctx context.Context, g cloud.GroupConfig, instances []string) error {
	if err := p.terminateAll(ctx, g, instances); err != nil {
		return fmt.Errorf("terminate %d instances of %s: %w", len(instances), g.Name, err)
	}
	return nil
}

// terminateAll retries a rejected call as long as the number of remaining instances decreases. AWS rejects a whole call if one of
// its instances has left the group since it was read.
func (p *Provider) terminateAll(ctx context.Context, g cloud.GroupConfig, instances []string) error {
	terminated := map[string]bool{} // A read may not show these terminations yet.
	left, err := p.presentInstances(ctx, g, instances, terminated)
	for err == nil && len(left) > 0 {
		rejected := p.terminateBatches(ctx, g, left, terminated)
		if !errors.Is(rejected, cloud.ErrRejected) {
			return rejected
		}
		left = slices.DeleteFunc(left, func(id string) bool { return terminated[id] })
		before := len(left)
		if left, err = p.presentInstances(ctx, g, instances, terminated); err == nil && len(left) >= before {
			return rejected // The rejection has another cause.
		}
	}
	return err
}

// presentInstances returns the given instances that are still in the group and not terminating.
func (p *Provider) presentInstances(
	ctx context.Context, g cloud.GroupConfig, instances []string, terminated map[string]bool,
) ([]string, error) {
	if len(instances) == 0 {
		return nil, nil
	}
	found, err := p.autoScalingGroups(ctx, []cloud.GroupConfig{g})
	if err != nil {
		return nil, err
	}
	asg := found[g.CloudName]
	if err := p.validate(g, asg); err != nil {
		return nil, err
	}
	var left []string
	for _, i := range asg.Instances {
		id := value(i.InstanceId)
		if isMember(i.LifecycleState) && !isTerminating(i.LifecycleState) &&
			!terminated[id] && slices.Contains(instances, id) {
			left = append(left, id)
		}
	}
	slices.Sort(left)
	return left, nil
}

// terminateBatches makes the calls, and adds the accepted instances to terminated.
func (p *Provider) terminateBatches(ctx context.Context, g cloud.GroupConfig, ids []string, terminated map[string]bool) error {
	for batch := range slices.Chunk(ids, maxTerminate) {
		if err := p.terminateBatch(ctx, g, batch, terminated); err != nil {
			return err
		}
	}
	return nil
}

// terminateBatch decrements the desired size as far as the minimum of the group allows. The remaining instances are
// terminated too, because they cannot be used, and Auto Scaling replaces them.
//
// AWS refuses a whole batch that would go below the minimum. Halving the batch finds the limit without relying on a desired
// size that may be out of date.
func (p *Provider) terminateBatch(ctx context.Context, g cloud.GroupConfig, ids []string, terminated map[string]bool) error {
	terminate := func(decrement bool) (*autoscaling.TerminateInstanceInAutoScalingGroupOutput, error) {
		return call(ctx, p.terminations, terminateTimeout, func(
			ctx context.Context,
		) (*autoscaling.TerminateInstanceInAutoScalingGroupOutput, error) {
			return p.api.terminate.TerminateInstanceInAutoScalingGroup(ctx,
				&autoscaling.TerminateInstanceInAutoScalingGroupInput{
					AutoScalingGroupName:           &g.CloudName,
					InstanceIds:                    ids,
					ShouldDecrementDesiredCapacity: &decrement,
				}, retryThrottlesOnly)
		})
	}
	out, err := terminate(true)
	if errors.Is(err, cloud.ErrRejected) && violatesMinimumSize(err.Error()) {
		if half := len(ids) / 2; half > 0 {
			if err := p.terminateBatch(ctx, g, ids[:half], terminated); err != nil {
				return err
			}
			return p.terminateBatch(ctx, g, ids[half:], terminated)
		}
		out, err = terminate(false)
	}
	if err != nil {
		return err
	}
	for _, id := range ids {
		terminated[id] = true
	}
	return failedActivity(out.Activities)
}

// failedActivity returns an error for a termination that was accepted and then failed.
func failedActivity(activities []astypes.Activity) error {
	for _, a := range activities {
		if a.StatusCode == astypes.ScalingActivityStatusCodeFailed ||
			a.StatusCode == astypes.ScalingActivityStatusCodeCancelled {
			return fmt.Errorf("%w: activity %s: %s", cloud.ErrUnknownOutcome, a.StatusCode, value(a.StatusMessage))
		}
	}
	return nil
}
