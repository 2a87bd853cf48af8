// Package cloud defines how node groups are read, scaled up and scaled down. EC2 Auto Scaling, Cluster Autoscaler and Karpenter
// are providers behind one interface. The package knows nothing about gangs or queues.
package cloud

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Provider scales node groups. Implementations are safe for concurrent use.
type Provider interface {
	// Observe reads the current state of node groups. If a group does not exist or must not be used, its Err says why.
	Observe(ctx context.Context, groups []GroupConfig) ([]NodeGroup, error)

	// Launch launches r.Count instances in a group, and returns their IDs as soon as they exist. If it launches fewer, it returns
	// their IDs together with an error that wraps one of the errors of this package, and the caller decides whether to keep them.
	// A call with the same token returns the same instances. A launch that takes longer than one call returns a PendingError.
	Launch(ctx context.Context, r LaunchRequest) ([]string, error)

	// Terminate terminates instances, and lowers the desired size of the group by one for each of them. It ignores instances that
	// do not exist.
	Terminate(ctx context.Context, g GroupConfig, instances []string) error
}

// Withdrawer is a provider whose launches stay in effect until they are withdrawn. It is safe to withdraw a launch at any time.
type Withdrawer interface {
	// Withdraw ends a launch. The provider removes its nodes once they are idle. An unknown launch is not an error.
	Withdraw(ctx context.Context, r LaunchRequest) error
}

// SizeMatcher is a provider whose groups have a desired size that may differ from the number of their instances.
type SizeMatcher interface {
	// MatchDesiredSize sets the desired size of a group to the number of its instances. It fails if the change could terminate an
	// instance.
	MatchDesiredSize(ctx context.Context, g GroupConfig) error
}

// GroupConfig is the configuration of a node group.
type GroupConfig struct {
	// Name is the name of the node group in the configuration.
	Name string
	// CloudName is the name of the Auto Scaling group.
	CloudName string
	// Zone restricts launches to one zone. If it is empty, all zones of the group are used.
	Zone string
	// AllowShared allows a group that is tagged for Cluster Autoscaler.
	AllowShared bool

	// PriceConfigured is true if the configuration has a price, so that the provider does not need to look one up.
	PriceConfigured bool

	// External is set if another autoscaler manages the group.
	External *ExternalGroup
	// Pool is set if the nodes come from a Karpenter NodePool.
	Pool *PoolGroup
}

// LaunchRequest is a request for instances of one group.
type LaunchRequest struct {
	Group GroupConfig
	Count int
	// Zone may be empty if the group has only one zone.
	Zone string
	// Token makes the launch idempotent. It has at most 64 ASCII characters.
	Token string
	// CapacityRequest is the namespace/name of the CapacityRequest. Each instance is tagged with it.
	CapacityRequest string
	// Created is when the CapacityRequest was created. It is zero if that is unknown.
	Created time.Time
	// Needs is set only if the provider equips each instance for its pods.
	Needs Needs

	// CapacityRequestUID identifies the owner of all objects that the provider creates for the launch.
	CapacityRequestUID string
	// Pods are the pods that the nodes are for. They are set only if the provider needs them.
	Pods []Pod
	// Registered has the nodes that have registered for the launch. It is set only if the provider cannot list instances.
	Registered []string
	// Pending is true if an earlier call returned a PendingError.
	Pending bool
}

// Needs is what the pods of a launch ask of their nodes.
type Needs struct {
	// Resources has the names of the resources that any of the pods requests.
	Resources []string
	// Labels has the keys of the node labels by which any of the pods selects its node.
	Labels []string
}

// Pod is a pod that a launch is for.
type Pod struct {
	Namespace, Name, UID string
	// Waiting is true if the pod exists and has no node yet.
	Waiting bool
	Deleted bool
}

