package samples

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/test/fakes/fakedashboard"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// cluster is what a user has after the installation in README.md: KubeRay and capmgr with the defaults of their charts,
// and nodes.
type cluster struct {
	*stack.Stack
	dashboards *fakedashboard.Server // dashboards stands in for the dashboards of the Ray heads.
}

// startCluster starts a cluster. Some manifests are applied before the manager starts.
func startCluster(t *testing.T, manifests ...string) *cluster {
	t.Helper()
	dashboards, err := fakedashboard.Start(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = dashboards.Stop() })
	dir := t.TempDir()
	config := filepath.Join(dir, "config.yaml")
	if err := writeDefaultConfig(config); err != nil {
		t.Fatal(err)
	}
	s, err := stack.Start(t.Context(), stack.Options{Dir: filepath.Join(dir, "stack"), Config: config,
		KubeRay: localcluster.KubeRay{Dashboards: dashboards.URL, FeatureGates: []string{
			"GCSFaultToleranceEmbeddedStorage", "RayClusterHistoryServer", "RayClusterNetworkPolicy"}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	})
	c := &cluster{s, dashboards}
	if len(manifests) > 0 {
		check(t, c.Apply(t.Context(), manifests...))
	}
	for _, do := range []func(context.Context) error{
		c.keepSubmitters,
		c.addNodes,
		c.EnforcePolicies,
		c.StartManager,
		c.AwaitWebhook,
	} {
		if err := do(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// writeDefaultConfig writes the configuration in the values of the chart.
func writeDefaultConfig(path string) error {
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "deploy", "chart", "values.yaml"))
	if err != nil {
		return err
	}
	var values struct {
		Config string `json:"config"`
	}
	if err := yaml.Unmarshal(text, &values); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(values.Config), 0o600)
}

// keepSubmitters lets the pods that submit RayJobs run, as the Ray programs do. Otherwise KubeRay deletes the
// RayClusters.
func (c *cluster) keepSubmitters(ctx context.Context) error {
	_, err := c.Kubectl(ctx, nil, "delete", "stage", "pod-complete")
	return err
}

// addNodes adds nodes like m5.8xlarge and g5.48xlarge, enough for all samples together.
func (c *cluster) addNodes(ctx context.Context) error {
	for k := range 12 {
		if err := c.AddNode(ctx, fmt.Sprintf("cpu-%d", k+1), "32", "128Gi", 0); err != nil {
			return err
		}
	}
	for k := range 6 {
		if err := c.AddNode(ctx, fmt.Sprintf("gpu-%d", k+1), "192", "768Gi", 8); err != nil {
			return err
		}
	}
	return nil
}
