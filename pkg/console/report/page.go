// Package report writes the result of a simulation as one HTML page with pictures. The page needs no other file.
package report

import (
	"cmp"
	_ "embed"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web/svg"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
	"github.com/capmgr/capmgr/pkg/simulate/trial"
)

//go:embed style.css
var style string

// Input is what the page shows besides the result.
type Input struct {
	*replay.Comparison

	Trace, Config string // Trace and Config are file names.
	Setting       string // Setting describes the assumptions in one sentence.
}

// Write writes the page.
func Write(out io.Writer, in Input) error {
	if err := (view{in}).document().Render(out); err != nil {
		return fmt.Errorf("write the page: %w", err)
	}
	return nil
}

func (v view) document() g.Node {
	title := dollars(v.Systems[0].Dollars) + " for " + overview.Count(v.GPUHours, "GPU-hour")
	if v.Caveat() != "" {
		title = "Some jobs never finished"
	}
	headline := "With capmgr, these jobs cost " + dollars(v.Systems[0].Dollars) + " and wait " + Duration(v.Systems[0].MeanWait) + " on average"
	return h.Doctype(h.HTML(h.Lang("en"),
		h.Meta(h.Charset("utf-8")),
		h.Meta(h.Name("viewport"), h.Content("width=device-width")),
		h.TitleEl(g.Text(title+" - capmgr simulate")),
		h.StyleEl(g.Raw(style)),
		h.H1(g.Text(cmp.Or(v.Caveat(), headline))),
		h.P(g.Textf("The jobs need %s. On the cheapest GPUs and without any waste, they would cost %s. %s",
			overview.Count(v.GPUHours, "GPU-hour"), dollars(v.LowerBound), Surcharge(v.Comparison))),
		h.P(h.Class("quiet"), g.Textf("The simulation ran the %s of %s on the node groups in %s. %s",
			overview.Count(v.Jobs, "job"), v.Trace, v.Config, v.Setting)),
		h.H2(g.Text("Cost and waits")),
		g.If(len(v.Conditions()) > 0, h.P(h.Strong(g.Text(strings.Join(v.Conditions(), " "))))), v.table(),
		h.H2(g.Text("What became of the GPU time")), v.bars(),
		h.H2(g.Text("GPUs over time")), v.timelines(),
		h.H2(g.Text("Announced start times")), v.announcements()))
}

type system = *replay.Result

func (v view) table() g.Node {
	row := func(class, name string, value func(system) string) g.Node {
		return h.Tr(h.Th(g.If(class != "", h.Class(class)), g.Text(name)),
			g.Map(v.Systems, func(s system) g.Node { return h.Td(g.Text(value(s))) }))
	}
	rows := g.Group{
		g.If(v.Caveat() == "", row("", "Cost", func(s system) string { return dollars(s.Dollars) })),
		row("", "GPU-hours paid for", func(s system) string { return overview.Thousands(s.GPUHours.Total()) }),
		row("part", "wasted", func(s system) string { return overview.Thousands(s.GPUHours.Wasted()) }),
		row("", "Jobs evicted", func(s system) string { return strconv.Itoa(s.Evictions) }),
		row("", "Jobs interrupted", func(s system) string { return strconv.Itoa(s.Interruptions) }),
		row("", "Jobs that never finished", func(s system) string { return strconv.Itoa(s.Unfinished) }),
		row("", "Mean wait", func(s system) string { return Duration(s.MeanWait) }),
		row("part", "pending", func(s system) string { return Duration(s.MeanPending) }),
		row("part", "doing work that was lost", func(s system) string { return Duration(s.MeanLostWork) }),
		row("", "Mean wait, weighted by GPUs", func(s system) string { return Duration(s.MeanWaitPerGPU) }),
		row("quiet", "Wait (median, 90th percentile)", func(system) string { return "" }),
	}
	for k, w := range v.Systems[0].Waits {
		rows = append(rows, row("part", fmt.Sprintf("%s (%s)", w.Sizes(), overview.Count(w.Jobs, "job")), func(s system) string {
			if k >= len(s.Waits) {
				return ""
			}
			return Duration(s.Waits[k].Median) + ", " + Duration(s.Waits[k].P90)
		}))
	}
	names := g.Map(v.Systems, func(s system) g.Node { return h.Th(g.Text(s.Name)) })
	return h.Div(h.Class("wide"), h.Table(h.THead(h.Tr(h.Th(), names)), rows))
}

// key returns an entry of a legend.
func key(class, name string) g.Node { return h.Span(h.I(h.Class("key "+class)), g.Text(name)) }

func picture(viewBox, label string, shapes ...g.Node) g.Node {
	return svg.El("svg", svg.Attrs{"viewBox": viewBox, "role": "img", "aria-label": label}, shapes...)
}

