// Command money compares the cost and the waits of capmgr, as installed, with the baselines of package replay. It prints its results
// as Markdown, draws the picture of docs/reference/benchmarks.md, and fails if capmgr misses a goal.
//
//	money [flags] FOLDER    measures the published workloads, whose traces are in the folder
//	money [flags] FILE...   measures other traces
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
)

type options struct {
	traces              []string
	output, only, cache string
	short               bool
}

func main() {
	var o options
	flag.StringVar(&o.output, "output", "_output/money", "folder for the results and the picture")
	flag.StringVar(&o.only, "only", "", "names of the experiments to run, separated by commas (default: all)")
	flag.BoolVar(&o.short, "short", false, "run only the experiments with goals, and only defaults against defaults")
	flag.StringVar(&o.cache, "cache", "", "folder that keeps the results of the baselines; delete it when they or the experiments change")
	flag.Parse()
	o.traces = flag.Args()
	debug.SetGCPercent(800) // A simulation makes much garbage, and keeps little.
	if err := o.run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func (o options) run(ctx context.Context) error {
	workloads, err := readWorkloads(o.traces)
	if err != nil {
		return err
	}
	selected, err := o.experiments()
	if err != nil {
		return err
	}
	all, err := measure(ctx, selected, workloads)
	if err != nil {
		return err
	}
	var results, points strings.Builder
	missed := printResults(io.MultiWriter(os.Stdout, &results), all)
	printPoints(&points, all)
	errs := []error{missed, os.MkdirAll(o.output, 0o750)}
	for name, text := range map[string]string{"results.md": results.String(), "baselines.md": points.String(), "cost.svg": draw(all)} {
		errs = append(errs, os.WriteFile(filepath.Join(o.output, name), []byte(text), 0o600))
	}
	return errors.Join(errs...)
}

// experiments returns the experiments that the flags select.
func (o options) experiments() (selected []experiment, err error) {
	var names []string
	only := strings.FieldsFunc(o.only, func(r rune) bool { return r == ',' })
	for _, e := range experiments {
		names = append(names, e.name)
		isDefault := len(only) == 0 && (!o.short || e.goals != nil)
		if !isDefault && !slices.Contains(only, e.name) {
			continue
		}
		e.cache = cache(o.cache)
		if o.short {
			e.defaultsOnly, e.variesRuntimes = true, false
		}
		selected = append(selected, e)
	}
	for _, name := range only {
		if !slices.Contains(names, name) {
			return nil, fmt.Errorf("unknown experiment %q; there are %s", name, strings.Join(names, ", "))
		}
	}
	return selected, nil
}
