package web

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web/svg"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// fewNodes is up to how many nodes each one has a line with words.
const fewNodes = 40

type overviewView struct {
	*overview.Overview
	Rows   []queueRow
	Groups []groupView
	Nodes  int
}

func viewOverview(_ *http.Request, viewer overview.Viewer, _ overview.Input, o *overview.Overview) (view, error) {
	v := overviewView{Overview: o.For(viewer)}
	places := placesOf(v.Queues)
	v.Rows = queueRows(v.Queues, places)
	for _, group := range v.NodeGroups {
		v.Nodes += len(group.Nodes)
		v.Groups = append(v.Groups, newGroupView(group, places))
	}
	return v, nil
}

func (v overviewView) title() string { return v.Headline.String() }

func (v overviewView) parts(f frame) []part {
	all := h.A(h.Class("small quiet"), h.Href("/ui/activity/"), g.Text("All"))
	return []part{
		{"health", v.health()},
		{"problems", v.problems(f)},
		{"queues", v.queues()},
		{"activity", section("h-activity", len(v.Activity) > 0,
			heading("h-activity", "Recent activity", all), f.acts(v.Activity))},
		{"nodes", v.nodes(f)},
	}
}

// arrangeOverview puts the nodes beside the queues and the activity.
func arrangeOverview(parts g.Group) g.Group {
	health, problems, queues, activity, nodes := parts[0], parts[1], parts[2], parts[3], parts[4]
	return g.Group{health, problems, columns("", h.Div(queues, activity), nodes)}
}

func (v overviewView) health() element {
	about := g.Group{
		h.H1(g.If(v.NeedsYou, h.Class("wrong-is")),
			g.Map(v.Headline, func(p message.Span) g.Node { return words(p.Text) })),
		g.If(len(v.Detail) > 0, para("quiet", linked(v.Detail))),
	}
	m := v.Money
	if m.Hourly == 0 {
		return banner("Health and money", about)
	}
	return banner("Health and money", about,
		figure("Now", perHour(m.Hourly)),
		g.If(m.IdleNodes > 0, h.Div(
			h.Dt(count(m.IdleNodes, "node"), g.Text(" "),
				span("wide", g.Text("without work")), span("narrow", g.Text("idle"))),
			h.Dd(perHour(m.IdleHourly)))),
		g.If(m.Launched+m.Terminated > 0, h.Div(
			h.Dt(g.Text("Last hour"), span("narrow", g.Text(", nodes"))),
			h.Dd(g.Textf("+%d −%d ", m.Launched, m.Terminated), h.Small(h.Class("wide"), g.Text("nodes"))))))
}

func (v overviewView) problems(f frame) element {
	return section("h-problems", len(v.Problems) > 0,
		div("head wrong", h.H2(h.ID("h-problems"), g.Text(choose(v.NeedsYou, "Needs attention", "Needs no action"))),
			note("Suggested fix"), note("Next step by capmgr")),
		h.Ul(h.Class("reasons"), g.Map(v.Problems, func(p overview.Problem) g.Node {
			return h.Li(g.If(p.Class == overview.ResolvesItself, h.Class("mends")),
				div("since", g.Text(overview.Since(p.Since, f.Time)), h.Small(g.Text(f.clock(p.Since)))),
				h.Div(h.P(h.B(linked(p.Cause))), para("quiet", linked(p.Effect))),
				para("helps", choose(len(p.Help) > 0, linked(p.Help), quiet("Nothing to do"))),
				para("does", choose(len(p.Action) > 0, linked(p.Action), g.Text("No action"))),
				command(p.Command.String()))
		})),
		g.If(v.MoreProblems > 0, para("quiet after", count(v.MoreProblems, "more problem"))))
}

func (v overviewView) queues() element {
	scale := svg.El("svg", svg.Attrs{"class": "bar", "aria-hidden": true},
		svg.Text("owed", svg.Attrs{"class": "wide", "y": 15}),
		svg.Text("fair share", svg.Attrs{"x": svg.Percent(shareAt), "y": 15, "text-anchor": "middle"}),
		shareLine(18),
		svg.Text("over", svg.Attrs{"class": "wide", "x": "100%", "y": 15, "text-anchor": "end"}))
	return section("h-queues", len(v.Rows) > 0,
		heading("h-queues", plan.Count(len(v.Queues), "queue"),
			g.If(v.GPUs.Total > 0, note(gpus(v.GPUs.Used)+" of "+gpus(v.GPUs.Total)+" GPUs used"))),
		h.Ul(h.Class("queues"),
			h.Li(div("row labels", h.Span(g.Text("GPUs")), scale, span("num", g.Text("used")), h.Span(), h.Span())),
			g.Map(v.Rows, queueRow.withDescendants)),
		para("after small quiet", g.Text("The fair share is a queue’s part of the GPUs that exist. "+
			"Below it, a queue with waiting work is owed GPUs. Over it, others may reclaim them.")),
		g.If(slices.ContainsFunc(v.Queues, func(q overview.Queue) bool { return q.Borrowed() > 0 }), barLegend()))
}

func (v overviewView) nodes(f frame) element {
	coming := 0
	for _, group := range v.NodeGroups {
		coming += group.Coming
	}
	readout := choose(coming > 0, fmt.Sprint(coming, " coming"), "")
	return section("h-nodes", v.Nodes > 0,
		heading("h-nodes", overview.Thousands(int64(v.Nodes))+choose(v.Nodes == 1, " node", " nodes"),
			span("small quiet", h.ID("readout"), h.Aria("live", "polite"), h.Data("text", readout), g.Text(readout))),
		g.Map(v.Groups, func(group groupView) g.Node {
			switch {
			case len(group.Cells) == 0:
				return nil
			case v.Nodes <= fewNodes:
				return div("group", group.header(f), nodeLines(group.Cells))
			}
			label := fmt.Sprintf("%s of %s by queue; arrow keys move through them",
				plan.Count(len(group.Cells), "node"), cmp.Or(group.Name, "no group"))
			return div("group", group.header(f),
				div("map", h.Role("group"), h.TabIndex("0"), h.Aria("label", label), g.Map(group.Cells, cell.onMap)))
		}))
}

type activityView []overview.Event

func viewActivity(_ *http.Request, viewer overview.Viewer, in overview.Input, _ *overview.Overview) (view, error) {
	return activityView(overview.Activity(in, viewer)), nil
}

func (v activityView) title() string { return "Recent activity" }

func (v activityView) parts(f frame) []part {
	return []part{{"activity-list",
		section("h-list", true, div("head", h.H1(h.ID("h-list"), g.Text(v.title()))), f.acts(v))}}
}
