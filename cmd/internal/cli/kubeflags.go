package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/client-go/rest"
)

// AddClusterFlags adds the flags that kubectl uses to select a cluster and a user. ClusterOf reads them.
func AddClusterFlags(cmd *cobra.Command) {
	flags := genericclioptions.NewConfigFlags(true)
	flags.Namespace = nil
	flags.AddFlags(cmd.Flags())
}

// ClusterOf returns the connection that the flags of a command select.
func ClusterOf(cmd *cobra.Command) (*rest.Config, error) {
	flags, set := newKubeFlags()
	var errs []error
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if set.Lookup(f.Name) == nil {
			return
		}
		values := []string{f.Value.String()}
		if list, is := f.Value.(pflag.SliceValue); is {
			values = list.GetSlice()
		}
		for _, value := range values {
			errs = append(errs, set.Set(f.Name, value))
		}
	})
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return userConfig(flags)
}

func newKubeFlags() (*genericclioptions.ConfigFlags, *pflag.FlagSet) {
	flags, set := genericclioptions.NewConfigFlags(true), pflag.NewFlagSet("kubectl", pflag.ContinueOnError)
	flags.AddFlags(set)
	return flags, set
}

// userConfig returns the configuration of kubectl. Without one it fails, instead of using kubectl's default localhost.
func userConfig(flags *genericclioptions.ConfigFlags) (*rest.Config, error) {
	raw, err := flags.ToRawKubeConfigLoader().RawConfig()
	if err != nil {
		return nil, fmt.Errorf("get kubeconfig: %w", err)
	}
	if _, err := rest.InClusterConfig(); err != nil && *flags.APIServer == "" && len(raw.Clusters) == 0 {
		return nil, ErrNoServer()
	}
	rc, err := flags.ToRESTConfig()
	if err != nil {
		return nil, fmt.Errorf("get kubeconfig: %w", err)
	}
	return rc, nil
}

// namespaceOf returns the namespace of the user. Call userConfig first, which reports an invalid kubeconfig.
func namespaceOf(flags *genericclioptions.ConfigFlags) string {
	namespace, _, _ := flags.ToRawKubeConfigLoader().Namespace()
	return namespace
}