// strip returns a picture that is as wide as the page. Only its shapes are stretched, so that its labels stay legible on a phone.
func strip(height int, label string, shapes, labels g.Node) g.Node {
	return svg.El("svg", svg.Attrs{"class": "strip", "height": height, "role": "img", "aria-label": label},
		svg.El("svg", svg.Attrs{"viewBox": fmt.Sprintf("0 0 %.0f %d", width, height), "preserveAspectRatio": "none"}, shapes), labels)
}

func (v view) bars() g.Node {
	out := g.Group{h.P(h.Class("legend"),
		g.Map(v.Parts(v.Systems[0]), func(p Part) g.Node { return key(p.Class, p.Name) }))}
	for _, s := range v.Systems {
		label, shapes := "", g.Group{}
		for _, p := range v.Parts(s) {
			text := p.Name + ": " + overview.Count(p.Hours, "GPU-hour")
			label += text + ". "
			box := svg.Attrs{"class": p.Class, "x": p.X, "width": p.Width, "height": 24}
			shapes = append(shapes, svg.El("rect", box, svg.El("title", nil, g.Text(text))))
		}
		out = append(out, h.H3(g.Text(s.Name)), strip(24, label, shapes, nil))
	}
	return out
}

func (v view) timelines() g.Node {
	days := g.Map(v.Days(), func(d Day) g.Node {
		x := svg.Percent(100 * d.X / width)
		return g.Group{svg.El("line", svg.Attrs{"class": "axis", "x1": x, "x2": x, "y2": "100%"}),
			g.If(d.Fits(), svg.Text(d.Name, svg.Attrs{"x": x, "y": 124, "dx": 4}))}
	})
	out := g.Group{h.P(h.Class("legend"), key("running", "running"), key("wasted", "paid for but not used"),
		h.Span(h.Class("quiet"), g.Textf("The top of each chart is %s GPUs.", overview.Thousands(v.MostGPUs()))))}
	for _, s := range v.Systems {
		areas := g.Map(v.Hours(s), func(a Area) g.Node {
			return svg.El("path", svg.Attrs{"class": a.Class, "d": a.Path})
		})
		out = append(out, h.H3(g.Text(s.Name)),
			strip(126, "GPUs that run jobs and GPUs that are not used, by hour", areas, days))
	}
	return out
}

func (v view) announcements() g.Node {
	a := v.Announcements
	switch {
	case a.Jobs == 0 && a.Unknown > 0:
		return h.P(g.Textf("%s waited, but capmgr could not predict any start time.", overview.Count(a.Unknown, "job")))
	case a.Jobs == 0:
		return h.P(g.Text("No job waited."))
	}
	return g.Group{
		h.P(g.Textf("capmgr announced a start time to %s. For %.0f%% of them, the actual wait was within 20%% of the "+
			"announced one. For %.0f%%, it was between half and twice as long, which is the gray band in the chart.",
			overview.Count(a.Jobs, "waiting job"), a.Within20*100, a.WithinTwice*100),
			g.If(a.Unknown > 0, g.Textf(" For %s, the start time was not known.", overview.Count(a.Unknown, "other job")))),
		picture("-50 -10 390 370", fmt.Sprintf("Announced and actual waits of %d jobs", a.Jobs), h.Class("plot"),
			svg.El("clipPath", svg.Attrs{"id": "plot"}, svg.El("path", svg.Attrs{"d": "M0,0H320V320H0Z"})),
			svg.El("path", svg.Attrs{
				"class": "band", "clip-path": "url(#plot)", "d": "M-20,340L340,-20", "stroke-width": v.TwiceWidth(),
			}),
			g.Map(v.Ticks(), func(t Day) g.Node {
				left := fmt.Sprintf("translate(-6,324) translate(0,-%.1f)", t.X)
				return g.Group{
					svg.El("path", svg.Attrs{"class": "axis", "d": fmt.Sprintf("M%.1f,0V320", t.X)}),
					svg.Text(t.Name, svg.Attrs{"x": t.X, "y": 336, "text-anchor": "middle"}),
					svg.Text(t.Name, svg.Attrs{"transform": left, "text-anchor": "end"}),
				}
			}),
			g.Map(v.Dots(), func(d Dot) g.Node {
				return svg.El("circle", svg.Attrs{"class": "dot", "cx": d.X, "cy": d.Y, "r": 2.5})
			}),
			svg.Text("announced wait", svg.Attrs{"x": 160, "y": 354, "text-anchor": "middle"}),
			svg.Text("actual wait", svg.Attrs{"transform": "translate(-42,160) rotate(-90)", "text-anchor": "middle"})),
	}
}

func dollars(d float64) string { return "$" + overview.Thousands(d) }

// Surcharge explains how much the jobs would cost above the lower bound even without any waste. It returns "" if that is less
// than a dollar.
func Surcharge(c *replay.Comparison) string {
	if c.Surcharge < 1 {
		return ""
	}
	return "If no job is to wait, the cost is " + dollars(c.Surcharge) + " higher, because not all pods fit on the cheapest nodes."
}

// Duration prints a wait, such as 4m10s or 2h5m.
func Duration(s replay.Seconds) string { return trial.Duration(time.Duration(s)) }
