package web

import (
	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"
)

// missingView is shown for an object that does not exist or is hidden from the viewer. It knows nothing about the object, so it cannot
// reveal which of the two is the case.
type missingView struct {
	isWorkload bool
	// wasOpen is true if the page has shown the object before.
	wasOpen bool
}

func (v missingView) title() string {
	switch {
	case v.wasOpen && v.isWorkload:
		return "This workload is gone"
	case v.wasOpen:
		return "This object is gone"
	}
	return "Not found"
}

func (missingView) parts(frame) []part { return nil }

// missing returns a part that every page has. It is hidden until the object goes away, and then takes the place of the others.
func (f frame) missing() part {
	v, isMissing := f.Page.(missingView)
	if !isMissing {
		return part{"missing", element{"section", "banner", g.Group{g.Attr("hidden")}}}
	}
	about := g.Group{para("path", moreLink("/ui/", "Overview")), h.H1(g.Text(v.title()))}
	if !v.isWorkload {
		return part{"missing", banner(v.title(), append(about, h.P(g.Text("This page does not exist, or you may not see it."))))}
	}
	return part{"missing", banner(v.title(), append(about,
		h.P(g.Text("This workload may have finished or been deleted, or you may not see it.")),
		h.P(g.Text("To find out what a past workload has cost, see the "),
			h.A(h.Href("/ui/workloads/?state=finished"), g.Text("workloads that have ended")), g.Text(" or "),
			h.A(h.Href("/ui/spending/"), g.Text("Spending")), g.Text("."))))}
}
