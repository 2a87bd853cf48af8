package admin

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// asProcess returns a command that runs cli.Main in another process. See TestMain.
func asProcess(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), self, args...)
	cmd.Args[0] = "capmgr"
	return cmd
}

// A read from standard input stands for any work that ignores its context.
func TestInterruptStopsWorkThatCannotBeCanceled(t *testing.T) {
	cmd, stderr := asProcess(t, "plan", "-f", "-"), &strings.Builder{}
	cmd.Stderr = stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	// This is more than a pipe holds, so the write returns only when the command is reading.
	if _, err := stdin.Write(make([]byte, 2<<20)); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 255 || stderr.String() != "capmgr: interrupted\n" {
		t.Errorf("got %v and the message %q", err, stderr)
	}
}

func TestOutputHasNoControlCharacters(t *testing.T) {
	file := filepath.Join(t.TempDir(), "\x1b[2J.yaml")
	if err := os.WriteFile(file, []byte("apiVersion: config.capmgr.io/v1alpha1\nkind: CapacityManagerConfiguration"), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := asProcess(t, "check", file).CombinedOutput()
	if text := string(out); err != nil || strings.Contains(text, "\x1b") || !strings.Contains(text, `\x1b[2J.yaml is valid`) {
		t.Errorf("got %v and the output %q", err, out)
	}
}
