package v1alpha1

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// TimeBasedFairShare takes past usage into account when queues divide the capacity beyond their quotas. Its fields have
// the same names and defaults as in KAI Scheduler's SchedulingShard.
type TimeBasedFairShare struct {
	// KValue determines how strongly past usage affects the weight of a queue. If a queue has the fraction w of all
	// weights and has used the fraction u of the cluster, its weight becomes w + kValue * (w - u), but never less than
	// 0. Default: 1.
	KValue *float64 `json:"kValue,omitempty"`

	// WindowSize is the length of the sliding window over which usage is measured, from 1h to 744h. Default: 168h.
	WindowSize *metav1.Duration `json:"windowSize,omitempty"`

	// HalfLifePeriod is the age at which past usage has half of its original effect. With 0s, all usage in the window
	// has the same effect. Default: 0s.
	HalfLifePeriod *metav1.Duration `json:"halfLifePeriod,omitempty"`
}

// Defaults and bounds of TimeBasedFairShare.
const (
	DefaultKValue     = 1.0
	MaxKValue         = 1000.0
	DefaultWindowSize = 7 * 24 * time.Hour
	MinWindowSize     = time.Hour
	MaxWindowSize     = 31 * 24 * time.Hour
)

func (v *validator) timeBasedFairShare(f *TimeBasedFairShare, path *field.Path) {
	if f == nil {
		return
	}
	if k := f.KValue; k != nil && !(*k >= 0 && *k <= MaxKValue) {
		v.invalid(path.Child("kValue"), *k, "must be from 0 to %v; got %v", MaxKValue, *k)
	}
	if d := f.WindowSize; d != nil && (d.Duration < MinWindowSize || d.Duration > MaxWindowSize) {
		v.invalid(path.Child("windowSize"), d.Duration.String(), "must be from %vh to %vh; got %s",
			MinWindowSize.Hours(), MaxWindowSize.Hours(), d.Duration)
	}
	v.notNegativeDuration(f.HalfLifePeriod, path.Child("halfLifePeriod"))
}
