package fakeaws

import (
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

// FaultKind says what goes wrong.
type FaultKind string

// These are the faults that can be scripted.
const (
	// InsufficientCapacity refuses to launch: the zone has no more instances of the type.
	InsufficientCapacity FaultKind = "insufficientCapacity"
	// QuotaExceeded refuses to launch instances because the account has reached its quota.
	QuotaExceeded FaultKind = "quotaExceeded"
	// BootDelays replaces the delays of instances launched while it lasts.
	BootDelays FaultKind = "bootDelays"
	// NeverJoins launches instances that never become nodes.
	NeverJoins FaultKind = "neverJoins"
	// StalledBoot keeps instances from becoming nodes for as long as the fault lasts.
	StalledBoot FaultKind = "stalledBoot"
	// NoGPUs lets nodes join that never advertise GPUs.
	NoGPUs FaultKind = "noGPUs"
	// Throttle refuses calls because there were too many.
	Throttle FaultKind = "throttle"
	// Refuse answers calls with the given code and message.
	Refuse FaultKind = "refuse"
	// SlowResponse delays the response to a call that has already taken effect.
	SlowResponse FaultKind = "slowResponse"
	// LostResponse lets the call take effect, then cuts the connection.
	LostResponse FaultKind = "lostResponse"
)

var faultKinds = []FaultKind{
	InsufficientCapacity, QuotaExceeded, BootDelays, NeverJoins, StalledBoot, NoGPUs, Throttle, Refuse, SlowResponse, LostResponse,
}

// Fault describes what goes wrong, where, and how often. An empty condition matches everything.
type Fault struct {
	// ID is assigned by the server.
	ID   string    `json:"id,omitempty"`
	Kind FaultKind `json:"kind"`

	// Group, InstanceType, Zone and CapacityType restrict which instances a fault applies to.
	Group        string `json:"group,omitempty"`
	InstanceType string `json:"instanceType,omitempty"`
	Zone         string `json:"zone,omitempty"`
	CapacityType string `json:"capacityType,omitempty"`
	// Service (autoscaling, ec2, eks, pricing or sqs) and Operation restrict which calls a fault applies to.
	Service   string `json:"service,omitempty"`
	Operation string `json:"operation,omitempty"`

	// Allow is how many more instances can be launched before the fault refuses one. It stands for the capacity that is
	// left in the zone or in the quota, and produces partial launches.
	Allow int `json:"allow,omitempty"`
	// Times is how often the fault is triggered. It counts refusals for launch faults, instances for boot faults, and
	// calls for all other faults. Zero means no limit.
	Times int `json:"times,omitempty"`
	// After is how long the fault waits before it begins.
	After *Duration `json:"after,omitempty"`
	// Lasts is how long the fault then lasts. If it is missing, the fault never ends.
	Lasts *Duration `json:"lasts,omitempty"`

	// Code and Message replace the usual error. Refuse needs a code.
	Code    string `json:"code,omitempty"`
	Message string `json:"message,omitempty"`
	// Delay is the delay for the fault SlowResponse.
	Delay *Duration `json:"delay,omitempty"`
	// Delays are the delays for the fault BootDelays.
	Delays *Delays `json:"delays,omitempty"`

	// Struck counts how often the fault was triggered.
	Struck int `json:"struck,omitempty"`
}

func (k FaultKind) appliesToCalls() bool {
	return k == Throttle || k == Refuse || k == SlowResponse || k == LostResponse
}

func (f Fault) validate(path *field.Path) field.ErrorList {
	var errs field.ErrorList
	known := false
	for _, k := range faultKinds {
		known = known || k == f.Kind
	}
	if !known {
		return append(errs, field.NotSupported(path.Child("kind"), f.Kind, faultKinds))
	}
	refuse := func(set bool, name string) {
		if set {
			errs = append(errs, field.Forbidden(path.Child(name), "has no meaning for "+string(f.Kind)))
		}
	}
	// Refuse conditions that this kind of fault ignores, because the fault would apply more widely than its author
	// expects.
	appliesToCalls := f.Kind.appliesToCalls()
	refuse(appliesToCalls && f.Group != "", "group")
	refuse(appliesToCalls && f.InstanceType != "", "instanceType")
	refuse(appliesToCalls && f.Zone != "", "zone")
	refuse(appliesToCalls && f.CapacityType != "", "capacityType")
	refuse(!appliesToCalls && f.Service != "", "service")
	refuse(!appliesToCalls && f.Operation != "", "operation")
	refuse(f.Allow != 0 && f.Kind != InsufficientCapacity && f.Kind != QuotaExceeded, "allow")
	refuse(f.Delay != nil && f.Kind != SlowResponse, "delay")
	refuse(f.Delays != nil && f.Kind != BootDelays, "delays")
	if f.Kind == Refuse && f.Code == "" {
		errs = append(errs, field.Required(path.Child("code"), ""))
	}
	if f.Kind == SlowResponse && f.Delay == nil {
		errs = append(errs, field.Required(path.Child("delay"), ""))
	}
	if f.Kind == BootDelays && f.Delays == nil {
		errs = append(errs, field.Required(path.Child("delays"), ""))
	}
	if f.Allow < 0 {
		errs = append(errs, field.Invalid(path.Child("allow"), f.Allow, "must not be negative"))
	}
	if f.Times < 0 {
		errs = append(errs, field.Invalid(path.Child("times"), f.Times, "must not be negative"))
	}
	errs = append(errs, f.After.validate(path.Child("after"))...)
	errs = append(errs, f.Lasts.validate(path.Child("lasts"))...)
	errs = append(errs, f.Delay.validate(path.Child("delay"))...)
	if f.Delays != nil {
		errs = append(errs, f.Delays.validate(path.Child("delays"))...)
	}
	return errs
}

func matches(condition, value string) bool {
	return condition == "" || strings.EqualFold(condition, value)
}

func (f Fault) matchesGroup(g *group) bool {
	return matches(f.Group, g.cfg.Name) && matches(f.InstanceType, g.cfg.InstanceType) &&
		matches(f.Zone, g.cfg.Zone) && matches(f.CapacityType, g.cfg.CapacityType)
}

func (f Fault) matchesCall(service, operation string) bool {
	return matches(f.Service, service) && matches(f.Operation, operation)
}

// activeFault is a fault with its start and end times.
type activeFault struct {
	Fault
	from  time.Time
	until time.Time // until is zero if the fault never ends.
}

func (f *activeFault) active(now time.Time) bool {
	if now.Before(f.from) || (!f.until.IsZero() && !now.Before(f.until)) {
		return false
	}
	return f.Times == 0 || f.Struck < f.Times
}
