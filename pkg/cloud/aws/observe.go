package aws

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// namesPerCall is the maximum number of names for DescribeAutoScalingGroups.
const namesPerCall = 50

// Observe reads the groups, and returns them in the same order. An error that concerns only one group is in its Err.
func (p *Provider) Observe(ctx context.Context, groups []cloud.GroupConfig) ([]cloud.NodeGroup, error) {
	found, err := p.autoScalingGroups(ctx, groups)
	if err != nil {
		return nil, fmt.Errorf("describe %d node groups: %w", len(groups), err)
	}
	instances, err := p.describeInstances(ctx, found)
	if err != nil {
		return nil, fmt.Errorf("describe the instances of %d node groups: %w", len(groups), err)
	}
	reserved := p.newReservationFinder()
	out := make([]cloud.NodeGroup, 0, len(groups))
	for _, g := range groups {
		seen, err := p.observeGroup(ctx, g, found[g.CloudName], instances, reserved)
		if ctx.Err() != nil {
			return nil, fmt.Errorf("describe node group %s: %w", g.Name, ctx.Err())
		}
		if err != nil {
			seen = cloud.NodeGroup{Err: fmt.Errorf("describe node group %s: %w", g.Name, err)}
		}
		seen.Name = g.Name
		out = append(out, seen)
	}
	p.setPrices(ctx, groups, out)
	return out, nil
}

// autoScalingGroups returns the existing groups by name.
func (p *Provider) autoScalingGroups(
	ctx context.Context, groups []cloud.GroupConfig,
) (map[string]*astypes.AutoScalingGroup, error) {
	names := make([]string, 0, len(groups))
	for _, g := range groups {
		names = append(names, g.CloudName)
	}
	slices.Sort(names)
	found := make(map[string]*astypes.AutoScalingGroup, len(names))
	for some := range slices.Chunk(slices.Compact(names), namesPerCall) {
		err := p.readGroups(ctx, &autoscaling.DescribeAutoScalingGroupsInput{AutoScalingGroupNames: some}, found)
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

// readGroups adds the groups that a request returns to found, by name.
func (p *Provider) readGroups(
	ctx context.Context, in *autoscaling.DescribeAutoScalingGroupsInput, found map[string]*astypes.AutoScalingGroup,
) error {
	pages := autoscaling.NewDescribeAutoScalingGroupsPaginator(p.api.groups, in)
	for pages.HasMorePages() {
		page, err := call(ctx, p.describes, describeTimeout, func(
			ctx context.Context,
		) (*autoscaling.DescribeAutoScalingGroupsOutput, error) {
			return pages.NextPage(ctx)
		})
		if err != nil {
			return err
		}
		for i := range page.AutoScalingGroups {
			asg := &page.AutoScalingGroups[i]
			found[value(asg.AutoScalingGroupName)] = asg
		}
	}
	return nil
}

func (p *Provider) observeGroup(ctx context.Context, g cloud.GroupConfig, asg *astypes.AutoScalingGroup,
	instances map[string]ec2Instance, reserved *reservationFinder,
) (cloud.NodeGroup, error) {
	if err := p.validate(g, asg); err != nil {
		return cloud.NodeGroup{}, err
	}
	managed, err := p.nodegroupOf(ctx, asg)
	if err != nil {
		return cloud.NodeGroup{}, err
	}
	zone, zones, err := zonesOf(g, asg, managed != nil && managed.updating)
	if err != nil {
		return cloud.NodeGroup{}, err
	}
	spec, err := p.launchSpecOf(ctx, asg, managed)
	if err != nil {
		return cloud.NodeGroup{}, err
	}
	kind, err := p.machineType(ctx, spec.instanceType)
	if err != nil {
		return cloud.NodeGroup{}, err
	}
	shape, err := p.templateOf(asg, managed, spec, kind)
	if err != nil {
		return cloud.NodeGroup{}, err
	}
	out := cloud.NodeGroup{
		InstanceType:  spec.instanceType,
		Zone:          zone,
		Zones:         zones,
		CapacityType:  spec.capacityType,
		Quota:         catalog.QuotaOf(spec.instanceType),
		Min:           int(value(asg.MinSize)),
		Max:           int(value(asg.MaxSize)),
		Desired:       int(value(asg.DesiredCapacity)),
		Updating:      managed != nil && managed.updating,
		Template:      shape,
		Instances:     p.instancesOf(asg, instances),
		LaunchVersion: spec.version,
	}
	if len(asg.AvailabilityZones) == 1 { // With several zones, a placement group spreads its instances.
		out.PlacementGroup = cmp.Or(value(asg.PlacementGroup), spec.template.placementGroup)
	}
	err = reserved.addTo(ctx, &out, asg, spec.template)
	return out, err
}

// zoneOf returns the only zone of a group, or "" if it has several.
func zoneOf(asg *astypes.AutoScalingGroup) string {
	if len(asg.AvailabilityZones) == 1 {
		return asg.AvailabilityZones[0]
	}
	return ""
}

// value dereferences an optional field, and returns the zero value for nil.
func value[T any](p *T) T {
	if p == nil {
		var zero T
		return zero
	}
	return *p
}
