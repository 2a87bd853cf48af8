package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/cli/doctor"
	"github.com/capmgr/capmgr/pkg/cli/logging"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/report"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
	"github.com/capmgr/capmgr/pkg/util/terminal"
)

type simulateOptions struct {
	trace, config, snapshot, queues, page, output string
	types                                         map[string]string
	bootVariation                                 int
	expect, spareFactor                           float64
	refusals                                      []string
	spot                                          map[string]string
	spotShortage                                  string
	others                                        otherSystemsOptions

	// files has the objects of --filename.
	files []*unstructured.Unstructured

	// warnings receives the warnings about the trace and the Queues.
	warnings io.Writer
}

func newSimulateCommand() *cobra.Command {
	o := simulateOptions{}
	cmd := &cobra.Command{
		Use:   "simulate --trace FILE --config FILE",
		Short: "Simulate the jobs of a trace, and compare cost and waits with other schedulers",
		Long: `Replays the jobs of a trace in simulated time, and prints what they cost and how long they wait. It compares capmgr
with three other systems on the same node groups: a gang scheduler with Cluster Autoscaler, kube-scheduler with Cluster
Autoscaler, and a gang scheduler with Karpenter.

It needs no cluster and no cloud account. With --filename, it reads Karpenter's NodePools and node classes, and Queues.
For the columns of a trace, see docs/reference/formats.md#the-trace
For what is simulated, see docs/use/plan-and-simulate.md#what-is-simulated`,
		Example: `  capmgr simulate --trace week.csv --config config.yaml --page week.html
  capmgr simulate --trace week.csv -f nodepool.yaml -f queues.yaml
  capmgr simulate --trace week.csv --snapshot cluster.json.gz`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			logging.Set(logging.ErrorsOnly)
			o.warnings = cmd.ErrOrStderr()
			if err := o.readFiles(cmd); err != nil {
				return err
			}
			if (o.snapshot != "" || o.hasNodePools()) && !cmd.Flags().Changed("config") {
				o.config = "" // Use the snapshot's configuration, or one for the NodePools.
			} else if _, err := os.Stat(o.config); err != nil && !cmd.Flags().Changed("config") {
				return errors.New("a simulation needs node groups: pass --snapshot, a NodePool with --filename, " +
					"or --config with a file such as docs/simulate/config.yaml")
			}
			return o.run(cmd.Context(), cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.trace, "trace", "", "CSV file with the jobs, or the output of Slurm's sacct -P")
	f.StringVar(&o.config, "config", "/etc/capmgr/config.yaml",
		"configuration file (default with --snapshot: the configuration in the snapshot)")
	f.StringVar(&o.snapshot,
		"snapshot", "", "take the configuration, Queues, instance types and prices from this file of capmgr snapshot")
	f.StringVar(&o.queues, "queues", "",
		"YAML file with Queues (default: one for each name in the trace, with equal weights and no limits)")
	f.Float64Var(&o.expect, "expected-runtime", 0, "for jobs without expected_s, assume that their users declare "+
		"this multiple of the real duration (default: they declare nothing)")
	f.StringToStringVar(&o.types, "instance-type", nil,
		"instance types of node groups whose name does not contain them, such as workers=g5.xlarge, or of a NodePool, such as gpu=g5+g6.xlarge")
	f.IntVar(&o.bootVariation, "boot-variation", 20,
		"boot times differ from expectedBootTime by up to this many percent")
	f.StringSliceVar(&o.refusals, "refuse", nil,
		"let a zone or node group have no capacity during a part of the trace, such as us-east-1a=2h-4h")
	f.StringToStringVar(&o.spot, "spot", nil,
		"treat a node group as Spot instances with this mean time until an interruption, such as workers=1d")
	f.StringVar(&o.spotShortage, "spot-shortage", "",
		"let each group of --spot lose all its instances together, and then stay empty for this long, such as 1h")
	f.Float64Var(&o.spareFactor, "spare-factor", 0,
		"let capmgr keep spare GPUs, as a CapacityBuffer with this "+v1alpha1.SpareFactorAnnotation+" does")
	o.others.addFlags(cmd)
	cli.AddFileFlags(cmd, "with NodePools, node classes and Queues")
	f.StringVar(&o.page, "page", "", "write an HTML page with charts to this file")
	f.StringVarP(&o.output, "output", "o", "text", "text or json")
	if err := cmd.MarkFlagRequired("trace"); err != nil {
		panic(err) // The flag is defined above.
	}
	return cmd
}

func (o simulateOptions) run(ctx context.Context, out io.Writer) error {
	switch {
	case o.output != "text" && o.output != "json":
		return fmt.Errorf("unknown --output %q: text or json", o.output)
	case o.bootVariation < 0 || o.bootVariation > 90:
		return fmt.Errorf("--boot-variation must be from 0 to 90; got %d", o.bootVariation)
	case math.IsNaN(o.spareFactor) || o.spareFactor < 0 || o.spareFactor > 100:
		return fmt.Errorf("--spare-factor must be from 0 to 100; got %g", o.spareFactor)
	case math.IsNaN(o.expect) || o.expect < 0 || o.expect > 100:
		return fmt.Errorf("--expected-runtime must be from 0 to 100; got %g", o.expect)
	}
	r, err := o.replay(ctx)
	if err != nil {
		return err
	}
	warnAboutQueues(o.warnings, r.Queues)
	for _, warning := range append(r.QueueWarnings(), r.ModelWarnings()...) {
		fmt.Fprintf(o.warnings, "Warning: trace %s: %s\n", o.trace, warning)
	}
	started := time.Now()
	r.Progress = func(finished int) {
		terminal.SetProgress(simulationProgress(finished, len(r.Jobs), time.Since(started)))
	}
	r.Progress(0)
	c, err := r.Compare(ctx)
	if err != nil {
		return err
	}
	if o.page != "" {
		if err := o.writePage(c.ForDisplay()); err != nil {
			return err
		}
	}
	if o.output == "json" {
		return cli.PrintJSON(out, c)
	}
	printComparison(out, c.ForDisplay())
	return nil
}

// warnAboutQueues prints the mistakes that capmgr doctor would find in some Queues. Without a warning, the result of a simulation
// with a misspelled budget would pass for the result with that budget.
func warnAboutQueues(out io.Writer, queues []*queuev2.Queue) {
	byName := map[string]*queuev2.Queue{}
	for _, q := range queues {
		byName[q.Name] = q
	}
	for _, f := range doctor.MistakesInQueues(byName) {
		if f.Severity != doctor.Info {
			fmt.Fprintf(out, "Warning: %s: %s\n", f.Object, f.Message)
		}
	}
}

// simulationProgress returns the progress line of a simulation. A long trace can take minutes, so the line also
// estimates the remaining time once the run has lasted long enough to have a rate.
func simulationProgress(finished, jobs int, elapsed time.Duration) string {
	const estimateAfter, longestEstimate = 10 * time.Second, 365 * 24 * time.Hour
	line := fmt.Sprintf("%d of %d jobs have finished", finished, jobs)
	if elapsed < estimateAfter || finished == 0 || finished == jobs {
		return line
	}
	left := min(float64(elapsed)*float64(jobs-finished)/float64(finished), float64(longestEstimate))
	return fmt.Sprintf("%s (%s left at this rate)", line, overview.Duration(time.Duration(left)))
}

// replay reads the trace, the configuration and the other files that the flags name.
func (o simulateOptions) replay(ctx context.Context) (*replay.Replay, error) {
	r := &replay.Replay{SpareFactor: o.spareFactor, SpotLifetimes: map[string]time.Duration{}}
	cluster, err := o.cluster(ctx) // Without a cluster, instance types follow from the names of the node groups.
	if err != nil {
		return nil, err
	}
	if cluster != nil {
		r.Config, r.Queues = cluster.Config, cluster.Queues()
	}
	if o.config != "" && !o.hasNodePools() {
		if r.Config, err = config.Load(o.config); err != nil {
			return nil, err
		}
	}
	for _, g := range r.Config.NodeGroups {
		if g.External() {
			return nil, fmt.Errorf(
				"node group %s: nodes of external autoscalers are not simulated; use the provider aws or karpenter", g.Name)
		}
	}
	o.types = maps.Clone(o.types)
	if r.Config, err = simulate.ExpandNodePools(r.Config, cluster, o.types); err != nil {
		return nil, fmt.Errorf("--instance-type: %w", err)
	}
	if _, err := replay.TraceGroups(r.Config, cluster, o.types); err != nil {
		return nil, fmt.Errorf("%w; --instance-type sets it", err)
	}
	r.Groups = func() map[string]*simulate.Group {
		groups, _ := replay.TraceGroups(r.Config, cluster, o.types) // The same call has succeeded above.
		return groups
	}
	r.BootTime = replay.BootTimes(r.Config, o.bootVariation)
	if r.Queues, err = o.queuesInsteadOf(r.Queues); err != nil {
		return nil, err
	}
	r.Jobs, err = o.jobs()
	return r, cmp.Or(err, o.setCloud(r), o.others.apply(r))
}

// setCloud sets the refusals and Spot interruptions.
func (o simulateOptions) setCloud(r *replay.Replay) error {
	const year = 365 * 24 * time.Hour
	groups, places := r.Groups(), []string{}
	for name, g := range groups {
		places = append(append(places, name, g.Zone), g.Zones...)
	}
	for _, text := range o.refusals {
		where, times, _ := strings.Cut(text, "=")
		first, second, _ := strings.Cut(times, "-")
		from, fromErr := v1alpha1.ParseDuration(first)
		until, err := v1alpha1.ParseDuration(second)
		if fromErr != nil || err != nil || until <= from || until > year {
			return fmt.Errorf("--refuse %q: want a start and a later end within a year, such as us-east-1a=2h-4h", text)
		}
		if where == "" || !slices.Contains(places, where) {
			return fmt.Errorf("--refuse %q: no node group has this name or zone; see nodeGroups in the configuration",
				text)
		}
		r.Refusals = append(r.Refusals, replay.Refusal{Where: where, From: from, Until: until})
	}
	for name, text := range o.spot {
		mean, err := v1alpha1.ParseDuration(text)
		if err != nil || mean < time.Minute || mean > year || groups[name] == nil {
			return fmt.Errorf("--spot %s=%s: want a configured node group and a duration from 1m to 365d", name, text)
		}
		r.SpotLifetimes[name] = mean
	}
	return o.setSpotShortage(r)
}

func (o simulateOptions) setSpotShortage(r *replay.Replay) error {
	if o.spotShortage == "" {
		return nil
	}
	if len(r.SpotLifetimes) == 0 {
		return fmt.Errorf("--spot-shortage %s needs Spot instances; name their node group with --spot, such as workers=1d", o.spotShortage)
	}
	shortage, err := v1alpha1.ParseDuration(o.spotShortage)
	if err != nil || shortage < 0 || shortage >= slices.Min(slices.Collect(maps.Values(r.SpotLifetimes))) {
		return fmt.Errorf("--spot-shortage %s: want a duration that is shorter than every duration in --spot, such as 1h", o.spotShortage)
	}
	r.SpotShortage = shortage
	return nil
}

// jobs reads the trace.
func (o simulateOptions) jobs() ([]replay.Job, error) {
	jobs, err := replay.LoadTrace(o.trace, o.warnings)
	if err != nil {
		return nil, err
	}
	for k := range jobs {
		if jobs[k].Expected == 0 {
			jobs[k].Expected = time.Duration(float64(jobs[k].Duration) * o.expect).Round(time.Second)
		}
	}
	return jobs, nil
}

func (o simulateOptions) writePage(c *replay.Comparison) error {
	file, err := os.Create(o.page)
	if err != nil {
		return fmt.Errorf("write the page: %w", err)
	}
	setting := fmt.Sprintf("Nodes boot in the expected time, give or take %d %%.", o.bootVariation)
	if err := report.Write(file, report.Input{
		Comparison: c,
		Trace:      filepath.Base(o.trace),
		Config:     filepath.Base(cmp.Or(o.config, o.snapshot, "the given NodePools")),
		Setting:    setting,
	}); err != nil {
		return err
	}
	if err := file.Close(); err != nil {
		return fmt.Errorf("write the page: %w", err)
	}
	return nil
}

// printBound prints the size of the trace, the lower bound of its cost, and the conditions of the comparison.
func printBound(out io.Writer, c *replay.Comparison) {
	need, cost := overview.Thousands(c.Jobs)+" jobs need", "they cost"
	if c.Jobs == 1 {
		need, cost = "1 job needs", "it costs"
	}
	fmt.Fprintf(out, "%s %s. Without any waste %s $%s.\n",
		need, overview.Count(c.GPUHours, "GPU-hour"), cost, overview.Thousands(c.LowerBound))
	if sentence := report.Surcharge(c); sentence != "" {
		fmt.Fprintln(out, sentence)
	}
	if conditions := c.Conditions(); len(conditions) > 0 {
		fmt.Fprintf(out, "\n%s\n", strings.Join(conditions, "\n"))
	}
	fmt.Fprintln(out)
}

func printComparison(out io.Writer, c *replay.Comparison) {
	printBound(out, c)
	t := table.NewWriter()
	t.SetStyle(table.StyleLight)
	t.Style().Options = table.OptionsNoBordersAndSeparators
	t.Style().Format.Header = text.FormatDefault
	row := func(name string, of func(*replay.Result) string) {
		r := table.Row{name}
		for _, s := range c.Systems {
			r = append(r, of(s))
		}
		t.AppendRow(r)
	}
	header, columns := table.Row{""}, []table.ColumnConfig{}
	for k, s := range c.Systems {
		header = append(header, strings.NewReplacer(" + ", " +\n", "without ", "without\n").Replace(s.Name))
		columns = append(columns, table.ColumnConfig{
			Number:      k + 2,
			Align:       text.AlignRight,
			AlignHeader: text.AlignRight,
		})
	}
	t.AppendHeader(header)
	t.SetColumnConfigs(columns)
	if caveat := c.Caveat(); caveat != "" {
		fmt.Fprintf(out, "%s\n\n", caveat)
	} else {
		row("Dollars", func(s *replay.Result) string { return "$" + overview.Thousands(s.Dollars) })
		row("  until the last submission", func(s *replay.Result) string {
			return "$" + overview.Thousands(s.TraceDollars)
		})
	}
	for _, part := range []struct {
		name string
		of   func(replay.Usage) float64
	}{
		{"GPU-hours paid for", replay.Usage.Total}, {"  wasted", replay.Usage.Wasted},
		{"    booting", func(u replay.Usage) float64 { return u.Booting }},
		{"    idle nodes", func(u replay.Usage) float64 { return u.Idle }},
		{"    fragments", func(u replay.Usage) float64 { return u.Fragments }},
		{"    incomplete gangs", func(u replay.Usage) float64 { return u.Incomplete }},
		{"    lost by evictions", func(u replay.Usage) float64 { return u.Evicted }},
	} {
		row(part.name, func(s *replay.Result) string { return overview.Thousands(part.of(s.GPUHours)) })
	}
	row("Jobs evicted", func(s *replay.Result) string { return fmt.Sprint(s.Evictions) })
	row("Jobs interrupted", func(s *replay.Result) string { return fmt.Sprint(s.Interruptions) })
	row("Jobs that never finished", func(s *replay.Result) string { return fmt.Sprint(s.Unfinished) })
	row("Mean wait", func(s *replay.Result) string { return report.Duration(s.MeanWait) })
	row("  pending", func(s *replay.Result) string { return report.Duration(s.MeanPending) })
	row("  doing work that was lost", func(s *replay.Result) string { return report.Duration(s.MeanLostWork) })
	row("Mean wait, weighted by GPUs", func(s *replay.Result) string { return report.Duration(s.MeanWaitPerGPU) })
	row("Wait (median, 90th percentile)", func(*replay.Result) string { return "" })
	for k, w := range c.Systems[0].Waits {
		row(fmt.Sprintf("  %s (%s)", w.Sizes(), overview.Count(w.Jobs, "job")), func(s *replay.Result) string {
			if k >= len(s.Waits) {
				return ""
			}
			return report.Duration(s.Waits[k].Median) + ", " + report.Duration(s.Waits[k].P90)
		})
	}
	for _, line := range strings.Split(t.Render(), "\n") {
		fmt.Fprintln(out, strings.TrimRight(line, " "))
	}
	printAnnouncements(out, c.Announcements)
}

func printAnnouncements(out io.Writer, a replay.Announcements) {
	if a.Jobs > 0 {
		fmt.Fprintf(out, "\ncapmgr announced a start time to %s. %.0f %% of them waited as long as "+
			"announced, give or take 20 %%,\nand %.0f %% waited between half and twice the announced time.",
			overview.Count(a.Jobs, "waiting job"), a.Within20*100, a.WithinTwice*100)
	}
	if a.Unknown > 0 {
		fmt.Fprintf(out, "\nFor %s, the start time was not known.", overview.Count(a.Unknown, "waiting job"))
	}
	if a.Jobs+a.Unknown > 0 {
		fmt.Fprintln(out)
	}
}
