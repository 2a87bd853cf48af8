package aws

import (
	"context"
	"slices"
	"strings"
	"time"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/pkg/cloud"
)

// ec2Instance has the facts about an instance that EC2 knows and Auto Scaling does not.
type ec2Instance struct {
	launched    time.Time
	request     string
	subnet      string
	reservation string
}

// idsPerCall is the maximum number of values in a filter.
const idsPerCall = 200

// describeInstances reads the instances of all groups by ID. It uses a filter, because a call with explicit IDs fails
// if EC2 does not know one of them.
func (p *Provider) describeInstances(
	ctx context.Context, groups map[string]*astypes.AutoScalingGroup,
) (map[string]ec2Instance, error) {
	var ids []string
	for _, asg := range groups {
		for _, i := range asg.Instances {
			if isMember(i.LifecycleState) {
				ids = append(ids, value(i.InstanceId))
			}
		}
	}
	slices.Sort(ids)
	found := make(map[string]ec2Instance, len(ids))
	name, limit := "instance-id", int32(1000)
	for some := range slices.Chunk(ids, idsPerCall) {
		pages := ec2.NewDescribeInstancesPaginator(p.api.instances, &ec2.DescribeInstancesInput{
			Filters:    []ec2types.Filter{{Name: &name, Values: some}},
			MaxResults: &limit,
		})
		for pages.HasMorePages() {
			page, err := call(ctx, p.describes, describeTimeout, func(
				ctx context.Context,
			) (*ec2.DescribeInstancesOutput, error) {
				return pages.NextPage(ctx)
			})
			if err != nil {
				return nil, err
			}
			for _, r := range page.Reservations {
				for _, i := range r.Instances {
					found[value(i.InstanceId)] = ec2Instance{
						launched:    value(i.LaunchTime),
						request:     requestOf(i.Tags),
						subnet:      value(i.SubnetId),
						reservation: value(i.CapacityReservationId),
					}
				}
			}
		}
	}
	return found, nil
}

// describeTagged returns the sorted IDs of the instances that an earlier call has launched and tagged for the same launch. Other
// launches of the CapacityRequest use the same tag, but another group or zone.
func (p *Provider) describeTagged(ctx context.Context, launch cloud.LaunchRequest) ([]string, error) {
	filter := func(name string, values ...string) ec2types.Filter {
		return ec2types.Filter{Name: &name, Values: values}
	}
	filters := []ec2types.Filter{
		filter("tag:"+tags.CapacityRequest, launch.CapacityRequest),
		filter("tag:aws:autoscaling:groupName", launch.Group.CloudName),
		filter("instance-state-name", "pending", "running"),
	}
	if launch.Zone != "" {
		filters = append(filters, filter("availability-zone", launch.Zone))
	}
	pages := ec2.NewDescribeInstancesPaginator(p.api.instances, &ec2.DescribeInstancesInput{Filters: filters})
	var ids []string
	for pages.HasMorePages() {
		page, err := call(ctx, p.describes, describeTimeout, func(
			ctx context.Context,
		) (*ec2.DescribeInstancesOutput, error) {
			return pages.NextPage(ctx)
		})
		if err != nil {
			return nil, err
		}
		for _, r := range page.Reservations {
			for _, i := range r.Instances {
				ids = append(ids, value(i.InstanceId))
			}
		}
	}
	slices.Sort(ids)
	return ids, nil
}

func requestOf(found []ec2types.Tag) string {
	for _, t := range found {
		if key := value(t.Key); key == tags.CapacityRequest || key == tags.FormerCapacityRequest {
			return value(t.Value)
		}
	}
	return ""
}

// instancesOf returns the instances of a group, sorted by ID. If EC2 does not list an instance yet, it has just been launched.
func (p *Provider) instancesOf(asg *astypes.AutoScalingGroup, instances map[string]ec2Instance) []cloud.Instance {
	var out []cloud.Instance
	for _, i := range asg.Instances {
		if !isMember(i.LifecycleState) {
			continue
		}
		id, zone := value(i.InstanceId), value(i.AvailabilityZone)
		m := instances[id]
		if m.launched.IsZero() {
			m.launched = p.opts.Now()
		}
		out = append(out, cloud.Instance{
			ID:              id,
			ProviderID:      "aws:///" + zone + "/" + id,
			Zone:            zone,
			InService:       i.LifecycleState == astypes.LifecycleStateInService,
			Terminating:     isTerminating(i.LifecycleState),
			Launched:        m.launched,
			CapacityRequest: m.request,
			Reservation:     m.reservation,
		})
	}
	slices.SortFunc(out, func(a, b cloud.Instance) int { return strings.Compare(a.ID, b.ID) })
	return out
}

// isMember reports whether an instance counts towards the capacity of its group. Instances in warm pools do not.
func isMember(s astypes.LifecycleState) bool {
	return s != astypes.LifecycleStateTerminated && s != astypes.LifecycleStateDetached &&
		!strings.HasPrefix(string(s), "Warmed:")
}

// isTerminating reports whether an instance is leaving its group.
func isTerminating(s astypes.LifecycleState) bool {
	return strings.HasPrefix(string(s), string(astypes.LifecycleStateTerminating)) ||
		s == astypes.LifecycleStateDetaching
}
