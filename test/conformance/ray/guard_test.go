package ray

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// startupProgram runs the parts of Ray's startup that make HTTP requests, as if the machine had a TPU, and prints the
// host of each request. It cannot send anything: a recorder replaces the transport of Ray's HTTP client, and an audit
// hook ends the program before any other Python code resolves a name or uses a socket.
const startupProgram = `
import asyncio, os, sys, urllib.parse
from unittest import mock

def forbid_network(event, args):
    if event.startswith(("socket.connect", "socket.send", "socket.getaddr", "socket.gethostby", "socket.getname")):
        print("unexpected", event, args, file=sys.stderr, flush=True)
        os._exit(1)
sys.addaudithook(forbid_network)

import requests
def record(adapter, request, **options):
    print(urllib.parse.urlsplit(request.url).hostname)
    raise requests.ConnectionError()
requests.adapters.HTTPAdapter.send = record

from ray._common.usage import usage_lib
from ray._private.accelerators import TPUAcceleratorManager
from ray._private.resource_and_label_spec import ResourceAndLabelSpec
from ray.dashboard.modules.usage_stats.usage_stats_head import UsageStatsHead

UsageStatsHead.gcs_client = mock.Mock()
usage_lib.is_ray_init_cluster = lambda gcs: False
asyncio.run(UsageStatsHead(mock.Mock(http_host="127.0.0.1", http_port=8265)).run())
TPUAcceleratorManager.get_current_node_num_accelerators = lambda: 4
ResourceAndLabelSpec(num_gpus=0).resolve(is_head=True, node_ip_address="127.0.0.1")
`

// TestGuard checks that Ray contacts no other machine in the environment that the other tests give it.
func TestGuard(t *testing.T) {
	if hosts := requestedHosts(t, newCluster(t).env); len(hosts) > 0 {
		t.Errorf("Ray tried to contact %v", hosts)
	}

	// If a new version of Ray moves these requests elsewhere, the check above would pass without proving anything.
	want := []string{"169.254.169.254", "metadata.google.internal", "usage-stats.ray.io"}
	got := requestedHosts(t, []string{"HOME=" + t.TempDir(), "RAY_USAGE_STATS_ENABLED=0"})
	if !slices.Equal(got, want) {
		t.Errorf("without the guard, Ray tried to contact %v, want %v; check what this version of Ray does", got, want)
	}
}

// requestedHosts runs startupProgram and returns the hosts that it recorded, sorted and without duplicates.
func requestedHosts(t *testing.T, env []string) []string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(rayBin(t), "python"), "-c", startupProgram)
	cmd.Env = env
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("run the startup code of Ray: %v\n%s", err, &stderr)
	}
	hosts := strings.Fields(string(out))
	slices.Sort(hosts)
	return slices.Compact(hosts)
}
