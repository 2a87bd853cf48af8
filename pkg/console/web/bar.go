package web

import (
	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/web/svg"
)

// bar is a horizontal bar in the color of a queue. Its full width stands for scale, which all bars in a table share.
type bar struct {
	scale int64
	// The bar is solid up to the first amount, and pale from there to the second.
	solid, pale int64
	// tick is the position of a vertical mark, which is drawn only if tick is positive.
	tick int64
}

// picture draws the bar. It is hidden from screen readers, because the same row has the amounts as text.
func (b bar) picture(at place) g.Node {
	x := func(amount int64) string { return svg.Percent(100 * float64(amount) / float64(b.scale)) }
	rect := func(class string, amount int64) g.Node {
		return g.If(amount > 0, svg.El("rect", svg.Attrs{"class": class, "y": 5, "height": 10, "rx": 2, "width": x(amount)}))
	}
	return svg.El("svg", svg.Attrs{"class": "bar " + at.colorClass(), "aria-hidden": true},
		rect("track", b.scale), rect("pale", b.pale), rect("solid", b.solid),
		g.If(b.tick > 0, svg.El("line", svg.Attrs{"class": "tick", "x1": x(b.tick), "x2": x(b.tick), "y1": 1, "y2": 19})))
}

// legendKey returns the legend entry for one color or mark in a chart.
func legendKey(class, text string) g.Node { return h.Span(h.I(h.Class("swatch "+class)), g.Text(text)) }
