package replay

import (
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// These are the defaults of Cluster Autoscaler's --scale-down-unneeded-time and of Karpenter's consolidateAfter.
const (
	AutoscalerIdleTime               = 10 * time.Minute
	KarpenterIdleTime  time.Duration = 0
)

// BaselineSettings are the choices that the administrator of a baseline has. They do not affect capmgr.
type BaselineSettings struct {
	// IdleTime is how long empty nodes are kept. If it is nil, the scaleDownAfterIdle of each node group applies.
	IdleTime *time.Duration
	// OwnDefaults gives each autoscaler its own default idle time for the node groups that have capmgr's default.
	OwnDefaults bool
	// PlaceholderGPUs is the number of low-priority pods with one GPU that keep capacity free until the last submission.
	PlaceholderGPUs int
	// Spot says which jobs run on Spot instances. Without a rule, the baselines buy the cheapest GPUs for every job.
	Spot SpotRule
}

// idleTimeOf returns how long an autoscaler with some default keeps the empty nodes of a group.
func (s BaselineSettings) idleTimeOf(g *v1alpha1.NodeGroup, ownDefault time.Duration) time.Duration {
	switch {
	case s.IdleTime != nil:
		return *s.IdleTime
	case g.ScaleDownAfterIdle == nil, s.OwnDefaults && g.ScaleDownAfterIdle.Duration == v1alpha1.DefaultScaleDownAfterIdle:
		return ownDefault
	}
	return g.ScaleDownAfterIdle.Duration
}

// SpotRule says which jobs have a node selector for Spot instances. All other jobs then select on-demand instances. The empty
// rule adds no selectors.
type SpotRule string

// These are the rules that an administrator can follow without knowing more about a job than its manifest.
const (
	AlwaysSpot          SpotRule = "always"
	SpotWithCheckpoints SpotRule = "checkpoints"
	NeverSpot           SpotRule = "never"
)

// capacityTypeLabel is the label by which jobs select Spot or on-demand instances.
const capacityTypeLabel = "karpenter.sh/capacity-type"

// capacityTypeOf returns the capacity type that a job selects, or "" if it accepts both.
func (r SpotRule) capacityTypeOf(j Job) string {
	switch {
	case r == "":
		return ""
	case r == AlwaysSpot, r == SpotWithCheckpoints && j.hasCheckpoints():
		return v1alpha1.CapacityTypeSpot
	}
	return v1alpha1.CapacityTypeOnDemand
}
