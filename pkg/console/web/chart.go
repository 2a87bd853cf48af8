package web

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	g "maragu.dev/gomponents"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web/svg"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// chart is a picture of the last day, 288 units wide and 100 high.
type chart struct {
	Edge, Area string // paths
	Total      string // in words
	Sum        string
	Bounds     []bound
	Hours      []hour
}

// bound is a horizontal line.
type bound struct {
	Y     float64
	Label string
}

// hour is a label of a time axis.
type hour struct {
	At    string // in percent
	Label string
}

// gpusChart draws the GPUs that the queue used.
func (v queueView) gpusChart(now time.Time) chart {
	c := chartOf(now, v.Samples, []int64{v.Quota, v.Limit}, []string{
		"quota " + gpus(v.Quota), "limit " + gpus(v.Limit),
	},
		func(s overview.Sample) int64 { return s.Used })
	c.Total = overview.Thousands(int64(hoursOf(v.Samples, func(s overview.Sample) int64 { return s.Used })/1000)) +
		" GPU-hours"
	return c
}

// moneyChart draws what the queue cost.
func (v queueView) moneyChart(now time.Time) chart {
	value := func(s overview.Sample) int64 { return int64(s.Hourly) }
	c := chartOf(now, v.Samples, []int64{int64(v.Hourly)}, []string{overview.Hourly(v.Hourly) + "/h"}, value)
	if sum := snapshot.Dollars(hoursOf(v.Samples, value)); sum > 0 {
		c.Sum = overview.Hourly(sum)
	}
	c.Total = cmp.Or(c.Sum, "$0.00") + " in all"
	return c
}

// hoursOf sums a value per hour over time.
func hoursOf(samples []overview.Sample, value func(overview.Sample) int64) (total float64) {
	for k, s := range samples[:max(0, len(samples)-1)] {
		total += float64(value(s)) * samples[k+1].Time.Sub(s.Time).Hours()
	}
	return total
}

// chartOf draws values, with lines at those bounds that are near them.
func chartOf(
	now time.Time, samples []overview.Sample, bounds []int64, labels []string, value func(overview.Sample) int64,
) (c chart) {
	const width, height, period = 288.0, 100.0, 24 * time.Hour
	most := int64(0)
	for _, s := range samples {
		most = max(most, value(s))
	}
	top := most
	for _, b := range bounds {
		if b > 0 && b <= 2*most {
			top = max(top, b)
		}
	}
	y := func(v int64) float64 { return height * (1 - float64(v)/(1.1*float64(max(top, 1)))) }
	x := func(at time.Time) float64 { return max(0, width*(1-float64(now.Sub(at))/float64(period))) }
	for k, b := range bounds {
		if b > 0 && b <= top {
			c.Bounds = append(c.Bounds, bound{12 + y(b), labels[k]})
		}
	}
	var path strings.Builder
	for k, s := range samples {
		if k == 0 {
			fmt.Fprintf(&path, "M%.0f %.1f", x(s.Time), y(value(s)))
		} else if value(s) != value(samples[k-1]) {
			fmt.Fprintf(&path, "H%.0fV%.1f", x(s.Time), y(value(s)))
		}
	}
	if len(samples) > 0 {
		fmt.Fprintf(&path, "H%.0f", width)
		c.Edge = path.String()
		c.Area = fmt.Sprintf("%sV%.0fH%.0fZ", c.Edge, height, x(samples[0].Time))
	}
	for at := now.UTC().Truncate(3 * time.Hour); now.Sub(at) < 23*time.Hour; at = at.Add(-3 * time.Hour) {
		if now.Sub(at) > time.Hour {
			c.Hours = append(c.Hours, hour{svg.Percent(100 * x(at) / width), at.Format("15:04")})
		}
	}
	return c
}

func (c chart) picture() g.Node {
	plot := svg.Attrs{"y": 12, "width": "100%", "height": 100, "viewBox": "0 0 288 100", "preserveAspectRatio": "none"}
	return svg.El("svg", svg.Attrs{"class": "chart", "role": "img", "aria-label": c.Total + " within the last day"},
		svg.El("line", svg.Attrs{"class": "grid", "x2": "100%", "y1": 112, "y2": 112}),
		svg.El("svg", plot,
			svg.El("path", svg.Attrs{"class": "area", "d": c.Area}),
			svg.El("path", svg.Attrs{"class": "edge", "d": c.Edge})),
		g.Map(c.Bounds, func(b bound) g.Node {
			return g.Group{
				svg.El("line", svg.Attrs{"class": "bound", "x2": "100%", "y1": b.Y, "y2": b.Y}),
				svg.Text(b.Label, svg.Attrs{"y": b.Y, "dy": -4}),
			}
		}),
		g.Map(c.Hours, func(at hour) g.Node {
			return svg.Text(at.Label, svg.Attrs{"x": at.At, "y": 128, "text-anchor": "middle"})
		}),
		svg.Text("now", svg.Attrs{"x": "100%", "y": 128, "text-anchor": "end"}))
}
