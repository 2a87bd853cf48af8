package docs

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// TestEveryCommandHasAPlace checks that each command runs in a test, or that a rule says why not.
func TestEveryCommandHasAPlace(t *testing.T) { checkPlaces(t, readPages(t)) }

func checkPlaces(t *testing.T, pages map[string]*Page) {
	t.Helper()
	counts := map[Place]int{}
	for _, p := range pages {
		for _, c := range p.Commands() {
			place, reason := c.Place()
			if place == "" || place == Nowhere && reason == "" {
				t.Errorf("%s:%d: no test runs %q: add a rule to places.go", c.Page, c.Line, c.Text)
			}
			counts[place]++
		}
	}
	t.Logf("commands: %v", counts)
	for _, place := range []Place{Offline, Cluster, Installation, Kind, Karpenter} {
		if counts[place] == 0 {
			t.Errorf("no command runs in %s", place)
		}
	}
}

// TestSectionsAreFollowed checks that test/kind/check.sh runs all sections of a page with commands for it.
func TestSectionsAreFollowed(t *testing.T) {
	script, err := os.ReadFile(root + "/test/kind/check.sh")
	if err != nil {
		t.Fatal(err)
	}
	pages, err := CommandsAt(root, Kind)
	if err != nil {
		t.Fatal(err)
	}
	for page, commands := range pages {
		for _, c := range commands {
			if !strings.Contains(string(script), "section '"+c.Section+"'") {
				t.Errorf("%s:%d: test/kind/check.sh does not follow the section %q", page, c.Line, c.Section)
			}
		}
	}
}

// TestBlocksHaveLanguages checks that every code block names its language. A command in any other block would not be
// tested.
func TestBlocksHaveLanguages(t *testing.T) {
	// A page with console blocks has its own test that runs them.
	known := []string{"sh", "text", "yaml", "hcl", "mermaid", "console", "python"}
	for _, p := range readPages(t) {
		for _, b := range p.Blocks {
			if !slices.Contains(known, b.Language) {
				t.Errorf("%s:%d: the block has the language %q, want one of %v", p.Path, b.Line, b.Language, known)
			}
		}
	}
}

func TestCommands(t *testing.T) {
	p := parse("docs/reference/metrics.md", strings.ReplaceAll(`# Title of `+"`a.b`"+`

See [this](#title-of-ab), `+"`[not](this)`"+` <!-- nor [this](x.md) -->.

1. In a list:

   '''sh
   # comment
   kubectl get \
     pods |
     wc -l
   kubectl apply -f - <<EOF
   kind: Queue

   EOF
   capmgr explain raycluster/train   # why
   '''
   '''text
   Running, in 5s
   '''

'''text
no output of a command
'''

'''yaml
# job.yaml
kind: Job
'''

'''sh
capmgr check job.yaml
'''
`, "'''", "```"))
	if len(p.Links) != 1 || p.Links[0] != (Link{3, "#title-of-ab"}) || !p.Anchors["title-of-ab"] {
		t.Errorf("got the links %v and the anchors %v", p.Links, p.Anchors)
	}
	want := []Command{
		{"docs/reference/metrics.md", 9, "Title of `a.b`", "kubectl get \\\n  pods |\n  wc -l", "", File{}},
		{"docs/reference/metrics.md", 12, "Title of `a.b`", "kubectl apply -f - <<EOF\nkind: Queue\n\nEOF", "", File{}},
		{"docs/reference/metrics.md", 16, "Title of `a.b`", "capmgr explain raycluster/train   # why", "Running, in 5s\n", File{}},
		{"docs/reference/metrics.md", 32, "Title of `a.b`", "capmgr check job.yaml", "", File{"job.yaml", "# job.yaml\nkind: Job\n"}},
	}
	if got := p.Commands(); !slices.Equal(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestMatches(t *testing.T) {
	for printed, want := range map[string]bool{
		"Running  in 1m20s  \n\npod-x7k2p": true,
		"Running in 2s\n\npod-":            true,
		"Running in 2 GPUs\n\npod-a":       false,
		"Running in 2s\n\npod-a and b":     true,
		"Not Running in 2s\n\npod-a":       false,
	} {
		if got := Matches("Running in 5s\n\npod-…\n", printed); got != want {
			t.Errorf("%q: got %v", printed, got)
		}
	}
}
