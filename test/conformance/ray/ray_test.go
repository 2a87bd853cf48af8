package ray

import (
	"context"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
)

var update = flag.Bool("update", false, "record the responses of Ray in pkg/workload/ray/gcs/testdata")

// timeout is the limit of each wait. Ray updates its state once a second.
const timeout = time.Minute

func TestClient(t *testing.T) {
	ray := startHead(t)
	ray.worker(t, "busy-pod", "workers", "--num-cpus=2", "--num-gpus=1", `--resources={"busy":2}`)
	ray.worker(t, "idle-pod", "gpu-workers", "--num-cpus=1", "--num-gpus=1", `--labels={"zone":"c"}`)
	head := ray.client(t, token)

	stop := sync.OnceFunc(ray.run(t, "program.py"))
	defer stop()
	want := wantDemand()
	var got demand.State
	within(t, "the demand of the program", func() string {
		got = status(t, head)
		slices.SortFunc(got.Gangs, func(a, b demand.Gang) int { return len(b.Bundles) - len(a.Bundles) })
		for i := range got.Gangs {
			got.Gangs[i].ID = "" // random
		}
		return cmp.Diff(want, demand.State{Requests: got.Requests, Gangs: got.Gangs})
	})
	within(t, "the idle worker", func() string {
		got = status(t, head)
		idle, busy := node(t, got, "idle-pod"), node(t, got, "busy-pod")
		if idle.Status == demand.Idle && idle.IdleFor > 0 && busy.Status == demand.Running && busy.IdleFor == 0 {
			return ""
		}
		return cmp.Diff(idle, busy)
	})
	ray.record(t, "demand")
	if n := node(t, got, "head-pod"); n.Group != "headgroup" {
		t.Errorf("got group %q for the head", n.Group)
	}
	if n := node(t, got, "idle-pod"); n.Group != "gpu-workers" || n.Total.MilliGPU != 1000 || n.Total.MilliCPU != 1000 {
		t.Errorf("got idle worker %+v", n)
	}

	ctx := t.Context()
	drain := func(pod string, why gcs.Reason, deadline time.Time) gcs.Drained {
		answer, err := head.Drain(ctx, gcs.DrainRequest{
			Node: node(t, got, pod).ID, Reason: why, Deadline: deadline, Message: "test",
		})
		if err != nil {
			t.Fatalf("drain %s: %v", pod, err)
		}
		t.Logf("drain %s, %s: %+v", pod, why, answer)
		return answer
	}
	if d := drain("busy-pod", gcs.IdleTermination, time.Time{}); d.Accepted || d.Message == "" {
		t.Errorf("idle termination of a busy node: got %+v, want it to be rejected", d)
	}
	if d := drain("busy-pod", gcs.Preemption, time.Now().Add(time.Hour)); !d.Accepted {
		t.Errorf("preemption of a busy node: got %+v, want it to be accepted", d)
	}
	if d := drain("idle-pod", gcs.IdleTermination, time.Time{}); !d.Accepted {
		t.Errorf("idle termination of an idle node: got %+v, want it to be accepted", d)
	}
	within(t, "the idle node to end and the busy one to keep running", func() string {
		s := status(t, head)
		_, idle := s.Node("idle-pod")
		busy, there := s.Node("busy-pod")
		if !idle && there && busy.Status == demand.Draining && busy.IdleFor == 0 {
			return ""
		}
		return cmp.Diff(demand.State{}, s)
	})
	ray.record(t, "drained")
	// A preempted node exits as soon as its work ends, even before the deadline.
	stop()
	within(t, "the preempted node to end", func() string {
		s := status(t, head)
		if n, there := s.Node("busy-pod"); there {
			return cmp.Diff(demand.Node{}, n)
		}
		return ""
	})
}

