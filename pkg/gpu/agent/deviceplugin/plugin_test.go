package deviceplugin

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/testing/protocmp"
	api "k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var twoGPUs = []GPU{
	{UUID: "GPU-0", Healthy: true, HostPath: "/dev/null", ContainerPath: "/dev/nvidia0"},
	{UUID: "GPU-1", Healthy: true, HostPath: "/dev/null", ContainerPath: "/dev/nvidia1"},
}

// kubelet is the part of a kubelet where device plugins register.
type kubelet struct {
	api.UnimplementedRegistrationServer

	dir      string
	requests chan *api.RegisterRequest
}

// Register records the request.
func (k *kubelet) Register(_ context.Context, request *api.RegisterRequest) (*api.Empty, error) {
	k.requests <- request
	return &api.Empty{}, nil
}

// startKubelet deletes the sockets in the directory and creates its own, as a kubelet does. It can be stopped before
// the end of the test.
func startKubelet(t *testing.T, dir string) (k *kubelet, stop func()) {
	t.Helper()
	sockets, err := filepath.Glob(filepath.Join(dir, "*.sock"))
	if err != nil {
		t.Fatal(err)
	}
	for _, socket := range sockets {
		if err := os.Remove(socket); err != nil && !os.IsNotExist(err) {
			t.Fatal(err)
		}
	}
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "unix", filepath.Join(dir, "kubelet.sock"))
	if err != nil {
		t.Fatal(err)
	}
	k = &kubelet{dir: dir, requests: make(chan *api.RegisterRequest, 10)}
	server := grpc.NewServer()
	api.RegisterRegistrationServer(server, k)
	ended := make(chan error)
	go func() { ended <- server.Serve(listener); close(ended) }()
	stop = func() { server.Stop(); <-ended }
	t.Cleanup(stop)
	return k, stop
}

// plugin returns a client for the next plugin that registers. Like a kubelet, the client waits for the socket to appear, because a
// plugin can register before it has noticed that its socket was deleted.
func (k *kubelet) plugin(t *testing.T) api.DevicePluginClient {
	t.Helper()
	var request *api.RegisterRequest
	select {
	case request = <-k.requests:
	case <-time.After(20 * time.Second):
		t.Fatal("the plugin did not register")
	}
	if request.GetVersion() != api.Version || request.GetResourceName() != "nvidia.com/gpu" {
		t.Errorf("registered %s with version %s", request.GetResourceName(), request.GetVersion())
	}
	conn, err := grpc.NewClient("unix:"+filepath.Join(k.dir, request.GetEndpoint()),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return api.NewDevicePluginClient(conn)
}

// runPlugin runs a plugin until the end of the test, which must be clean.
func runPlugin(t *testing.T, dir string) *Plugin {
	t.Helper()
	p := New(dir, slog.New(slog.DiscardHandler))
	p.SetGPUs(twoGPUs)
	ended := make(chan error)
	go func() { ended <- p.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Errorf("the plugin ended with an error: %v", err)
		}
		if _, err := os.Stat(filepath.Join(dir, socketName)); !os.IsNotExist(err) {
			t.Errorf("the plugin left its socket: %v", err)
		}
	})
	return p
}

// receive checks the next list of devices.
func receive(t *testing.T, stream grpc.ServerStreamingClient[api.ListAndWatchResponse], want ...*api.Device) {
	t.Helper()
	got, err := stream.Recv()
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got.GetDevices(), protocmp.Transform()); diff != "" {
		t.Errorf("devices (-want +got):\n%s", diff)
	}
}

func TestHealth(t *testing.T) {
	dir := t.TempDir()
	k, _ := startKubelet(t, dir)
	p := runPlugin(t, dir)
	stream, err := k.plugin(t).ListAndWatch(t.Context(), &api.Empty{})
	if err != nil {
		t.Fatal(err)
	}
	receive(t, stream, &api.Device{ID: "GPU-0", Health: api.Healthy}, &api.Device{ID: "GPU-1", Health: api.Healthy})

	broken := []GPU{twoGPUs[0], {UUID: "GPU-1"}}
	p.SetGPUs(broken)
	receive(t, stream, &api.Device{ID: "GPU-0", Health: api.Healthy}, &api.Device{ID: "GPU-1", Health: api.Unhealthy})
}

func TestAllocate(t *testing.T) {
	dir := t.TempDir()
	k, _ := startKubelet(t, dir)
	runPlugin(t, dir)
	plugin := k.plugin(t)
	allocate := func(uuids ...string) (*api.AllocateResponse, error) {
		return plugin.Allocate(t.Context(), &api.AllocateRequest{
			ContainerRequests: []*api.ContainerAllocateRequest{{DevicesIds: uuids}},
		})
	}

	got, err := allocate("GPU-1", "GPU-0")
	if err != nil {
		t.Fatal(err)
	}
	want := &api.AllocateResponse{ContainerResponses: []*api.ContainerAllocateResponse{{
		Envs: map[string]string{"NVIDIA_VISIBLE_DEVICES": "GPU-0,GPU-1"},
		Devices: []*api.DeviceSpec{
			{HostPath: "/dev/null", ContainerPath: "/dev/nvidia0", Permissions: "rw"},
			{HostPath: "/dev/null", ContainerPath: "/dev/nvidia1", Permissions: "rw"},
		},
	}}}
	if diff := cmp.Diff(want, got, protocmp.Transform()); diff != "" {
		t.Errorf("allocation (-want +got):\n%s", diff)
	}

	if _, err := allocate("GPU-2"); status.Code(err) != codes.NotFound {
		t.Errorf("allocating an unknown GPU returned %v", err)
	}
}

// TestKubeletRestarts starts a kubelet after the plugin, and then another one.
func TestKubeletRestarts(t *testing.T) {
	dir := t.TempDir()
	// A plugin that was killed leaves its socket.
	if err := os.WriteFile(filepath.Join(dir, socketName), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	runPlugin(t, dir)
	for range 2 {
		k, stop := startKubelet(t, dir)
		stream, err := k.plugin(t).ListAndWatch(t.Context(), &api.Empty{})
		if err != nil {
			t.Fatal(err)
		}
		receive(t, stream, &api.Device{ID: "GPU-0", Health: api.Healthy}, &api.Device{ID: "GPU-1", Health: api.Healthy})
		stop()
	}
}
