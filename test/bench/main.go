// Command bench runs benchmarks of capmgr, prints a table and writes the results as JSON. It fails if a result exceeds
// its limit.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	ctrl "sigs.k8s.io/controller-runtime"
)

// benchmarks are run in this order.
var benchmarks = []benchmark{
	{name: "kai", about: "the first decision, beside KAI Scheduler", run: besideKAI},
	{name: "kai-short", about: "the same on small clusters, compared with the documented ratios", run: shortRun},
	{name: "team", about: "an example team with 100 GPUs, while 100 jobs wait for each kind of reason", run: ordinaryTeam.measure},
	{name: "team-large", about: "the same at ten times the size", run: largeTeam.measure},
	{name: "users", about: "1,000 waiting jobs of 50 users, beside the same jobs without labels", run: costOfTurns},
	{name: "models", about: "10 and 1,000 waiting jobs, with and without quotas for three GPU models", run: costOfModels},
	{name: "growth", about: "the first decision on ten times the nodes and pods", run: growth},
	{name: "runtimes", about: "12,500 pods on 5,000 nodes, with and without known runtimes", run: runtimes},
	{name: "racks", about: "gangs with unequal roles and a required rack, on 1,000 nodes", run: racks},
	{name: "events", about: "single events in a full cluster of 5,000 nodes and 50,000 pods", run: events},
	{name: "events-runtimes", about: "the same where all runtimes are known", run: eventsWithRuntimes},
	{name: "ledger", about: "what the ledger adds to these events, with 40 days of history", run: ledgerCost},
	{name: "scale-up", about: "200 pending gangs and 20 node groups", run: scaleUp},
	{name: "scale-up-optimum", about: "small gangs, compared with the optimum", run: scaleUpOptimum},
	{
		name:  "bind-gang",
		about: "a gang of 1 head and 20 GPU workers, from the last GPU advertised to all bound",
		run:   bindGang,
	},
	{name: "start-50000", about: "capmgr starts on a cluster with 50,000 pods and 5,000 nodes", run: start},
	{name: "flood", about: "pods of a team, while another tenant creates and deletes 10,000 pods", run: flood},
	{name: "throughput", about: "1,000 single pods through the API server, beside kube-scheduler", run: singlePods.measure},
	{name: "throughput-gangs", about: "the same with 500 gangs of 20 pods", run: gangsOfTwenty.measure},
	{name: "fill", about: "3,000 single pods on 375 nodes, beside the build that --compare names", run: largeFill.measure},
}

// benchmark measures one thing, over several rounds.
type benchmark struct {
	name, about string
	run         func(ctx context.Context, b *bench) ([]measure, error)
}

// bench is what a benchmark is given.
type bench struct {
	options

	dir string                           // of its own, and empty
	say func(format string, args ...any) // prints progress
}

// measure is one quantity with a value per round.
type measure struct {
	Name   string    `json:"name"`
	Unit   string    `json:"unit"`
	Values []float64 `json:"values"`
	Min    float64   `json:"min"`
	Median float64   `json:"median"`
	Max    float64   `json:"max"`
	// Limit is the maximum of the median; 0 for none.
	Limit float64 `json:"limit,omitempty"`
}

// over summarizes the values of all rounds.
func over(name, unit string, limit float64, values []float64) measure {
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return measure{
		Name: name, Unit: unit, Values: values, Limit: limit,
		Min: sorted[0], Median: (sorted[(n-1)/2] + sorted[n/2]) / 2, Max: sorted[n-1],
	}
}

func (m measure) exceeded() bool { return m.Limit > 0 && m.Median > m.Limit }

// report is what is written as JSON.
type report struct {
	Started    time.Time `json:"started"`
	Go         string    `json:"go"`
	CPUs       int       `json:"cpus"`
	Benchmarks []outcome `json:"benchmarks"`
}

type outcome struct {
	Name     string    `json:"name"`
	About    string    `json:"about"`
	Seconds  float64   `json:"seconds"`
	Measures []measure `json:"measures"`
}

// options are the flags of the command.
type options struct {
	output  string
	only    []string
	rounds  int
	nodes   map[string]int
	noFail  bool
	update  bool
	percent int
	compare string
}

