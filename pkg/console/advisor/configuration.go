package advisor

import (
	"cmp"
	"math"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/scaling"
)

// raiseIn raises a limit in a configuration. It leaves the limits of the cloud alone, so a simulation still meets them.
func raiseIn(config *v1alpha1.Config, r scaling.Raise) {
	count := func(n int64) *int32 { return new(int32(min(n, math.MaxInt32))) } //nolint:gosec // It is capped, and never negative.
	dollars := new(v1alpha1.Dollars(r.To))
	if r.Queue == "" {
		switch r.Kind {
		case scaling.MaxNodesOfGroup:
			for k, group := range config.NodeGroups {
				if group.Name == r.Group.Name {
					config.NodeGroups[k].MaxNodes = count(r.To)
				}
			}
		case scaling.MaxNodesOfCluster:
			config.Limits.MaxNodes = count(r.To)
		case scaling.MaxNewNodesPerHour:
			config.Limits.MaxNewNodesPerHour = count(r.To)
		case scaling.MaxHourlyCost:
			config.Limits.MaxHourlyCost = dollars
		case scaling.MaxMonthlyCost:
			config.Limits.MaxMonthlyCost = dollars
		}
		return
	}
	switch limits := scalingOf(config, r); r.Kind {
	case scaling.MaxNodesOfQueue:
		if limits.MaxNodes != nil {
			limits.MaxNodes[r.Group.Name] = *count(r.To)
		}
	case scaling.MaxNewNodesPerHour:
		limits.MaxNewNodesPerHour = count(r.To)
	case scaling.MaxHourlyCost:
		limits.MaxHourlyCost = dollars
	case scaling.MaxMonthlyCost:
		limits.MaxMonthlyCost = dollars
	default:
		limits.MaxGPUs = count((r.To + 999) / 1000)
	}
}

// scalingOf returns the entry that has the limit of a queue. It adds one for a queue that may not buy anything yet.
func scalingOf(config *v1alpha1.Config, r scaling.Raise) *v1alpha1.Scaling {
	if r.Source == scaling.InDefaults {
		return cmp.Or(config.Defaults.Scaling, &v1alpha1.Scaling{})
	}
	if config.Queues == nil {
		config.Queues = map[string]v1alpha1.QueueConfiguration{}
	}
	queue := config.Queues[r.Queue]
	queue.Scaling = cmp.Or(queue.Scaling, &v1alpha1.Scaling{})
	config.Queues[r.Queue] = queue
	return queue.Scaling
}
