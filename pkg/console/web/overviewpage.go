package web

import (
	"fmt"
	"net/http"
	"slices"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

type overviewView struct {
	*overview.Overview

	spending spendingView
}

func (s *Server) viewOverview(r *http.Request, viewer overview.Viewer, in overview.Input, o *overview.Overview) (view, error) {
	spending, err := s.spendingFor(r, in, o)
	return overviewView{o.For(viewer), spending}, err
}

func (v overviewView) title() string { return v.Headline.String() }

func (v overviewView) parts(f frame) []part {
	chart := v.spending.chartOfWaste()
	if v.spending.seesAll {
		chart = v.spending.chartByTeam()
	}
	return []part{
		{"playground", f.Playground.card()},
		{"health", v.health()},
		{"problems", v.problems(f)},
		{"waiting", v.waiting(f)},
		{"over-time", chart.half()},
		{"teams", v.spending.teams(topTeams(v.spending.Statement), moreLink("/ui/spending/", "All spending"), false).half()},
		{"queues", section("h-queues", len(v.Queues) > 0, heading("h-queues", "GPUs by queue", moreLink("/ui/queues/", "All queues")),
			queueTable{queues: v.Queues, places: placesOf(v.Queues)}.node()).half()},
		{"activity", section("h-activity", len(v.Activity) > 0,
			heading("h-activity", "Recent activity", moreLink("/ui/activity/", "All activity")), f.events(v.Activity)).half()},
		{"nodes", nodesOf(v.Overview).card(f)},
	}
}

// topTeams shortens a tree of teams until it fits beside the chart. It drops the lowest levels first, and then the cheapest
// teams. Cost without a queue is listed only if it is at least 1% of the total.
func topTeams(m *usage.Statement) []usage.Team {
	const room = 8
	teams := slices.DeleteFunc(slices.Clone(m.Teams), func(t usage.Team) bool {
		return t.Queue == "" && t.Total().Cost < m.Total.Total().Cost/100
	})
	for depth := 2; depth > 0 && len(teams) > room; depth-- {
		teams = slices.DeleteFunc(teams, func(t usage.Team) bool { return t.Depth >= depth })
	}
	return teams[:min(len(teams), room)]
}

// toneOf returns the color of a problem. A problem that resolves itself has no color.
func toneOf(p overview.Problem) string {
	return map[overview.Class]string{overview.Broken: "bad", overview.KeepsWaiting: "bad", overview.AtRisk: "warn", overview.Wastes: "warn"}[p.Class]
}

func (v overviewView) health() element {
	light := "good"
	switch {
	case v.NotDeciding:
		light = "bad"
	case v.NeedsYou:
		light = toneOf(v.Problems[0])
	}
	about := g.Group{
		h.H1(h.Class("light "+light+"-light"), g.Map(v.Headline, func(p message.Span) g.Node { return words(p.Text) })),
		g.If(len(v.Detail) > 0, para("quiet", sentence(v.Detail))),
	}
	m, month, waiting := v.Money, v.spending, len(v.Waiting)+v.MoreWaiting
	idle := "no idle nodes"
	switch {
	case m.Unknown > 0:
		idle = "without " + plan.Count(m.Unknown, "node") + " of unknown price"
	case m.IdleNodes > 0:
		idle = cost(m.IdleHourly) + " for " + plan.Count(m.IdleNodes, "idle node")
	}
	usable, booting := 0, 0
	for _, group := range v.NodeGroups {
		usable, booting = usable+group.Usable, booting+group.Coming
	}
	nodes := "on " + plan.Count(usable, "node")
	if booting > 0 {
		nodes += fmt.Sprintf(", %d more booting", booting)
	}
	longest := ""
	if waiting > 0 {
		longest = "for up to " + frame{Time: v.Time}.lasting(v.LongestWaitBegan)
	}
	return banner("Health and key figures", about,
		g.If(v.GPUs.Total > 0, figure("GPUs in use", withUnit(gpus(v.GPUs.Used), " of "+gpus(v.GPUs.Total)), nodes)),
		figure("Waiting", workloadCount(waiting), longest),
		g.If(m.Hourly > 0, figure("Cost now", perHour(m.Hourly), idle)),
		month.spentFigure(month.Total, "forecast "+overview.Sum(month.Total.Forecast)),
		month.wasteFigure())
}

func (v overviewView) problems(f frame) element {
	title := "Needs no action"
	if v.NeedsYou {
		title = "Needs attention"
	}
	return section("h-problems", len(v.Problems) > 0,
		heading("h-problems", title),
		h.Ul(h.Class("problems"), g.Map(v.Problems, f.problem)),
		g.If(v.MoreProblems > 0, para("after quiet", g.Text("and "+plan.Count(v.MoreProblems, "more problem")))),
		g.If(v.NeedsPlaygroundNote(), para("after small quiet", g.Text(overview.PlaygroundNote))))
}

func (f frame) problem(p overview.Problem) g.Node {
	return h.Li(
		h.Div(h.Title("Since "+f.clock(p.Since)), pill(toneOf(p), overview.Since(p.Since, f.Time))),
		h.Div(h.P(h.B(linked(p.Cause))),
			g.If(len(p.Effect) > 0, para("quiet", sentence(p.Effect))),
			g.If(len(p.Action) > 0, para("quiet", sentence(p.Action)))),
		h.Div(g.If(len(p.Help) > 0, h.P(sentence(p.Help))), command(p.Command.String())))
}

func (v overviewView) waiting(f frame) element {
	type row = overview.WaitingWorkload
	of := func(c column[workload]) column[row] {
		return column[row]{c.name, c.class, func(w row) g.Node { return c.cell(w.Workload) }}
	}
	all := "All workloads"
	if v.MoreWaiting > 0 {
		all = "All " + overview.Thousands(len(v.Waiting)+v.MoreWaiting) + " waiting workloads"
	}
	return section("h-waiting", len(v.Waiting) > 0, heading("h-waiting", "Waiting workloads", moreLink("/ui/workloads/", all)),
		table("stack", v.Waiting, withoutUnused(v.Waiting, func(w row) workload { return w.Workload },
			of(nameColumn), of(userColumn), of(queueColumn(placesOf(v.Queues), "")), of(placeColumn), of(gpusColumn), of(modelColumn),
			of(f.ageColumn("Waiting for", "")), of(f.expectedColumn("Starts", "")),
			column[row]{"Why", "long quiet", func(w row) g.Node { return sentence(w.Why) }})...))
}

type activityView []overview.Event

func viewActivity(_ *http.Request, viewer overview.Viewer, in overview.Input, _ *overview.Overview) (view, error) {
	return activityView(overview.Activity(in, viewer)), nil
}

func (v activityView) title() string { return "Recent activity" }

func (v activityView) parts(f frame) []part {
	return []part{
		{"activity-title", banner("Activity", g.Group{h.H1(h.ID("h-list"), g.Text(v.title()))})},
		{"activity-list", section("h-list", len(v) > 0, f.events(v))},
	}
}
