package aws

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// Cluster has the Auto Scaling groups of a cluster.
type Cluster struct {
	Region string
	// Groups are the Auto Scaling groups with GPUs, sorted by name. Err is set for groups that capmgr cannot scale. LaunchError
	// is never set.
	Groups []GroupSettings
	// WithoutGPUs are the names of the other groups, sorted.
	WithoutGPUs []string
	// Subnets has a subnet for each zone of the cluster, which is empty if no node runs in that zone. The map is set only if
	// Groups is empty.
	Subnets map[string]string
}

// Discover finds the Auto Scaling groups of a cluster by their tags. It only reads, and needs no other permissions than
// those in deploy/eks/iam/read-policy.json.
func (p *Provider) Discover(ctx context.Context, cluster string) (Cluster, error) {
	found := map[string]*astypes.AutoScalingGroup{}
	if err := p.readGroups(ctx, &autoscaling.DescribeAutoScalingGroupsInput{}, found); err != nil {
		return Cluster{}, fmt.Errorf("describe the auto scaling groups in %s: %w", p.opts.Region, err)
	}
	maps.DeleteFunc(found, func(_ string, asg *astypes.AutoScalingGroup) bool { return !belongsTo(asg, cluster) })
	c := Cluster{Region: p.opts.Region}
	var configs []cloud.GroupConfig
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if p.lacksGPUs(ctx, found[name]) {
			c.WithoutGPUs = append(c.WithoutGPUs, name)
			continue
		}
		configs = append(configs, cloud.GroupConfig{Name: name, CloudName: name, AllowShared: true})
	}
	if len(configs) == 0 {
		var err error
		if c.Subnets, err = p.subnetsOf(ctx, found); err != nil {
			return Cluster{}, fmt.Errorf("describe the instances of cluster %s: %w", cluster, err)
		}
		return c, nil
	}
	observed, err := p.Observe(ctx, configs)
	if err != nil {
		return Cluster{}, err
	}
	for _, g := range observed {
		s, asg := GroupSettings{NodeGroup: g}, found[g.Name]
		p.inspect(ctx, &s, asg)
		c.Groups = append(c.Groups, s)
	}
	return c, nil
}

// belongsTo reports whether EKS, Kubernetes or capmgr has tagged an Auto Scaling group for a cluster.
func belongsTo(asg *astypes.AutoScalingGroup, cluster string) bool {
	for _, key := range []string{nodegroupClusterTag, tags.Cluster} {
		if name, tagged := tag(asg, key); tagged && name == cluster {
			return true
		}
	}
	return hasTag(asg, "kubernetes.io/cluster/"+cluster)
}

// lacksGPUs reports whether none of the instance types of a group has GPUs. It returns false if the types cannot be read, so that
// Observe reports the error later.
func (p *Provider) lacksGPUs(ctx context.Context, asg *astypes.AutoScalingGroup) bool {
	types, err := p.instanceTypesOf(ctx, asg)
	for _, name := range types {
		var m catalog.InstanceType
		if m, err = p.machineType(ctx, name); err != nil || m.GPUs > 0 {
			return false
		}
	}
	return err == nil && len(types) > 0
}

// instanceTypesOf returns the instance types that a group may launch, or nil if the group selects them by attributes. Unlike
// launchSpecOf, it accepts groups with several types.
func (p *Provider) instanceTypesOf(ctx context.Context, asg *astypes.AutoScalingGroup) ([]string, error) {
	spec := asg.LaunchTemplate
	var types []string
	if mixed := asg.MixedInstancesPolicy; mixed != nil && mixed.LaunchTemplate != nil {
		spec = mixed.LaunchTemplate.LaunchTemplateSpecification
		for _, o := range mixed.LaunchTemplate.Overrides {
			if o.InstanceRequirements != nil {
				return nil, nil
			}
			if o.InstanceType != nil {
				types = append(types, *o.InstanceType)
			}
		}
	}
	if len(types) > 0 || spec == nil {
		return types, nil
	}
	managed, err := p.nodegroupOf(ctx, asg)
	if err != nil {
		return nil, err
	}
	if managed != nil && len(managed.instanceTypes) > 0 {
		return managed.instanceTypes, nil
	}
	r, err := p.fromTemplate(ctx, value(asg.AutoScalingGroupName), spec, launchSpec{})
	if err != nil {
		return nil, err
	}
	return []string{r.instanceType}, nil
}

// subnetsOf returns a subnet with nodes for each zone of the groups. The subnet is empty if no node runs in that zone.
func (p *Provider) subnetsOf(
	ctx context.Context, groups map[string]*astypes.AutoScalingGroup,
) (map[string]string, error) {
	instances, err := p.describeInstances(ctx, groups)
	if err != nil {
		return nil, err
	}
	subnets := map[string]string{}
	for _, asg := range groups {
		for _, zone := range asg.AvailabilityZones {
			if subnets[zone] == "" {
				subnets[zone] = ""
			}
		}
		for _, i := range asg.Instances {
			zone, subnet := value(i.AvailabilityZone), instances[value(i.InstanceId)].subnet
			if known := subnets[zone]; subnet != "" && (known == "" || subnet < known) {
				subnets[zone] = subnet
			}
		}
	}
	return subnets, nil
}