// NodeGroup is the state of a node group in the cloud.
type NodeGroup struct {
	// Name is the name from the GroupConfig.
	Name string
	// Err says why the group cannot be used. If it is set, all other fields except for Name are zero.
	Err          error
	InstanceType string
	Zone         string
	// CapacityType is "on-demand", "spot" or Reserved.
	CapacityType string
	// Quota names the account quota that the instances count towards. It is empty if that is unknown.
	Quota    string
	Min, Max int
	Desired  int
	// Updating is true while the cloud replaces the instances of the group, and therefore launches and terminates some itself.
	Updating bool
	Template NodeTemplate
	// PricePerHour is in US dollars. It is 0 if the price is unknown.
	PricePerHour float64
	Instances    []Instance
	// LaunchVersion identifies the settings for new instances, such as a launch template version. When it changes, earlier nodes
	// no longer show what new nodes will offer.
	LaunchVersion string

	// PlacementGroup is the name or ID of the placement group that keeps the instances close to each other, if there is one.
	PlacementGroup string `json:",omitempty"`

	// Zones has the sorted zones of a group that has several. Each launch must then name one of them, and Zone is empty.
	Zones []string `json:",omitempty"`
	// ZonePrices has the prices of the Zones if they can differ. PricePerHour is then at least as high as each of them.
	ZonePrices map[string]float64 `json:",omitempty"`
	// Reservations are the reservations in which the instances run or will run, sorted by ID.
	Reservations []Reservation `json:",omitempty"`
	// Limits apply in addition to Max.
	Limits []Limit `json:",omitempty"`
	// Disruption is nil if the provider does not restrict the replacement of instances.
	Disruption *DisruptionPolicy `json:",omitempty"`
	// Weight is the weight of the group's NodePool. Groups with a higher weight are preferred.
	Weight int `json:",omitempty"`
}

// DisruptionPolicy says how many instances of a NodePool may be replaced now. See snapshot.DisruptionPolicy.
type DisruptionPolicy struct {
	NodePool                  string
	Outdated, Expensive       int
	OutdatedJob, ExpensiveJob int
	ConsolidateAfter          time.Duration
}

// Limit is a limit that several groups share. Each of these groups has a Limit with the same name.
type Limit struct {
	// Name tells users where the limit is set.
	Name string
	// Max is how much the instances of all these groups may use together.
	Max int64
	// PerNode is how much one instance of this group uses. It is greater than 0.
	PerNode int64
	// IsFault is true for a limit of 0 that stands for a fault, which Name describes.
	IsFault bool `json:",omitempty"`
}

// Reserved is the capacity type of groups that launch instances only in their Reservations.
const Reserved = "reserved"

// Reservation is a number of instances that are billed whether they run or not.
type Reservation struct {
	ID   string
	Zone string
	// Available is the number of instances that can be launched once the reservation has started.
	Available int
	// Uncounted is true if the provider cannot tell how many instances are available. Available is 0 then.
	Uncounted bool      `json:",omitempty"`
	Start     time.Time `json:",omitzero"`
	// End is zero if the reservation never ends.
	End time.Time `json:",omitzero"`
	// ReclaimAt is when the cloud begins to terminate the instances. It is zero if they keep running after the end.
	ReclaimAt time.Time `json:",omitzero"`
}

// NodeTemplate describes a new node of a group.
type NodeTemplate struct {
	// MilliCPU is the allocatable CPU in thousandths of a core.
	MilliCPU int64
	// Memory is the allocatable memory in bytes.
	Memory int64
	// GPUs is the number of GPU devices.
	GPUs int64
	// GPUModel is a name such as "A10G".
	GPUModel string
	// GPUMemory is the memory of one GPU in bytes.
	GPUMemory int64
	Pods      int64
	// Labels are the labels that every node has.
	Labels map[string]string
	// Taints are the sorted taints that every node has.
	Taints []Taint

	// ZoneLabels has the labels that differ between zones, by zone.
	ZoneLabels map[string]map[string]string `json:",omitempty"`

	// StartupTaints are the keys of the taints that a node has only until it is ready.
	StartupTaints []string `json:",omitempty"`

	// Resources are the other allocatable resources, such as ephemeral storage, as Kubernetes quantities.
	Resources map[string]string `json:",omitempty"`
}

