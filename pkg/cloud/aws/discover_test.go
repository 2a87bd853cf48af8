package aws

import (
	"slices"
	"strings"
	"testing"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/google/go-cmp/cmp"
)

// withCPUs adds the instance type m5.large, which has no GPUs.
func (f *fakeAPI) withCPUs() *fakeAPI {
	known := f.describeTypes
	f.describeTypes = func(in *ec2.DescribeInstanceTypesInput) (*ec2.DescribeInstanceTypesOutput, error) {
		if in.InstanceTypes[0] == "m5.large" {
			return &ec2.DescribeInstanceTypesOutput{
				InstanceTypes: []ec2types.InstanceTypeInfo{{InstanceType: "m5.large"}},
			}, nil
		}
		return known(in)
	}
	return f
}

// mixing lets a group launch several instance types.
func mixing(g astypes.AutoScalingGroup, instanceTypes ...string) astypes.AutoScalingGroup {
	mixed := &astypes.LaunchTemplate{LaunchTemplateSpecification: g.LaunchTemplate}
	for _, name := range instanceTypes {
		mixed.Overrides = append(mixed.Overrides, astypes.LaunchTemplateOverrides{InstanceType: &name})
	}
	g.LaunchTemplate, g.MixedInstancesPolicy = nil, &astypes.MixedInstancesPolicy{LaunchTemplate: mixed}
	return g
}

func TestDiscover(t *testing.T) {
	zones := tagged(group("zones"), "capmgr.io/cluster", "ray")
	zones.AvailabilityZones = []string{"us-east-1b", "us-east-1a"}
	cpus := tagged(mixing(group("cpus"), "m5.large"), "kubernetes.io/cluster/ray", "owned")
	cpus.AvailabilityZones = zones.AvailabilityZones
	attributes := tagged(mixing(group("attributes"), "g5.xlarge"), "kubernetes.io/cluster/ray", "owned")
	attributes.MixedInstancesPolicy.LaunchTemplate.Overrides[0] = astypes.LaunchTemplateOverrides{
		InstanceRequirements: &astypes.InstanceRequirements{},
	}
	p := (&fakeAPI{}).withGroups(
		tagged(group("usable"), "kubernetes.io/cluster/ray", "owned", "k8s.io/cluster-autoscaler/enabled", "true"),
		zones, cpus, attributes,
		tagged(mixing(group("types"), "m5.large", "g5.xlarge"), "kubernetes.io/cluster/ray", "owned"),
		tagged(group("other-cluster"), "kubernetes.io/cluster/ray-2", "owned", "capmgr.io/cluster", "ray-2"),
		group("untagged"),
	).withCPUs().provider(t, newClock())

	c, err := p.Discover(t.Context(), "ray")
	if err != nil {
		t.Fatal(err)
	}
	if c.Region != "us-east-1" || !slices.Equal(c.WithoutGPUs, []string{"cpus"}) {
		t.Errorf("region %s, without GPUs: %v", c.Region, c.WithoutGPUs)
	}
	reasons := map[string]string{
		"attributes": "selects instance types by attributes",
		"types":      "mixes instance types [g5.xlarge m5.large]: make one group per type",
		"usable":     "",
		"zones":      "has the zones us-east-1a, us-east-1b, and would launch more instances to balance them",
	}
	if len(c.Groups) != len(reasons) {
		t.Errorf("%d groups, want %d", len(c.Groups), len(reasons))
	}
	for _, g := range c.Groups {
		want := reasons[g.Name]
		if (g.Err == nil) != (want == "") || g.Err != nil && !strings.Contains(g.Err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", g.Name, g.Err, want)
		}
		if g.Name == "usable" && (!g.ClusterAutoscaler || g.InstanceType != "g5.xlarge" || g.PricePerHour != 1.006) {
			t.Errorf("usable: %+v", g)
		}
	}
}

// TestDiscoverSubnets checks that Discover returns the subnets in which nodes are running.
func TestDiscoverSubnets(t *testing.T) {
	cpus := tagged(mixing(group("cpus", astypes.LifecycleStateInService), "m5.large"), "eks:cluster-name", "ray")
	cpus.AvailabilityZones = []string{"us-east-1a", "us-east-1b"}
	f := (&fakeAPI{}).withGroups(cpus).withCPUs()
	f.describeInstances = func(*ec2.DescribeInstancesInput) (*ec2.DescribeInstancesOutput, error) {
		return &ec2.DescribeInstancesOutput{
			Reservations: []ec2types.Reservation{
				{Instances: []ec2types.Instance{{InstanceId: ptr("i-a"), SubnetId: ptr("subnet-1")}}},
			},
		}, nil
	}
	c, err := f.provider(t, newClock()).Discover(t.Context(), "ray")
	if err != nil {
		t.Fatal(err)
	}
	diff := cmp.Diff(map[string]string{"us-east-1a": "subnet-1", "us-east-1b": ""}, c.Subnets)
	if diff != "" || len(c.Groups) > 0 {
		t.Errorf("%d groups, subnets (-want +got):\n%s", len(c.Groups), diff)
	}
}
