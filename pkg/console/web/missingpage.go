package web

import (
	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"
)

// missingView is shown for an object that does not exist or is hidden from the viewer. It knows nothing about the object, so it cannot
// reveal which of the two is the case.
type missingView struct{ isWorkload bool }

func (missingView) title() string { return "Not found" }

func (v missingView) parts(frame) []part {
	about := g.Group{para("path", moreLink("/ui/", "Overview")), h.H1(g.Text(v.title()))}
	if !v.isWorkload {
		return []part{{"missing", banner(v.title(), append(about, h.P(g.Text("This page does not exist, or you may not see it."))))}}
	}
	return []part{{"missing", banner(v.title(), append(about,
		h.P(g.Text("This workload may have finished or been deleted, or you may not see it.")),
		h.P(g.Text("To find out what a past workload has cost, see the "),
			h.A(h.Href("/ui/workloads/?state=finished"), g.Text("finished workloads")), g.Text(" or "),
			h.A(h.Href("/ui/spending/"), g.Text("Spending")), g.Text("."))))}}
}
