package ray

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"sigs.k8s.io/yaml"
)

// TestFirstJob runs the program of the guides' RayJob. On each worker, a script prints what nvidia-smi would.
func TestFirstJob(t *testing.T) {
	manifest, err := os.ReadFile("../../../deploy/karpenter/rayjob.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var job rayv1.RayJob
	if err := yaml.Unmarshal(manifest, &job); err != nil {
		t.Fatal(err)
	}
	tools := t.TempDir()
	script := "#!/bin/sh\necho \"GPU 0: NVIDIA A10G (UUID: GPU-$RAY_CLOUD_INSTANCE_ID)\"\n"
	if err := os.WriteFile(filepath.Join(tools, "nvidia-smi"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	ray := startHead(t, "PATH="+tools+":"+rayBin(t)+":"+os.Getenv("PATH"))
	workers := []string{"first", "second"}
	for _, pod := range workers {
		ray.worker(t, pod, "gpu", "--num-cpus=1", "--num-gpus=1")
	}

	cmd := exec.CommandContext(t.Context(), "bash", "-c", job.Spec.Entrypoint)
	cmd.Env = slices.Concat(ray.env, []string{"RAY_ADDRESS=" + ray.address})
	out, err := cmd.CombinedOutput()
	for _, pod := range workers {
		if err != nil || !strings.Contains(string(out), "NVIDIA A10G (UUID: GPU-"+pod+")") {
			t.Errorf("the log does not name the GPU of the worker %s: %v\n%s", pod, err, out)
		}
	}
}
