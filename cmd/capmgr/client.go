package main

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cloud/external"
)

// apiTypes returns the scheme with every kind that capmgr reads or writes.
var apiTypes = sync.OnceValue(func() *runtime.Scheme {
	return cli.NewScheme(apiextensionsv1.AddToScheme)
})

// restConfig returns the configuration for the API server of the file, of KUBECONFIG, or of the pod's service account,
// in this order.
func restConfig(kubeconfig string) (*rest.Config, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = kubeconfig
	config, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, nil).ClientConfig()
	switch {
	case clientcmd.IsEmptyConfig(err):
		return nil, cli.ErrNoServer()
	case err != nil:
		return nil, fmt.Errorf("read kubeconfig: %w", err)
	}
	return tuned(config), nil
}

// configAndCluster returns the configuration and the connection that the flags of a command select.
func configAndCluster(cmd *cobra.Command) (*v1alpha1.Config, *rest.Config, error) {
	config, err := cli.ConfigOf(cmd)
	if err != nil {
		return nil, nil, err
	}
	rc, err := cli.ClusterOf(cmd)
	if err != nil {
		return nil, nil, err
	}
	return config, tuned(rc), nil
}

// runWithCluster makes a command call run with the configuration and the cluster, and adds the flags that select them.
func runWithCluster(cmd *cobra.Command, run func(*v1alpha1.Config, *rest.Config) error) *cobra.Command {
	cli.AddClusterFlags(cmd)
	cli.AddConfigFlags(cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		setLogger(errorsOnly)
		config, rc, err := configAndCluster(cmd)
		if err != nil {
			return err
		}
		return run(config, rc)
	}
	return cmd
}

// tuned prepares a connection for reading a whole cluster.
func tuned(config *rest.Config) *rest.Config {
	config.QPS = -1                  // the API server limits the rate by priority and fairness
	config.DisableCompression = true // the API server would compress each event of a watch
	config.UserAgent = "capmgr/" + version
	return config
}

// newKubernetesClient returns a client for built-in kinds.
func newKubernetesClient(rc *rest.Config) (kubernetes.Interface, error) {
	rc = rest.CopyConfig(rc)
	rc.Wrap(func(next http.RoundTripper) http.RoundTripper { return evictOnce{next} })
	client, err := kubernetes.NewForConfig(rc)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", rc.Host, err)
	}
	return client, nil
}

// newClient returns a client for all kinds. It does not cache.
func newClient(rc *rest.Config) (client.Client, error) {
	return cli.NewClient(rc, apiTypes())
}

// connect is newClient, and fails at once if the API server cannot be reached.
func connect(rc *rest.Config) (client.Client, error) {
	if _, err := cli.Discover(rc); err != nil {
		return nil, err
	}
	return newClient(rc)
}

// evictOnce removes the header Retry-After from the answers to evictions. Otherwise client-go would sleep and repeat a
// blocked eviction up to ten times before it returns an error.
type evictOnce struct{ http.RoundTripper }

// RoundTrip sends a request.
func (t evictOnce) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.RoundTripper.RoundTrip(r)
	if err == nil && r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/eviction") {
		response.Header.Del("Retry-After")
	}
	return response, err
}

// checkServer returns an error if the API server cannot be reached, or misses a kind that the configuration requires.
func checkServer(rc *rest.Config, config *v1alpha1.Config) error {
	required := []cli.Requirement{{Kind: v1alpha1.GroupVersion.WithKind("GPUNode"), Remedy: "apply deploy/chart/crds"}}
	if slices.ContainsFunc(config.NodeGroups,
		func(g v1alpha1.NodeGroup) bool { return g.Provider == v1alpha1.ProviderProvisioningRequest }) {
		required = append(required, cli.Requirement{
			Kind: external.ProvisioningRequestKind,
			Remedy: "apply Cluster Autoscaler's CRD, " +
				"and run Cluster Autoscaler 1.31 or newer with --enable-provisioning-requests",
		})
	}
	return cli.CheckServer(rc, required...)
}
