package cli

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/configured"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/workload/manifest"
)

// NewCheckCommand returns the command that validates configurations and manifests.
func NewCheckCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check FILE | -f FILE...",
		Short: "Validate a configuration file or manifests",
		Long: `Validates a configuration file in the same way as the manager, and prints every invalid field. It also warns about
settings that are valid but rarely intended. It needs no cluster.

FILE may also have values of the chart. The configuration that results from config and configOverrides is then validated.

FILE may also have Kubernetes manifests of any kind. check then reports the mistakes in the workloads and Queues, and says which
objects it has checked. An unknown field is only a warning, because your cluster may know more fields than capmgr.

With --filename, check takes several files and directories, as plan does, and checks each file by itself.

The exit status is 0 if all files are valid, even with warnings, and 255 otherwise.`,
		Example: `  capmgr check config.yaml
  capmgr check -f job.yaml -f queues/`,
		Args: cobra.MaximumNArgs(1),
		RunE: runCheck,
	}
	AddFileFlags(cmd, "to check")
	return cmd
}

// runCheck goes on after an invalid file, so that one run shows all mistakes.
func runCheck(cmd *cobra.Command, args []string) error {
	paths, recursive := fileFlags(cmd)
	if len(args)+len(paths) == 0 {
		return errors.New("pass the file to check, as an argument or with --filename")
	}
	var errs []error
	for _, path := range slices.Concat(args, paths) {
		files, err := manifest.Files(path, recursive)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", path, err))
		}
		for _, file := range files {
			errs = append(errs, checkFile(cmd, file))
		}
	}
	return errors.Join(errs...)
}

func checkFile(cmd *cobra.Command, path string) (err error) {
	var data []byte
	if path == "-" {
		path = "standard input"
		if data, err = config.ReadText(cmd.InOrStdin()); err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
	} else if data, err = config.ReadFile(path); err != nil {
		return err
	}
	if text, others := splitConfiguration(data); text != nil {
		Warn(cmd, path+": the chart and --config need the configuration in a file of its own")
		fmt.Fprintf(cmd.OutOrStdout(), "%s: checked the configuration\n", path)
		return errors.Join(checkConfiguration(cmd, path, text), checkManifests(cmd, path, others))
	}
	if objects, err := manifestsIn(data); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	} else if len(objects) > 0 {
		return checkManifests(cmd, path, objects)
	}
	if err := checkConfiguration(cmd, path, data); err != nil {
		return err
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s is valid\n", path)
	return err
}

func checkConfiguration(cmd *cobra.Command, path string, data []byte) error {
	warn := func(warning string) { Warn(cmd, path+": "+warning) }
	loaded, err := config.ParseFileOrValues(path, data, warn)
	if err != nil {
		return err
	}
	for _, warning := range slices.Concat(config.LeftOut(data), unlimitedNodePools(loaded)) {
		warn(warning)
	}
	if err := config.CheckPolicies(data); err != nil {
		return fmt.Errorf("the values in %s are invalid: %w", path, err)
	}
	return nil
}

// unlimitedNodePools warns if nothing in the configuration limits what a queue may buy. That is possible only with a NodePool, because
// all other node groups must have maxNodes.
func unlimitedNodePools(c *v1alpha1.Config) (warnings []string) {
	s := &snapshot.Snapshot{}
	configured.AddLimits(s, c)
	if s.DefaultPurchaseLimits == nil {
		return nil
	}
	defaults := limits.Settings{PurchaseLimits: *s.DefaultPurchaseLimits}
	for _, g := range c.NodeGroups {
		isLimited := g.MaxNodes != nil || defaults.Excludes(g.Name)
		for kind := range limits.NumKinds {
			_, ofQueue := kind.OfQueue(s.DefaultPurchaseLimits, g.Name)
			_, ofCluster := kind.OfCluster(&s.Limits)
			isLimited = isLimited || ofQueue || ofCluster
		}
		if !isLimited {
			warnings = append(warnings, fmt.Sprintf("defaults.scaling has no limit, so only the NodePool limits what capmgr buys from "+
				"node group %s. Set limits.maxHourlyCost as a ceiling", g.Name))
		}
	}
	return warnings
}
