package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/util/input"
)

// managerFlags are the flags that say where the manager runs.
type managerFlags struct {
	kube               *kubeFlags
	namespace, address string
}

func (f *managerFlags) add(flags *pflag.FlagSet) {
	f.kube = newKubeFlags()
	f.kube.addTo(flags)
	flags.StringVar(&f.namespace, "manager-namespace", "capmgr-system", "namespace of capmgr")
	flags.StringVar(&f.address, "manager-address", os.Getenv("CAPMGR_MANAGER_ADDRESS"),
		"host and port of a manager that runs outside the cluster "+
			"(default: CAPMGR_MANAGER_ADDRESS, or else connect to its pod through the API server)")
}

const managerPort = "8444"

// maxAnswerSize is large enough for a usage report with hundreds of thousands of workloads.
const maxAnswerSize input.MiB = 512

// leaderTransport sends requests to the manager, through the API server and with the user's credentials. Only the leader
// listens, so it tries the replicas until one answers.
type leaderTransport struct {
	managerFlags
	rc            *rest.Config
	client        client.Client
	userNamespace string

	mu     sync.Mutex
	leader http.RoundTripper // This is the replica that answered last, or nil.
}

// transportToLeader returns a transport with the credentials of the user.
func (f *managerFlags) transportToLeader() (*leaderTransport, error) {
	SilenceLibraries()
	c, rc, err := f.kube.connect()
	if err != nil {
		return nil, err
	}
	return &leaderTransport{managerFlags: *f, rc: rc, client: c, userNamespace: f.kube.userNamespace()}, nil
}

// RoundTrip sends a request to the leader. A request with a body must have GetBody, because it may be sent to several replicas.
func (t *leaderTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	t.mu.Lock()
	leader := t.leader
	t.mu.Unlock()
	if leader != nil {
		if response, err := leader.RoundTrip(t.prepare(r)); err == nil || r.Context().Err() != nil {
			return response, err
		}
	}
	dialers, err := t.dialers(r.Context())
	if err != nil {
		return nil, err
	}
	for _, dial := range dialers {
		var response *http.Response
		leader, err = t.transport(dial)
		if err != nil {
			return nil, err
		}
		response, err = leader.RoundTrip(t.prepare(r))
		if err == nil {
			t.mu.Lock()
			t.leader = leader
			t.mu.Unlock()
			return response, nil
		}
	}
	return nil, fmt.Errorf("capmgr does not answer, it may be starting: %w", err)
}

// prepare returns a copy of a request with a fresh body and a header for the user's namespace.
func (t *leaderTransport) prepare(r *http.Request) *http.Request {
	out := r.Clone(r.Context())
	out.Header.Set(overview.NamespaceHeader, t.userNamespace)
	if r.GetBody != nil {
		out.Body, _ = r.GetBody() // This never fails for a buffer.
	}
	return out
}

// ErrNoManager means that there is no manager to ask.
var ErrNoManager = errors.New("no pod of capmgr runs")

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// dialers returns a way to connect to each replica that may be the leader.
func (t *leaderTransport) dialers(ctx context.Context) ([]dialFunc, error) {
	if t.address != "" {
		return []dialFunc{func(ctx context.Context, network, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, t.address)
		}}, nil
	}
	pods := &corev1.PodList{}
	err := t.client.List(ctx, pods, client.InNamespace(t.namespace),
		client.MatchingLabels{"app.kubernetes.io/name": "capmgr"})
	if apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("you may not connect to capmgr. "+
			"To allow it: kubectl -n %s create rolebinding capmgr-ui-NAME --role=capmgr-ui --user=NAME", t.namespace)
	}
	if err != nil {
		return nil, fmt.Errorf("list the pods of capmgr: %w", err)
	}
	var out []dialFunc
	for _, p := range pods.Items {
		if p.Status.Phase == corev1.PodRunning && p.DeletionTimestamp == nil {
			out = append(out, func(context.Context, string, string) (net.Conn, error) {
				return dialPod(t.rc, p.Namespace, p.Name)
			})
		}
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("%w in namespace %s; --manager-namespace names another one", ErrNoManager, t.namespace)
	}
	return out, nil
}

// transport returns a transport with the user's credentials. It does not verify the manager's self-signed certificate,
// because the API server already guarantees that the connection goes to the right pod.
func (t *leaderTransport) transport(dial dialFunc) (http.RoundTripper, error) {
	rc := rest.CopyConfig(t.rc)
	rc.Host, rc.Dial = "https://capmgr", dial
	rc.Proxy = func(*http.Request) (*url.URL, error) { return nil, nil }
	rc.Insecure, rc.CAData, rc.CAFile, rc.ServerName = true, nil, "", ""
	out, err := rest.TransportFor(rc)
	if err != nil {
		return nil, fmt.Errorf("connect to capmgr: %w", err)
	}
	return out, nil
}

// podConn is a connection to a port of a pod.
type podConn struct {
	httpstream.Stream
	connection httpstream.Connection
	failed     <-chan string // It receives the kubelet's error message when the connection ends.
}

