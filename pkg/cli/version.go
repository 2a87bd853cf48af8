package cli

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/pkg/util/version"
)

// NewVersionCommand returns the command that prints the versions of capmgr and its main libraries.
func NewVersionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version of capmgr and of what it is built on",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			fmt.Fprint(cmd.OutOrStdout(), versionText())
			return nil
		},
	}
}

func versionText() string {
	var out strings.Builder
	libraries := map[string]string{}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, d := range info.Deps {
			libraries[d.Path] = cmp.Or(d.Replace, d).Version
		}
	}
	fmt.Fprintf(&out, "capmgr %s (%s, %s/%s)\n", version.Get(),
		runtime.Version(), runtime.GOOS, runtime.GOARCH)
	for _, l := range []struct{ name, path string }{
		{"scheduler plugins", "k8s.io/kubernetes"},
		{"Cluster Autoscaler", "k8s.io/autoscaler/cluster-autoscaler"},
		{"KubeRay API", "github.com/ray-project/kuberay/ray-operator"},
		{"AWS Auto Scaling SDK", "github.com/aws/aws-sdk-go-v2/service/autoscaling"},
	} {
		if libraries[l.path] != "" {
			fmt.Fprintf(&out, "  %-20s  %s\n", l.name, libraries[l.path])
		}
	}
	return out.String()
}
