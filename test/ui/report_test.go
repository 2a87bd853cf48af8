package ui

import (
	"os/exec"
	"path/filepath"
	"testing"
)

// TestReportScreens checks the layout of the page that `capmgr simulate` writes.
func TestReportScreens(t *testing.T) {
	p, page := openTab(t), filepath.Join(t.TempDir(), "report.html")
	cmd := exec.CommandContext(t.Context(), "../../_output/bin/capmgr", "simulate",
		"--trace", "../../docs/simulate/trace.csv", "--config", "../../docs/simulate/larger.yaml", "--page", page)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	p.checkScreens(t, "report", "file://"+page)
}
