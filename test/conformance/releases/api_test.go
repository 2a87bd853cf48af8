package releases

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestGoAPI checks that programs which import the packages in api of a released version still compile. TestNames
// compares only names; this test also finds changed types, signatures and constants.
func TestGoAPI(t *testing.T) {
	apidiff := buildAPIDiff(t)
	if *recorded != "" {
		text := run(t, *source, apidiff, "record")
		check(t, os.WriteFile(filepath.Join(*recorded, "api.txt"), []byte(text), 0o600))
	}
	changes := func(t *testing.T, before, after string) string {
		t.Helper()
		dir := t.TempDir()
		paths := []string{filepath.Join(dir, "old.txt"), filepath.Join(dir, "new.txt")}
		check(t, os.WriteFile(paths[0], []byte(before), 0o600))
		check(t, os.WriteFile(paths[1], []byte(after), 0o600))
		return run(t, "../../..", apidiff, "compare", paths[0], paths[1])
	}
	current := run(t, "../../..", apidiff, "record")
	forEach(t, "api.txt", func(t *testing.T, path string) {
		if found := changes(t, read(t, path), current); found != "" {
			t.Errorf("these changes break programs that import api:\n%s", found)
		}
	})

	t.Run("finds incompatible changes", func(t *testing.T) {
		const file = "-- api/example/example.go --\npackage example\nimport \"time\"\n"
		const before = file + `
			type Comparable struct{ Name string }
			type Retyped struct{ Timeout time.Duration }
			type Extended struct{ Name string }
			const Key = "a"
			func Load(path string) error
` + "-- api/gone/gone.go --\npackage gone\n"
		const after = file + `
			type Comparable struct{ Name string; Namespaces []string }
			type Retyped struct{ Timeout *time.Duration }
			type Extended struct{ Name string; Count int }
			const Key = "b"
			func Load(path string, strict bool) error`
		found := changes(t, before, after)
		want := []string{
			"Comparable: old is comparable, new is not", "Retyped.Timeout: changed from", "Key: value changed",
			"Load: changed from", "api/gone: removed",
		}
		for _, change := range want {
			if !strings.Contains(found, change) {
				t.Errorf("%q is missing in:\n%s", change, found)
			}
		}
		if strings.Contains(found, "Extended") {
			t.Errorf("a new field counts as incompatible:\n%s", found)
		}
	})
}

func buildAPIDiff(t *testing.T) (program string) {
	t.Helper()
	// go test reuses a result until a file changes that the test itself has looked at, and does not see what other
	// programs read. Reading a directory counts as looking at its files.
	for _, dir := range []string{"../../../api", "../../../tools/apidiff"} {
		check(t, filepath.WalkDir(dir, func(_ string, _ fs.DirEntry, err error) error { return err }))
	}
	program = filepath.Join(t.TempDir(), "apidiff")
	run(t, "../../../tools/apidiff", "go", "build", "-o", program, ".")
	return program
}

// run returns the output of a program. Go gets the settings of make build, so that it finds its packages in the cache.
func run(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	var problems strings.Builder
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Stderr = dir, &problems
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOFLAGS=-buildvcs=false -trimpath "+os.Getenv("GOFLAGS"))
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &problems)
	}
	return string(out)
}
