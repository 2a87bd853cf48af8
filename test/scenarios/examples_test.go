package scenarios

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// notSimulated are the reasons that only a real API server can cause.
var notSimulated = []plan.Reason{plan.WaitingForVolumes, plan.BindRejected, plan.FieldConflict}

// checkExamplesAreReal checks that each reason occurs in a scenario, and that each example in the manual is a status that
// capmgr wrote there. An example is an indented line that begins with its reason.
func checkExamplesAreReal(t *testing.T, texts []string) {
	const name = "docs/use/troubleshooting.md"
	page, err := os.ReadFile("../../" + name)
	if err != nil {
		t.Fatal(err)
	}
	occurs := func(part string) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, ": "+part) })
	}
	found := false
	for _, reason := range plan.Reasons() {
		if !slices.Contains(notSimulated, reason) && !occurs(string(reason)+": ") {
			t.Errorf("no scenario produces the reason %s", reason)
		}
		for line := range strings.Lines(string(page)) {
			if !strings.HasPrefix(line, "    "+string(reason)+": ") {
				continue
			}
			found = true
			if example := strings.TrimSpace(line); !occurs(example + "\n") {
				t.Errorf("no scenario produces this example in %s:\n%s\n"+
					"To list the real ones: go test ./test/scenarios -run TestScenarios -v -texts | grep '): %s: '", name, example, reason)
			}
		}
	}
	if !found {
		t.Errorf("%s has no example of a status", name)
	}
}
