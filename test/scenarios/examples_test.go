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

// checkExamplesAreReal checks that docs/reasons.md has an example for each reason, and that each example is a status
// that capmgr wrote in a scenario. An example is an indented line that begins with its reason.
func checkExamplesAreReal(t *testing.T, texts []string) {
	page, err := os.ReadFile("../../docs/reasons.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, reason := range plan.Reasons() {
		found := false
		for line := range strings.Lines(string(page)) {
			if !strings.HasPrefix(line, "    "+string(reason)+": ") {
				continue
			}
			found = true
			example := strings.TrimSpace(line)
			isExample := func(text string) bool { return strings.HasSuffix(text, ": "+example+"\n") }
			if !slices.Contains(notSimulated, reason) && !slices.ContainsFunc(texts, isExample) {
				t.Errorf("no scenario produces this example in docs/reasons.md:\n%s\n"+
					"To list the real ones: go test ./test/scenarios -run TestScenarios -v -texts | grep '): %s: '", example, reason)
			}
		}
		if !found {
			t.Errorf("docs/reasons.md has no example of %s", reason)
		}
	}
}
