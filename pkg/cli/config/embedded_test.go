package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/cli/config"
)

func TestEmbeddedConfiguration(t *testing.T) {
	for text, want := range map[string]string{
		"apiVersion: v1\nkind: ConfigMap\ndata: {config.yaml: text}": "is a ConfigMap",
		"image: {tag: v1}\nconfig: text":                             "values of the chart",
		"kind: CapacityManagerConfiguration\nconfig: text":           "config: unknown field",
	} {
		path := filepath.Join(t.TempDir(), "config.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := config.Read(path, func(string) {})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got the error %v, want %q", text, err, want)
		}
	}
}

func TestCommandsAcceptValuesOfTheChart(t *testing.T) {
	if loaded, err := config.Load("../../../examples/argocd/values.yaml"); err != nil || len(loaded.Ray.Namespaces) == 0 {
		t.Errorf("got %+v, %v", loaded, err)
	}
}
