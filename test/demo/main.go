// Command demo runs capmgr on a local control plane with KubeRay, or in a kind cluster, and checks each step. The cloud
// and the nodes are simulated.
package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/capmgr/capmgr/test/fakes/fakedashboard"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

type options struct {
	dir    string
	report string
	keep   bool
	down   bool
	kind   string

	dashboards string
}

func main() {
	ctrl.SetLogger(logr.Discard()) // This silences the log of the clients.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	o := options{}
	cmd := &cobra.Command{
		Use:           "demo",
		Short:         "Run capmgr on a local control plane, and check what it does",
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case o.kind != "":
				return runInKind(cmd.Context(), o)
			case o.dashboards != "":
				return fakedashboard.Serve(cmd.Context(), o.dashboards)
			case o.down:
				return removeOld(o.dir)
			}
			return runLocally(cmd.Context(), o)
		},
	}
	cmd.Flags().StringVar(&o.dir, "dir", "_output/demo", "run directory; an earlier one is removed")
	cmd.Flags().StringVar(&o.report, "report", "_output/demo.json", "file for the steps as JSON")
	cmd.Flags().BoolVar(&o.keep, "keep", false, "keep everything running")
	cmd.Flags().BoolVar(&o.down, "down", false, "only stop what an earlier --keep left running")
	cmd.Flags().StringVar(&o.kind, "kind", "",
		"directory with the kubeconfig of a new cluster with deploy/kind, to use instead of a local control plane")
	cmd.Flags().StringVar(&o.dashboards, "serve-dashboards", "", "only serve the dashboards of Ray heads on this address; --keep uses it")
	err := cmd.ExecuteContext(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
}

func runLocally(ctx context.Context, o options) error {
	if err := removeOld(o.dir); err != nil {
		return err
	}
	t := newReporter(os.Stdout)
	dashboards, err := fakedashboard.Start(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = dashboards.Stop() }()
	s, manager, err := startStack(ctx, o, t, dashboards.URL)
	if err != nil {
		t.quiet()
		return interrupted(ctx, err)
	}
	newDemo(s, t, fakedashboard.Client{URL: dashboards.URL, HTTP: http.DefaultClient}).run(ctx)
	t.quiet()
	keep := o.keep && t.failed() == 0 && ctx.Err() == nil
	if !keep {
		if err := s.Stop(); err != nil {
			return fmt.Errorf("stop the cluster: %w", err)
		}
	}
	if ctx.Err() != nil {
		return interrupted(ctx, ctx.Err())
	}
	if err := t.summarize(o.report); err != nil {
		return fmt.Errorf("%w; the logs are in %s", err, s.Dir+"/logs")
	}
	if keep {
		if err := keepDashboards(ctx, s, dashboards); err != nil {
			return err
		}
		return handOver(ctx, os.Stdout, s, manager)
	}
	return nil
}

// runInKind runs the steps in a cluster that deploy/kind/install.sh has made, and leaves it running.
func runInKind(ctx context.Context, o options) error {
	s, err := stack.Connect(o.kind)
	if err != nil {
		return err
	}
	t := newReporter(os.Stdout)
	t.begin("Check the queues and the empty node groups")
	newDemo(s, t, s.Dashboards()).run(ctx)
	t.quiet()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return t.summarize(o.report)
}

// startStack starts the cluster as part of the first step.
func startStack(ctx context.Context, o options, t *reporter, dashboards string) (*stack.Stack, *stack.Manager, error) {
	t.begin("Start the control plane, KubeRay, the fake AWS and capmgr")
	started := time.Now()
	aws := stack.AWSConfig()
	for k := range aws.Groups {
		aws.Groups[k].ProtectNewInstances = true // The manual asks for this, and `capmgr doctor` checks it.
	}
	s, err := stack.Start(ctx, stack.Options{Dir: o.dir, AWS: aws, Detached: o.keep, Progress: t.progress,
		KubeRay: localcluster.KubeRay{Dashboards: dashboards}})
	if err != nil {
		return nil, nil, err
	}
	t.measured("control plane and operators", seconds(time.Since(started)))
	t.progress("starting capmgr")
	manager, err := s.LaunchManager(ctx, stack.ManagerProcess)
	if err == nil {
		err = manager.AwaitReady(ctx)
	}
	if err != nil {
		return nil, nil, errors.Join(err, s.Stop())
	}
	return s, manager, nil
}

// removeOld stops an earlier demo and removes its directory.
func removeOld(dir string) error {
	if err := localcluster.StopDetached(dir); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("stop the earlier demo in %s: %w", dir, err)
	}
	if err := os.RemoveAll(dir); err != nil {
		return fmt.Errorf("remove the earlier demo: %w", err)
	}
	return nil
}

func interrupted(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return errors.New("interrupted; all processes are stopped")
	}
	return err
}
