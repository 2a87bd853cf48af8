package web

import (
	"net/url"
	"strings"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file has the elements that several pages use. Texts and attributes are escaped by gomponents, and every
// link to an object is made by pathOf.

func div(class string, children ...g.Node) g.Node  { return h.Div(h.Class(class), g.Group(children)) }
func span(class string, children ...g.Node) g.Node { return h.Span(h.Class(class), g.Group(children)) }
func para(class string, children ...g.Node) g.Node { return h.P(h.Class(class), g.Group(children)) }

func quiet(text string) g.Node { return span("quiet", g.Text(text)) }
func note(text string) g.Node  { return span("small quiet", g.Text(text)) }

func count(n int, noun string) g.Node { return g.Text(plan.Count(n, noun)) }

// choose returns one of two values.
func choose[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

// heading is the first line of a section that is labelled by id.
func heading(id, text string, beside ...g.Node) g.Node {
	return div("head", h.H2(h.ID(id), g.Text(text)), g.Group(beside))
}

// section returns a section with a heading. If it has nothing to show, it is hidden and empty, so that an update can
// replace it.
func section(labelledBy string, shown bool, children ...g.Node) element {
	if !shown {
		children = []g.Node{g.Attr("hidden")}
	}
	return element{"section", append(g.Group{h.Aria("labelledby", labelledBy)}, children...)}
}

// banner returns the first section of a page: what it is about, and figures beside that.
func banner(label string, about []g.Node, figures ...g.Node) element {
	return element{"section", g.Group{h.Class("health"), h.Aria("label", label), h.Div(about...),
		g.If(len(figures) > 0, h.Dl(h.Class("money"), g.Group(figures)))}}
}

func figure(name string, value ...g.Node) g.Node { return h.Div(h.Dt(g.Text(name)), h.Dd(value...)) }

func perHour(d snapshot.Dollars) g.Node {
	return g.Group{g.Text(overview.Hourly(d)), h.Small(g.Text("/h"))}
}

// cost is the cost per hour, "" if there is none.
func cost(d snapshot.Dollars) string { return choose(d != 0, overview.Hourly(d)+"/h", "") }

// column is a column of a table.
type column[T any] struct {
	name, class string
	cell        func(T) g.Node
}

// table returns a table with a row for each value.
func table[T any](class string, rows []T, columns ...column[T]) g.Node {
	classOf := func(name string) g.Node { return g.If(name != "", h.Class(name)) }
	return h.Table(classOf(class),
		h.THead(h.Tr(g.Map(columns, func(c column[T]) g.Node { return h.Th(classOf(c.class), g.Text(c.name)) }))),
		h.TBody(g.Map(rows, func(row T) g.Node {
			return h.Tr(g.Map(columns, func(c column[T]) g.Node { return h.Td(classOf(c.class), c.cell(row)) }))
		})))
}

// pathOf returns the path of a page.
func pathOf(segments ...string) string {
	path := "/ui"
	for _, s := range segments {
		path += "/" + url.PathEscape(s)
	}
	return path
}

// linkTo returns the name of a queue, node or node group as a link. pages is the first segment of its path.
func linkTo(pages, name string) g.Node { return h.A(h.Href(pathOf(pages, name)), g.Text(name)) }

// linked returns a text in which the names of objects are links.
func linked(text message.Spans) g.Node {
	return g.Map(text, func(p message.Span) g.Node {
		name := span("nowrap", g.Text(p.Text))
		switch {
		case p.Name == "":
			return words(p.Text)
		case p.Gone:
			return name
		case p.Namespace == "" && p.Kind == message.NodeKind:
			return h.A(h.Href(pathOf("nodes", p.Name)), name)
		case p.Namespace == "":
			return h.A(h.Href(pathOf("queues", p.Name)), name)
		}
		return h.A(h.Href(pathOf("workloads", p.Namespace, strings.ToLower(p.Kind), p.Name)), name)
	})
}

// words returns a text in which names do not break at hyphens.
func words(text string) g.Node {
	const longest = 32 // a phone has room for it
	return g.Map(strings.SplitAfter(text, " "), func(w string) g.Node {
		if strings.Contains(strings.Trim(w, "- "), "-") && len(w) <= longest {
			return span("nowrap", g.Text(w))
		}
		return g.Text(w)
	})
}

// command returns a command with a button that copies it, nothing for "".
func command(text string) g.Node {
	return g.If(text != "", div("cmd", h.Code(g.Text(text)), h.Button(h.Type("button"), g.Text("Copy"))))
}

// clock formats a time as of the cycle that the page shows.
func (f frame) clock(at time.Time) string { return overview.Clock(at, f.Time) }

// expected returns a time between two words, or says that it is not known.
func (f frame) expected(before string, at time.Time, after string) g.Node {
	if at.IsZero() {
		return quiet("not known")
	}
	return g.Text(before + f.clock(at) + after)
}

// lasting formats how long a workload runs or waits.
func (f frame) lasting(since time.Time) string {
	if d := f.Time.Sub(since); d >= time.Minute {
		return overview.Duration(d)
	}
	return "< 1 min"
}

// acts lists what capmgr did, and how that changed the cost per hour.
func (f frame) acts(acts []overview.Event) g.Node {
	return h.Ol(h.Class("acts"), g.Map(acts, func(a overview.Event) g.Node {
		return h.Li(h.Time(h.DateTime(a.Time.UTC().Format(time.RFC3339)), g.Text(f.clock(a.Time))),
			h.Span(linked(a.Text)),
			g.If(a.Hourly != 0, span("num", g.Text(choose(a.Hourly < 0, "−"+cost(-a.Hourly), "+"+cost(a.Hourly))))))
	}))
}

// timeline lists what has happened, what is the case now, and what is expected.
func (f frame) timeline(history []overview.Event, now string, expected []overview.Event) element {
	return section("h-time", true, heading("h-time", "What happened"), h.Ol(h.Class("time"),
		g.Map(history, func(a overview.Event) g.Node {
			return h.Li(h.Time(g.Text(f.clock(a.Time))), h.Span(linked(a.Text)))
		}),
		h.Li(h.Class("now-is"), h.Time(g.Text(f.clock(f.Time))), h.Span(h.B(g.Text(now)))),
		g.Map(expected, func(a overview.Event) g.Node {
			return h.Li(h.Class("expected"), h.Time(g.Text(f.clock(a.Time))), span("quiet", linked(a.Text)))
		})))
}

func gpus(milli int64) string {
	if milli%1000 == 0 {
		return overview.Thousands(milli / 1000)
	}
	return snapshot.FormatMilli(milli)
}