func TestPoller(t *testing.T) {
	ray := startHead(t)
	ray.worker(t, "idle-pod", "workers", "--num-cpus=1")
	p := gcs.NewPoller(gcs.Options{Interval: 200 * time.Millisecond})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- p.Start(ctx) }()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	p.Watch([]gcs.Target{{UID: "u", Name: "head", Address: ray.address, Token: credentials(token)}})
	var idle demand.Node
	within(t, "the worker and the head to be reported idle", func() string {
		a, _ := p.Last("u")
		n, _ := a.State.Node("idle-pod")
		head, _ := a.State.Node("head-pod")
		idle = n
		if a.Fresh(time.Now(), gcs.FreshWithin) && n.Status == demand.Idle &&
			n.IdleFor > 0 && head.Status == demand.Idle {
			return ""
		}
		return fmt.Sprintf("%+v", a)
	})
	d, err := p.Drain(t.Context(), "u", gcs.DrainRequest{Node: idle.ID, Reason: gcs.IdleTermination, Message: "test"})
	if err != nil || !d.Accepted {
		t.Errorf("drain: %+v, %v", d, err)
	}
	within(t, "the worker to end", func() string {
		a, _ := p.Last("u")
		if _, there := a.State.Node("idle-pod"); there {
			return cmp.Diff(demand.State{}, a.State)
		}
		return ""
	})
}

// request_resources writes to another place if the head is set up for version 2 of the autoscaler, as KubeRay does with
// enableInTreeAutoscaling.
func TestRequestResources(t *testing.T) {
	for _, v2 := range []string{"0", "1"} {
		t.Run("autoscaler v2="+v2, func(t *testing.T) {
			ray := startHead(t, "RAY_enable_autoscaler_v2="+v2)
			head := ray.client(t, token)
			stop := sync.OnceFunc(ray.run(t, "minimum.py"))
			defer stop()
			want := []demand.Request{
				{Shape: demand.Shape{Resources: snapshot.Resources{MilliGPU: 1000}}, Count: 4},
				{Shape: demand.Shape{Resources: snapshot.Resources{MilliCPU: 1000}}, Count: 3},
			}
			within(t, "the request", func() string { return cmp.Diff(want, status(t, head).Minimum) })
			stop()
			within(t, "its end", func() string { return cmp.Diff([]demand.Request(nil), status(t, head).Minimum) })
		})
	}
}

func TestFallbackSelectors(t *testing.T) {
	ray := startHead(t)
	head := ray.client(t, token)
	defer ray.run(t, "fallback.py")()
	inZone := func(zone string) []demand.Selector { return []demand.Selector{{Key: "zone", Values: []string{zone}}} }
	want := []demand.Request{{Count: 1, Shape: demand.Shape{
		Resources: snapshot.Resources{MilliGPU: 1000}, Selector: inZone("a"), Fallbacks: [][]demand.Selector{inZone("b")},
	}}}
	within(t, "the task", func() string { return cmp.Diff(want, status(t, head).Requests) })
}

// A head with a token rejects all calls without it. From version 2.61 on, Ray requires a token by default.
func TestToken(t *testing.T) {
	const token = "another-token-of-more-than-thirty-two-characters"
	ray := startHead(t, "RAY_AUTH_MODE=token", "RAY_AUTH_TOKEN="+token)
	for name, wrong := range map[string]string{"no token": "", "wrong token": "wrong"} {
		_, err := ray.client(t, wrong).Status(t.Context())
		if !gcs.Denied(err) {
			t.Errorf("%s: got error %v, want it to be denied", name, err)
		}
		t.Logf("%s: %v", name, err)
	}
	if s := status(t, ray.client(t, token)); len(s.Nodes) != 1 {
		t.Errorf("with the token: got %+v, want one node", s)
	}
}

