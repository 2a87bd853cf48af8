package podrunner

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/test/framework/clusterdns"
)

const (
	bridge = "pods"
	// portPrefix begins the names of the interfaces that connect pods to the bridge.
	portPrefix = "pod-"
	// gateway is the address of the bridge. Pods find the DNS server and the API server there.
	gateway = "10.244.0.1"
	// apiServerName is a name in the certificate of the local API server.
	apiServerName = "kubernetes.default.svc"
	apiServerPort = "443"
)

// network is a bridge that connects the pods to each other and to the control plane.
type network struct {
	pods    atomic.Int32 // pods counts the addresses that have been assigned.
	cancel  context.CancelFunc
	servers sync.WaitGroup
}

// Isolate prepares a new network namespace for a control plane by bringing up its loopback interface. It fails if the
// namespace has another active interface, so that tests can neither change the network of the machine nor
// send anything to it.
func Isolate() error {
	interfaces, err := net.Interfaces()
	if err != nil {
		return fmt.Errorf("list network interfaces: %w", err)
	}
	for _, i := range interfaces {
		// The ports of an earlier Runner may still exist, because the kernel removes them in the background.
		if i.Flags&net.FlagUp != 0 && i.Flags&net.FlagLoopback == 0 && !strings.HasPrefix(i.Name, portPrefix) {
			return fmt.Errorf("found the network interface %s; run in a new network namespace", i.Name)
		}
	}
	return runIP(nil, "link set lo up")
}

// startNetwork creates the bridge, and serves DNS and the API server at its address.
func startNetwork(kube kubernetes.Interface, apiServerURL string) (*network, error) {
	if err := Isolate(); err != nil {
		return nil, err
	}
	// A bridge without a MAC address of its own borrows one from a port, and changes it when pods come and go.
	err := runIP(nil, "link add "+bridge+" address 02:00:00:00:00:01 type bridge",
		"address add "+gateway+"/16 dev "+bridge, "link set "+bridge+" up")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	n := &network{cancel: cancel}
	dns, err := net.ListenPacket("udp", net.JoinHostPort(gateway, "53"))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("serve DNS: %w", err), n.stop())
	}
	n.servers.Go(func() { clusterdns.Serve(ctx, dns, kube) })
	api, err := net.Listen("tcp", net.JoinHostPort(gateway, apiServerPort))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("serve the API to pods: %w", err), n.stop())
	}
	n.servers.Go(func() { forward(ctx, api, strings.TrimPrefix(apiServerURL, "https://")) })
	return n, nil
}

func (n *network) stop() error {
	n.cancel()
	n.servers.Wait()
	return runIP(nil, "link delete "+bridge)
}

// newAddress returns an address that no pod has had before.
func (n *network) newAddress() string {
	k := n.pods.Add(1)
	return fmt.Sprintf("10.244.%d.%d", 1+k/250, 1+k%250)
}

// connect gives the network namespace of a process an interface on the bridge.
func (n *network) connect(pid int, address string) error {
	target := strconv.Itoa(pid)
	err := runIP(nil, "link add "+portPrefix+target+" type veth peer name eth0 netns "+target,
		"link set "+portPrefix+target+" master "+bridge+" up")
	if err != nil {
		return err
	}
	// The pod gets no default route, so a connection to any address outside the bridge fails before it sends a packet.
	return runIP([]string{"nsenter", "--target", target, "--net"}, "link set lo up",
		"address add "+address+"/16 dev eth0", "link set eth0 up")
}

// runIP runs commands of the program ip. A prefix can run it in another namespace.
func runIP(prefix []string, commands ...string) error {
	args := slices.Concat(prefix, []string{"ip", "-batch", "-"})
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("run ip %q: %w: %s", commands, err, output)
	}
	return nil
}