func main() {
	ctrl.SetLogger(logr.Discard()) // of the clients
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	o := options{}
	cmd := &cobra.Command{
		Use:           "bench",
		Short:         "Measure capmgr on a local control plane",
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE:          func(cmd *cobra.Command, _ []string) error { return run(cmd.Context(), o) },
	}
	cmd.Flags().StringVar(&o.output, "output", "_output/bench.json", "file for the results as JSON")
	cmd.Flags().StringSliceVar(&o.only, "only", nil, "run only the benchmarks of these names")
	cmd.Flags().IntVar(&o.rounds, "rounds", 5, "rounds of each benchmark")
	cmd.Flags().StringToIntVar(&o.nodes, "nodes", nil,
		"topologies and their sizes for the benchmark kai, such as cycle=1000; by default all, as large as KAI allows")
	cmd.Flags().IntVar(&o.percent, "percent", 100, "size of the throughput benchmarks, in percent of their pods and nodes")
	cmd.Flags().StringVar(&o.compare, "compare", "", "path of another build of capmgr that takes part in the throughput benchmarks")
	cmd.Flags().BoolVar(&o.update, "update", false, "write the ratios of kai-short into "+recordedPage)
	cmd.Flags().BoolVar(&o.noFail, "no-fail", false, "succeed even if a result exceeds its limit")
	cmd.AddCommand(newInformersCommand())
	err := cmd.ExecuteContext(ctx)
	interrupted := ctx.Err() != nil
	stop()
	if interrupted {
		err = errors.New("interrupted; all processes are stopped")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) error {
	if o.rounds < 1 {
		return fmt.Errorf("--rounds must be at least 1, not %d", o.rounds)
	}
	if o.percent < 1 {
		return fmt.Errorf("--percent must be at least 1, not %d", o.percent)
	}
	if err := checkSizes(o.nodes); err != nil {
		return err
	}
	chosen, err := choose(o.only)
	if err != nil {
		return err
	}
	r := report{Started: time.Now().UTC(), Go: runtime.Version(), CPUs: runtime.NumCPU()}
	for _, b := range chosen {
		out, err := measured(ctx, b, o)
		if err != nil {
			return fmt.Errorf("%s: %w", b.name, err)
		}
		r.Benchmarks = append(r.Benchmarks, out)
	}
	exceeded := r.print(os.Stdout)
	if err := r.write(o.output); err != nil {
		return err
	}
	if exceeded > 0 && !o.noFail {
		return fmt.Errorf("%d results exceed their limits", exceeded)
	}
	return nil
}

func choose(only []string) ([]benchmark, error) {
	if len(only) == 0 {
		return benchmarks, nil
	}
	var chosen []benchmark
	for _, name := range only {
		k := slices.IndexFunc(benchmarks, func(b benchmark) bool { return b.name == name })
		if k < 0 {
			return nil, fmt.Errorf("--only: there is no benchmark %q", name)
		}
		chosen = append(chosen, benchmarks[k])
	}
	return chosen, nil
}

// measured runs one benchmark in a temporary directory, which is kept after a failure.
func measured(ctx context.Context, b benchmark, o options) (outcome, error) {
	dir, err := os.MkdirTemp("", "capmgr-bench-")
	if err != nil {
		return outcome{}, err
	}
	started := time.Now()
	fmt.Printf("%s: %s\n", b.name, b.about)
	say := func(format string, args ...any) { fmt.Printf("  "+format+"\n", args...) }
	measures, err := b.run(ctx, &bench{options: o, dir: dir, say: say})
	if err != nil {
		return outcome{}, fmt.Errorf("%w (its files are in %s)", err, dir)
	}
	if err := os.RemoveAll(dir); err != nil {
		return outcome{}, err
	}
	return outcome{b.name, b.about, time.Since(started).Round(time.Millisecond).Seconds(), measures}, nil
}

// print writes the table and returns how many results exceed their limits.
func (r report) print(w io.Writer) (exceeded int) {
	t := table.NewWriter()
	t.SetStyle(table.StyleLight)
	t.AppendHeader(table.Row{"Benchmark", "Measure", "Unit", "Min", "Median", "Max", "Limit"})
	for _, b := range r.Benchmarks {
		for _, m := range b.Measures {
			limit := ""
			if m.Limit > 0 {
				limit = fmt.Sprintf("%g", m.Limit)
			}
			if m.exceeded() {
				limit += " EXCEEDED"
				exceeded++
			}
			t.AppendRow(table.Row{b.Name, m.Name, m.Unit, number(m.Min), number(m.Median), number(m.Max), limit})
		}
	}
	fmt.Fprintf(w, "\n%s\n", t.Render())
	return exceeded
}

func number(v float64) string { return fmt.Sprintf("%.2f", v) }

func (r report) write(path string) error {
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return fmt.Errorf("write results: %w", err)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil { //nolint:gosec // results are readable by all users
		return fmt.Errorf("write results: %w", err)
	}
	if err := os.WriteFile(path, append(data, '\n'), 0o644); err != nil { //nolint:gosec // results are readable by all users
		return fmt.Errorf("write results: %w", err)
	}
	return nil
}
