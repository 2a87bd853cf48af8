package v1alpha1

import (
	"errors"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/capmgr/capmgr/api/internal/decode"
)

// ParseConfig reads a configuration from YAML or JSON, sets its defaults and validates it. Unknown and duplicate fields
// are errors. The returned error is an *InvalidError. The warnings point out renamed and removed fields, and values
// that are probably mistakes.
func ParseConfig(data []byte) (config *Config, warnings []string, err error) {
	d := &decode.Decoder{}
	fields, err := d.Parse(data)
	if err != nil {
		detail := err.Error()
		if errors.Is(err, decode.ErrNoFields) {
			detail += fmt.Sprintf("; start with apiVersion: %s and kind: %s",
				ConfigurationAPIVersion, ConfigurationKind)
		}
		return nil, nil, &InvalidError{field.ErrorList{{Type: field.ErrorTypeInvalid, Detail: detail}}}
	}
	d.Migrate(fields, formerFields)
	config = &Config{}
	d.Decode(fields, config)
	keepSectionsNonEmpty(fields, config)
	d.Warnings = append(d.Warnings, nodeGroupWarnings(config)...)
	SetDefaults(config)
	for _, err := range Validate(config) {
		// A field that could not be decoded keeps its default value, which may violate other rules. Report only the
		// original error.
		if !d.Reported(err.Field) {
			d.Errors = append(d.Errors, err)
		}
	}
	if len(d.Errors) > 0 {
		return nil, d.Warnings, &InvalidError{d.Errors}
	}
	return config, d.Warnings, nil
}

// keepSectionsNonEmpty tells a scaling section whose fields have no values from an empty one, which would lift all default limits. Such a
// section remains when a number is deleted, or when a value of the chart removes a limit with null.
func keepSectionsNonEmpty(fields map[string]any, c *Config) {
	queues, _ := fields["queues"].(map[string]any)
	for name, q := range c.Queues {
		queue, _ := queues[name].(map[string]any)
		if section, _ := queue["scaling"].(map[string]any); len(section) > 0 && q.Scaling != nil && q.Scaling.IsEmpty() {
			q.Scaling.MinGPUs = new(int32(0)) // This is the default, so it has no other effect.
		}
	}
}

func nodeGroupWarnings(c *Config) (warnings []string) {
	const minPlausibleMemory = 16 << 20 // A node's memory is below this number in MiB, and above it in bytes.
	for k, g := range c.NodeGroups {
		if g.Capacity != nil && g.Capacity.Memory.Sign() > 0 && g.Capacity.Memory.AsApproximateFloat64() < minPlausibleMemory {
			warnings = append(warnings, fmt.Sprintf(
				"nodeGroups[%d].capacity.memory: %s is in bytes, too little for any pod; use the unit Mi or Gi",
				k, &g.Capacity.Memory))
		}
	}
	return warnings
}

// InvalidError lists all errors in a configuration.
//
// +kubebuilder:object:generate=false
type InvalidError struct {
	Errors field.ErrorList
}

// Error returns one line for each invalid field.
func (e *InvalidError) Error() string {
	var lines []string
	for _, err := range e.Errors {
		lines = append(lines, strings.TrimPrefix(err.Field+": ", ": ")+err.Detail)
	}
	return strings.Join(lines, "\n")
}

// Unwrap returns the errors of the fields.
func (e *InvalidError) Unwrap() (errs []error) {
	for _, err := range e.Errors {
		errs = append(errs, err)
	}
	return errs
}
