package aws

import (
	"context"
	"fmt"
	"strings"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/pkg/cloud"
)

// GroupSettings are the settings of an Auto Scaling group that decide whether capmgr can scale it safely.
type GroupSettings struct {
	// If NodeGroup.Err is set, the other fields may be missing.
	cloud.NodeGroup

	// Tags has only the tags that are propagated to instances.
	Tags map[string]string
	// ClusterAutoscaler is true if the group is tagged for Cluster Autoscaler.
	ClusterAutoscaler bool
	// RebalancesCapacity is true if Auto Scaling replaces Spot instances that may be interrupted.
	RebalancesCapacity bool
	RepairedByEKS      bool
	TemplateID         string
	// TemplateTags are the tags on the launch template itself. The map is nil if they cannot be read.
	TemplateTags map[string]string
	// ReservationsError says why capacity reservations cannot be read.
	ReservationsError error
	// ProtectsNewInstances is true if new instances are protected from scale-in.
	ProtectsNewInstances bool
	// Unprotected has the IDs of the instances without scale-in protection.
	Unprotected []string

	// LaunchError is the error from a dry run of a launch. It wraps ErrDenied if a permission is missing. After any other error,
	// it is unknown whether the credentials may launch instances.
	LaunchError error
}

// Inspect reads the settings of groups, and returns them in the same order. It changes nothing.
func (p *Provider) Inspect(ctx context.Context, groups []cloud.GroupConfig) ([]GroupSettings, error) {
	observed, err := p.Observe(ctx, groups)
	if err != nil {
		return nil, err
	}
	found, err := p.autoScalingGroups(ctx, groups)
	if err != nil {
		return nil, fmt.Errorf("describe %d node groups: %w", len(groups), err)
	}
	settings := make([]GroupSettings, 0, len(groups))
	for k, g := range observed {
		s := GroupSettings{NodeGroup: g}
		if asg := found[groups[k].CloudName]; asg != nil && g.Err == nil { //nolint:gosec // Observe returns one for each of groups
			p.inspect(ctx, &s, asg)
			s.LaunchError = p.dryRunLaunch(ctx, asg, s)
		}
		settings = append(settings, s)
	}
	return settings, nil
}

func (p *Provider) inspect(ctx context.Context, s *GroupSettings, asg *astypes.AutoScalingGroup) {
	s.Tags = map[string]string{}
	for _, t := range asg.Tags {
		if value(t.PropagateAtLaunch) {
			s.Tags[value(t.Key)] = value(t.Value)
		}
	}
	s.ClusterAutoscaler = hasTag(asg, tags.ClusterAutoscaler)
	s.RebalancesCapacity = value(asg.CapacityRebalance) && s.CapacityType == spot
	if s.Err == nil {
		managed, err := p.nodegroupOf(ctx, asg)
		s.RepairedByEKS = err == nil && managed != nil && managed.repairs
		s.TemplateID, _, _ = strings.Cut(s.LaunchVersion, ":")
		s.TemplateTags = p.templateTags(ctx, s.TemplateID)
		s.ReservationsError = p.reservationsError()
	}
	s.ProtectsNewInstances = value(asg.NewInstancesProtectedFromScaleIn)
	for _, i := range asg.Instances {
		if isMember(i.LifecycleState) && !isTerminating(i.LifecycleState) && !value(i.ProtectedFromScaleIn) {
			s.Unprotected = append(s.Unprotected, value(i.InstanceId))
		}
	}
}

// templateTags returns the tags of a launch template, or nil if they cannot be read.
func (p *Provider) templateTags(ctx context.Context, id string) map[string]string {
	read := func(ctx context.Context) (*ec2.DescribeLaunchTemplatesOutput, error) {
		return p.api.templateTags.DescribeLaunchTemplates(ctx, &ec2.DescribeLaunchTemplatesInput{
			LaunchTemplateIds: []string{id},
		})
	}
	out, err := call(ctx, p.describes, describeTimeout, read)
	if err != nil || len(out.LaunchTemplates) == 0 {
		return nil
	}
	found := map[string]string{}
	for _, t := range out.LaunchTemplates[0].Tags {
		found[value(t.Key)] = value(t.Value)
	}
	return found
}
