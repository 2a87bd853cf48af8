package aws

import (
	"fmt"
	"slices"
	"strings"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/pkg/cloud"
)

// validate rejects groups that do not exist, or that other controllers scale.
func (p *Provider) validate(g cloud.GroupConfig, asg *astypes.AutoScalingGroup) error {
	switch {
	case asg == nil:
		return reject("auto scaling group %q does not exist in %s: create it, or correct aws.autoScalingGroup",
			g.CloudName, p.opts.Region)
	case value(asg.Status) != "":
		return reject("auto scaling group %q is being deleted (%s): take it out of the configuration",
			g.CloudName, *asg.Status)
	case !g.AllowShared && hasTag(asg, tags.ClusterAutoscaler):
		return reject("auto scaling group %q is tagged %s: remove the tag, or allow sharing it for this group",
			g.CloudName, tags.ClusterAutoscaler)
	case asg.LaunchConfigurationName != nil:
		return reject("auto scaling group %q uses a launch configuration, which LaunchInstances does not take: "+
			"give it a launch template", g.CloudName)
	case asg.WarmPoolConfiguration != nil:
		return reject("auto scaling group %q has a warm pool, which LaunchInstances does not support: "+
			"run aws autoscaling delete-warm-pool --auto-scaling-group-name %s", g.CloudName, g.CloudName)
	}
	return nil
}

// zonesOf returns the only zone in which a group launches instances. If there are several, it returns them as a list instead.
func zonesOf(g cloud.GroupConfig, asg *astypes.AutoScalingGroup, updating bool) (string, []string, error) {
	zones := slices.Sorted(slices.Values(asg.AvailabilityZones))
	switch {
	case g.Zone != "" && !slices.Contains(zones, g.Zone):
		return "", nil, reject("auto scaling group %q is in %s, not in %s: correct zone of the node group",
			g.CloudName, strings.Join(zones, ", "), g.Zone)
	case len(zones) < 2:
		return zoneOf(asg), nil, nil
	case !isSuspended(asg, "AZRebalance") && !updating: // EKS resumes the process during an update.
		return "", nil, reject(
			"auto scaling group %q has the zones %s, and would launch more instances to balance them: "+
				"run aws autoscaling suspend-processes --auto-scaling-group-name %s --scaling-processes AZRebalance",
			g.CloudName, strings.Join(zones, ", "), g.CloudName)
	case g.Zone != "":
		return g.Zone, nil, nil
	}
	return "", zones, nil
}

func isSuspended(asg *astypes.AutoScalingGroup, process string) bool {
	return slices.ContainsFunc(asg.SuspendedProcesses, func(s astypes.SuspendedProcess) bool {
		return value(s.ProcessName) == process
	})
}

// reject returns an error that only a user can resolve.
func reject(format string, args ...any) error {
	return fmt.Errorf("%w: %w", cloud.ErrRejected, fmt.Errorf(format, args...))
}

func hasTag(asg *astypes.AutoScalingGroup, key string) bool {
	_, ok := tag(asg, key)
	return ok
}

func tag(asg *astypes.AutoScalingGroup, key string) (string, bool) {
	for _, t := range asg.Tags {
		if value(t.Key) == key {
			return value(t.Value), true
		}
	}
	return "", false
}
