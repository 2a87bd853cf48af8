package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/util/kube"
)

// clusterFlagAnnotation marks the flags that select a cluster or a user. They cannot be recognized by name, because a command
// may have its own flag called --cluster.
const clusterFlagAnnotation = "capmgr.io/cluster-flag"

// kubeFlags are the flags with which kubectl selects a cluster, a user and a namespace.
type kubeFlags struct{ *genericclioptions.ConfigFlags }

func newKubeFlags() *kubeFlags {
	disableDefaultServer()
	return &kubeFlags{genericclioptions.NewConfigFlags(false)}
}

// disableDefaultServer stops cli-runtime from falling back to http://localhost:8080 when there is no kubeconfig. That fallback
// hides the real problem from the user. In a pod, it also replaces the service account's connection as soon as a flag such as
// --as or --request-timeout is set.
var disableDefaultServer = sync.OnceFunc(func() { clientcmd.ClusterDefaults.Server = "" })

// clusterFlags returns the flags that select a cluster and a user.
func (f *kubeFlags) clusterFlags() *pflag.FlagSet {
	all, cluster := pflag.NewFlagSet("", pflag.ContinueOnError), pflag.NewFlagSet("", pflag.ContinueOnError)
	f.AddFlags(all)
	all.VisitAll(func(flag *pflag.Flag) {
		if flag.Name != clientcmd.FlagNamespace {
			flag.Annotations = map[string][]string{clusterFlagAnnotation: nil}
			cluster.AddFlag(flag)
		}
	})
	return cluster
}

// addTo adds the cluster flags and --namespace to the flags of a command.
func (f *kubeFlags) addTo(flags *pflag.FlagSet) {
	flags.AddFlagSet(f.clusterFlags())
	// Unlike cli-runtime's flag, this one also accepts namespace/NAME, which is what `kubectl get -o name` prints.
	clientcmd.RecommendedContextOverrideFlags("").Namespace.
		BindTransformingStringFlag(flags, f.Namespace, clientcmd.RemoveNamespacesPrefix)
}

// AddClusterFlags adds the flags that kubectl uses to select a cluster and a user. ClusterOf reads them.
func AddClusterFlags(cmd *cobra.Command) { cmd.Flags().AddFlagSet(newKubeFlags().clusterFlags()) }

// IsClusterFlag reports whether a flag is one of those that kubectl uses to select a cluster and a user.
func IsClusterFlag(flag *pflag.Flag) bool {
	_, marked := flag.Annotations[clusterFlagAnnotation]
	return marked
}

// ClusterOf returns the connection that the flags of a command select.
func ClusterOf(cmd *cobra.Command) (*rest.Config, error) {
	// The caller has only the command, so copy the values of its flags into new kubeFlags.
	flags := newKubeFlags()
	copied := flags.clusterFlags()
	var errs []error
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		if !IsClusterFlag(flag) {
			return
		}
		values := []string{flag.Value.String()}
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			errs = append(errs, copied.Set(flag.Name, value))
		}
	})
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return flags.restConfig()
}

// Reach returns an error unless the API server answers. It returns as soon as ctx is done, although the request cannot be
// canceled, so that Ctrl-C also stops commands that Main waits for.
func Reach(ctx context.Context, rc *rest.Config) error {
	result := make(chan error, 1)
	go func() {
		_, err := kube.Discover(rc)
		result <- err
	}()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return fmt.Errorf("connect to the API server at %s: %w", rc.Host, ctx.Err())
	}
}

// restConfig returns the connection that the flags select.
func (f *kubeFlags) restConfig() (*rest.Config, error) {
	rc, err := f.ToRESTConfig()
	switch {
	case clientcmd.IsEmptyConfig(err):
		return nil, kube.ErrNoServer()
	case err != nil:
		return nil, fmt.Errorf("get kubeconfig: %w", err)
	}
	return rc, f.applyRequestFlags(rc)
}

// applyRequestFlags sets the impersonation and the timeout. client-go does that only if there is a kubeconfig, so in a
// pod, a command with --as would silently act as the service account.
func (f *kubeFlags) applyRequestFlags(rc *rest.Config) (err error) {
	uid, groups, extras := *f.ImpersonateUID, *f.ImpersonateGroup, *f.ImpersonateUserExtra
	as := &rc.Impersonate
	as.UserName, as.UID = cmp.Or(*f.Impersonate, as.UserName), cmp.Or(uid, as.UID)
	if as.UserName == "" && (uid != "" || len(groups) > 0 || len(extras) > 0) {
		return errors.New("--as-uid, --as-group and --as-user-extra require --as")
	}
	if len(groups) > 0 {
		as.Groups = groups
	}
	if len(extras) > 0 {
		as.Extra = map[string][]string{}
	}
	for _, extra := range extras {
		if key, value, ok := strings.Cut(extra, "="); ok {
			as.Extra[key] = append(as.Extra[key], value)
		}
	}
	rc.Timeout, err = clientcmd.ParseTimeout(cmp.Or(*f.Timeout, "0"))
	return err
}

// userNamespace returns the namespace of --namespace or of the current context. Call restConfig first, because it
// reports an invalid kubeconfig.
func (f *kubeFlags) userNamespace() string {
	namespace, _, _ := f.ToRawKubeConfigLoader().Namespace()
	return namespace
}

// connect returns a client for the cluster that the flags select.
func (f *kubeFlags) connect() (client.Client, *rest.Config, error) {
	rc, err := f.restConfig()
	if err != nil {
		return nil, nil, err
	}
	c, err := kube.NewClient(rc, kube.NewScheme())
	return c, rc, err
}
