package nvidia

import (
	"os"
	"path/filepath"
	"testing"

	"k8s.io/apimachinery/pkg/types"
)

func TestPodOf(t *testing.T) {
	proc := t.TempDir()
	for name, tt := range map[string]struct {
		cgroup string
		want   types.UID
	}{
		"systemd": {
			"0::/kubepods.slice/kubepods-burstable.slice/" +
				"kubepods-burstable-pod1b4e28ba_2fa1_11d2_883f_0016d3cca427.slice/cri-containerd-5d8c.scope\n",
			"1b4e28ba-2fa1-11d2-883f-0016d3cca427",
		},
		"guaranteed, with systemd": {
			"0::/kubepods.slice/kubepods-pod1b4e28ba_2fa1_11d2_883f_0016d3cca427.slice/cri-containerd-5d8c.scope\n",
			"1b4e28ba-2fa1-11d2-883f-0016d3cca427",
		},
		"cgroupfs, version 1": {
			"12:memory:/kubepods/besteffort/pod1b4e28ba-2fa1-11d2-883f-0016d3cca427/5d8c\n1:name=systemd:/\n",
			"1b4e28ba-2fa1-11d2-883f-0016d3cca427",
		},
		"cgroupfs, in a cgroup namespace": {"0::/../../pod1b4e28ba-2fa1-11d2-883f-0016d3cca427/5d8c\n",
			"1b4e28ba-2fa1-11d2-883f-0016d3cca427"},
		"no pod": {"0::/system.slice/containerd.service\n", ""},
	} {
		t.Run(name, func(t *testing.T) {
			if err := os.MkdirAll(filepath.Join(proc, "7"), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(proc, "7", "cgroup"), []byte(tt.cgroup), 0o600); err != nil {
				t.Fatal(err)
			}
			if got := PodOf(proc, 7); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
	if got := PodOf(proc, 8); got != "" {
		t.Errorf("a process that has ended: got %q", got)
	}
}
