package main

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"time"

	"github.com/capmgr/capmgr/test/bench/decision"
)

// cold returns the average of the first decisions of new managers, as many as take half a second. A single one may or
// may not include a garbage collection. There is one thread, because idle ones add processor time.
func cold(t *decision.Topology) (mean decision.Result, err error) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	objects := t.Objects()
	runtime.GC()
	runs := 0
	for ; mean.Total() < time.Second/2; runs++ {
		r, err := decision.Cold(t, objects)
		if err != nil {
			return mean, err
		}
		if r.Work != t.Want {
			return mean, fmt.Errorf("capmgr has decided %+v, want %+v", r.Work, t.Want)
		}
		mean.Load += r.Load
		mean.Decide += r.Decide
	}
	mean.Load /= time.Duration(runs)
	mean.Decide /= time.Duration(runs)
	return mean, nil
}

// growth measures how much longer ten times the nodes and pods take.
func growth(_ context.Context, b *bench) (out []measure, err error) {
	for _, family := range decision.Families {
		var ratios []float64
		for range b.rounds {
			small, err := cold(family.Of(100))
			if err != nil {
				return nil, fmt.Errorf("%s: %w", family.Name, err)
			}
			large, err := cold(family.Of(1000))
			if err != nil {
				return nil, fmt.Errorf("%s: %w", family.Name, err)
			}
			ratios = append(ratios, large.Total().Seconds()/small.Total().Seconds())
		}
		out = append(out, over(family.Name+": 1,000 nodes / 100 nodes", "ratio", 0, ratios))
	}
	return out, nil
}

// runtimes compares the placement of pods whose runtimes are known with that of the same pods without.
func runtimes(_ context.Context, b *bench) ([]measure, error) {
	const nodes = 5000
	var without, with, ratios []float64
	for range b.rounds {
		unknown, err := cold(decision.Purchased(nodes, false))
		if err != nil {
			return nil, err
		}
		known, err := cold(decision.Purchased(nodes, true))
		if err != nil {
			return nil, err
		}
		without, with = append(without, milli(unknown.Total())), append(with, milli(known.Total()))
		ratios = append(ratios, known.Total().Seconds()/unknown.Total().Seconds())
	}
	return []measure{over("unknown runtimes", "CPU ms", 0, without), over("known runtimes", "CPU ms", 0, with),
		over("known / unknown", "ratio", 1.25, ratios)}, nil
}

// racks measures the hard case of a placement.
func racks(_ context.Context, b *bench) (out []measure, err error) {
	for _, family := range decision.RackFamilies {
		var totals, decisions []float64
		for range b.rounds {
			r, err := cold(family.Of(1000))
			if err != nil {
				return nil, fmt.Errorf("%s: %w", family.Name, err)
			}
			totals, decisions = append(totals, milli(r.Total())), append(decisions, milli(r.Decide))
		}
		out = append(out, over(family.Name+": from objects to the plan", "CPU ms", 0, totals),
			over(family.Name+": the decision alone", "CPU ms", 0, decisions))
	}
	return out, nil
}

// events measures the time from an event in a full cluster to the plan.
func events(context.Context, *bench) ([]measure, error) {
	out, _, err := eventsWith(false, 20, 50)
	return out, err
}

// eventsWithRuntimes is like events, but capacity is reserved for the first gang of each queue. That takes several times as long, so
// the limit is relative to the cluster without runtimes.
func eventsWithRuntimes(context.Context, *bench) ([]measure, error) {
	_, unknown, err := eventsWith(false, 0, 0)
	if err != nil {
		return nil, err
	}
	out, known, err := eventsWith(true, 0, 0)
	return append(out, over("median, known / unknown runtimes", "ratio", 5, []float64{known / unknown})), err
}

// eventsWith also returns the median of all events. The limits are in milliseconds; 0: none.
func eventsWith(knownRuntimes bool, maxMedian, maxP99 float64) (out []measure, median float64, err error) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	f, err := decision.NewFull(5000, knownRuntimes)
	if err != nil {
		return nil, 0, err
	}
	times := make([][]float64, len(decision.Events))
	for round := range 100 {
		for k, e := range decision.Events {
			took, _ := f.After(e, round)
			times[k] = append(times[k], milli(took))
		}
	}
	for k, e := range decision.Events {
		out = append(out, over(e.Name, "CPU ms", 0, times[k]))
	}
	all := slices.Concat(times...)
	slices.Sort(all)
	return append(out,
		over("all events", "CPU ms", maxMedian, all),
		over("all events, 99th percentile", "CPU ms", maxP99, []float64{all[len(all)*99/100-1]}),
		over("memory per pod", "bytes", maxBytesPerPod, []float64{f.BytesPerPod})), all[len(all)/2], nil
}

// ledgerCost measures what the ledger adds to the time of a cycle, to the memory and to the writes of a manager.
func ledgerCost(ctx context.Context, _ *bench) ([]measure, error) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	c, err := decision.MeasureLedger(ctx, 5000, 5)
	if err != nil {
		return nil, err
	}
	const mebibyte = 1 << 20
	one := func(name, unit string, limit, value float64) measure {
		return over(name, unit, limit, []float64{value})
	}
	return []measure{
		one("cycle without the ledger", "CPU ms", 0, milli(c.Cycle)),
		one("counting, per cycle", "CPU ms", 0, milli(c.Observe)),
		one("saving, per cycle", "CPU ms", 0, milli(c.Save)),
		one("heap without the ledger", "MiB", 0, c.ManagerBytes/mebibyte),
		one("heap of the ledger", "MiB", 0, c.LedgerBytes/mebibyte),
		one("heap of the ledger / manager", "percent", 10, 100*c.LedgerBytes/c.ManagerBytes),
		one("stored", "MiB", 0, float64(c.StoredBytes)/mebibyte),
		one("writes", "per minute", 1.1, c.WritesPerMinute),
	}, nil
}

// maxBytesPerPod leaves a fifth above the roughly 3,000 bytes that a pod takes with its gang and its status. No single part dominates, and
// 1,000 pods need only 3 MB.
const maxBytesPerPod = 3584
