package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/deploy"
)

// ReadFileOrValues is like Read, but also accepts a file with values of the chart. It then returns the configuration that the chart
// would install.
func ReadFileOrValues(path string, warn func(string)) (*v1alpha1.Config, error) {
	data, err := ReadFile(path)
	if err != nil {
		return nil, err
	}
	return ParseFileOrValues(path, data, warn)
}

// ParseFileOrValues is like ReadFileOrValues, for a file that has been read.
func ParseFileOrValues(path string, data []byte, warn func(string)) (*v1alpha1.Config, error) {
	text, err := configurationIn(data)
	if err != nil {
		return nil, fmt.Errorf("the values in %s are invalid: %w", path, err)
	}
	return parse(path, text, warn)
}

// configurationIn returns the text of a configuration as it is, and renders it from values of the chart.
func configurationIn(data []byte) ([]byte, error) {
	var file, defaults map[string]any
	if err := yaml.Unmarshal(deploy.Values, &defaults); err != nil {
		return nil, fmt.Errorf("read the default values of the chart: %w", err)
	}
	if yaml.Unmarshal(data, &file) == nil && isValues(file, defaults) {
		return render(file, defaults)
	}
	return data, nil
}

// CheckPolicies returns an error if data has the value that the chart's template capmgr.hasPolicies refuses. Other commands than check
// read such a file nevertheless, because that value does not affect the configuration.
func CheckPolicies(data []byte) error {
	var values struct {
		Policies struct {
			Enabled bool `json:"enabled"`
		} `json:"policies"`
	}
	if yaml.Unmarshal(data, &values) == nil && values.Policies.Enabled {
		return errors.New("policies.enabled can only be false: replace `enabled: true` with `enforce: true`")
	}
	return nil
}

// OfChart returns the configuration that the chart installs by default.
func OfChart() (*v1alpha1.Config, error) {
	var defaults struct {
		Config string `json:"config"`
	}
	if err := yaml.Unmarshal(deploy.Values, &defaults); err != nil {
		return nil, fmt.Errorf("read the default values of the chart: %w", err)
	}
	return Decode([]byte(defaults.Config))
}

// isValues tells values from a configuration that lacks its header. Both can have defaultQueue, which is a name only in a configuration.
func isValues(file, defaults map[string]any) bool {
	if _, namesQueue := file["defaultQueue"].(string); namesQueue || file["kind"] != nil || file["apiVersion"] != nil {
		return false
	}
	return slices.ContainsFunc(slices.Collect(maps.Keys(file)), func(key string) bool { return defaults[key] != nil || key == "global" })
}

// render combines config and configOverrides, as the chart's template capmgr.config does.
func render(file, defaults map[string]any) ([]byte, error) {
	for _, key := range slices.Sorted(maps.Keys(file)) {
		if _, isKnown := defaults[key]; !isKnown && key != "global" {
			return nil, fmt.Errorf("the chart has no value %.60q; fields of the configuration belong below configOverrides", key)
		}
	}
	values := merged(defaults, file)
	text, isText := values["config"].(string)
	overrides, isObject := values["configOverrides"].(map[string]any)
	switch {
	case !isText:
		return nil, errors.New(`config must be a text; begin it with "config: |", or use configOverrides`)
	case !isObject && values["configOverrides"] != nil:
		return nil, errors.New("configOverrides must be an object with fields of the configuration")
	case len(overrides) == 0:
		return []byte(text), nil
	}
	var config map[string]any
	if err := yaml.Unmarshal([]byte(text), &config); err != nil {
		return nil, fmt.Errorf("config is not valid YAML: %w", err)
	}
	return yaml.Marshal(merged(config, overrides))
}

// merged merges objects, and replaces all other values.
func merged(base, overrides map[string]any) map[string]any {
	out := map[string]any{}
	maps.Copy(out, base)
	for key, value := range overrides {
		if object, isObject := value.(map[string]any); isObject {
			below, _ := base[key].(map[string]any)
			value = merged(below, object)
		}
		out[key] = value
	}
	return out
}
