package architecture

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	makeRule    = regexp.MustCompile(`(?m)^([a-z-]+):([a-z -]*)(## .*)?\n((?:\t.*\n)*)`)
	makeCall    = regexp.MustCompile(`(?:\bmake|\$\(MAKE\))((?: [a-z][a-z-]*)+)`)
	commentLine = regexp.MustCompile(`(?m)^\s*@?#.*`)
)

// TestMakeTargets checks that make lists ten targets, and that CI runs all others, so that none breaks unnoticed.
func TestMakeTargets(t *testing.T) {
	var listed []string
	needs := map[string][]string{}
	for _, m := range makeRule.FindAllStringSubmatch(readFile(t, "Makefile"), -1) {
		needs[m[1]] = slices.Concat(needs[m[1]], strings.Fields(m[2]), calledTargets(m[4]))
		if m[3] != "" {
			listed = append(listed, m[1])
		}
	}
	if len(listed) != 10 {
		t.Errorf("make lists %v, want ten targets; describe the others in a comment above them, without ##", listed)
	}

	var pending []string
	for _, file := range []string{".ci/run", ".github/workflows/weekly.yaml", "test/kind/run.sh"} {
		pending = append(pending, calledTargets(readFile(t, file))...)
	}
	runs := map[string]bool{"help": true}
	for ; len(pending) > 0; pending = pending[1:] {
		target := pending[0]
		if _, ok := needs[target]; !ok {
			t.Errorf("CI runs make %s, which does not exist", target)
		}
		if !runs[target] {
			runs[target] = true
			pending = append(pending, needs[target]...)
		}
	}
	for target := range needs {
		if !runs[target] && !slices.Contains(listed, target) {
			t.Errorf("nothing runs make %s: add it to .ci/run or .github/workflows/weekly.yaml, or delete it", target)
		}
	}
}

func calledTargets(script string) (targets []string) {
	for _, m := range makeCall.FindAllStringSubmatch(commentLine.ReplaceAllString(script, ""), -1) {
		targets = append(targets, strings.Fields(m[1])...)
	}
	return targets
}

// readFile returns a file of the repository.
func readFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile("../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}
