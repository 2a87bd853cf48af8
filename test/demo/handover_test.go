package main

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestHandOver runs the commands that a kept demo prints, as they are.
func TestHandOver(t *testing.T) {
	ctrl.SetLogger(logr.Discard())
	ctx := t.Context()
	s, err := stack.Start(ctx, stack.Options{Dir: filepath.Join(t.TempDir(), "demo")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	})
	port, err := localcluster.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	// The manager runs without a Lease, because it would exit if a busy machine kept it from renewing one.
	address := "127.0.0.1:" + strconv.Itoa(port)
	manager, err := s.LaunchProgram(ctx, stack.ManagerProcess, filepath.Join(s.Root, "_output", "bin", "capmgr"),
		"--leader-elect=false", "--ui-bind-address="+address)
	if err != nil {
		t.Fatal(err)
	}
	manager.UI = address
	err = errors.Join(manager.AwaitReady(ctx), s.AwaitWebhook(ctx), s.AddNode(ctx, "cpu-1", "16", "64Gi", 0), s.ApplyText(ctx, priorityManifest))
	if err != nil {
		t.Fatal(err)
	}
	run := func(script string) {
		err := waitFor(ctx, 2*time.Minute, "an answer", func(ctx context.Context) (bool, string, error) {
			cmd := exec.CommandContext(ctx, "bash", "-ec", script)
			cmd.Dir = s.Root
			cmd.Env = []string{"PATH=/usr/bin:/bin", "HOME=" + s.Dir, "CAPMGR_KUBECONFIG=" + s.Kubeconfig}
			out, err := cmd.CombinedOutput()
			// capmgr exits with 1 or 2 to report that something is waiting.
			return err == nil || strings.Contains(script, "capmgr ") &&
				cmd.ProcessState.ExitCode() <= 2, string(out), nil
		})
		if err != nil {
			t.Fatalf("%s: %v", script, err)
		}
	}
	// This is the state after the steps of the demo.
	run(`_output/bin/capmgr status --kubeconfig "$CAPMGR_KUBECONFIG" --manager-address ` + address)

	var out strings.Builder
	if err := handOver(ctx, &out, s, manager); err != nil {
		t.Fatal(err)
	}
	commands := regexp.MustCompile(`(?m)^  .+`).FindAllString(out.String(), -1)
	if len(commands) < 5 || !strings.Contains(out.String(), "http://127.0.0.1:") {
		t.Fatalf("commands or the page are missing:\n%s", &out)
	}
	for _, command := range append(commands[1:], "! kubectl get queue test") {
		run(commands[0] + "\n" + command)
	}
	// The exit status 3 is not taken for an answer of capmgr. The one error that remains is the missing Lease.
	run(commands[0] + "\n" + `test "$(capmgr doctor | tee /dev/stderr | grep -c ^error)" = 1 || exit 3`)
	run(commands[0] + "\n" + `capmgr explain -n kube-system raycluster/train 2>&1 | grep raycluster/default/train || exit 3`)
}
