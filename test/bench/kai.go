package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/capmgr/capmgr/test/bench/decision"
	"github.com/capmgr/capmgr/test/framework/localcluster"
)

const (
	// kaiLimit is the most processor time that KAI Scheduler gets for one cycle.
	kaiLimit = time.Minute
	// recordedPage has the ratios that the short run compares its own with.
	recordedPage = "docs/reference/benchmarks.md"
	// shortNodes is the size of the clusters of the short run.
	shortNodes = 48
	// maxNodes is the most that Kubernetes supports.
	maxNodes = 5000
)

var errTooSlow = errors.New("KAI Scheduler has reached its time limit")

// pair is the same decision by both schedulers.
type pair struct{ kai, capmgr decision.Result }

func (p pair) ratio() float64 { return p.kai.Total().Seconds() / p.capmgr.Total().Seconds() }

// besideKAI compares the schedulers on each topology, at the largest size that KAI Scheduler finishes in time.
func besideKAI(ctx context.Context, b *bench) (out []measure, err error) {
	for _, family := range decision.Families {
		var pairs []pair
		nodes := b.nodes[family.Name]
		if len(b.nodes) == 0 {
			var first pair
			nodes, first, err = largestSize(ctx, b, family)
			if err != nil {
				return nil, err
			}
			pairs = append(pairs, first)
		}
		if nodes == 0 {
			continue
		}
		for len(pairs) < b.rounds {
			p, err := compare(ctx, b, family, nodes, 2*kaiLimit) // the first round may have been close to the limit
			if err != nil {
				return nil, err
			}
			pairs = append(pairs, p)
		}
		add := func(what, unit string, value func(pair) float64) {
			values := make([]float64, len(pairs))
			for k, p := range pairs {
				values[k] = value(p)
			}
			out = append(out, over(fmt.Sprintf("%s, %d nodes: %s", family.Name, nodes, what), unit, 0, values))
		}
		add("KAI", "CPU ms", func(p pair) float64 { return milli(p.kai.Total()) })
		add("capmgr", "CPU ms", func(p pair) float64 { return milli(p.capmgr.Total()) })
		add("KAI / capmgr", "ratio", pair.ratio)
		add("the decision alone", "ratio", func(p pair) float64 {
			return p.kai.Decide.Seconds() / p.capmgr.Decide.Seconds()
		})
	}
	return out, nil
}

// checkSizes checks the value of --nodes.
func checkSizes(nodes map[string]int) error {
	for name, n := range nodes {
		if !slices.ContainsFunc(decision.Families, func(f decision.Family) bool { return f.Name == name }) {
			return fmt.Errorf("--nodes: there is no topology %q; %s lists them", name, recordedPage)
		}
		if n < shortNodes || n > maxNodes || n%4 != 0 {
			return fmt.Errorf("--nodes: %s must be a multiple of 4 from %d to %d, not %d",
				name, shortNodes, maxNodes, n)
		}
	}
	return nil
}

func largestSize(ctx context.Context, b *bench, family decision.Family) (nodes int, last pair, err error) {
	for _, next := range []int{shortNodes, 100, 200, 500, 1000} {
		if last.kai.Total()*time.Duration(next) > kaiLimit*time.Duration(nodes) {
			break // its time grows at least linearly
		}
		p, err := compare(ctx, b, family, next, kaiLimit)
		if errors.Is(err, errTooSlow) && nodes > 0 {
			break
		}
		if err != nil {
			return 0, last, err
		}
		nodes, last = next, p
	}
	return nodes, last, nil
}

// shortRun checks on small clusters that no ratio has fallen by a third. The best round counts, and a low ratio gets
// more rounds, so that a disturbance does not fail the run.
func shortRun(ctx context.Context, b *bench) (out []measure, err error) {
	page, err := os.ReadFile(recordedPage)
	if err != nil {
		return nil, fmt.Errorf("read the documented ratios: %w", err)
	}
	const maxSlowdown, maxRounds = 1.5, 5
	for _, family := range decision.Families {
		recorded, err := recordedRatio(page, family.Name)
		if err != nil {
			return nil, err
		}
		var ratios []float64
		nodes := shortNodes
		if family.Name == "unschedulable" { // KAI Scheduler would take half a minute
			nodes /= 4
		}
		for len(ratios) < b.rounds ||
			!b.update && len(ratios) < maxRounds && recorded > maxSlowdown*slices.Max(ratios) {
			p, err := compare(ctx, b, family, nodes, kaiLimit)
			if err != nil {
				return nil, err
			}
			ratios = append(ratios, p.ratio())
		}
		ratio := over(family.Name+": KAI / capmgr", "ratio", 0, ratios)
		if b.update {
			recorded = ratio.Median
			page = rowOf(family.Name).ReplaceAll(page, fmt.Appendf(nil, "${1}%.1f |", recorded))
		}
		out = append(out, ratio,
			over(family.Name+": documented / best", "ratio", maxSlowdown, []float64{recorded / ratio.Max}))
	}
	if b.update {
		err = os.WriteFile(recordedPage, page, 0o600) // it exists, and keeps its mode
	}
	return out, err
}

// rowOf matches the row of a topology that ends with a number: what precedes the number, and the number.
func rowOf(topology string) *regexp.Regexp {
	return regexp.MustCompile("(?m)^(\\| `" + topology + "` .*\\| )([0-9.]+) \\|$")
}

// recordedRatio returns the number in the last column of the row of a topology.
func recordedRatio(page []byte, topology string) (float64, error) {
	row := rowOf(topology).FindSubmatch(page)
	if row == nil {
		return 0, fmt.Errorf("%s has no row that ends with the ratio of topology %s", recordedPage, topology)
	}
	return strconv.ParseFloat(string(row[2]), 64)
}

func compare(
	ctx context.Context, b *bench, family decision.Family, nodes int, limit time.Duration,
) (p pair, err error) {
	t := family.Of(nodes)
	p.kai, err = runKAI(ctx, t, limit)
	if err == nil {
		p.capmgr, err = cold(t)
	}
	if err != nil {
		return p, fmt.Errorf("%s on %d nodes: %w", family.Name, nodes, err)
	}
	b.say("%s, %d nodes: KAI %.0f ms, capmgr %.1f ms, ratio %.1f",
		family.Name, nodes, milli(p.kai.Total()), milli(p.capmgr.Total()), p.ratio())
	return p, nil
}

// runKAI runs tools/kai/bench with the same settings of the runtime as cold.
func runKAI(ctx context.Context, t *decision.Topology, limit time.Duration) (r decision.Result, err error) {
	program, err := localcluster.Program("kai-bench")
	if err != nil {
		return r, err
	}
	in, err := json.Marshal(t)
	if err != nil {
		return r, fmt.Errorf("encode topology: %w", err)
	}
	cmd := exec.CommandContext(ctx, program, "-limit", limit.String())
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=100")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(in), os.Stderr
	out, err := cmd.Output()
	const exitAtLimit = 3
	if cmd.ProcessState.ExitCode() == exitAtLimit {
		return r, errTooSlow
	}
	if err != nil {
		return r, fmt.Errorf("run kai-bench: %w", err)
	}
	if err := json.Unmarshal(out, &r); err != nil {
		return r, fmt.Errorf("decode the result of kai-bench: %w", err)
	}
	if r.Work != t.Want {
		return r, fmt.Errorf("KAI Scheduler has decided %+v, want %+v; it ends a search after some minutes, "+
			"so try a machine with less load", r.Work, t.Want)
	}
	return r, nil
}
