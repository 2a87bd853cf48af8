package ray

import (
	"bytes"
	_ "embed"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

//go:embed startup.py
var startupProgram string

// TestGuard checks that Ray contacts no other machine in the environment that the other tests give it.
func TestGuard(t *testing.T) {
	if hosts := requestedHosts(t, newCluster(t).env); len(hosts) > 0 {
		t.Errorf("Ray tried to contact %v", hosts)
	}

	// If a new version of Ray moves these requests elsewhere, the check above would pass without proving anything.
	want := []string{"169.254.169.254", "metadata.google.internal", "usage-stats.ray.io"}
	got := requestedHosts(t, []string{"HOME=" + t.TempDir(), "RAY_USAGE_STATS_ENABLED=0"})
	if !slices.Equal(got, want) {
		t.Errorf("without the guard, Ray tried to contact %v, want %v; check what this version of Ray does", got, want)
	}
}

// requestedHosts runs startupProgram and returns the hosts that it recorded, sorted and without duplicates.
func requestedHosts(t *testing.T, env []string) []string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(rayBin(t), "python"), "-c", startupProgram)
	cmd.Env = env
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("run the startup code of Ray: %v\n%s", err, &stderr)
	}
	hosts := strings.Fields(string(out))
	slices.Sort(hosts)
	return slices.Compact(hosts)
}