// Taint is a taint of a node.
type Taint struct {
	Key, Value string
	Effect     string // "NoSchedule", "PreferNoSchedule" or "NoExecute"
}

// Instance is an instance of a group.
type Instance struct {
	ID string
	// ProviderID is spec.providerID of the node, such as "aws:///us-east-1a/i-0abc".
	ProviderID  string
	Zone        string
	InService   bool
	Terminating bool
	Launched    time.Time
	// CapacityRequest is the value from the LaunchRequest. It is empty if the instance has no such tag.
	CapacityRequest string
	// Reservation is the ID of the reservation in which the instance runs, if any.
	Reservation string `json:",omitempty"`

	// Draining is true if a Terminating instance still waits for the drain of its node. It is billed until then.
	Draining bool `json:",omitempty"`
	// NotLaunched is true if the instance has only been asked for. It counts against limits, but is not billed yet.
	NotLaunched bool `json:",omitempty"`
	// OutdatedAt is the time from which the instance should be replaced. Zero means never.
	OutdatedAt time.Time `json:",omitzero"`
}

// Providers wrap one of these errors, which alone tells the caller what to do next. Test for them with errors.Is.
var (
	// ErrInsufficientCapacity means that the cloud has no capacity for this instance type, zone and capacity type. The caller
	// should use another group for some minutes.
	ErrInsufficientCapacity = errors.New("insufficient capacity")
	// ErrGroupFull means that the group has reached its maximum size, or has used up its subnet or its capacity reservation.
	// Other groups are not affected.
	ErrGroupFull = errors.New("node group is full")
	// ErrSubnetFull means that a zone has no IP addresses left for any group of a NodePool.
	ErrSubnetFull = errors.New("subnet is full")
	// ErrNoSpotRole means that the provider can launch no Spot instances until an administrator creates their service-linked role.
	ErrNoSpotRole = errors.New("the service-linked role for Spot is missing")
	// ErrQuota means that a quota of the account is reached. Other zones do not help.
	ErrQuota = errors.New("quota exceeded")
	// ErrThrottled means that there were too many calls. Nothing was changed, and the caller can retry later.
	ErrThrottled = errors.New("throttled")
	// ErrUnknownOutcome means that the request was sent, but no answer arrived. The caller must retry with the same token.
	ErrUnknownOutcome = errors.New("unknown outcome")
	// ErrStale means that the pods of the request have changed, so that a new plan is needed.
	ErrStale = errors.New("stale")
	// ErrRejected means that the request cannot succeed until a user acts, for example because a permission or the group is
	// missing.
	ErrRejected = errors.New("rejected")
)

// PendingError means that a launch is in progress. Repeat the call to follow it.
type PendingError struct {
	// NotAccepted is true as long as nothing has begun to work on the launch.
	NotAccepted bool
	// Message is the provider's latest answer, if any.
	Message string
}

// Error returns the provider's latest answer.
func (p PendingError) Error() string { return "launch is pending: " + p.Message }

// PartialLaunchError means that fewer instances than requested were launched. It wraps the reason.
type PartialLaunchError struct {
	Group      string
	Asked, Got int
	// Detail is the cloud's own message.
	Detail string
	// Err is one of the errors of this package.
	Err error
	// Final is true if the cloud will give the same answer for this token again, even if the reason was throttling.
	Final bool
}

// Error returns the requested and launched numbers with the reason.
func (s *PartialLaunchError) Error() string {
	return fmt.Sprintf("launch %d instances of %s: launched %d: %v: %s", s.Asked, s.Group, s.Got, s.Err, s.Detail)
}

// Unwrap returns the reason.
func (s *PartialLaunchError) Unwrap() error { return s.Err }
