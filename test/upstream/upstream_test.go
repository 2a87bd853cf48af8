package upstream

import (
	"cmp"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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

// suite is the content of suite.yaml.
type suite struct {
	Name      string   `json:"-"`
	Module    string   `json:"module"`
	Directory string   `json:"directory"` // in the module
	Files     []string `json:"files"`     // patterns in the directory
	Ginkgo    bool     `json:"ginkgo"`
	Args      []string `json:"args"`
	Short     []string `json:"short"` // the tests that run with -short
	DRA       string   `json:"dra"`   // the tests that run afterwards, with the devices in dra.yaml
	Excluded  []struct {
		Reason string   `json:"reason"`
		Tests  []string `json:"tests"`
	} `json:"excluded"`

	sources string // directory of the module
}

func TestSuites(t *testing.T) {
	if os.Getenv("CAPMGR_UPSTREAM") == "" {
		t.Skip("run make test-upstream")
	}
	log.SetLogger(logr.Discard())
	for name, start := range map[string]func(*testing.T, *suite) *cluster{
		"integration": startForIntegration, "e2e": startForE2E, "kai": startForKAI,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &suite{Name: name}
			text, err := os.ReadFile(filepath.Join("testdata", name, "suite.yaml"))
			check(t, err)
			check(t, yaml.UnmarshalStrict(text, s))
			program := s.build(t)
			c, selected := start(t, s), *focus
			if testing.Short() {
				selected = cmp.Or(selected, strings.Join(s.Short, "|"))
			}
			t.Run("main", func(t *testing.T) { s.run(t, program, c, selected) })
			if s.DRA != "" && selected == "" {
				c.apply(t, s, "dra.yaml")
				t.Run("dra", func(t *testing.T) { s.run(t, program, c, s.DRA) })
			}
		})
	}
}

// results matches the lines of a log that say what passed and what failed.
var results = regexp.MustCompile(`(?m)^( {4}--- PASS| *--- FAIL|  \[FAIL\]|SUCCESS!|FAIL!|panic:).*`)

func (s *suite) run(t *testing.T, program string, c *cluster, selected string) {
	t.Helper()
	var excluded []string
	for _, e := range s.Excluded {
		excluded = append(excluded, e.Tests...)
	}
	skipped := strings.Join(excluded, "|")
	args := []string{"-test.v", "-test.run=" + selected, "-test.skip=" + skipped}
	if s.Ginkgo {
		args = []string{"-ginkgo.v", "-ginkgo.no-color", "-ginkgo.seed=1", "-ginkgo.fail-on-empty", "-ginkgo.silence-skips",
			"-ginkgo.timeout=2h", "-ginkgo.focus=" + selected, "-ginkgo.skip=" + skipped}
	}
	out, err := os.Create(filepath.Join(c.Dir, "logs", filepath.Base(t.Name())+".log"))
	check(t, err)
	cmd := exec.CommandContext(t.Context(), program, append(args, s.Args...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = c.Dir, out, out
	cmd.Env = append(c.AdminEnvironment(), "CAPMGR_CONTROL="+c.control, "CAPMGR_WAIT="+*wait)
	failure := cmd.Run()
	check(t, out.Close())
	text, err := os.ReadFile(out.Name())
	check(t, err)
	lines := results.FindAllString(string(text), -1)
	t.Log("\n" + strings.Join(lines, "\n"))
	if failure != nil || len(lines) == 0 {
		t.Errorf("the suite failed or ran no test: %v; see %s", failure, out.Name())
	}
}
