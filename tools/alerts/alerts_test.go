// Package alerts checks the alerts and the dashboard in deploy/chart/files with Prometheus' own libraries. The tests in
// pkg/metrics compare docs/reference/metrics.md with the metrics that capmgr exports.
package alerts

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
)

const deploy = "../../deploy/chart/files/"

var promQL = parser.NewParser(parser.Options{})

func TestAlerts(t *testing.T) {
	exported := documentedMetrics(t)
	for _, rule := range readRules(t) {
		t.Run(rule.Alert, func(t *testing.T) { checkExpression(t, exported, rule.Expr) })
	}
}

func TestDashboard(t *testing.T) {
	text, err := os.ReadFile(deploy + "dashboard.json")
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal(text, &dashboard); err != nil {
		t.Fatal(err)
	}
	exported := documentedMetrics(t)
	for _, panel := range dashboard.Panels {
		t.Run(panel.Title, func(t *testing.T) {
			for _, target := range panel.Targets {
				// Grafana replaces these variables with durations.
				checkExpression(t, exported, strings.NewReplacer("$__rate_interval", "1m", "$__interval", "1m").Replace(target.Expr))
			}
		})
	}
}

// documentedMetrics returns the label names of each time series in docs/reference/metrics.md.
func documentedMetrics(t *testing.T) map[string][]string {
	t.Helper()
	text, err := os.ReadFile("../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	series := map[string][]string{"rest_client_requests_total": {"code", "method", "host"}}
	for _, row := range regexp.MustCompile("(?m)^\\| `(capmgr_[a-z_]+)` \\| ([a-z]+) \\| (.*?) \\|").
		FindAllStringSubmatch(string(text), -1) {
		labels := regexp.MustCompile("[a-z_]+").FindAllString(row[3], -1)
		if row[2] == "histogram" {
			series[row[1]+"_bucket"] = append(slices.Clone(labels), "le")
			series[row[1]+"_sum"], series[row[1]+"_count"] = labels, labels
			continue
		}
		series[row[1]] = labels
	}
	if len(series) < 2 {
		t.Fatal("docs/reference/metrics.md has no metrics")
	}
	return series
}

// checkExpression checks that capmgr exports every metric in an expression, with all the labels that the expression
// matches on.
func checkExpression(t *testing.T, exported map[string][]string, text string) {
	t.Helper()
	expression, err := promQL.ParseExpr(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	parser.Inspect(expression, func(node parser.Node, _ []parser.Node) error {
		selector, ok := node.(*parser.VectorSelector)
		if !ok {
			return nil
		}
		labels, found := exported[selector.Name]
		if !found {
			t.Errorf("%s: capmgr does not export %s", text, selector.Name)
		}
		for _, m := range selector.LabelMatchers {
			if m.Name != model.MetricNameLabel && !slices.Contains(labels, m.Name) {
				t.Errorf("%s: %s has no label %s", text, selector.Name, m.Name)
			}
		}
		return nil
	})
}
