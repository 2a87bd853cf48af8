package web

import (
	"maps"
	"slices"
	"time"

	g "maragu.dev/gomponents"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web/svg"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func inDollars(d snapshot.Dollars) float64 { return float64(d) / 1e6 }

func wholeDollars(v float64) string {
	if v >= 10_000 {
		return "$" + overview.Thousands(v/1000) + "k"
	}
	return "$" + overview.Thousands(v)
}

// layer is one color in a stacked chart.
type layer struct {
	name, color string
	// costs is keyed by the start of each step, in Unix seconds.
	costs map[int64]snapshot.Dollars
}

func layerOf(name, color string, series []ledger.Point, amount func(ledger.Usage) ledger.Amount) layer {
	l := layer{name, color, map[int64]snapshot.Dollars{}}
	for _, p := range series {
		if cost := amount(p.Usage).Cost; cost > 0 {
			l.costs[p.Start.Unix()] = cost
		}
	}
	return l
}

// layerOfQueue returns a layer with the cost of a queue and its descendants. The caller must check that the viewer may see all of it.
func (v spendingView) layerOfQueue(name, color string) layer {
	series := v.answers.series(v.ledger, v.Start, v.Step, name)
	return layerOf(name, color, series, ledger.Usage.Total)
}

func (v spendingView) chartOfQueue(name, color string) element {
	if v.Start.IsZero() {
		return section("h-month", false)
	}
	return v.stacked("h-month", "in "+v.Start.Month().String(), v.layerOfQueue(name, color))
}

// chartByTeam returns a chart with a layer for each top-level queue that has its own color, and one layer for all other cost.
func (v spendingView) chartByTeam() element {
	if !v.seesAll || v.period != "" { // Each layer decodes the period again, which is cached only for the current month.
		return section("h-by-team", false)
	}
	var layers []layer
	places, other := placesOf(v.queues), layerOf("other", place{}.colorClass(), v.Series, ledger.Usage.Total)
	for _, q := range v.queues {
		if at := places[q.Name]; q.Depth == 0 && at.Color < maxColor {
			l := v.layerOfQueue(q.Name, at.colorClass())
			for step, cost := range l.costs {
				other.costs[step] -= cost
			}
			layers = append(layers, l)
		}
	}
	maps.DeleteFunc(other.costs, func(_ int64, cost snapshot.Dollars) bool { return cost <= 0 })
	return v.stacked("h-by-team", "by team", append(layers, other)...)
}

func (v spendingView) chartOfWaste() element {
	used := func(u ledger.Usage) ledger.Amount { return u.Parts[ledger.Used] }
	return v.stacked("h-waste", "and waste",
		layerOf("used", "useful", v.Series, used), layerOf("wasted", "wasted", v.Series, ledger.Usage.Wasted))
}

// stacked draws a bar for each day or hour. It is hidden if nothing has been spent.
func (v spendingView) stacked(id, subject string, layers ...layer) element {
	layers = slices.DeleteFunc(layers, func(l layer) bool { return len(l.costs) == 0 })
	if len(layers) == 0 || len(v.Series) == 0 {
		return section(id, false)
	}
	// The axis covers the whole period for daily bars, and at least one day for hourly bars, so that the first few bars are not oversized.
	const minHours = 24
	unit, format, first, slots, ticks := "Daily", "Jan 2", v.Start, int(v.End.Sub(v.Start)/ledger.Day), 4
	if v.Step < ledger.Day {
		ticks = 3 // These labels are longer, and four would overlap on a phone.
		unit, format, first, slots = "Hourly", "Mon 15h", v.Series[0].Start, max(minHours, len(v.Series))
	}
	c, width := chart{label: unit + " cost " + subject, format: wholeDollars}, 100/float64(slots)
	for k := range ticks {
		slot := k * slots / ticks
		at := width * (float64(slot) + 0.5)
		if k == 0 {
			at = 0
		}
		c.ticks = append(c.ticks, tick{at, first.Add(time.Duration(slot) * v.Step).Format(format)})
	}
	totals := map[int64]snapshot.Dollars{}
	for _, l := range layers {
		for step, cost := range l.costs {
			totals[step] += cost
			c.top = max(c.top, roundTop(inDollars(totals[step])))
		}
	}
	c.shapes = g.Map(v.Series, func(p ledger.Point) g.Node {
		return c.stack(p, format, layers, width*float64(p.Start.Sub(first)/v.Step), width)
	})
	return section(id, true, heading(id, c.label), c.picture(), g.If(len(layers) > 1,
		para("legend", g.Map(layers, func(l layer) g.Node { return legendKey("solid "+l.color, l.name) }))))
}

// stack draws the bar of one step. Its position and width are in percent, and its tooltip has the amounts.
func (c chart) stack(p ledger.Point, format string, layers []layer, x, width float64) g.Node {
	var rects g.Group
	var total snapshot.Dollars
	tooltip := ""
	for _, l := range layers {
		cost := l.costs[p.Start.Unix()]
		if cost == 0 {
			continue
		}
		below := c.y(inDollars(total))
		total, tooltip = total+cost, tooltip+"\n"+l.name+": "+overview.Sum(cost)
		top := c.y(inDollars(total))
		rects = append(rects, svg.El("rect", svg.Attrs{
			"class": "solid " + l.color, "x": svg.Percent(x + width/8), "width": svg.Percent(width * 3 / 4), "y": top, "height": below - top,
		}))
	}
	if p.Usage.Estimated.Cost > 0 {
		tooltip += "\nA part of this is an estimate."
	}
	return svg.El("g", nil, svg.El("title", nil, g.Text(p.Start.Format(format)+": "+overview.Sum(total)+tooltip)), rects)
}
