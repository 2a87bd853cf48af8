package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// apiServer is the API server's process name.
const apiServer = "kube-apiserver"

func (c *Cluster) startEtcd(ctx context.Context) error {
	c.progress("starting etcd")
	ports, err := c.startServer(ctx, server{
		name:  "etcd",
		ports: 2,
		spec: func(ports []int) (ProcessSpec, error) {
			client, peer := "http://"+address(ports[0]), "http://"+address(ports[1])
			return ProcessSpec{Path: filepath.Join(c.bin, "etcd"), Args: []string{
				"--name=local",
				"--data-dir=" + filepath.Join(c.Dir, "etcd"),
				"--listen-client-urls=" + client,
				"--advertise-client-urls=" + client,
				"--listen-peer-urls=" + peer,
				"--initial-advertise-peer-urls=" + peer,
				"--initial-cluster=local=" + peer,
				"--log-level=warn",
				// The data does not have to survive a power cut, and on shared disks each fsync costs more than the write itself.
				"--unsafe-no-fsync",
			}}, nil
		},
		ready: func(ctx context.Context, ports []int) error {
			return healthy(ctx, "http://"+address(ports[0])+"/health")
		},
	})
	if err != nil {
		return err
	}
	c.etcdPort = ports[0]
	return nil
}

// EtcdURL returns the address of etcd.
func (c *Cluster) EtcdURL() string { return "http://" + address(c.etcdPort) }

// startFirstAPIServer starts the API server and chooses its port, which does not change afterwards.
func (c *Cluster) startFirstAPIServer(ctx context.Context) error {
	c.progress("starting kube-apiserver")
	var err error
	_, err = c.startServer(ctx, c.apiServer(func(ports []int) error {
		c.apiPort = ports[0]
		c.Config = c.adminConfig()
		if c.client, err = kubernetes.NewForConfig(c.Config); err != nil {
			return err
		}
		return c.writeKubeconfig(c.Kubeconfig, "admin", c.secrets.tokens["admin"])
	}))
	return err
}

// StopAPIServer kills the API server to simulate an outage. A graceful shutdown would wait for the watches of its
// clients.
func (c *Cluster) StopAPIServer(ctx context.Context) error {
	p := c.Process(apiServer)
	if p == nil || !running(p) {
		return errors.New("stop kube-apiserver: it does not run")
	}
	if err := p.Kill(); err != nil {
		return err
	}
	select {
	case <-p.Done():
		return nil
	case <-ctx.Done():
		return fmt.Errorf("stop kube-apiserver: %w", ctx.Err())
	}
}

// StartAPIServer starts the API server again with the same port and data, and waits until it is ready.
func (c *Cluster) StartAPIServer(ctx context.Context) error {
	c.progress("starting kube-apiserver")
	return c.startServerOn(ctx, c.apiServer(func([]int) error { return nil }), []int{c.apiPort})
}

// apiServer returns the server description of kube-apiserver. It calls chosen with the port before the start.
func (c *Cluster) apiServer(chosen func(ports []int) error) server {
	return server{
		name:  apiServer,
		ports: 1,
		spec: func(ports []int) (ProcessSpec, error) {
			return ProcessSpec{
				Path: filepath.Join(controlPlane(c.bin), apiServer),
				Args: c.apiServerArgs(ports[0]),
				// KubeRay's CRDs are large and produce a lot of garbage. These settings collect it rarely until the memory limit is near.
				Env: []string{"GOGC=400", "GOMEMLIMIT=" + c.memory},
			}, chosen(ports)
		},
		ready: func(ctx context.Context, _ []int) error {
			return c.client.CoreV1().RESTClient().Get().AbsPath("/readyz").Do(ctx).Error()
		},
		needs: []*Process{c.Process("etcd")},
	}
}

