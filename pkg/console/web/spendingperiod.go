package web

import (
	"encoding/csv"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/usage"
)

// This file lets the viewer choose the period of the Spending page, and download its tables.

// periodOf returns the period that a request asks for. It is empty for the current month.
func periodOf(r *http.Request) string { return r.URL.Query().Get("period") }

// spendingPath returns the address of the Spending page or of one of its files. The other parameters have no values.
func spendingPath(file, period string, parameters ...string) string {
	if period != "" {
		parameters = append([]string{"period=" + url.QueryEscape(period)}, parameters...)
	}
	return strings.TrimSuffix("/ui/spending/"+file+"?"+strings.Join(parameters, "&"), "?")
}

func (v spendingView) periodTabs() g.Node {
	tab := func(name, period string) g.Node {
		return h.A(h.Href(spendingPath("", period)), g.If(period == v.period, h.Aria("current", "true")), g.Text(name))
	}
	return div("filters", div("tabs",
		tab("This month", ""), tab("Last month", usage.LastMonth), tab("7 days", "7d"), tab("30 days", "30d"), tab("90 days", "90d")))
}

// links returns the links beside the heading of a table. showAll is the text of the link to its other rows, if it has any.
func (v spendingView) links(sheet usage.Sheet, showAll string) g.Node {
	return span("links", g.If(showAll != "", moreLink(spendingPath("", v.period, "all"), showAll)),
		moreLink(spendingPath(string(sheet)+".csv", v.period), "Download CSV"))
}

// serveSheet sends a table of the Spending page with all of its rows.
func (s *Server) serveSheet(w http.ResponseWriter, r *http.Request) {
	last, _, err := s.readFor(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	v, err := s.spendingIn(periodOf(r), r, last.input, last.overview)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	sheet := strings.TrimSuffix(r.PathValue("file"), ".csv")
	lines := v.Lines(usage.Sheet(sheet))
	if lines == nil {
		s.fail(w, r, errNotFound)
		return
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="capmgr-%s-%s-to-%s.csv"`,
		sheet, v.From.UTC().Format(time.DateOnly), v.To.Add(-time.Second).UTC().Format(time.DateOnly)))
	if err := csv.NewWriter(w).WriteAll(lines); err != nil {
		s.Log.V(1).Info("Failed to send a table of the spending", "err", err.Error())
	}
}
