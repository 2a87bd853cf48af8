package admin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/cli/logging"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/trial"
	"github.com/capmgr/capmgr/pkg/snapshotfile"
	"github.com/capmgr/capmgr/pkg/util/terminal"
	"github.com/capmgr/capmgr/pkg/workload/manifest"
)

// localPlan has the options for a plan that this process makes by itself instead of asking the manager.
type localPlan struct {
	config, snapshot string
	connect          func() (*v1alpha1.Config, *rest.Config, error) // This is not called if there is a snapshot.

	// These come from the flags of cli.NewPlanCommand.
	namespace, output string
	verbose           bool
}

// addLocalPlans lets the plan command work without the manager. It can then use another configuration or a snapshot, and print
// the next plan. This is added here because the kubectl plugin has no scheduler.
func addLocalPlans(cmd *cobra.Command) {
	o := localPlan{connect: func() (*v1alpha1.Config, *rest.Config, error) { return configAndCluster(cmd) }}
	cmd.Short = "Show the next plan, or what would happen to a new workload, without executing it"
	cmd.Long += `

Without --filename, it prints what capmgr would do next in the cluster, and why each workload waits. Add --config to see
what would change with another configuration. Both need the permissions of an administrator. With --snapshot, it reads
a file from capmgr snapshot and needs no cluster.

With --no-cluster, or if there is no kubeconfig, plan simulates an empty cluster. It then reads the NodePools, node classes
and Queues from the files that you pass with -f.

Without --filename, the exit status is 0 if there is nothing to do, 1 if the plan has steps, and 255 after an error.`
	cmd.Example += `
  capmgr plan --no-cluster -f nodepool.yaml -f job.yaml
  capmgr plan --config new.yaml
  capmgr plan --snapshot cluster.json.gz --config new.yaml`
	f := cmd.Flags()
	f.StringVar(&o.config, "config", "", "configuration file (default: the configuration of the manager or in the snapshot)")
	f.StringVar(&o.snapshot, "snapshot", "", "read the cluster and the cloud from this file of capmgr snapshot")
	noCluster := f.Bool("no-cluster", false, "simulate an empty cluster with the NodePools that are among the files")
	askManager := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		text := func(flag string) string { return f.Lookup(flag).Value.String() }
		o.namespace, o.output, o.verbose = text("namespace"), text("output"), text("verbose") == "true"
		if *noCluster {
			return o.tryFiles(cmd, errors.New("--no-cluster needs a NodePool of Karpenter: pass its file with another --filename"))
		}
		if err := missingCluster(cmd); err != nil && o.snapshot == "" && f.Changed("filename") {
			return o.tryFiles(cmd, err)
		}
		if o.config == "" && o.snapshot == "" && f.Changed("filename") {
			return askManager(cmd, args)
		}
		logging.Set(logging.ErrorsOnly)
		if f.Changed("filename") {
			workloads, err := cli.ReadWorkloads(cmd)
			if err != nil {
				return err
			}
			return o.try(cmd.Context(), cmd.OutOrStdout(), workloads)
		}
		return o.plan(cmd.Context(), cmd.OutOrStdout())
	}
}

// plan prints the next plan.
func (o localPlan) plan(ctx context.Context, out io.Writer) error {
	s, loaded, err := o.read(ctx)
	if err != nil {
		return err
	}
	o.warnOfAbandoned(ctx, terminal.Stderr, s, loaded)
	w, err := s.NewWorld(loaded, nil)
	if err != nil {
		return err
	}
	w.SetStartEstimates(estimateStarts(ctx, s, loaded))
	if err := ctx.Err(); err != nil {
		return err
	}
	p := w.Decide()
	if o.output == "json" {
		err = cli.PrintJSON(out, p)
	} else {
		plan.Fprint(out, p)
	}
	if err == nil && len(p.Steps) > 0 {
		return cli.ExitCode(1)
	}
	return err
}

// estimateStarts returns when waiting gangs will start, as far as the simulation can tell within its time limit.
func estimateStarts(
	ctx context.Context, s *simulate.ClusterSnapshot, config *v1alpha1.Config, wanted ...snapshot.GangID,
) map[snapshot.GangID]snapshot.StartEstimate {
	terminal.SetProgress("Estimating start times...")
	ctx, cancel := context.WithTimeout(ctx, trial.Timeout)
	defer cancel()
	estimates, err := s.EstimateStarts(ctx, config, nil, wanted...)
	if err != nil && !errors.Is(err, context.Canceled) {
		ctrl.Log.Error(err, "Some start times are missing")
	}
	return estimates
}

// try prints what would happen to a new workload.
func (o localPlan) try(ctx context.Context, out io.Writer, workloads cli.Workloads) error {
	objects, err := o.decode(workloads)
	if err != nil {
		return err
	}
	s, loaded, err := o.read(ctx)
	if err != nil {
		return err
	}
	o.warnOfAbandoned(ctx, terminal.Stderr, s, loaded)
	t, err := runTrial(ctx, s, loaded, objects)
	if err != nil {
		return err
	}
	t.LeftOut = append(t.LeftOut, workloads.LeftOut...)
	return cli.PrintTrial(out, t, o.output, o.verbose)
}

func (o localPlan) decode(workloads cli.Workloads) ([]runtime.Object, error) {
	objects, err := manifest.DecodeWorkloads(bytes.NewReader(workloads.Manifests), manager.Scheme())
	manifest.SetNamespace(objects, cmp.Or(o.namespace, "default"))
	return objects, err
}

func runTrial(ctx context.Context, s *simulate.ClusterSnapshot, config *v1alpha1.Config, objects []runtime.Object) (*trial.Trial, error) {
	terminal.SetProgress("Simulating...")
	limited, cancel := context.WithTimeout(ctx, trial.Timeout)
	defer cancel()
	t, err := s.Try(limited, config, objects)
	return t, cmp.Or(ctx.Err(), err) // After Ctrl-C, the result would wrongly say that the workload does not start.
}

const readingCluster = "Reading the cluster and the cloud..."

// read returns the configuration and the current state, from the cluster or from a snapshot file.
func (o localPlan) read(ctx context.Context) (*simulate.ClusterSnapshot, *v1alpha1.Config, error) {
	if o.snapshot == "" {
		terminal.SetProgress(readingCluster)
		loaded, rc, err := o.connect()
		if err != nil {
			return nil, nil, err
		}
		s, err := takeSnapshot(ctx, loaded, rc)
		if err != nil {
			return nil, nil, err
		}
		return s, manager.WithListPrices(s.Config), nil
	}
	s, err := snapshotfile.Load(o.snapshot, manager.Scheme())
	if err != nil {
		return nil, nil, err
	}
	if o.config == "" {
		return s, manager.WithListPrices(s.Config), nil
	}
	loaded, err := config.Load(o.config)
	if err == nil {
		loaded, err = simulate.ExpandNodePools(loaded, s, nil)
	}
	if err != nil {
		return nil, nil, err
	}
	return s, manager.WithListPrices(loaded), nil
}
