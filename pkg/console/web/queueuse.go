package web

import (
	"fmt"
	"slices"
	"strings"

	g "maragu.dev/gomponents"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web/svg"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// use is a picture of who uses the GPUs of a queue. Positions are in percent.
type use struct {
	Segments []segment
	Marks    []mark
	Borrowed *segment // the part beyond the quota; nil: none
}

type segment struct {
	overview.Workload
	At, Width float64
	Count     int  // of workloads that are too small to be drawn alone; 0: it is one
	Labeled   bool // there is room for its name
	Narrow    bool // but not on a phone
}

type mark struct {
	At    float64
	Label string
	Limit bool
}

// narrowest is the width of a workload that can be told apart from the next one. Narrower ones are drawn as one.
const narrowest = 1.5

// use draws the workloads that run, against fair share, quota and limit.
func (v queueView) use() use {
	// Marks further away than half the use again would make the use too small to see.
	whole, near := v.Used, max(v.Used, v.FairShare)*3/2
	marks := []mark{
		{Label: "fair share " + gpus(v.FairShare), At: float64(v.FairShare)},
		{Label: "quota " + gpus(v.Quota), At: float64(v.Quota)},
		{Label: "limit " + gpus(v.Limit), At: float64(v.Limit), Limit: true},
	}
	marks = slices.DeleteFunc(marks, func(m mark) bool { return m.At <= 0 || m.At > float64(near) })
	for _, m := range marks {
		whole = max(whole, int64(m.At))
	}
	percent := func(milli float64) float64 { return 90 * milli / float64(max(whole, 1)) } // the last label needs room
	out := use{}
	at := 0.0
	var others *segment
	for _, w := range v.runs() {
		s := segment{Workload: w, At: percent(at), Width: percent(float64(w.GPUs))}
		s.Labeled, s.Narrow = s.Width > 8 && w.Name[0].Name != "", s.Width < 30
		at += float64(w.GPUs)
		if s.Width >= narrowest {
			out.Segments = append(out.Segments, s)
			continue
		}
		if others == nil { // the largest are first
			others = &segment{At: s.At}
		}
		others.Count++
		others.Width += s.Width
		others.GPUs += s.GPUs
	}
	if others != nil {
		others.Labeled, others.Narrow = others.Width > 8, others.Width < 30
		out.Segments = append(out.Segments, *others)
	}
	if borrowed := v.Borrowed(); borrowed > 0 {
		out.Borrowed = &segment{At: percent(float64(v.Used - borrowed)), Width: percent(float64(borrowed))}
	}
	slices.SortStableFunc(marks, func(a, b mark) int { return int(a.At - b.At) })
	for _, m := range marks {
		m.At = percent(m.At)
		if last := len(out.Marks) - 1; last >= 0 && m.At-out.Marks[last].At < 12 { // one label for marks that are close
			out.Marks[last] = mark{m.At, out.Marks[last].Label + ", " + m.Label, out.Marks[last].Limit || m.Limit}
			continue
		}
		out.Marks = append(out.Marks, m)
	}
	return out
}

func (u use) picture(color int, label string) g.Node {
	percent := func(v float64) string { return fmt.Sprintf("%.2f%%", v) }
	rect := func(s segment, class, fill string) g.Node {
		return svg.El("rect", svg.Attrs{
			"class": class, "fill": fill, "x": percent(s.At), "y": 26, "width": percent(s.Width), "height": 20,
		})
	}
	var shapes g.Group
	for _, s := range u.Segments {
		at := svg.Attrs{"class": choose(s.Narrow, "who wide", "who"), "x": percent(s.At), "dx": 2, "y": 62}
		shapes = append(shapes, rect(s, "used", ""), g.If(s.Labeled, svg.El("text", at,
			g.Text(choose(s.Count > 0, plan.Count(s.Count, "workload"), s.Name.String())),
			svg.El("tspan", svg.Attrs{"class": "wide quiet"}, g.Text(" "+gpus(s.GPUs))))))
	}
	if u.Borrowed != nil {
		shapes = append(shapes, rect(*u.Borrowed, "", hatched))
	}
	var labels []string
	for _, m := range u.Marks {
		x, anchor := percent(m.At), choose(m.At > 80, "end", "middle")
		labels = append(labels, m.Label)
		shapes = append(shapes,
			svg.El("line", svg.Attrs{"class": choose(m.Limit, "limit", "share"), "x1": x, "x2": x, "y1": 18, "y2": 50}),
			svg.Text(m.Label, svg.Attrs{"class": "wide", "x": x, "y": 13, "text-anchor": anchor}))
	}
	return g.Group{
		svg.El("svg", svg.Attrs{"class": fmt.Sprint("gpus q", color), "role": "img", "aria-label": label}, shapes),
		para("narrow small quiet", g.Text(strings.Join(labels, ", "))),
	}
}
