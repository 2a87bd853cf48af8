package admin

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/admin/release"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/util/terminal"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

func newReleaseCommand() *cobra.Command {
	var dryRun, force bool
	cmd := &cobra.Command{
		Use:   "release",
		Short: "Undo changes to workloads and nodes before capmgr is uninstalled",
		Long: `Undoes what capmgr has changed, so that it can be uninstalled. It restores replicas and maxReplicas of RayClusters,
resumes the workloads that capmgr has suspended, and removes capmgr's taints, annotations and conditions. Pods that
share a GPU keep the annotations that name it, because their containers need them to restart. Then the command lists what
is left, and how to remove it. It lists the optional steps separately, because they stop workloads or delete data. It
runs none of these steps itself, and is safe to run more than once.

Stop the manager first: kubectl -n capmgr-system scale deployment/capmgr --replicas=0`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only print what would be undone")
	cmd.Flags().BoolVar(&force, "force", false, "continue even if the manager is running, although it may make its changes again")
	return runWithCluster(cmd, func(config *v1alpha1.Config, rc *rest.Config) error {
		return runRelease(cmd.Context(), cmd.OutOrStdout(), config, rc, dryRun, force)
	})
}

func runRelease(ctx context.Context, out io.Writer, config *v1alpha1.Config, rc *rest.Config, dryRun, force bool) error {
	c, err := connect(ctx, rc)
	if err != nil {
		return err
	}
	if !dryRun && !force {
		election := config.LeaderElection
		holder, err := leader(ctx, c, election, time.Now())
		if err != nil {
			return err
		}
		if holder != "" {
			return fmt.Errorf("the manager %s is running and would repeat its changes: "+
				"stop it with kubectl -n %s scale deployment/capmgr --replicas=0, "+
				"or pass --force", holder, election.Namespace)
		}
	}
	const searching = "Looking for changes to undo..."
	objects := 0
	gangs := kinds.BuiltIn().With(config.WorkloadKinds).Gangs()
	r := release.Release{Client: c, DryRun: dryRun, Gangs: gangs, Report: func(object string, undone []string) {
		objects++
		fmt.Fprintf(out, "%s: %s\n", object, strings.Join(undone, ", "))
		terminal.SetProgress(searching)
	}}
	terminal.SetProgress(searching)
	if err := r.Run(ctx); err != nil {
		return err
	}
	done := "Released"
	if dryRun {
		done = "Would release"
	}
	fmt.Fprintf(out, "%s %s.\n", done, plan.Count(objects, "object"))
	return printRemaining(ctx, out, c, config)
}
