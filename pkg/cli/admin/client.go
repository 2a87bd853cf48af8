package admin

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/util/kube"
	"github.com/capmgr/capmgr/pkg/util/terminal"
	"github.com/capmgr/capmgr/pkg/util/version"
)

// restConfig returns the connection to the API server. It uses the given file, KUBECONFIG or the pod's service account, in this
// order of preference.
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

const connecting = "Connecting to the cluster..."

// runWithCluster adds the flags that select a configuration and a cluster to a command, and makes the command call run with both.
func runWithCluster(cmd *cobra.Command, run func(*v1alpha1.Config, *rest.Config) error) *cobra.Command {
	cli.AddClusterFlags(cmd)
	cli.AddConfigFlags(cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		setLogger(errorsOnly)
		terminal.SetProgress(connecting)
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
	config.QPS = -1                  // The API server limits the rate itself, with API Priority and Fairness.
	config.DisableCompression = true // The API server would otherwise compress each event of a watch.
	config.UserAgent = "capmgr/" + version.Get()
	return config
}

// connect is like manager.NewClient, but fails immediately if the API server cannot be reached.
func connect(ctx context.Context, rc *rest.Config) (client.Client, error) {
	if err := cli.Reach(ctx, rc); err != nil {
		return nil, err
	}
	return manager.NewClient(rc)
}
