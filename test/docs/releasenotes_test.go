package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestReleaseNotes checks that a release page gets only its own section of the changelog, with links that work there.
func TestReleaseNotes(t *testing.T) {
	const changelog = `# Changelog

## Unreleased

- This is not released yet.

## v1.2.30

- This is a later release.

## v1.2.3 (2027-01-31)

### Budgets

- See [budgets](docs/admin/teams.md#monthly-budgets), [older releases](#v100) and [SemVer](https://semver.org).

## v1.1.0

## v1.0.0

- This is the first release.
`
	const files = "https://github.com/capmgr/capmgr/blob/v1.2.3/"
	path := filepath.Join(t.TempDir(), "CHANGELOG.md")
	if err := os.WriteFile(path, []byte(changelog), 0o600); err != nil {
		t.Fatal(err)
	}
	notes := func(version string) (string, error) {
		out, err := exec.CommandContext(t.Context(), root+"/tools/release-notes.sh", version, path).CombinedOutput()
		return string(out), err
	}
	for version, want := range map[string]string{
		"v1.2.3": "### Budgets\n\n- See [budgets](" + files + "docs/admin/teams.md#monthly-budgets), " +
			"[older releases](" + files + "CHANGELOG.md#v100) and [SemVer](https://semver.org).\n",
		"v1.0.0": "- This is the first release.\n",
	} {
		if got, err := notes(version); err != nil || got != want {
			t.Errorf("%s: got %q and the error %v, want %q", version, got, err, want)
		}
	}
	for _, version := range []string{"v1.1.0", "v2.0.0"} {
		if got, err := notes(version); err == nil || !strings.Contains(got, "has no notes for "+version) {
			t.Errorf("%s: got %q and the error %v, want an error about the missing notes", version, got, err)
		}
	}
}

// TestReleaseReadsTheVersionOfTheChart guards the first check of the release script, which otherwise runs only for a tag.
func TestReleaseReadsTheVersionOfTheChart(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), root+"/tools/release.sh", "v999.0.0", "--check").CombinedOutput()
	if err == nil || !regexp.MustCompile(`has version \d+\.\d+\.\S+: run tools/prepare-release`).Match(out) {
		t.Errorf("got %q and the error %v, want an error that names the version of the chart", out, err)
	}
}
