package stack

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// egressSelector makes the API server connect to Services through a tunnel, as it does in clusters with Konnectivity. A listener on the
// Service's own address would need privileges, because its port is 443.
const egressSelector = `apiVersion: apiserver.k8s.io/v1beta1
kind: EgressSelectorConfiguration
egressSelections:
- name: cluster
  connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: %q}}}
`

// NewChartRunner opens the tunnel through which the API server reaches the webhook. The caller must call Close.
func NewChartRunner() (*ChartRunner, error) {
	dir, err := os.MkdirTemp("", "capmgr-tunnel-") // The run directory may be too long for the path of a socket.
	if err != nil {
		return nil, err
	}
	socket, config := filepath.Join(dir, "socket"), filepath.Join(dir, "egress.yaml")
	r := &ChartRunner{dir: dir, APIServerArgs: []string{"--egress-selector-config-file=" + config}}
	r.tunnel = &http.Server{Handler: http.HandlerFunc(r.connect), ReadHeaderTimeout: time.Minute}
	if err := os.WriteFile(config, fmt.Appendf(nil, egressSelector, socket), 0o600); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	go func() { _ = r.tunnel.Serve(listener) }() // It returns when the tunnel is closed.
	return r, nil
}

// Close closes the tunnel.
func (r *ChartRunner) Close() error { return errors.Join(r.tunnel.Close(), os.RemoveAll(r.dir)) }

// connect connects the API server to the webhook of any ready pod. It refuses other ports, such as that of a kubelet.
func (r *ChartRunner) connect(w http.ResponseWriter, request *http.Request) {
	var address string
	for _, endpoint := range r.endpoints.Range {
		address, _ = endpoint.(string)
	}
	if address == "" || request.URL.Port() != "443" {
		http.Error(w, "no endpoints", http.StatusServiceUnavailable)
		return
	}
	webhook, err := net.Dial("tcp", address)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer webhook.Close()
	caller, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer caller.Close()
	fmt.Fprint(caller, "HTTP/1.1 200 OK\r\n\r\n")
	go func() {
		defer webhook.Close()
		_, _ = io.Copy(webhook, caller)
	}()
	_, _ = io.Copy(caller, webhook)
}
