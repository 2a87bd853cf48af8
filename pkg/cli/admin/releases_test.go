package admin

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var recordedVersion = flag.String("record", "", "write flags.txt of this version in test/conformance/releases")

// TestReleasedFlags: the commands and flags of each released version still exist.
func TestReleasedFlags(t *testing.T) {
	const releases = "../../../test/conformance/releases"
	current := commandsAndFlags(NewCommand())
	if *recordedVersion != "" {
		text := strings.Join(current, "\n") + "\n"
		err := os.WriteFile(filepath.Join(releases, *recordedVersion, "flags.txt"), []byte(text), 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}
	paths, err := filepath.Glob(releases + "/*/flags.txt")
	if len(paths) == 0 {
		t.Fatalf("no version has flags.txt: %v", err)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
			if !slices.Contains(current, line) {
				t.Errorf("%s: %s is gone: keep it, and mark it as deprecated", path, line)
			}
		}
	}
}

func commandsAndFlags(cmd *cobra.Command) []string {
	lines := []string{cmd.CommandPath()}
	add := func(f *pflag.Flag) {
		lines = append(lines, cmd.CommandPath()+" --"+f.Name)
		if f.Shorthand != "" {
			lines = append(lines, cmd.CommandPath()+" -"+f.Shorthand)
		}
	}
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	for _, child := range cmd.Commands() {
		lines = append(lines, commandsAndFlags(child)...)
	}
	return lines
}
