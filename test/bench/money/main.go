// Command money compares cost and waits of capmgr with those of two baselines, in workloads that it makes from a trace.
// It prints and draws the frontiers, and fails if capmgr misses a goal. See docs/cost.md.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

func main() {
	trace := flag.String("trace", "", "CSV file with a week of jobs")
	output := flag.String("output", "_output/money", "folder for the pictures")
	only := flag.String("workload", "", "name of the only workload to run")
	short := flag.Bool("short", false, "run a part of the trace with one setting; capmgr only has to be ahead")
	flag.Parse()
	if err := run(context.Background(), *trace, *output, *only, *short); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, path, output, only string, short bool) error {
	data, err := os.ReadFile(filepath.Clean(path))
	if err != nil {
		return fmt.Errorf("read -trace: %w", err)
	}
	trace, err := replay.ReadTrace(bytes.NewReader(data))
	if err != nil {
		return fmt.Errorf("trace %s: %w", path, err)
	}
	selected := slices.DeleteFunc(slices.Clone(workloads), func(w workload) bool {
		return only != "" && w.name != only
	})
	if len(selected) == 0 {
		return fmt.Errorf("unknown -workload %q", only)
	}
	errs := []error{os.MkdirAll(output, 0o750)}
	for _, w := range selected {
		if short {
			w.length, w.settings, w.maxRatio = w.short, w.settings[:1], math.Ceil(w.maxRatio)
		}
		if err := w.report(ctx, trace, output); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", w.name, err))
		}
	}
	return errors.Join(errs...)
}

func (w workload) report(ctx context.Context, trace []replay.Job, output string) error {
	fmt.Fprintf(os.Stdout, "\n%s (%s, %.0f hours)\n", w.title, w.name, w.length.Hours())
	f, err := w.measure(ctx, trace)
	if err != nil {
		return err
	}
	picture := filepath.Join(output, w.name+".svg")
	return errors.Join(f.print(os.Stdout), os.WriteFile(picture, f.draw(w.title), 0o600), f.judge(w.maxRatio))
}
