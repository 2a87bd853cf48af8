package web

import (
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web/svg"
)

// lanes is the future of a queue: a lane for each workload that runs or waits.
type lanes struct {
	Now   float64 // in percent, as all positions
	Hours []hour
	Rows  []lane
	More  int // workloads without a lane
}

// lane is a workload over time.
type lane struct {
	overview.Workload
	This    bool    // the workload of the page
	Place   int     // among the lanes of those that wait; 0: it runs
	From    float64 // of the bar
	Solid   float64 // width of what is certain
	Striped float64 // width of what may be
	Fades   bool    // the end is unknown
	Text    string
	Short   string  // on a phone
	TextAt  float64 // where the text begins, or ends if it stands before the bar
	Before  bool
}

const (
	laneBefore  = 12 * time.Minute // of the past
	laneHorizon = 6 * time.Hour    // at least
	maxLanes    = 12
)

// lanesOf draws the workloads of a queue. Nothing that is not known is drawn as if it were.
func lanesOf(now time.Time, w workloadView) lanes {
	horizon := laneHorizon
	for _, other := range w.Queued {
		horizon = max(horizon, min(48*time.Hour, other.Expected.Sub(now)*6/5))
	}
	start, whole := now.Add(-laneBefore), float64(horizon+laneBefore)
	at := func(t time.Time) float64 { return max(0, min(100, 100*float64(t.Sub(start))/whole)) }
	out := lanes{Now: at(now)}
	step := max(time.Hour, (horizon / 6).Round(time.Hour))
	for t := now.UTC().Truncate(step).Add(step); t.Before(now.Add(horizon - step/4)); t = t.Add(step) {
		if t.Sub(now) > step/3 { // the label "now" needs room
			out.Hours = append(out.Hours, hour{svg.Percent(at(t)), t.Format("15:04")})
		}
	}
	place := 0
	for _, other := range w.Queued {
		l := lane{
			Workload: other,
			This:     len(other.Name) > 0 && other.Name[0].Kind == w.Object.Kind && other.Name[0].Name == w.Object.Name,
		}
		if !other.Running {
			place++
			l.Place = place
		}
		if len(out.Rows) >= maxLanes && !l.This {
			out.More++
			continue
		}
		l.draw(now, at)
		out.Rows = append(out.Rows, l)
	}
	return out
}

// draw places the bar and its text.
func (l *lane) draw(now time.Time, at func(time.Time) float64) {
	const fading = 80.0
	until := l.Expected
	if until.After(now) {
		l.Short = overview.Clock(until, now)
	}
	switch {
	case l.Running && until.IsZero():
		l.Solid, l.Striped, l.Fades = at(now), fading, true
		l.Text, l.TextAt = "end not known", at(now)+fading
	case l.Running:
		l.Solid, l.Striped = at(now), at(until)-at(now)
		l.Text, l.TextAt = "ends "+overview.Clock(until, now)+" at the latest", at(until)
		l.Before = l.TextAt > 75
	case until.IsZero():
		l.Text, l.TextAt = "start not known", at(now)
	case !until.After(now):
		l.Text, l.TextAt = "was expected to start at "+overview.Clock(until, now), at(now)
	default:
		l.From, l.Fades = at(until), l.Runtime == 0
		end := until.Add(l.Runtime)
		if l.Fades {
			end = now.Add(1000 * time.Hour)
		}
		l.Solid = max(0.5, at(end)-l.From)
		l.Text, l.TextAt, l.Before = "starts about "+overview.Clock(until, now), l.From, l.From > 25
		if !l.Before && !l.Fades {
			l.TextAt = l.From + l.Solid
		}
	}
}

func (l lanes) picture() g.Node {
	labels := g.Group{svg.Text("now", svg.Attrs{"x": svg.Percent(l.Now), "y": 17, "text-anchor": "middle"})}
	var grid g.Group
	for k, at := range l.Hours {
		labels = append(labels, svg.Text(at.Label,
			svg.Attrs{"x": at.At, "y": 17, "text-anchor": "middle", "class": choose(k%2 == 1, "wide", "")}))
		grid = append(grid, svg.El("line", svg.Attrs{"class": "hour", "x1": at.At, "x2": at.At, "y2": 24}))
	}
	now := svg.Percent(l.Now)
	grid = append(grid, svg.El("line", svg.Attrs{"class": "now", "x1": now, "x2": now, "y2": 24}))
	return g.Group{
		h.Ol(h.Class("lanes"),
			h.Li(h.Class("labels"), h.Span(), h.Span(), span("num", g.Text("GPUs")),
				svg.El("svg", svg.Attrs{"aria-hidden": true}, labels)),
			g.Map(l.Rows, func(row lane) g.Node { return row.line(grid) })),
		g.If(l.More > 0, para("quiet after", count(l.More, "more workload"))),
	}
}

func (l *lane) line(grid g.Node) g.Node {
	rect := func(class, fill string, from, width float64) g.Node {
		return g.If(width != 0, svg.El("rect", svg.Attrs{
			"class": class, "fill": fill, "x": svg.Percent(from), "y": 7, "width": svg.Percent(width), "height": 10,
		}))
	}
	fade := svg.Attrs{
		"fill": choose(l.This, "url(#fade-this)", "url(#fade)"), "x": "50%", "y": 6, "width": "50%", "height": 12,
	}
	text := svg.Attrs{
		"x": svg.Percent(l.TextAt), "dx": choose(l.Before, -8, 8), "y": 16, "text-anchor": choose(l.Before, "end", ""),
	}
	return h.Li(g.If(l.This, h.Class("this")),
		span("quiet", span("wide", g.Text(choose(l.Place > 0, "waits", "runs")))),
		h.Span(linked(l.Name)),
		span("num", g.Text(gpus(l.GPUs))),
		svg.El("svg", svg.Attrs{"role": "img", "aria-label": l.Text}, grid,
			rect(choose(l.Running, "runs", "next"), "", l.From, l.Solid),
			rect("runs", "", l.Solid, l.Striped),
			rect("", hatched, l.Solid, l.Striped),
			g.If(l.Fades, svg.El("rect", fade)),
			svg.El("text", text,
				svg.El("tspan", svg.Attrs{"class": "wide"}, g.Text(l.Text)),
				svg.El("tspan", svg.Attrs{"class": "narrow"}, g.Text(l.Short)))))
}
