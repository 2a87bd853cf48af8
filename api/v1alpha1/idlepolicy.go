package v1alpha1

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// IdlePolicy limits how long workloads may keep their GPUs. Each field is inherited separately. RayServices,
// Deployments, LeaderWorkerSets and workloads with the priority class inference are exempt.
type IdlePolicy struct {
	// Action is what happens to a workload whose GPUs are idle. Report only warns its owner. ReclaimWhenNeeded also
	// takes the GPUs back if another workload can start on them. Reclaim always takes them back. Default: inherited, or
	// Report.
	Action IdleAction `json:"action,omitempty"`

	// After is how long the GPUs must be idle before the owner is warned. They are taken back no sooner than ten
	// minutes after the warning. Default: inherited, or 30m.
	After *metav1.Duration `json:"after,omitempty"`

	// MaxRuntime is how long a workload may run before it is suspended, whether it is idle or not. Use 0s to remove an
	// inherited limit. Default: inherited, or no limit.
	MaxRuntime *metav1.Duration `json:"maxRuntime,omitempty"`
}

// IdleAction is what happens to a workload whose GPUs are idle.
type IdleAction string

const (
	// IdleReport only warns the owner of the workload.
	IdleReport IdleAction = "Report"
	// IdleReclaimWhenNeeded takes the GPUs back if another workload can start on them.
	IdleReclaimWhenNeeded IdleAction = "ReclaimWhenNeeded"
	// IdleReclaim takes the GPUs back even if no workload is waiting, so that their nodes can be terminated.
	IdleReclaim IdleAction = "Reclaim"
)

// DefaultIdlePolicyAfter is the default value of IdlePolicy.After. It is long enough for people who work interactively
// to take a break.
const DefaultIdlePolicyAfter = 30 * time.Minute

// ParseIdlePolicyAnnotation parses and validates the value of IdlePolicyAnnotation.
func ParseIdlePolicyAnnotation(text string) (*IdlePolicy, error) {
	p := &IdlePolicy{}
	if err := parseAnnotation(text, p, "{action: Reclaim, after: 1h}"); err != nil {
		return nil, err
	}
	v := &validator{}
	v.idlePolicy(p, nil)
	if err := v.firstError(); err != nil {
		return nil, err
	}
	return p, nil
}

func (v *validator) idlePolicy(p *IdlePolicy, path *field.Path) {
	if p == nil {
		return
	}
	switch p.Action {
	case "", IdleReport, IdleReclaimWhenNeeded, IdleReclaim:
	default:
		v.invalid(path.Child("action"), p.Action, "must be %s, %s or %s; got %q", IdleReport, IdleReclaimWhenNeeded, IdleReclaim, p.Action)
	}
	v.positive(p.After, path.Child("after"))
	v.notNegativeDuration(p.MaxRuntime, path.Child("maxRuntime"))
}
