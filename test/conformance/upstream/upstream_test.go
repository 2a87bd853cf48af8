package upstream

import (
	"cmp"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/yaml"
)

var (
	focus = flag.String("upstream.focus", "", "run only the tests that match this regular expression")
	wait  = flag.String("upstream.wait", "5m", "how long the tests of KAI Scheduler wait for pods")
)

// suite is the content of suite.yaml. Tests are named by the patterns of Ginkgo or of go test.
type suite struct {
	Title     string      `json:"title"` // Title and Covers are for tools/conformance.
	Covers    string      `json:"covers"`
	Module    string      `json:"module"`
	Directory string      `json:"directory"` // Directory is relative to the module.
	Files     []string    `json:"files"`     // Files are patterns in that directory.
	Ginkgo    bool        `json:"ginkgo"`
	Args      []string    `json:"args"`
	Short     []string    `json:"short"` // the tests that run with -short
	Parts     []part      `json:"parts"` // A test belongs to the first part that names it, or else to the part main.
	Excluded  []exclusion `json:"excluded"`

	name    string
	sources string // directory of the module
	program string
	specs   []string // specs has the names of all Ginkgo tests.
}

// part is a set of tests that get their own cluster.
type part struct {
	Name    string   `json:"name"`
	Tests   []string `json:"tests"`   // An empty list means all tests.
	Objects string   `json:"objects"` // a file that is applied after cluster.yaml
	Wait    string   `json:"wait"`    // replaces -upstream.wait
	KubeRay bool     `json:"kubeRay"` // the operator runs

	skipped []string // the excluded tests, and those of earlier parts
}

// exclusion is a set of tests that cannot apply to capmgr.
type exclusion struct {
	Rule   string   `json:"rule"`   // Rule is the rule of capmgr that forbids what the tests expect.
	Needs  string   `json:"needs"`  // Needs replaces Rule. It names a component that the tests cover or require.
	Reason string   `json:"reason"` // Reason says what the tests expect.
	Tests  []string `json:"tests"`
}

func TestSuites(t *testing.T) {
	if os.Getenv("CAPMGR_UPSTREAM") == "" {
		t.Skip("requires control planes and the suites of other projects: run make test-upstream")
	}
	log.SetLogger(logr.Discard())
	for name, start := range map[string]func(*testing.T, *suite, part) *cluster{
		"integration": startForIntegration, "e2e": startForE2E, "kai": startForKAI,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := load(t, name)
			s.build(t)
			if s.Ginkgo {
				s.listSpecs(t)
			}
			for _, p := range s.parts() {
				t.Run(p.Name, func(t *testing.T) {
					t.Parallel()
					if s.Ginkgo {
						s.runSpecs(t, p, start)
					} else {
						s.runTests(t, p, start(t, s, p))
					}
				})
			}
		})
	}
}

func load(t *testing.T, name string) *suite {
	t.Helper()
	s := &suite{name: name}
	file := filepath.Join("testdata", name, "suite.yaml")
	text, err := os.ReadFile(file)
	check(t, err)
	check(t, yaml.UnmarshalStrict(text, s))
	for _, e := range s.Excluded {
		if e.Reason == "" || (e.Rule == "") == (e.Needs == "") {
			t.Fatalf("%s: the exclusion of %q must have a reason, and either rule or needs", file, e.Tests)
		}
	}
	return s
}

// parts returns what the flags select.
func (s *suite) parts() []part {
	var skipped []string
	for _, e := range s.Excluded {
		skipped = append(skipped, e.Tests...)
	}
	switch {
	case *focus != "" && !s.Ginkgo:
		return []part{{Name: "focus", Tests: []string{*focus}, skipped: skipped}}
	case testing.Short():
		return []part{{Name: "short", Tests: s.Short, skipped: skipped}}
	}
	parts := append(slices.Clone(s.Parts), part{Name: "main"})
	for k := range parts {
		parts[k].skipped = skipped
		skipped = slices.Concat(skipped, parts[k].Tests)
	}
	return parts
}

// results matches the lines in which go test says what passed, and what did not.
var results = regexp.MustCompile(`(?m)^( {4}--- PASS| *--- (FAIL|SKIP)|panic:).*`)

// runTests runs a part of a suite without Ginkgo.
func (s *suite) runTests(t *testing.T, p part, c *cluster) {
	t.Helper()
	failure := s.command(t, p, c, "-test.v", "-test.timeout=1h",
		"-test.run="+strings.Join(p.Tests, "|"), "-test.skip="+strings.Join(p.skipped, "|")).Run()
	text, err := os.ReadFile(c.log())
	check(t, err)
	summary := strings.Join(results.FindAllString(string(text), -1), "\n")
	t.Log("\n" + summary)
	if failure != nil || summary == "" || strings.Contains(summary, "--- SKIP") {
		t.Errorf("a test failed or skipped itself, or none ran: %v; see %s", failure, c.log())
	}
}

// command returns the program of a suite for a cluster.
func (s *suite) command(t *testing.T, p part, c *cluster, args ...string) *exec.Cmd {
	t.Helper()
	out, err := os.Create(c.log())
	check(t, err)
	t.Cleanup(func() { check(t, out.Close()) })
	cmd := exec.CommandContext(t.Context(), s.program, append(args, s.Args...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = c.Dir, out, out
	cmd.Env = append(c.AdminEnvironment(), "CAPMGR_CONTROL="+c.control, "CAPMGR_WAIT="+cmp.Or(p.Wait, *wait))
	return cmd
}
