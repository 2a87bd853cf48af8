package aws

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/capmgr/capmgr/api/tags"
)

// LaunchedInstance is a running instance that some installation of capmgr has launched.
type LaunchedInstance struct {
	ID, InstanceType string
	// Cluster is empty if that installation had no cluster name.
	Cluster string
	// AutoScalingGroup is empty if the instance was detached from its group.
	AutoScalingGroup string
}

// ListLaunched returns the instances in the region that were launched for a CapacityRequest, whatever their group is.
func (p *Provider) ListLaunched(ctx context.Context) (found []LaunchedInstance, err error) {
	pages := ec2.NewDescribeInstancesPaginator(p.api.instances, &ec2.DescribeInstancesInput{
		Filters: []ec2types.Filter{
			{Name: new("tag-key"), Values: []string{tags.CapacityRequest, tags.FormerCapacityRequest}},
			{Name: new("instance-state-name"), Values: []string{"pending", "running"}},
		},
		MaxResults: new(int32(1000)),
	})
	for pages.HasMorePages() {
		page, err := call(ctx, p.describes, describeTimeout, func(ctx context.Context) (*ec2.DescribeInstancesOutput, error) {
			return pages.NextPage(ctx)
		})
		if err != nil {
			return nil, fmt.Errorf("list the instances with the tag %s: %w", tags.CapacityRequest, err)
		}
		for _, r := range page.Reservations {
			for _, i := range r.Instances {
				tagged := map[string]string{}
				for _, t := range i.Tags {
					tagged[value(t.Key)] = value(t.Value)
				}
				found = append(found, LaunchedInstance{
					ID:               value(i.InstanceId),
					InstanceType:     string(i.InstanceType),
					Cluster:          tagged[tags.Cluster],
					AutoScalingGroup: tagged["aws:autoscaling:groupName"],
				})
			}
		}
	}
	return found, nil
}
