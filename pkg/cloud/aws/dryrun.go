package aws

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/smithy-go"
)

// ErrDenied means that the credentials lack a permission.
var ErrDenied = errors.New("not authorized")

// dryRunLaunch returns an error if the credentials may not launch an instance of a group. Like Auto Scaling, it tags
// only the instance, with the tags of the group.
func (p *Provider) dryRunLaunch(ctx context.Context, asg *astypes.AutoScalingGroup, g GroupSettings) error {
	template, version, _ := strings.Cut(g.LaunchVersion, ":")
	id, name := &template, (*string)(nil)
	if !strings.HasPrefix(template, "lt-") {
		id, name = nil, &template
	}
	subnet, _, _ := strings.Cut(value(asg.VPCZoneIdentifier), ",")
	spec := &astypes.LaunchTemplateSpecification{LaunchTemplateId: id, LaunchTemplateName: name}
	data, err := p.template(ctx, spec, template, version)
	if err != nil {
		return err
	}
	market := ec2types.DefaultTargetCapacityTypeOnDemand
	if g.CapacityType == spot {
		market = ec2types.DefaultTargetCapacityTypeSpot
	} else if data.target.block {
		market = ec2types.DefaultTargetCapacityTypeCapacityBlock
	}
	one, instanceType, tags := new(int32(1)), ec2types.InstanceType(g.InstanceType), instanceTags(g.Tags)
	fleet := &ec2.CreateFleetInput{
		DryRun:            new(true),
		Type:              ec2types.FleetTypeInstant,
		TagSpecifications: tags,
		LaunchTemplateConfigs: []ec2types.FleetLaunchTemplateConfigRequest{{
			LaunchTemplateSpecification: &ec2types.FleetLaunchTemplateSpecificationRequest{
				LaunchTemplateId:   id,
				LaunchTemplateName: name,
				Version:            &version,
			},
			Overrides: []ec2types.FleetLaunchTemplateOverridesRequest{{InstanceType: instanceType, SubnetId: &subnet}},
		}},
		TargetCapacitySpecification: &ec2types.TargetCapacitySpecificationRequest{
			TotalTargetCapacity:       one,
			DefaultTargetCapacityType: market,
		},
	}
	run := &ec2.RunInstancesInput{
		DryRun:       new(true),
		MinCount:     one,
		MaxCount:     one,
		InstanceType: instanceType,
		LaunchTemplate: &ec2types.LaunchTemplateSpecification{
			LaunchTemplateId:   id,
			LaunchTemplateName: name,
			Version:            &version,
		},
		SubnetId:          &subnet,
		TagSpecifications: tags,
	}
	if data.hasInterfaces { // EC2 rejects a subnet for the instance if the template has network interfaces.
		run.SubnetId = nil
		run.NetworkInterfaces = []ec2types.InstanceNetworkInterfaceSpecification{
			{DeviceIndex: new(int32(0)), SubnetId: &subnet}}
	}
	err = p.dryRun(ctx, func(ctx context.Context) (any, error) { return p.api.dryRuns.CreateFleet(ctx, fleet) })
	if err != nil {
		return err
	}
	return p.dryRun(ctx, func(ctx context.Context) (any, error) { return p.api.dryRuns.RunInstances(ctx, run) })
}

func instanceTags(ofGroup map[string]string) []ec2types.TagSpecification {
	spec := ec2types.TagSpecification{ResourceType: ec2types.ResourceTypeInstance}
	for _, key := range slices.Sorted(maps.Keys(ofGroup)) {
		if !strings.HasPrefix(key, "aws:") { // Only AWS may set these tags.
			spec.Tags = append(spec.Tags, newTag(key, ofGroup[key]))
		}
	}
	if len(spec.Tags) == 0 {
		return nil
	}
	return []ec2types.TagSpecification{spec}
}

func (p *Provider) dryRun(ctx context.Context, send func(context.Context) (any, error)) error {
	_, err := call(ctx, p.describes, describeTimeout, send)
	api, ok := errors.AsType[smithy.APIError](err)
	switch {
	case ok && api.ErrorCode() == "DryRunOperation":
		return nil
	case ok && api.ErrorCode() == "UnauthorizedOperation":
		return fmt.Errorf("%w: %w", ErrDenied, err)
	}
	return err
}