// dialPod connects to the manager in a pod, as `kubectl port-forward` does.
func dialPod(rc *rest.Config, namespace, name string) (net.Conn, error) {
	kube, err := kubernetes.NewForConfig(rc)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", rc.Host, err)
	}
	at := kube.CoreV1().RESTClient().Post().Resource("pods").
		Namespace(namespace).Name(name).SubResource("portforward").URL()
	dialer, err := dialerFor(rc, at)
	if err != nil {
		return nil, fmt.Errorf("connect to pod %s/%s: %w", namespace, name, err)
	}
	connection, _, err := dialer.Dial(portforward.PortForwardProtocolV1Name)
	if err != nil {
		return nil, fmt.Errorf("connect to pod %s/%s: %w", namespace, name, err)
	}
	headers := http.Header{}
	headers.Set(corev1.PortHeader, managerPort)
	headers.Set(corev1.PortForwardRequestIDHeader, "0")
	headers.Set(corev1.StreamType, corev1.StreamTypeError)
	problems, err := connection.CreateStream(headers)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("connect to pod %s/%s: %w", namespace, name, err), connection.Close())
	}
	_ = problems.Close() // Only the kubelet writes to this stream.
	headers.Set(corev1.StreamType, corev1.StreamTypeData)
	data, err := connection.CreateStream(headers)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("connect to pod %s/%s: %w", namespace, name, err), connection.Close())
	}
	failed := make(chan string, 1)
	go func() {
		text, _ := input.ReadText(problems, 1) // The stream ends with the connection.
		failed <- strings.TrimSpace(string(text))
	}()
	return &podConn{data, connection, failed}, nil
}

// dialerFor prefers WebSockets, and falls back to SPDY for old API servers and proxies.
func dialerFor(rc *rest.Config, at *url.URL) (httpstream.Dialer, error) {
	transport, upgrader, err := spdy.RoundTripperFor(rc)
	if err != nil {
		return nil, err
	}
	websockets, err := portforward.NewSPDYOverWebsocketDialerForStreaming(at, rc)
	if err != nil {
		return nil, err
	}
	fallback := spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, at)
	return portforward.NewFallbackDialerForStreaming(websockets, fallback, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	}), nil
}

// Read returns the kubelet's error message, if there is one, instead of a plain end of the stream.
func (c *podConn) Read(b []byte) (int, error) {
	n, err := c.Stream.Read(b)
	if n == 0 && err != nil {
		select {
		case text := <-c.failed:
			if text != "" {
				return 0, errors.New(text)
			}
		case <-time.After(time.Second): // The kubelet has reported no error.
		}
	}
	return n, err
}

// Close closes the whole port-forward connection, including its error stream.
func (c *podConn) Close() error { return c.connection.Close() }

func (*podConn) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (*podConn) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (*podConn) SetDeadline(time.Time) error      { return nil } // Requests end with their context.
func (*podConn) SetReadDeadline(time.Time) error  { return nil }
func (*podConn) SetWriteDeadline(time.Time) error { return nil }

// AnswerError is a refusal by the manager, with its HTTP status.
type AnswerError struct {
	Status int
	text   string
}

// Error quotes the manager.
func (e AnswerError) Error() string { return "the manager answered: " + e.text }

// ask sends a request to the manager, and decodes its JSON answer into result.
func (t *leaderTransport) ask(ctx context.Context, method, path string, body []byte, result any) error {
	r, err := http.NewRequestWithContext(ctx, method, "https://capmgr"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := (&http.Client{Transport: t, Timeout: time.Minute}).Do(r)
	if err != nil {
		return errors.Unwrap(err) // The outer error would show the placeholder address.
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(response.Body, 1<<10))
		answer := cmp.Or(strings.TrimSpace(string(text)), response.Status)
		if mistake, is := strings.CutPrefix(answer, "invalid request: "); is {
			return errors.New(mistake) // The user has to correct it, and need not know that the manager has found it.
		}
		return AnswerError{response.StatusCode, answer}
	}
	if err := json.NewDecoder(input.Limit(response.Body, maxAnswerSize)).Decode(result); err != nil {
		return fmt.Errorf("read the answer of capmgr: %w", err)
	}
	return nil
}

// AskManager posts an empty request to the manager in a namespace, and decodes its JSON answer into result.
func AskManager(ctx context.Context, c client.Client, rc *rest.Config, namespace, path string, result any) error {
	return managerIn(namespace, c, rc).ask(ctx, http.MethodPost, path, nil, result)
}

// AskForOverview returns what capmgr status --all shows for the manager in a namespace.
func AskForOverview(ctx context.Context, c client.Client, rc *rest.Config, namespace string) (*overview.Overview, error) {
	o := &overview.Overview{}
	return o, managerIn(namespace, c, rc).ask(ctx, http.MethodGet, overviewURL(true), nil, o)
}

// managerIn returns a transport to the manager in a namespace, for commands that have no managerFlags.
func managerIn(namespace string, c client.Client, rc *rest.Config) *leaderTransport {
	at := managerFlags{namespace: namespace, address: os.Getenv("CAPMGR_MANAGER_ADDRESS")}
	return &leaderTransport{managerFlags: at, rc: rc, client: c}
}
