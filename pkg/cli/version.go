package cli

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
)

// NewVersionCommand returns the command that prints a version, by default that of the module, and those of libraries.
func NewVersionCommand(version string) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version of capmgr and of what it is built on",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			fmt.Fprint(cmd.OutOrStdout(), versionText(version))
			return nil
		},
	}
}

// moduleVersion returns the version that the linker has set, or else the one that go install has recorded.
func moduleVersion(version string) string {
	if info, ok := debug.ReadBuildInfo(); ok {
		version = cmp.Or(version, info.Main.Version)
	}
	return cmp.Or(version, "(devel)")
}

func versionText(version string) string {
	var out strings.Builder
	libraries := map[string]string{}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, d := range info.Deps {
			libraries[d.Path] = cmp.Or(d.Replace, d).Version
		}
	}
	fmt.Fprintf(&out, "capmgr %s (%s, %s/%s)\n", moduleVersion(version),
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
