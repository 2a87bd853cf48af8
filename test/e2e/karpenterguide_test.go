package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/test/docs"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestKarpenterGuide follows docs/start/install.md with the real Karpenter, which simulates only the cloud.
func TestKarpenterGuide(t *testing.T) {
	if os.Getenv("CAPMGR_KARPENTER") == "" {
		t.Skip("requires Karpenter: run make test-karpenter")
	}
	_, share, err := localcluster.Output()
	if err != nil {
		t.Fatal(err)
	}
	testdata := filepath.Join("testdata", "karpenterguide")
	s := newEnvFrom(t, testdata, stack.Options{
		CRDs: []string{filepath.Join(share, "karpenter", "crds"), filepath.Join(share, "karpenter", "crds-kwok")},
	})
	cloud := filepath.Join("testdata", "nodeclaims")
	s.applyFile(t, filepath.Join(cloud, "karpenter.yaml"))
	s.bindClusterRole(t, "capmgr-karpenter")
	s.bindClusterRole(t, "kwok-node-classes")
	nodePool{name: "gpu"}.apply(t, s)
	(&autoscalerEnv{testEnv: s}).startKarpenter(t, cloud)
	s.kubectl(t, "wait", "nodepool/gpu", "--for=condition=Ready", "--timeout=2m")

	capmgr := func(args ...string) string {
		out, errOut, status, err := s.Capmgr(t.Context(), args...)
		if err != nil || status > 1 {
			t.Fatalf("capmgr %v: status %d: %v\n%s%s", args, status, err, out, errOut)
		}
		return out
	}
	// The manager runs with the file in testdata, so that must be the one that the guide would give it.
	want, err := os.ReadFile(filepath.Join(testdata, "config.yaml"))
	if got := capmgr("eks", "init"); err != nil || got != string(want) {
		t.Fatalf("eks init does not print the configuration in %s: %v\n%s", testdata, err, got)
	}
	if out := capmgr("doctor", "--config", s.ConfigPath()); !strings.Contains(out, "has no taint") || strings.Contains(out, "dry run") {
		t.Errorf("doctor does not accept the NodePool:\n%s", out)
	}
	if out := capmgr("eks", "test-launch", "--yes", "--config", s.ConfigPath()); !strings.Contains(out, "is usable\n") ||
		strings.Contains(out, "failed") {
		t.Fatalf("test-launch has failed:\n%s", out)
	}
	karpenterEnv{&autoscalerEnv{testEnv: s}}.waitForClaims(t, "gpu", 0)
	s.follow(t, documentedCommands(t, docs.Karpenter)[docs.InstallationGuide])
}
