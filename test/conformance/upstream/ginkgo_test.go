package upstream

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// spec is a test in a report of Ginkgo.
type spec struct {
	Containers []string      `json:"ContainerHierarchyTexts"`
	Text       string        `json:"LeafNodeText"`
	Type       string        `json:"LeafNodeType"`
	State      string        `json:"State"`
	RunTime    time.Duration `json:"RunTime"`
	Failure    struct {
		Message string `json:"Message"`
	} `json:"Failure"`
}

// name returns the text that patterns are matched against.
func (s spec) name() string {
	texts := append(slices.Clone(s.Containers), s.Text)
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), " ")
}

func readSpecs(t *testing.T, report string) []spec {
	t.Helper()
	text, err := os.ReadFile(report)
	check(t, err)
	var suites [1]struct {
		Specs []spec `json:"SpecReports"`
	}
	check(t, json.Unmarshal(text, &suites))
	return slices.DeleteFunc(suites[0].Specs, func(s spec) bool { return s.Type != "It" })
}

// listSpecs finds the tests of a suite without a cluster, and checks that each pattern in suite.yaml names one.
func (s *suite) listSpecs(t *testing.T) {
	t.Helper()
	report := filepath.Join(t.TempDir(), "report.json")
	args := append([]string{"-ginkgo.dry-run", "-ginkgo.focus=.", "-ginkgo.json-report=" + report}, s.Args...)
	cmd := exec.CommandContext(t.Context(), s.program, args...)
	cmd.Env = []string{"KUBECONFIG=" + os.DevNull, "CAPMGR_WAIT=" + *wait}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("list the tests: %v\n%s", err, out)
	}
	for _, spec := range readSpecs(t, report) {
		if spec.State == "passed" {
			s.specs = append(s.specs, spec.name())
		}
	}
	patterns := slices.Clone(s.Short)
	for _, e := range s.Excluded {
		patterns = append(patterns, e.Tests...)
	}
	for _, p := range s.Parts {
		patterns = append(patterns, p.Tests...)
	}
	for _, pattern := range patterns {
		if !slices.ContainsFunc(s.specs, anyOf(t, pattern).MatchString) {
			t.Errorf("suite.yaml of %s: no test matches %q", s.name, pattern)
		}
	}
}

// anyOf matches everything if there are no patterns.
func anyOf(t *testing.T, patterns ...string) *regexp.Regexp {
	t.Helper()
	expression, err := regexp.Compile(strings.Join(patterns, "|"))
	check(t, err)
	return expression
}

// runSpecs runs a part of a suite. A test that skips itself, as when the cluster is too small for it, has failed.
func (s *suite) runSpecs(t *testing.T, p part, start func(*testing.T, *suite, part) *cluster) {
	t.Helper()
	wanted, focused, skipped := anyOf(t, p.Tests...), anyOf(t, *focus), anyOf(t, p.skipped...)
	names := slices.DeleteFunc(slices.Clone(s.specs), func(name string) bool {
		return !wanted.MatchString(name) || !focused.MatchString(name) || skipped.MatchString(name)
	})
	if len(names) == 0 {
		t.Skip("-upstream.focus matches no test of this part")
	}
	c := start(t, s, p)
	report := filepath.Join(c.Dir, "logs", "report.json")
	args := []string{"-ginkgo.v", "-ginkgo.no-color", "-ginkgo.seed=1", "-ginkgo.silence-skips", "-ginkgo.timeout=2h",
		"-ginkgo.fail-on-empty", "-ginkgo.json-report=" + report}
	for _, name := range names {
		args = append(args, "-ginkgo.focus="+regexp.QuoteMeta(name)+"$")
	}
	if err := s.command(t, p, c, args...).Run(); err != nil {
		t.Errorf("the suite failed: %v; see %s", err, c.log())
	}
	passed := 0
	for _, spec := range readSpecs(t, report) {
		switch {
		case !slices.Contains(names, spec.name()):
		case spec.State == "passed":
			passed++
			t.Logf("passed in %s: %s", spec.RunTime.Round(time.Second), spec.name())
		default:
			t.Errorf("%s: %s: %.300s", spec.State, spec.name(), spec.Failure.Message)
		}
	}
	t.Logf("%d of %d tests passed", passed, len(names))
}
