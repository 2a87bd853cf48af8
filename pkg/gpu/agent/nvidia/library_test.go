//go:build cgo && linux

package nvidia

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// firstReport runs a monitor on the real bindings, which load a library from a path.
func firstReport(t *testing.T, path string) (first *v1alpha1.GPUNodeReport, err error) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	m := New(nvml.New(nvml.WithLibraryPath(path)), "boot", nil, func(uint32) types.UID { return "train" }, slog.New(slog.DiscardHandler))
	err = m.Run(ctx, func(r v1alpha1.GPUNodeReport) {
		first = &r
		cancel()
	})
	return first, err
}

// TestLibrary loads the stand-in in a process of its own, because a loaded library changes the texts of errors for all other tests.
func TestLibrary(t *testing.T) {
	const variable = "CAPMGR_TEST_NVML_STUB"
	if path := os.Getenv(variable); path != "" {
		r, err := firstReport(t, path)
		if err != nil || r.Problem != "" || len(r.GPUs) != 1 || r.GPUs[0].UUID != "GPU-stub" || !slices.Contains(r.ActivePods, "train") {
			t.Errorf("got %+v, %v", r, err)
		}
		return
	}
	run := func(name string, args ...string) string {
		out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	path, module := filepath.Join(t.TempDir(), "libnvidia-ml.so.1"), run("go", "list", "-m", "-f", "{{.Dir}}", "github.com/NVIDIA/go-nvml")
	run("cc", "-shared", "-fPIC", "-I", module+"/pkg/nvml", "-o", path, "testdata/nvmlstub.c")
	t.Setenv(variable, path)
	run(os.Args[0], "-test.run=^TestLibrary$")
}

func TestMissingLibrary(t *testing.T) {
	if r, err := firstReport(t, filepath.Join(t.TempDir(), "missing.so")); r != nil || !errors.Is(err, ErrNoLibrary) {
		t.Errorf("got %+v, %v, want no report and ErrNoLibrary", r, err)
	}
}
