package admin

import (
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/util/kube"
	"github.com/capmgr/capmgr/pkg/util/version"
)

// restConfig returns the configuration for the API server of the file, of KUBECONFIG, or of the pod's service account,
// in this order.
func restConfig(kubeconfig string) (*rest.Config, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = kubeconfig
	config, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, nil).ClientConfig()
	switch {
	case clientcmd.IsEmptyConfig(err):
		return nil, kube.ErrNoServer()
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
	config.UserAgent = "capmgr/" + version.Get()
	return config
}

// connect is manager.NewClient, and fails at once if the API server cannot be reached.
func connect(rc *rest.Config) (client.Client, error) {
	if _, err := kube.Discover(rc); err != nil {
		return nil, err
	}
	return manager.NewClient(rc)
}