// KubeRay starts workers that share GPUs with zero GPUs. capmgr's webhook corrects that with the variable that this
// test sets.
func TestSharedGPUs(t *testing.T) {
	ray := startHead(t)
	ray.env = append(ray.env, `RAY_OVERRIDE_RESOURCES={"GPU": 2}`)
	ray.worker(t, "sharing-pod", "workers", "--num-cpus=1", "--num-gpus=0")
	head := ray.client(t, token)
	within(t, "the worker to have two GPUs", func() string {
		s := status(t, head)
		n, _ := s.Node("sharing-pod")
		return cmp.Diff(snapshot.Resources{MilliCPU: 1000, MilliGPU: 2000}, snapshot.Resources{
			MilliCPU: n.Total.MilliCPU, MilliGPU: n.Total.MilliGPU,
		})
	})
}

// wantDemand returns the demand of program.py.
func wantDemand() demand.State {
	request := func(gpus, cpus int64) demand.Shape {
		return demand.Shape{Resources: snapshot.Resources{MilliGPU: gpus * 1000, MilliCPU: cpus * 1000}}
	}
	model, license, zone, actor := request(1, 1), request(0, 1), request(1, 1), request(0, 16)
	model.Accelerator = "A10G"
	license.Custom = []demand.Custom{{Name: "license", Milli: 500}}
	zone.Selector = []demand.Selector{{Key: "zone", Values: []string{"a", "b"}}}
	actor.Memory = 1 << 40
	s := demand.State{
		Requests: []demand.Request{
			{Shape: request(4, 1), Count: 5},
			{Shape: model, Count: 2},
			{Shape: zone, Count: 1},
			{Shape: actor, Count: 1},
			{Shape: license, Count: 1},
		},
		Gangs: []demand.Gang{
			{Bundles: slices.Repeat([]demand.Shape{request(1, 1)}, 4), SeparateNodes: true},
			{Bundles: slices.Repeat([]demand.Shape{request(1, 0)}, 3), SameNode: true},
			{Bundles: slices.Repeat([]demand.Shape{request(2, 0)}, 2)},
		},
	}
	slices.SortFunc(s.Requests, func(a, b demand.Request) int { return demand.Compare(a.Shape, b.Shape) })
	return s
}

func (c *cluster) client(t *testing.T, token string) *gcs.Client {
	t.Helper()
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "tcp", address)
	}
	head, err := gcs.NewClient(gcs.Target{
		Name: "head", Address: c.address, Token: credentials(token),
	}, dial, 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { head.Close() })
	return head
}

// credentials returns nil for no token.
func credentials(token string) *gcs.Token {
	if token == "" {
		return nil
	}
	return gcs.NewToken(func(context.Context) (string, error) { return token, nil })
}

func status(t *testing.T, head *gcs.Client) demand.State {
	t.Helper()
	s, err := head.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func node(t *testing.T, s demand.State, pod string) demand.Node {
	t.Helper()
	n, ok := s.Node(pod)
	if !ok {
		t.Fatalf("no Ray node for pod %s: %+v", pod, s.Nodes)
	}
	return n
}

// within waits until compare returns no difference.
func within(t *testing.T, what string, compare func() string) {
	t.Helper()
	for end := time.Now().Add(timeout); ; time.Sleep(200 * time.Millisecond) {
		diff := compare()
		if diff == "" {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("timed out after %s waiting for %s (-want +got):\n%s", timeout, what, diff)
		}
	}
}

// record writes a response to testdata, including unknown fields.
func (c *cluster) record(t *testing.T, name string) {
	t.Helper()
	if !*update {
		return
	}
	options := []grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())}
	if token != "" {
		options = append(options, grpc.WithPerRPCCredentials(credentials(token)))
	}
	conn, err := grpc.NewClient("passthrough:///"+c.address, options...)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	reply, err := autoscalerpb.NewAutoscalerStateServiceClient(conn).
		GetClusterStatus(t.Context(), &autoscalerpb.GetClusterStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	wire, err := proto.MarshalOptions{Deterministic: true}.Marshal(reply)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join("..", "..", "..", "pkg", "workload", "ray", "gcs", "testdata", "ray-"+os.Getenv("CAPMGR_RAY_VERSION"))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name+".binpb"), wire, 0o644); err != nil {
		t.Fatal(err)
	}
}
