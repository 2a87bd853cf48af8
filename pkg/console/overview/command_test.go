package overview

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestCommand: a shell passes each argument on as it is.
func TestCommand(t *testing.T) {
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("requires sh in the PATH")
	}
	passed := func(t rapid.TB, args ...string) {
		out, err := exec.CommandContext(context.Background(), shell,
			"-c", Command(append([]string{"printf", `%s\0`}, args...)...)).Output()
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00")
		if strings.Join(got, "\x00") != strings.Join(args, "\x00") {
			t.Errorf("got %q, want %q", got, args)
		}
	}
	passed(t, "kubectl", "gpu$(touch${IFS}copied)=2", "it's `x`; rm *", "", "a\nb", "~", "#x", "é")
	rapid.Check(t, func(t *rapid.T) {
		passed(t, rapid.SliceOfN(rapid.StringMatching("[^\x00]{0,20}"), 1, 3).Draw(t, "arguments")...)
	})
}
