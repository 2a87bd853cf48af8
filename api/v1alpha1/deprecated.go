package v1alpha1

import (
	"fmt"
	"os"

	"github.com/capmgr/capmgr/api/tags"
)

// These names come from earlier versions, and remain for the programs that import them.
const (
	// VerdictAnnotation was renamed.
	//
	// Deprecated: Use StatusAnnotation.
	VerdictAnnotation = "capmgr.io/verdict"
	// ShapeLabel was renamed.
	//
	// Deprecated: Use PodSetLabel.
	ShapeLabel = "capmgr.io/shape"
	// BoundMinimumAnnotation was renamed.
	//
	// Deprecated: Use MinimumWhenBoundAnnotation.
	BoundMinimumAnnotation = "capmgr.io/bound-minimum"
	// ContentionAnnotation was renamed.
	//
	// Deprecated: Use FieldConflictAnnotation.
	ContentionAnnotation = "capmgr.io/contention"
	// HoldAnnotation was renamed.
	//
	// Deprecated: Use AdmissionAnnotation.
	HoldAnnotation = "capmgr.io/hold"
	// IdleAfterAnnotation was renamed.
	//
	// Deprecated: Use IdleTimeoutAnnotation.
	IdleAfterAnnotation = "capmgr.io/idle-after"
	// IntentAnnotation was renamed.
	//
	// Deprecated: Use CapacityRequestAnnotation.
	IntentAnnotation = "capmgr.io/intent"
	// HoldsAnnotation was renamed.
	//
	// Deprecated: Use AddedAnnotationsAnnotation.
	HoldsAnnotation = "capmgr.io/holds"
	// HoldSuspend was renamed.
	//
	// Deprecated: Use AdmissionSuspendUntilAdmitted.
	HoldSuspend = "suspend"
	// HoldNever was renamed.
	//
	// Deprecated: Use AdmissionImmediate.
	HoldNever = "never"
	// ConditionFieldContention was renamed.
	//
	// Deprecated: Use ConditionFieldConflict.
	ConditionFieldContention = "FieldContention"
	// ProviderSignal was renamed.
	//
	// Deprecated: Use ProviderUnschedulablePods.
	ProviderSignal Provider = "signal"
	// ClusterTag was renamed.
	//
	// Deprecated: Use tags.Cluster.
	ClusterTag = tags.Cluster
	// ManagedTag was renamed.
	//
	// Deprecated: Use tags.Managed.
	ManagedTag = tags.Managed
	// ClusterAutoscalerEnabledTag was renamed.
	//
	// Deprecated: Use tags.ClusterAutoscaler.
	ClusterAutoscalerEnabledTag = tags.ClusterAutoscaler
	// DefaultIdleAfter was renamed.
	//
	// Deprecated: Use DefaultScaleDownAfterIdle.
	DefaultIdleAfter = DefaultScaleDownAfterIdle
	// DefaultObserveInterval was renamed.
	//
	// Deprecated: Use DefaultCloudPollInterval.
	DefaultObserveInterval = DefaultCloudPollInterval
	// DefaultMaxVictims was renamed.
	//
	// Deprecated: Use DefaultMaxEvictionsPerCycle.
	DefaultMaxVictims = DefaultMaxEvictionsPerCycle
	// DefaultDecisionBudget was renamed.
	//
	// Deprecated: Use DefaultCycleTimeout.
	DefaultDecisionBudget = DefaultCycleTimeout
	// IntentTag was renamed.
	//
	// Deprecated: Use tags.CapacityRequest.
	IntentTag = tags.FormerCapacityRequest
	// AnyZone is a value of ZonesAnnotation.
	//
	// Deprecated: It is the default.
	AnyZone = "any"
	// NotReadyTaint is a taint of new nodes.
	//
	// Deprecated: No component removes it.
	NotReadyTaint = "capmgr.io/not-ready"
	// PoolTag is a tag of instances.
	//
	// Deprecated: capmgr never set it.
	PoolTag = "capmgr.io/pool"
	// OwnerTag is a tag of instances.
	//
	// Deprecated: capmgr never set it.
	OwnerTag = "capmgr.io/owner"
)

// Refusal was renamed.
//
// Deprecated: Use LaunchFailure.
//
// +kubebuilder:object:generate=false
type Refusal = LaunchFailure

// SignalNodeGroup was renamed.
//
// Deprecated: Use UnschedulablePodsNodeGroup.
//
// +kubebuilder:object:generate=false
type SignalNodeGroup = UnschedulablePodsNodeGroup

// Delegated was renamed.
//
// Deprecated: Use External.
func (g *NodeGroup) Delegated() bool { return g.External() }

// Load reads a file and passes its content to Decode.
//
// Deprecated: Use ParseConfig.
func Load(path string) (*Config, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read configuration: %w", err)
	}
	config, err := Decode(data)
	if err != nil {
		return nil, fmt.Errorf("configuration %s is invalid:\n%w", path, err)
	}
	return config, nil
}

// Decode is like ParseConfig, but returns no warnings. In its result, renamed fields are set under both names.
//
// Deprecated: Use ParseConfig.
func Decode(data []byte) (*Config, error) {
	config, _, err := ParseConfig(data)
	if err == nil {
		setFormerFields(config)
	}
	return config, err
}
