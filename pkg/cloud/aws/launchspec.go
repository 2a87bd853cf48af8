package aws

import (
	"context"
	"slices"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
)

const (
	onDemand = "on-demand"
	spot     = "spot"
)

// launchSpec describes the next instance of a group.
type launchSpec struct {
	instanceType string
	capacityType string
	// version names the launch template and its version, such as "lt-0abc:7".
	version  string
	template template
}

// launchSpecOf returns the launch specification of a group. It rejects groups with several instance types or capacity types,
// because capmgr must know the next node to check that pods will fit on it.
func (p *Provider) launchSpecOf(
	ctx context.Context, asg *astypes.AutoScalingGroup, managed *nodegroup,
) (launchSpec, error) {
	name := value(asg.AutoScalingGroupName)
	if unit := value(asg.DesiredCapacityType); unit != "" && unit != "units" {
		return launchSpec{}, reject(
			"auto scaling group %q counts %s, not machines: set its desired capacity type to units", name, unit)
	}
	var r launchSpec
	spec := asg.LaunchTemplate
	if mixed := asg.MixedInstancesPolicy; mixed != nil {
		var err error
		if spec, err = mixedLaunchSpec(name, mixed, &r); err != nil {
			return launchSpec{}, err
		}
	}
	if managed != nil && r.instanceType == "" && len(managed.instanceTypes) == 1 {
		r.instanceType = managed.instanceTypes[0]
	}
	if managed != nil && r.capacityType == "" {
		r.capacityType = managed.capacityType
	}
	if spec == nil {
		return launchSpec{}, reject("auto scaling group %q has no launch template: give it one", name)
	}
	return p.fromTemplate(ctx, name, spec, r)
}

// mixedLaunchSpec reads a mixed instances policy into r, and returns its launch template.
func mixedLaunchSpec(
	name string, mixed *astypes.MixedInstancesPolicy, r *launchSpec,
) (*astypes.LaunchTemplateSpecification, error) {
	var spec *astypes.LaunchTemplateSpecification
	var types []string
	if lt := mixed.LaunchTemplate; lt != nil {
		spec = lt.LaunchTemplateSpecification
		for _, o := range lt.Overrides {
			if o.InstanceRequirements != nil {
				return nil, reject("auto scaling group %q selects instance types by attributes: name one type", name)
			}
			if w := value(o.WeightedCapacity); w != "" && w != "1" {
				return nil, reject("auto scaling group %q weighs %s as %s units: remove the weight",
					name, value(o.InstanceType), w)
			}
			if o.LaunchTemplateSpecification != nil {
				spec = o.LaunchTemplateSpecification
			}
			if o.InstanceType != nil {
				types = append(types, *o.InstanceType)
			}
		}
	}
	slices.Sort(types)
	types = slices.Compact(types)
	if len(types) > 1 {
		return nil, reject("auto scaling group %q mixes instance types %v: make one group per type", name, types)
	}
	if len(types) == 1 {
		r.instanceType = types[0]
	}
	var err error
	r.capacityType, err = market(name, mixed.InstancesDistribution)
	return spec, err
}

// market returns the capacity type of a mixed instances policy. AWS defaults to on-demand.
func market(name string, d *astypes.InstancesDistribution) (string, error) {
	if d != nil && len(d.DistributionSegments) > 0 {
		return "", reject("auto scaling group %q has distribution segments: make one group per kind of capacity", name)
	}
	if d == nil || d.OnDemandPercentageAboveBaseCapacity == nil || *d.OnDemandPercentageAboveBaseCapacity == 100 {
		return onDemand, nil
	}
	if *d.OnDemandPercentageAboveBaseCapacity == 0 && value(d.OnDemandBaseCapacity) == 0 {
		return spot, nil
	}
	return "", reject("auto scaling group %q mixes on-demand and spot: make one group of each", name)
}
