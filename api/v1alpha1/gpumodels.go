package v1alpha1

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

// maxGPUsOfModel is far beyond any cluster, and keeps the sums of quotas from overflowing.
const maxGPUsOfModel = 1_000_000

// GPUModelQuota is the entry for one model in GPUModelsAnnotation. As in the spec of a Queue, -1 means unlimited.
// +kubebuilder:object:generate=false
type GPUModelQuota struct {
	// Quota is the number of GPUs that the queue is guaranteed.
	Quota *float64 `json:"quota,omitempty"`
	// Limit is the most GPUs that the queue may use.
	Limit *float64 `json:"limit,omitempty"`
}

// ParseGPUModelsAnnotation parses and validates the value of GPUModelsAnnotation. It does not check the names of the models.
func ParseGPUModelsAnnotation(text string) (map[string]GPUModelQuota, error) {
	var entries map[string]GPUModelQuota
	if err := parseAnnotation(text, &entries, "{H100: {quota: 8, limit: 16}}"); err != nil {
		return nil, err
	}
	v := &validator{}
	check := func(gpus *float64, path *field.Path) {
		if gpus != nil && *gpus != -1 && (*gpus < 0 || *gpus > maxGPUsOfModel) {
			v.invalid(path, *gpus, "must be -1 or a number of GPUs from 0 to %d; got %g", maxGPUsOfModel, *gpus)
		}
	}
	for _, model := range slices.Sorted(maps.Keys(entries)) {
		check(entries[model].Quota, field.NewPath(model, "quota"))
		check(entries[model].Limit, field.NewPath(model, "limit"))
	}
	if err := v.firstError(); err != nil {
		return nil, err
	}
	return entries, nil
}
