package web

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web/svg"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxColor is the colour that all further top-level queues share.
const maxColor = 8

// place is where a queue stands in the tree.
type place struct {
	Color int    // of its ancestor at the top
	Path  string // its ancestors and itself, with spaces
}

func placesOf(queues []overview.Queue) map[string]place {
	places, top := map[string]place{}, 0
	for _, q := range queues { // parents come first
		if q.Depth == 0 {
			top++
		}
		places[q.Name] = place{min(top, maxColor), strings.TrimSpace(places[q.Parent].Path + " " + q.Name)}
	}
	return places
}

// bar is the picture of a queue in percent. The fair shares of all queues stand on one vertical line.
type bar struct {
	Used, Borrowed, Lent, Limit float64 // the last two are ends; 0: none
	Label                       string
}

const shareAt = 200.0 / 3

func barOf(q *overview.Queue) bar {
	whole := cmp.Or(q.FairShare, max(q.Quota, 0), max(q.Used, 0), 1000)
	at := func(v int64) float64 { return math.Min(100, shareAt*float64(v)/float64(whole)) }
	b := bar{Used: at(q.Used - q.Borrowed()), Label: fmt.Sprintf("%s used, fair share %s, quota %s, limit %s",
		snapshot.FormatGPUs(q.Used), gpus(q.FairShare), amount(q.Quota), amount(q.Limit))}
	b.Borrowed = at(q.Used) - b.Used
	if q.Lent() > 0 {
		b.Lent = at(q.Quota) - at(q.Used)
	}
	if q.Limit > 0 && shareAt*float64(q.Limit)/float64(whole) <= 100 {
		b.Limit = at(q.Limit)
	}
	if len(q.Lenders) > 0 {
		b.Label += ", borrows from " + strings.Join(q.Lenders[:min(3, len(q.Lenders))], ", ")
	}
	return b
}

func (b bar) picture() g.Node {
	used, borrowed, limit := svg.Percent(b.Used), svg.Percent(b.Borrowed), svg.Percent(b.Limit)
	return svg.El("svg", svg.Attrs{"class": "bar", "role": "img", "aria-label": b.Label},
		svg.El("title", nil, g.Text(b.Label)),
		g.If(b.Used != 0, svg.El("rect", svg.Attrs{"class": "used", "y": 6, "width": used, "height": 10})),
		g.If(b.Borrowed != 0, g.Group{
			svg.El("rect", svg.Attrs{"class": "borrowed", "x": used, "y": 6, "width": borrowed, "height": 10}),
			svg.El("rect", svg.Attrs{"fill": hatched, "x": used, "y": 6, "width": borrowed, "height": 10}),
		}),
		g.If(b.Lent != 0,
			svg.El("rect", svg.Attrs{"class": "lent", "x": used, "y": 6.5, "width": svg.Percent(b.Lent), "height": 9})),
		shareLine(0),
		g.If(b.Limit != 0, svg.El("line", svg.Attrs{"class": "limit", "x1": limit, "x2": limit, "y1": 3, "y2": 19})))
}

// shareLine marks the fair share in a bar, from a height down.
func shareLine(from int) g.Node {
	at := svg.Percent(shareAt)
	return svg.El("line", svg.Attrs{"class": "share", "x1": at, "x2": at, "y1": from, "y2": 22})
}

func barLegend() g.Node {
	entry := func(text string, size svg.Attrs, shapes ...g.Node) g.Node {
		return h.Span(svg.El("svg", size, shapes...), g.Text(" "+text))
	}
	filled := svg.Attrs{"width": 26, "height": 9, "class": "q8"}
	return para("legend small quiet", h.Aria("hidden", "true"),
		entry("within quota", filled, svg.El("rect", svg.Attrs{"class": "used", "width": 26, "height": 9})),
		entry("borrowed", filled, svg.El("rect", svg.Attrs{"class": "borrowed", "width": 26, "height": 9}),
			svg.El("rect", svg.Attrs{"fill": hatched, "width": 26, "height": 9})),
		entry("lent", svg.Attrs{"width": 26, "height": 9},
			svg.El("rect", svg.Attrs{"class": "lent", "x": 0.5, "y": 0.5, "width": 25, "height": 8})),
		entry("limit", svg.Attrs{"width": 4, "height": 12},
			svg.El("line", svg.Attrs{"class": "limit", "x1": 2, "x2": 2, "y2": 12})))
}

func amount(v int64) string {
	if v == snapshot.Unlimited {
		return "unlimited"
	}
	return gpus(v)
}

// queueRow is one line of the queue tree.
type queueRow struct {
	overview.Queue
	Bar    bar
	Color  int
	Open   []queueRow // descendants that are always shown: work waits there, or they use more than their share
	Closed []queueRow // the others
}

// withDescendants returns the line of a top-level queue, and those of its descendants.
func (r queueRow) withDescendants() g.Node {
	more := h.Span()
	if len(r.Closed) > 0 {
		more = h.Button(h.Type("button"), h.Class("open"),
			h.Aria("expanded", "false"), h.Aria("controls", "in-"+r.Name),
			h.Aria("label", plan.Count(len(r.Closed), "more queue")+" in "+r.Name), g.Textf("%d", len(r.Closed)))
	}
	descendant := func(r queueRow) g.Node { return r.line(" sub", nil, h.Span()) }
	return h.Li(r.line("", span("key", h.Aria("hidden", "true"), g.Text(strings.ToUpper(r.Name[:1]))), more),
		g.Map(r.Open, descendant),
		g.If(len(r.Closed) > 0, h.Div(h.ID("in-"+r.Name), g.Attr("hidden"), g.Map(r.Closed, descendant))))
}

func (r queueRow) line(class string, key, last g.Node) g.Node {
	state := choose(r.Waiting > 0, fmt.Sprint(r.Waiting, " wait"), "")
	return div(fmt.Sprint("row q", r.Color, class), h.Data("queue", r.Name),
		h.A(h.Href(pathOf("queues", r.Name)), key, g.Text(r.Name)),
		r.Bar.picture(),
		span("num", g.Text(gpus(r.Used))),
		span("small quiet nowrap", g.Text(choose(r.State != "", r.StateText(), state))),
		last)
}

// maxOpen is how many descendants of a queue are shown without a click, so that the first screen does not grow with the
// cluster.
const maxOpen = 2

// queueRows returns the top-level queues with their descendants.
func queueRows(queues []overview.Queue, places map[string]place) (rows []queueRow) {
	for k := range queues {
		q := &queues[k]
		row := queueRow{Queue: *q, Bar: barOf(q), Color: places[q.Name].Color}
		if q.Depth == 0 {
			rows = append(rows, row)
			continue
		}
		top := &rows[len(rows)-1]
		if (q.State != "" || len(queues) <= fewNodes) && (len(top.Open) < maxOpen || len(queues) <= fewNodes) {
			top.Open = append(top.Open, row)
		} else {
			top.Closed = append(top.Closed, row)
		}
	}
	return rows
}
