package admin

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/apiserver"
	"github.com/capmgr/capmgr/pkg/cli/logging"
	"github.com/capmgr/capmgr/pkg/cli/migrate"
	"github.com/capmgr/capmgr/pkg/util/terminal"
	"github.com/capmgr/capmgr/pkg/util/version"
)

func newMigrateCommand() *cobra.Command {
	var o migration
	ownImage := " --set image.repository=registry.example.com/capmgr"
	if version.IsRelease() {
		ownImage = ""
	}
	kai := &cobra.Command{
		Use:   "kai",
		Short: "Move a cluster from KAI Scheduler to capmgr, or back",
		Long: `Inspects the cluster, and reports what will work unchanged with capmgr and what will not. Then it lists the remaining
steps of the move, with their commands.

With --apply, it carries out the steps and asks you before each one. That needs helm in the PATH. You can stop at any time
and run the command again later to continue.

The exit status is 0 if no steps remain, 1 if some do, and 255 after an error.`,
		Example: `  capmgr migrate kai
  capmgr migrate kai --apply --config config.yaml` + ownImage + `
  capmgr migrate kai --back --apply`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			logging.Set(logging.ErrorsOnly)
			if err := o.complete(cmd); err != nil {
				return err
			}
			return o.run(cmd.Context())
		},
	}
	f := kai.Flags()
	f.BoolVar(&o.apply, "apply", false, "take the steps, and ask before each one")
	f.BoolVar(&o.back, "back", false, "go back from capmgr to the KAI Scheduler that was stopped")
	f.StringVar(&o.kaiNamespace, "kai-namespace", "kai-scheduler", "namespace of KAI Scheduler")
	f.StringVar(&o.namespace, "manager-namespace", "capmgr-system", "namespace of capmgr")
	f.StringVar(&o.configFile, "config", "", "configuration file to install capmgr with (default: the chart's configuration)")
	f.StringVar(&o.chart, "chart", "", "chart of capmgr (default: the chart of this release, or deploy/chart)")
	f.StringArrayVar(&o.values, "values", nil, "file with values for the chart, as for Helm")
	f.StringArrayVar(&o.settings, "set", nil, "value for the chart, as for Helm")
	cli.AddClusterFlags(kai)
	cmd := &cobra.Command{
		Use:   "migrate",
		Short: "Move a cluster from another scheduler, or back",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(kai)
	return cmd
}

// migration has the flags and the connections of `capmgr migrate kai`.
type migration struct {
	apply, back             bool
	kaiNamespace, namespace string
	configFile, chart       string
	values, settings        []string

	client  client.Client
	target  migrate.Target
	answers *bufio.Scanner
	out     io.Writer
}

// complete connects to the cluster. Helm has to use the same cluster, so only --kubeconfig and --context may select it.
func (o *migration) complete(cmd *cobra.Command) error {
	var err error
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if cli.IsClusterFlag(f) && f.Name != "kubeconfig" && f.Name != "context" {
			err = fmt.Errorf("the commands of the steps would not get --%s: use --kubeconfig or --context", f.Name)
		}
	})
	if err != nil {
		return err
	}
	rc, err := cli.ClusterOf(cmd)
	if err != nil {
		return err
	}
	o.target = migrate.Target{
		Kubeconfig: cmd.Flag("kubeconfig").Value.String(),
		Context:    cmd.Flag("context").Value.String(),
	}
	o.answers, o.out = bufio.NewScanner(cmd.InOrStdin()), cmd.OutOrStdout()
	terminal.SetProgress(connecting)
	o.client, err = apiserver.Connect(cmd.Context(), apiserver.Tuned(rc))
	return err
}

// plan returns what remains to do in the cluster as it is now.
func (o *migration) plan(ctx context.Context) (migrate.Plan, error) {
	terminal.SetProgress("Reading the cluster...")
	c, err := o.readCluster(ctx)
	if err != nil {
		return migrate.Plan{}, err
	}
	if o.back {
		return migrate.BackToKAI(c)
	}
	i := migrate.Installation{Chart: []string{o.chart}, ConfigFile: o.configFile, HasHelm3: hasHelm3(ctx)}
	if o.chart == "" {
		i.Chart = strings.Fields(version.WithLinks(" deploy/chart "))
	}
	for _, file := range o.values {
		i.Flags = append(i.Flags, "--values", file)
	}
	for _, setting := range o.settings {
		i.Flags = append(i.Flags, "--set", setting)
	}
	return migrate.FromKAI(c, i)
}

// hasHelm3 reports whether helm in the PATH has version 3. If that cannot be told, it is safe to assume a later one: Helm 3 refuses
// the commands for Helm 4 before anything has changed.
func hasHelm3(ctx context.Context) bool {
	out, err := exec.CommandContext(ctx, "helm", "version", "--short").Output()
	return err == nil && strings.HasPrefix(string(out), "v3.")
}

func (o *migration) run(ctx context.Context) error {
	p, err := o.plan(ctx)
	if err != nil {
		return err
	}
	for k := range p.Different {
		p.Different[k].Remedy = version.WithLinks(p.Different[k].Remedy)
	}
	p.Fprint(o.out, o.target)
	switch {
	case len(p.Remaining) == 0:
		return nil
	case o.apply:
		return o.takeSteps(ctx, p)
	}
	fmt.Fprintln(o.out, "\nNothing was changed. To take these steps, add --apply.")
	return cli.ExitCode(1)
}

// takeSteps asks the user about each remaining step, and carries it out. It reads the cluster again after each step, because
// KAI Scheduler and capmgr change the cluster in the meantime.
func (o *migration) takeSteps(ctx context.Context, p migrate.Plan) error {
	var asked []string
	for {
		k := slices.IndexFunc(p.Remaining, func(s migrate.Step) bool {
			return !s.Optional || !slices.Contains(asked, s.Title)
		})
		if k < 0 {
			break
		}
		step := p.Remaining[k]
		if slices.Contains(asked, step.Title) {
			return fmt.Errorf("the step %q was undone: pause what restores the objects, such as Argo CD or Flux, "+
				"and run this command again", step.Title)
		}
		asked = append(asked, step.Title)
		step.Fprint(o.out, len(asked), o.target)
		if cli.Agrees(ctx, o.out, o.answers, "Take this step?") {
			terminal.SetProgress("Taking the step, which can take a few minutes...")
			if err := (migrate.Migration{Client: o.client, Target: o.target}).Take(ctx, step); err != nil {
				return fmt.Errorf("step %q: %w", step.Title, err)
			}
			fmt.Fprintln(o.out, "Done.")
		} else if !step.Optional || ctx.Err() != nil {
			break
		}
		var err error
		if p, err = o.plan(ctx); err != nil {
			return err
		}
	}
	if len(p.Remaining) > 0 {
		fmt.Fprintf(o.out, "\nNext step: %s. Run this command again to continue.\n", p.Remaining[0].Title)
		return cli.ExitCode(1)
	}
	fmt.Fprintln(o.out, "\nNo steps remain.")
	return nil
}
