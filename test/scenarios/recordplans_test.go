package scenarios

import (
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/capmgr/capmgr/test/reference/generate"
)

var recordedPlans = flag.String("plans.record", "", "write scenarios with their steps, reasons and messages to this folder")

// TestRecordPlans writes the files that `make plans-unchanged` compares with those of another commit. Generated clusters seldom replace a
// node, so the written scenarios are recorded too.
func TestRecordPlans(t *testing.T) {
	if *recordedPlans == "" {
		t.Skip("a tool for refactoring: run make plans-unchanged")
	}
	if err := os.MkdirAll(*recordedPlans, 0o755); err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(1000) {
		name := strconv.FormatUint(seed+1, 10)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			recordPlans(t, name, generate.Draw(seed+1).Scenario())
		})
	}
	for _, path := range scenarioFiles(t) {
		t.Run(scenarioName(path), func(t *testing.T) {
			t.Parallel()
			archive, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			recordPlans(t, strings.ReplaceAll(strings.TrimSuffix(path, ".txtar"), "/", "-"), archive)
		})
	}
}

func recordPlans(t *testing.T, name string, archive *txtar.Archive) {
	s, output := runScenario(t, archive)
	recorded := withEvents(archive, output)
	recorded.Files = append(recorded.Files, txtar.File{Name: "messages", Data: []byte(strings.Join(s.texts(), ""))})
	if err := os.WriteFile(filepath.Join(*recordedPlans, name+".txtar"), txtar.Format(recorded), 0o644); err != nil {
		t.Fatal(err)
	}
}