func (c *Cluster) apiServerArgs(port int) []string {
	accounts := c.secrets.file("service-account.key")
	return append(slices.Concat(c.auditArgs(), c.gates, c.apis),
		"--etcd-servers="+c.EtcdURL(),
		"--bind-address=127.0.0.1",
		fmt.Sprintf("--secure-port=%d", port),
		// Without an address to advertise, the API server would look for a network interface. It refuses a loopback address as an endpoint
		// of the Service "kubernetes", so those endpoints are not maintained. Nothing here uses that Service.
		"--advertise-address=127.0.0.1",
		"--endpoint-reconciler-type=none",
		"--tls-cert-file="+c.secrets.file("apiserver.crt"),
		"--tls-private-key-file="+c.secrets.file("apiserver.key"),
		"--client-ca-file="+c.secrets.file("ca.crt"),
		"--cert-dir="+c.secrets.dir,
		"--token-auth-file="+c.secrets.file("tokens.csv"),
		"--authorization-mode=RBAC",
		"--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-key-file="+accounts,
		"--service-account-signing-key-file="+accounts,
		// There is no kube-proxy, so the API server would look for the Services of webhooks in this machine's network. With loopback
		// addresses the connection is simply refused, just as kube-proxy refuses it for a Service without pods.
		"--service-cluster-ip-range=127.96.0.0/16",
		"--allow-privileged=true",
		"--kubelet-preferred-address-types=InternalIP", // Node names are not in DNS here.
		// API Priority and Fairness stays on, because real clients have to deal with it. The limits are set as for a control plane much
		// larger than this machine.
		"--max-requests-inflight=3000",
		"--max-mutating-requests-inflight=1000",
		"--profiling=false",
	)
}

// enabled returns a flag that sets each of the names to true. It returns no flag if there are no names.
func enabled(flag string, names []string) []string {
	if len(names) == 0 {
		return nil
	}
	return []string{flag + "=" + strings.Join(names, "=true,") + "=true"}
}

func (c *Cluster) startControllerManager(ctx context.Context) error {
	c.progress("starting kube-controller-manager")
	const name = "kube-controller-manager"
	kubeconfig, err := c.identityKubeconfig(name)
	if err != nil {
		return err
	}
	p, err := c.children.start(ProcessSpec{
		Name: name,
		Path: filepath.Join(controlPlane(c.bin), name),
		Args: append(slices.Clone(c.gates),
			"--kubeconfig="+kubeconfig,
			// The controller that is left out would assign pod address ranges to nodes, which nothing here routes.
			"--controllers=*,-node-ipam-controller",
			"--leader-elect=false",
			"--service-account-private-key-file="+c.secrets.file("service-account.key"),
			"--root-ca-file="+c.secrets.file("ca.crt"),
			"--kube-api-qps=200",
			"--kube-api-burst=400",
			// By default, it would create this folder under /usr.
			"--flex-volume-plugin-dir="+filepath.Join(c.Dir, "volume-plugins"),
			"--secure-port=0",
			"--profiling=false",
		),
	})
	if err != nil {
		return err
	}
	// A health check would only show that the process runs. The ServiceAccount shows that its controllers work.
	account := func(ctx context.Context) error {
		_, err := c.client.CoreV1().ServiceAccounts(metav1.NamespaceDefault).Get(ctx, "default", metav1.GetOptions{})
		return err
	}
	return await(ctx, "the default ServiceAccount", account, p, c.Process(apiServer), c.Process("etcd"))
}

// StartScheduler starts kube-scheduler with its default configuration. It does not wait, because pods wait for their scheduler anyway.
func (c *Cluster) StartScheduler(ctx context.Context) error {
	const name = "kube-scheduler"
	path := filepath.Join(controlPlane(c.bin), name)
	if !exists(path) {
		return fmt.Errorf("find %s: %w", path, ErrNotBuilt)
	}
	kubeconfig, err := c.identityKubeconfig(name)
	if err != nil {
		return err
	}
	c.progress("starting " + name)
	_, err = c.StartProcess(ctx, ProcessSpec{
		Name: name, Path: path,
		Args: append(slices.Clone(c.gates), "--kubeconfig="+kubeconfig, "--leader-elect=false", "--secure-port=0"),
	})
	return err
}

// healthy checks an HTTP health endpoint.
func healthy(ctx context.Context, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	response, err := directClient().Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s", url, response.Status)
	}
	return nil
}

// directClient returns a client that uses no proxy and keeps no connections open, so that the settings of this process do not matter.
func directClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
}
