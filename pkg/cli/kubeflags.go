package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/util/kube"
)

// kubeFlags are the flags with which kubectl selects a cluster, a user and a namespace. k8s.io/cli-runtime has them
// too, but it would add about 100 packages to the build, most of them of Kustomize.
type kubeFlags struct {
	kubeconfig string
	overrides  clientcmd.ConfigOverrides
	userExtras []string // key=value
}

// flagSet returns the flags, which write into f.
func (f *kubeFlags) flagSet() *pflag.FlagSet {
	set, names := pflag.NewFlagSet("kubectl", pflag.ContinueOnError), clientcmd.RecommendedConfigOverrideFlags("")
	names.ClusterOverrideFlags.APIServer.ShortName = "s"
	names.AuthOverrideFlags.Username.LongName, names.AuthOverrideFlags.Password.LongName = "", ""
	clientcmd.BindOverrideFlags(&f.overrides, set, names)
	set.StringVar(&f.kubeconfig, "kubeconfig", "", "Path to the kubeconfig file")
	set.StringArrayVar(&f.userExtras, "as-user-extra", nil, "Extra to impersonate, as key=value; can be repeated")
	set.String("cache-dir", "", "Accepted as in kubectl; capmgr has no cache")
	return set
}

// AddClusterFlags adds the flags that kubectl uses to select a cluster and a user. ClusterOf reads them.
func AddClusterFlags(cmd *cobra.Command) {
	new(kubeFlags).flagSet().VisitAll(func(f *pflag.Flag) {
		if f.Name != clientcmd.FlagNamespace {
			cmd.Flags().AddFlag(f)
		}
	})
}

// IsClusterFlag reports whether kubectl selects a cluster, a user or a namespace with a flag.
func IsClusterFlag(name string) bool { return new(kubeFlags).flagSet().Lookup(name) != nil }

// ClusterOf returns the connection that the flags of a command select.
func ClusterOf(cmd *cobra.Command) (*rest.Config, error) {
	flags := &kubeFlags{}
	set := flags.flagSet()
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

func (f *kubeFlags) clientConfig() clientcmd.ClientConfig {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = f.kubeconfig
	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &f.overrides)
}

// apply sets what client-go takes from the flags only if there is a kubeconfig. In a pod, --as would be ignored.
func (f *kubeFlags) apply(rc *rest.Config) (err error) {
	if as := &f.overrides.AuthInfo; as.Impersonate != "" {
		rc.Impersonate.UserName, rc.Impersonate.UID = as.Impersonate, cmp.Or(as.ImpersonateUID, rc.Impersonate.UID)
		if len(as.ImpersonateGroups) > 0 {
			rc.Impersonate.Groups = as.ImpersonateGroups
		}
	}
	if len(f.userExtras) > 0 {
		rc.Impersonate.Extra = map[string][]string{}
	}
	for _, extra := range f.userExtras {
		if key, value, ok := strings.Cut(extra, "="); ok {
			rc.Impersonate.Extra[key] = append(rc.Impersonate.Extra[key], value)
		}
	}
	if as := &f.overrides.AuthInfo; rc.Impersonate.UserName == "" &&
		len(as.ImpersonateUID)+len(as.ImpersonateGroups)+len(f.userExtras) > 0 {
		return errors.New("--as-uid, --as-group and --as-user-extra require --as")
	}
	rc.Timeout, err = clientcmd.ParseTimeout(cmp.Or(f.overrides.Timeout, "0"))
	return err
}

// userConfig returns the configuration of kubectl. Without one it fails, instead of using kubectl's default localhost.
func userConfig(flags *kubeFlags) (*rest.Config, error) {
	rc, err := flags.clientConfig().ClientConfig()
	switch {
	case clientcmd.IsEmptyConfig(err):
		return nil, kube.ErrNoServer()
	case err != nil:
		return nil, fmt.Errorf("get kubeconfig: %w", err)
	}
	return rc, flags.apply(rc)
}

// namespaceOf returns the namespace of the user. Call userConfig first, which reports an invalid kubeconfig.
func namespaceOf(flags *kubeFlags) string {
	namespace, _, _ := flags.clientConfig().Namespace()
	return namespace
}

// connect returns a client for the cluster that the flags select.
func connect(flags *kubeFlags) (client.Client, *rest.Config, error) {
	rc, err := userConfig(flags)
	if err != nil {
		return nil, nil, err
	}
	c, err := kube.NewClient(rc, kube.NewScheme())
	return c, rc, err
}
