package ray

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/capmgr/capmgr/test/framework/rayguard"
)

// cluster is a Ray cluster on this machine: a head, and a raylet for each worker.
type cluster struct {
	address string
	home    string // home is short because it contains sockets. It also identifies the cluster's processes.
	env     []string
}

// token is shared by all clusters, which inherit the environment variable. It is empty for versions of Ray that require
// no token by default.
var token = os.Getenv("RAY_AUTH_TOKEN")

// rayBin returns the directory with the programs ray and python. It skips the test if Ray is not installed.
func rayBin(t *testing.T) string {
	t.Helper()
	bin := os.Getenv("CAPMGR_RAY")
	if bin == "" {
		t.Skip("requires Ray: run make test-ray")
	}
	return bin
}

// newCluster prepares the directory and the environment of a cluster, but starts no process.
func newCluster(t *testing.T, env ...string) *cluster {
	t.Helper()
	home, err := os.MkdirTemp("", "ray") //nolint:usetesting // the path of t.TempDir is too long for sockets
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{home: home}
	t.Cleanup(c.stop)
	if err := rayguard.WriteConfig(home); err != nil {
		t.Fatal(err)
	}
	c.env = slices.Concat(os.Environ(), env, rayguard.Env(home),
		[]string{"RAY_TMPDIR=" + home, "RAY_ENABLE_UV_RUN_RUNTIME_ENV=0"})
	return c
}

// startHead starts Ray's GCS and the head's raylet, without a dashboard and without a CPU for work.
func startHead(t *testing.T, env ...string) *cluster {
	t.Helper()
	c := newCluster(t, env...)
	port := freePort(t)
	c.address = net.JoinHostPort(ownAddress(t), strconv.Itoa(port))
	c.start(t, "head-pod", "headgroup", "--head", fmt.Sprintf("--port=%d", port),
		"--num-cpus=0", "--include-dashboard=false", "--temp-dir="+c.home)
	return c
}

// worker starts a raylet with the name and group that KubeRay sets.
func (c *cluster) worker(t *testing.T, pod, group string, flags ...string) {
	t.Helper()
	c.start(t, pod, group, append(flags, "--address="+c.address)...)
}

// start runs ray start, which returns when the raylet has joined. Its processes keep running.
func (c *cluster) start(t *testing.T, pod, group string, flags ...string) {
	t.Helper()
	args := append([]string{"start", "--disable-usage-stats", "--include-log-monitor=false",
		"--object-store-memory=80000000", "--node-ip-address=" + ownAddress(t)}, flags...)
	cmd := exec.CommandContext(t.Context(), filepath.Join(rayBin(t), "ray"), args...)
	cmd.Env = slices.Concat(c.env, []string{"RAY_CLOUD_INSTANCE_ID=" + pod, "RAY_NODE_TYPE_NAME=" + group})
	// The output goes to a file, because the processes would keep a pipe open.
	out := filepath.Join(c.home, pod+".out")
	f, err := os.Create(out)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	cmd.Stdout, cmd.Stderr = f, f
	if err := cmd.Run(); err != nil {
		output, _ := os.ReadFile(out)
		t.Fatalf("start the Ray node %s: %v\n%s", pod, err, output)
	}
}

// run starts a Python program on the cluster and waits until it prints a line. stop ends the program.
func (c *cluster) run(t *testing.T, program string) (stop func()) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(rayBin(t), "python"), program, c.address)
	cmd.Env = c.env
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatalf("start %s: %v", program, err)
	}
	if _, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
		_ = cmd.Wait()
		t.Fatalf("%s ended: %s", program, stderr.String())
	}
	return func() {
		stdin.Close()
		_ = cmd.Wait() // it fails if its cluster has ended
	}
}

// stop kills the processes of this cluster, which have its directory in their environment. ray stop would end all Ray
// processes of the machine.
func (c *cluster) stop() {
	mark := []byte("RAY_TMPDIR=" + c.home + "\x00")
	for range 20 {
		left := 0
		files, _ := filepath.Glob("/proc/[0-9]*/environ")
		for _, file := range files {
			env, err := os.ReadFile(file)
			if err != nil || !bytes.Contains(append(env, 0), mark) {
				continue
			}
			pid, err := strconv.Atoi(strings.Split(file, "/")[2])
			if err == nil && syscall.Kill(pid, syscall.SIGKILL) == nil {
				left++
			}
		}
		if left == 0 {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	_ = os.RemoveAll(c.home)
}

func freePort(t *testing.T) int {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // listens for a moment
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}

// ownAddress returns the address of this machine. Ray does not accept the loopback address.
func ownAddress(t *testing.T) string {
	t.Helper()
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok && n.IP.To4() != nil && !n.IP.IsLoopback() {
			return n.IP.String()
		}
	}
	return "127.0.0.1"
}
