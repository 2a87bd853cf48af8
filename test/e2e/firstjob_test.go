package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/test/docs"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

// TestFirstJobOnAutoScalingGroups runs the RayJob with which the guide proves the whole path.
func TestFirstJobOnAutoScalingGroups(t *testing.T) {
	inParallel(t)
	example, err := os.ReadFile("../../deploy/eks/config.yaml")
	noError(t, err)
	// The guide's configurations let the default queue buy nodes. The test does not wait five minutes for the scale-down.
	text := strings.NewReplacer("maxGPUs: 0", "maxGPUs: 4", "scaleDownAfterIdle: 5m", "scaleDownAfterIdle: 15s").Replace(string(example))
	path := filepath.Join(t.TempDir(), "config.yaml")
	noError(t, os.WriteFile(path, []byte(text), 0o600))
	s := newEKSEnvWith(t, path, func(aws *fakeaws.Config) {
		for k := range aws.Groups {
			aws.Groups[k].Labels = map[string]string{"nvidia.com/gpu.present": "true"} // The images of EKS set this label.
		}
	})
	for _, commands := range documentedCommands(t, docs.FirstJob) {
		s.follow(t, commands)
	}
}
