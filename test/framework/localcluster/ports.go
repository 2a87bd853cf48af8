package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
)

// Ports are taken from below the range that the kernel uses for outgoing connections, which starts at 32768 by default. A port within that
// range cannot safely be closed and opened again. While the API server is down, one of the many attempts to connect to it may get that very
// port as its source port, connect to itself, and so keep the port occupied.
const lowestPort, portsEnd = 20000, 32768

// blockSize is the number of ports that each process has for its clusters. It is more than a process needs, so that no port is handed out
// twice.
const blockSize = 500

// portAttempts is how often other ports are tried after a collision.
const portAttempts = 5

// portBlock is the range of ports that belongs to this process. Each process needs its own range, because several processes start clusters
// at the same time, and a port is often chosen long before its server listens on it.
type portBlock struct {
	mutex sync.Mutex
	// owner listens on the first port for as long as the process runs, which
	// tells other processes that the block is taken.
	owner net.Listener
	first int
	// next is the offset of the next port to hand out.
	next int
}

var ownPorts portBlock

// take returns n different ports that are not in use.
func (b *portBlock) take(n int) ([]int, error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.owner == nil {
		if err := b.claim(); err != nil {
			return nil, err
		}
	}
	var ports []int
	for range blockSize {
		port := b.first + 1 + b.next
		b.next = (b.next + 1) % (blockSize - 1)
		listener, err := net.Listen("tcp", address(port))
		if err != nil {
			continue
		}
		if err := listener.Close(); err != nil {
			return nil, fmt.Errorf("close port %d: %w", port, err)
		}
		ports = append(ports, port)
		if len(ports) == n {
			return ports, nil
		}
	}
	return nil, fmt.Errorf("find %d free ports from %d to %d: all others are taken", n, b.first+1, b.first+blockSize-1)
}

// claim finds a block that belongs to no other process.
func (b *portBlock) claim() error {
	for first := lowestPort; first+blockSize <= portsEnd; first += blockSize {
		listener, err := net.Listen("tcp", address(first))
		if err == nil {
			b.owner, b.first = listener, first
			return nil
		}
	}
	return fmt.Errorf("find %d ports from %d to %d that no other process has: all are taken",
		blockSize, lowestPort, portsEnd-1)
}

func address(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

// server describes a process that listens on ports chosen for it.
type server struct {
	name  string
	ports int
	spec  func(ports []int) (ProcessSpec, error)
	ready func(ctx context.Context, ports []int) error
	needs []*Process
}

// startServer starts a server and waits until it is ready. Another process may take a port after it was chosen and before the server
// listens on it. In that case, other ports are tried.
func (c *Cluster) startServer(ctx context.Context, s server) ([]int, error) {
	var last error
	for range portAttempts {
		ports, err := ownPorts.take(s.ports)
		if err != nil {
			return nil, fmt.Errorf("start %s: %w", s.name, err)
		}
		last = c.startServerOn(ctx, s, ports)
		if last == nil {
			return ports, nil
		}
		if !errors.Is(last, errPortTaken) {
			break
		}
	}
	return nil, last
}

// errPortTaken marks a server that ended because it could not listen.
var errPortTaken = errors.New("its port is taken")

// startServerOn starts a server on the given ports and waits until it is ready. If it fails, the server is no longer running.
func (c *Cluster) startServerOn(ctx context.Context, s server, ports []int) error {
	spec, err := s.spec(ports)
	if err != nil {
		return fmt.Errorf("prepare %s: %w", s.name, err)
	}
	spec.Name = s.name
	p, err := c.children.start(spec)
	if err != nil {
		return err
	}
	ready := func(ctx context.Context) error { return s.ready(ctx, ports) }
	err = await(ctx, s.name, ready, append([]*Process{p}, s.needs...)...)
	if err == nil {
		return nil
	}
	if !running(p) && strings.Contains(p.log.tail(), "address already in use") {
		return fmt.Errorf("%w: %w", errPortTaken, err)
	}
	return errors.Join(err, p.Stop(context.WithoutCancel(ctx)))
}

// FreePort returns an unused port on 127.0.0.1. Other processes that start clusters never get the same port.
func FreePort() (int, error) {
	ports, err := ownPorts.take(1)
	if err != nil {
		return 0, err
	}
	return ports[0], nil
}
