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

// GroupSettings are the settings of an Auto Scaling group that capmgr does not need to scale it, but to do so safely.
type GroupSettings struct {
	cloud.NodeGroup // without settings if Err is set

	Tags                 map[string]string // only those that are propagated to instances
	ClusterAutoscaler    bool              // tagged for Cluster Autoscaler
	RebalancesCapacity   bool              // Auto Scaling replaces spot instances that may be interrupted
	RepairedByEKS        bool
	TemplateID           string
	TemplateTags         map[string]string // of the launch template itself; nil: unknown
	ReservationsError    error             // why capacity reservations cannot be read
	ProtectsNewInstances bool              // from scale-in
	Unprotected          []string          // IDs of instances without scale-in protection

	// LaunchError is why the credentials may not launch instances of the group; nil if they may. It wraps ErrDenied if
	// a permission is missing; otherwise AWS did not say.
	LaunchError error
}

// Inspect reads the settings of groups, in the given order. It changes nothing.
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

// templateTags returns the tags of a launch template, nil if they cannot be read.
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
