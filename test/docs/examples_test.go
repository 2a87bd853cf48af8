package docs

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/config"
)

// TestConfigurationExamples checks the YAML blocks that contain a configuration or a part of one. Blocks with other
// objects are recognized by their apiVersion.
func TestConfigurationExamples(t *testing.T) {
	const head = "apiVersion: " + v1alpha1.ConfigurationAPIVersion + "\nkind: " + v1alpha1.ConfigurationKind + "\n"
	count := 0
	for _, p := range readPages(t) {
		for _, b := range p.Blocks {
			text := b.Text
			if strings.HasPrefix(text, " ") || b.Section == "JupyterHub" { // The scenarios apply parts of manifests, and JupyterHub's values.
				continue
			}
			text = fileName.ReplaceAllString(text, "")
			if _, overrides, isValues := strings.Cut(text, "configOverrides:\n  "); isValues { // The block has values for the chart.
				text = strings.ReplaceAll(overrides, "\n  ", "\n")
			}
			if !strings.HasPrefix(text, "apiVersion:") {
				text = head + "nodeGroups: [{name: g5, provider: aws, aws: {autoScalingGroup: g5}, maxNodes: 1}]\n" +
					text
			}
			if b.Language != "yaml" || !strings.HasPrefix(text, head) {
				continue
			}
			count++
			if _, err := config.Decode([]byte(text)); err != nil {
				t.Errorf("%s:%d: %v", p.Path, b.Line, err)
			}
		}
	}
	if count == 0 {
		t.Error("no page has an example")
	}
}

// TestAlertsAreDocumented checks that docs/admin/operations.md says what to do for each alert.
func TestAlertsAreDocumented(t *testing.T) {
	alerts, err := os.ReadFile(root + "/deploy/chart/files/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(root + "/docs/admin/operations.md")
	if err != nil {
		t.Fatal(err)
	}
	names := regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(string(alerts), -1)
	if len(names) == 0 {
		t.Fatal("there are no alerts")
	}
	for _, m := range names {
		if !strings.Contains(string(page), "| `"+m[1]+"` | ") {
			t.Errorf("docs/admin/operations.md has no row for %s", m[1])
		}
	}
}
