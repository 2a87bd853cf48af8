package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/console/access"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// localPlan is for plans that are made here, from the state of cluster and cloud or of a snapshot.
type localPlan struct {
	config, snapshot string
	connect          func() (*v1alpha1.Config, *rest.Config, error) // without a snapshot

	namespace, output string // see cli.NewPlanCommand
}

// addLocalPlans lets the command plan work without the manager: with a configuration or a snapshot, and for the next
// plan. It is added here because the kubectl plugin has no scheduler.
func addLocalPlans(cmd *cobra.Command) {
	o := localPlan{connect: func() (*v1alpha1.Config, *rest.Config, error) { return configAndCluster(cmd) }}
	cmd.Short = "Show the next plan, or what would happen to a new workload, without executing it"
	cmd.Long += `

Without --filename, it makes a plan for the current state of cluster and cloud, as the manager does, and prints it. With another
configuration file, it shows what capmgr would do with that configuration. Both need the permissions of an administrator.

With --snapshot, it needs no cluster: it reads a file of the command snapshot.

Exit status without --filename: 0 the plan has no steps, 1 it has steps, 255 error.`
	cmd.Example += `
  capmgr plan --config new.yaml
  capmgr plan --snapshot cluster.json.gz --config new.yaml`
	f := cmd.Flags()
	f.StringVar(&o.config, "config", "", "configuration file (default: that of the manager, or of the snapshot)")
	f.StringVar(&o.snapshot, "snapshot", "", "file of the command snapshot, instead of cluster and cloud")
	askManager := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		text := func(flag string) string { return f.Lookup(flag).Value.String() }
		o.namespace, o.output = text("namespace"), text("output")
		if o.config == "" && o.snapshot == "" && f.Changed("filename") {
			return askManager(cmd, args)
		}
		setLogger(errorsOnly)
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
	w, err := s.NewWorld(loaded, nil)
	if err != nil {
		return err
	}
	w.SetStartEstimates(estimateStarts(ctx, s, loaded))
	p := w.Decide()
	if o.output == "json" {
		err = printPlanJSON(out, p)
	} else {
		plan.Fprint(out, p)
	}
	if err == nil && len(p.Steps) > 0 {
		return cli.ExitCode(1)
	}
	return err
}

// simulationTimeout limits the time to simulate what happens after the plan.
const simulationTimeout = 20 * time.Second

// estimateStarts returns when waiting gangs start, as far as the simulation finds out.
func estimateStarts(
	ctx context.Context, s *simulate.ClusterSnapshot, config *v1alpha1.Config,
) map[snapshot.GangID]snapshot.StartEstimate {
	ctx, cancel := context.WithTimeout(ctx, simulationTimeout)
	defer cancel()
	estimates, err := s.EstimateStarts(ctx, config, nil)
	if err != nil {
		ctrl.Log.Error(err, "Some start times are missing")
	}
	return estimates
}

// try prints what would happen to a new workload.
func (o localPlan) try(ctx context.Context, out io.Writer, workloads cli.Workloads) error {
	objects, err := decodeManifests(bytes.NewReader(workloads.Manifests))
	if err != nil {
		return err
	}
	setNamespace(objects, cmp.Or(o.namespace, "default"))
	s, loaded, err := o.read(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, simulationTimeout)
	defer cancel()
	t, err := s.Try(ctx, loaded, objects)
	if err != nil {
		return err
	}
	t.LeftOut = append(t.LeftOut, workloads.LeftOut...)
	return cli.PrintTrial(out, t, o.output)
}

// setNamespace sets the namespace of objects without one.
func setNamespace(objects []runtime.Object, namespace string) {
	for _, object := range objects {
		if accessor, err := meta.Accessor(object); err == nil && accessor.GetNamespace() == "" {
			accessor.SetNamespace(namespace)
		}
	}
}

// read returns the configuration and the current state, from the cluster or from a snapshot file.
func (o localPlan) read(ctx context.Context) (*simulate.ClusterSnapshot, *v1alpha1.Config, error) {
	if o.snapshot == "" {
		loaded, rc, err := o.connect()
		if err != nil {
			return nil, nil, err
		}
		s, err := readSnapshot(ctx, loaded, rc)
		return s, loaded, err
	}
	s, err := loadSnapshot(o.snapshot)
	if err != nil {
		return nil, nil, err
	}
	if o.config == "" {
		return s, s.Config, nil
	}
	loaded, err := config.Load(o.config)
	return s, loaded, err
}

// readTimeout limits the time to read cluster and cloud.
const readTimeout = 30 * time.Second

// readCluster reads cluster and cloud, and calls use with them while the informers run.
func readCluster(ctx context.Context, config *v1alpha1.Config, rc *rest.Config, use func(*clusterState) error) error {
	if err := checkServer(rc, config); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	cluster, err := newClusterState(ctx, config, rc, nil)
	if err != nil {
		return err
	}
	if err := access.CheckReader(ctx, cluster.kube); err != nil {
		return err
	}
	customCache, err := cache.New(rc, customCacheOptions(apiTypes()))
	if err != nil {
		return fmt.Errorf("create the cache: %w", err)
	}
	if err := cluster.watchCustomResources(ctx, customCache); err != nil {
		return err
	}
	stopped := make(chan error, 2)
	go func() { stopped <- cluster.Start(ctx) }()
	go func() { stopped <- customCache.Start(ctx) }()
	switch saved, err := execute.ReadSavedState(ctx, cluster.kube, stateConfigMap(config)); {
	case err == nil:
		cluster.cache.Restore(saved)
	case !apierrors.IsForbidden(err): // a user without that permission gets a plan without the saved state
		return err
	}
	if err := cluster.observer.Observe(ctx); err != nil {
		return err
	}
	if !cluster.waitForSync(ctx) {
		return fmt.Errorf("list the objects of the cluster: not finished after %s; the log has the errors, if any",
			readTimeout)
	}
	return use(cluster)
}

func printPlanJSON(out io.Writer, p *plan.Plan) error {
	fields, err := p.WithFormerFields()
	if err != nil {
		return err
	}
	return cli.PrintJSON(out, fields)
}
