package architecture

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// TestModulesAreShared compares the versions of the modules that capmgr, the local control plane and the
// operators are built from. With the same versions, Go compiles their packages once.
func TestModulesAreShared(t *testing.T) {
	product := moduleVersions(t, "../..", "./...")
	for _, tool := range []string{"controlplane", "kuberay", "kuberay-1.6", "operators"} {
		versions := moduleVersions(t, "../../tools/"+tool, "tool")
		if tool == "kuberay-1.6" {
			delete(versions, "github.com/ray-project/kuberay/ray-operator") // the other operator
		}
		for _, difference := range versionDifferences(product, versions) {
			t.Errorf("tools/%s: %s", tool, difference)
		}
	}
}

func TestVersionDifferences(t *testing.T) {
	got := versionDifferences(
		map[string]string{"a": "v1.0.0", "b": "v1.0.0", "product": "v1.0.0"},
		map[string]string{"a": "v1.0.0", "b": "v1.1.0", "controlplane": "v1.0.0"})
	want := []string{"b is v1.0.0 in the root module and v1.1.0 here; require the newer one in both"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// versionDifferences returns a line for each module that the product and the tool use in different versions.
func versionDifferences(product, tool map[string]string) (lines []string) {
	for _, path := range slices.Sorted(maps.Keys(product)) {
		ours, theirs := product[path], tool[path]
		if theirs != "" && ours != theirs {
			lines = append(lines, fmt.Sprintf("%s is %s in the root module and %s here; require the newer one in both",
				path, ours, theirs))
		}
	}
	return lines
}

// moduleVersions returns the versions of the modules of the packages, by module path.
func moduleVersions(t *testing.T, dir string, packages ...string) map[string]string {
	t.Helper()
	const format = `{{with .Module}}{{if not .Main}}{{.Path}} {{with .Replace}}{{.Version}}{{else}}{{.Version}}{{end}}{{end}}{{end}}`
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"list", "-deps", "-f", format}, packages...)...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("list the packages of %s: %v", dir, err)
	}
	versions := map[string]string{}
	for line := range strings.Lines(string(out)) {
		if path, version, found := strings.Cut(strings.TrimSpace(line), " "); found {
			versions[path] = version
		}
	}
	if len(versions) == 0 {
		t.Fatalf("list the packages of %s: no modules", dir)
	}
	return versions
}
