package podrunner

import (
	"context"
	"io"
	"net"
	"sync"
)

// forward passes the connections of a listener on to a target until ctx ends. Pods need it to reach the API server,
// which listens only on the loopback address of the control plane.
func forward(ctx context.Context, listener net.Listener, target string) {
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	var connections sync.WaitGroup
	defer connections.Wait()
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		connections.Go(func() { relay(ctx, client, target) })
	}
}

// relay copies data in both directions until one side closes its connection or ctx ends.
func relay(ctx context.Context, client net.Conn, target string) {
	defer client.Close()
	server, err := (&net.Dialer{}).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { _, _ = io.Copy(server, client); cancel() }()
	go func() { _, _ = io.Copy(client, server); cancel() }()
	<-ctx.Done()
}
