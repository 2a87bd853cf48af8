package config_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/cli/config"
)

func TestValues(t *testing.T) {
	const own = "config: |\n  apiVersion: config.capmgr.io/v1alpha1\n  kind: CapacityManagerConfiguration\n  defaultQueue: own\n"
	for _, tt := range []struct{ text, want string }{
		{"image: {tag: v1}", "default [] true"},
		{"global: {team: ml}", "default [] true"},
		{"configOverrides: {ray: {namespaces: [a]}}", "default [a] true"},
		{own + "  ray: {namespaces: [a], queryHeads: false}\nconfigOverrides: {ray: {namespaces: [b]}}", "own [b] false"},
		{own + "  limits: {maxNodez: 1}", "limits.maxNodez: unknown field"},
		{"configOverrides: {limits: {maxNodes: -1}}", "limits.maxNodes: "},
		{"replicas: 1\nconfigOverides: {}", `no value "configOverides"`},
		{"config: {webhook: {}}", "config must be a text"},
		{"configOverrides: text", "configOverrides must be an object"},
		{"defaultQueue: default", "apiVersion: "},
	} {
		path := filepath.Join(t.TempDir(), "values.yaml")
		if err := os.WriteFile(path, []byte(tt.text), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := config.ReadFileOrValues(path, func(string) {})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintln(c.DefaultQueue, c.Ray.Namespaces, *c.Ray.QueryHeads)
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%q: got %q, want %q", tt.text, got, tt.want)
		}
	}
}

func TestLeftOutOfValues(t *testing.T) {
	const bare = "config: '{apiVersion: config.capmgr.io/v1alpha1, kind: CapacityManagerConfiguration}'\n"
	const header = "apiVersion: config.capmgr.io/v1alpha1\nkind: CapacityManagerConfiguration\n"
	for text, want := range map[string]int{
		"replicas: 1":              0,
		bare:                       2,
		bare + "observeOnly: true": 0,
		bare + "configOverrides: {webhook: null, defaultQueue: ''}": 0,
		header + "defaultQueue: default\nwebhook:":                  1,
		header + "defaultQueue: default\n'webhook' :":               1,
		header + "defaultQueue: default\nwebhook: null":             0,
	} {
		if got := config.LeftOut([]byte(text)); len(got) != want {
			t.Errorf("%q: got %q, want %d warnings", text, got, want)
		}
	}
}
