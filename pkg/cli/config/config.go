// Package config reads configuration files. It reports all errors of a file at once, each with the path of the field.
package config

import (
	"fmt"
	"io"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/util/input"
	"github.com/capmgr/capmgr/pkg/util/terminal"
)

// maxSize is far more than would fit into the chart's ConfigMap.
const maxSize input.MiB = 16

// Load is like ReadFileOrValues, but prints warnings to standard error, as kubectl does.
func Load(path string) (*v1alpha1.Config, error) {
	return ReadFileOrValues(path, func(warning string) { fmt.Fprintf(terminal.Stderr, "Warning: %s: %s\n", path, warning) })
}

// Read reads the configuration file at path, sets defaults and validates it.
func Read(path string, warn func(string)) (*v1alpha1.Config, error) {
	data, err := ReadFile(path)
	if err != nil {
		return nil, err
	}
	return parse(path, data, warn)
}

// ReadFile returns the text of a configuration file.
func ReadFile(path string) ([]byte, error) {
	if path == MountedPath {
		path = PathInPod("/")
	}
	data, err := input.ReadFile(path, maxSize)
	if err != nil {
		return nil, fmt.Errorf("read configuration: %w", err)
	}
	return data, nil
}

// ReadText is like ReadFile for a text that is not in a file.
func ReadText(in io.Reader) ([]byte, error) { return input.ReadText(in, maxSize) }

func parse(path string, data []byte, warn func(string)) (*v1alpha1.Config, error) {
	config, warnings, err := v1alpha1.ParseConfig(data)
	for _, warning := range warnings {
		warn(warning)
	}
	if err == nil {
		err = checkInstanceTypes(config)
	}
	if err != nil {
		if place := embeddedAt(data); place != "" {
			return nil, fmt.Errorf("configuration %s is %s; save that text as a file of its own", path, place)
		}
		if kind := manifestKind(data); kind != "" {
			return nil, fmt.Errorf("%s is a Kubernetes manifest of kind %.60s, not a capmgr configuration. "+
				"To validate a manifest, run kubectl apply --dry-run=server -f, or capmgr plan -f for a workload", path, kind)
		}
		return nil, fmt.Errorf("configuration %s is invalid:\n%w", path, err)
	}
	return config, nil
}

// embeddedAt recognizes files that users mistake for the configuration because they contain it. It returns a description of
// such a file, or "" for any other file.
func embeddedAt(data []byte) string {
	var file struct {
		Kind   string `json:"kind"`
		Config string `json:"config"`
	}
	err := yaml.Unmarshal(data, &file)
	switch {
	case err != nil:
	case file.Kind == "ConfigMap":
		return "a ConfigMap, which has the configuration below data"
	case file.Kind == "" && file.Config != "":
		return "a file with values of the chart, which has the configuration in config"
	}
	return ""
}

// manifestKind returns the kind of the first object in a file of Kubernetes manifests, or "" for any other file. A configuration
// whose fields were put below spec by mistake is not a manifest, because its author needs the errors about those fields.
func manifestKind(data []byte) string {
	var file struct {
		Kind string         `json:"kind"`
		Spec map[string]any `json:"spec"`
	}
	if err := yaml.Unmarshal(data, &file); err != nil || file.Spec == nil || strings.HasSuffix(file.Kind, "Configuration") {
		return ""
	}
	return file.Kind
}

// Decode reads a configuration that does not come from the user's file, such as the one in a snapshot. It drops warnings for that reason.
func Decode(data []byte) (*v1alpha1.Config, error) {
	config, _, err := v1alpha1.ParseConfig(data)
	return config, err
}
