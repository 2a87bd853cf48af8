package sharing_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

// TestOwnGPU has a node with three GPUs, whose minor numbers are not in the order of their buses.
func TestOwnGPU(t *testing.T) {
	const cdi = "k8s.device-plugin.nvidia.com/gpu="
	for name, tt := range map[string]struct {
		visible   string
		devices   []string
		want, err string
	}{
		"by the variable":     {visible: "GPU-b", devices: []string{"nvidia0"}, want: "GPU-b"},
		"by CDI":              {visible: "void", devices: []string{"nvidia0", "nvidiactl"}, want: cdi + "GPU-b"},
		"by CDI, no variable": {devices: []string{"nvidia1"}, want: cdi + "GPU-a"},
		"no GPU":              {visible: "void", devices: []string{"nvidiactl"}, err: "files of 0 GPUs"},
		"several GPUs":        {devices: []string{"nvidia0", "nvidia1"}, err: "files of 2 GPUs"},
		"not initialized":     {devices: []string{"nvidia2"}, err: "persistence mode"},
		"by a mount":          {visible: "/var/run/nvidia-container-devices", err: "volume-mounts"},
	} {
		t.Run(name, func(t *testing.T) {
			root := fstest.MapFS{}
			minors := []int{1, 0, 2}
			for bus, uuid := range []string{"GPU-a", "GPU-b", "GPU-????????-????"} {
				text := fmt.Sprintf("Model: \t\t NVIDIA L4\nGPU UUID: \t %s\nDevice Minor: \t %d\n", uuid, minors[bus])
				root[fmt.Sprintf("proc/driver/nvidia/gpus/0000:0%d:00.0/information",
					bus)] = &fstest.MapFile{Data: []byte(text)}
			}
			for _, device := range tt.devices {
				root["dev/"+device] = &fstest.MapFile{}
			}
			got, err := sharing.OwnGPU(tt.visible, root)
			if got != tt.want || (err == nil) != (tt.err == "") ||
				err != nil && !strings.Contains(err.Error(), tt.err) {
				t.Errorf("got %q and %v, want %q and an error with %q", got, err, tt.want, tt.err)
			}
		})
	}
}
