package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/test/framework/stack"
)

// checkAbandonedInstances removes a node group that has instances from the configuration, and replaces the manager.
func (s *testEnv) checkAbandonedInstances(t *testing.T, manager *stack.Manager, group string) {
	dir := t.TempDir()
	config, snapshot := filepath.Join(dir, "config.yaml"), filepath.Join(dir, "cluster.json.gz")
	text, err := os.ReadFile(s.ConfigPath())
	noError(t, err)
	noError(t, os.WriteFile(config, regexp.MustCompile(".*"+group+".*").ReplaceAll(text, nil), 0o600))
	take := exec.CommandContext(t.Context(), filepath.Join(s.Root, "_output", "bin", "capmgr"), "snapshot", "--config", s.ConfigPath(), "-o", snapshot)
	take.Env = append(s.AdminEnvironment(), "CAPMGR_MANAGER_ADDRESS="+manager.UI)
	if warnings, err := take.CombinedOutput(); err != nil || len(warnings) > 0 {
		t.Fatalf("take a snapshot with the state of the running manager: %v: %s", err, warnings)
	}
	noError(t, manager.Stop(t.Context()))
	next, err := s.LaunchProgram(t.Context(), stack.ManagerProcess+"-next", filepath.Join(s.Root, "_output", "bin", "capmgr"),
		"--config="+config, "--ui-bind-address="+manager.UI, "--leader-elect=false")
	noError(t, err)
	noError(t, next.AwaitReady(t.Context()))

	instances := s.groupHistory(t, group).instances
	for name, args := range map[string][]string{
		"status":             {"status", "--all", "--manager-address", manager.UI},
		"doctor":             {"doctor", "--config", config},
		"plan":               {"plan", "--config", config},
		"plan of a snapshot": {"plan", "--config", config, "--snapshot", snapshot},
		"release":            {"release", "--dry-run", "--config", config},
	} {
		t.Run(name, func(t *testing.T) {
			eventually(t, 20*time.Second, "the instances to be named", func(ctx context.Context) (bool, string, error) {
				out, warnings, _, err := s.Capmgr(ctx, args...)
				out += warnings
				isNamed := strings.Contains(out, "no longer")
				for _, i := range instances {
					isNamed = isNamed && strings.Contains(out, i.ID)
				}
				return isNamed, out, err
			})
		})
	}
}
