package web

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxListed limits the number of rows, because the whole list is sent again whenever one row changes.
const maxListed = 500

// listed is a row of the list of workloads.
type listed struct {
	workload

	// waited and total are known only for the workloads that come from the ledger.
	waited time.Duration
	total  snapshot.Dollars
}

func (w listed) object() message.Object { return w.Name[0].Object }

// kind returns the kind of the object that the user has created.
func (w listed) kind() string {
	if w.OfRayService {
		return "RayService"
	}
	return w.object().Kind
}

// workloadsView lists workloads. The query parameters q, queue and state filter the list, and sort names the column to sort by.
type workloadsView struct {
	query url.Values
	// current and finished are the rows of two tables. Only a search shows both.
	current, finished []listed
	places            map[string]place
	// queues and nodes are the other objects whose names match the search.
	queues, nodes []string
}

func (v workloadsView) title() string { return "Workloads" }

func (v workloadsView) showsFinished() bool { return v.query.Get("state") == "finished" }

func (v workloadsView) search() string { return strings.ToLower(strings.TrimSpace(v.query.Get("q"))) }

func (s *Server) viewWorkloads(r *http.Request, viewer overview.Viewer, in overview.Input, o *overview.Overview) (view, error) {
	v := workloadsView{query: r.URL.Query(), places: placesOf(o.QueuesFor(viewer))}
	v.query.Del("version") // Requests for updates add this parameter, and it must not end up in links.
	search, queue, state := v.search(), v.query.Get("queue"), v.query.Get("state")
	matches := func(name string) bool { return strings.Contains(strings.ToLower(name), search) }
	isFilteredOut := func(w listed) bool {
		return !slices.ContainsFunc([]string{w.object().Name, w.object().Namespace, w.kind(), w.Queue, w.User, w.ModelText()}, matches) ||
			queue != "" && !slices.Contains(strings.Fields(v.places[w.Queue].Path), queue) ||
			state != "" && !strings.EqualFold(phaseOf(w.workload), state)
	}
	var err error
	switch {
	case v.showsFinished():
		v.finished, err = s.finishedFor(r, in, o, currentFor(in, viewer), search != "")
	case search != "" && state == "":
		v.finished, err = s.finishedFor(r, in, o, nil, true) // The workloads whose pods remain are among the current ones.
		fallthrough
	default:
		v.current = currentFor(in, viewer)
	}
	v.current, v.finished = slices.DeleteFunc(v.current, isFilteredOut), slices.DeleteFunc(v.finished, isFilteredOut)
	if search == "" {
		return v, err
	}
	v.queues = slices.DeleteFunc(slices.Sorted(maps.Keys(v.places)), func(name string) bool { return !matches(name) })
	for _, n := range in.Snapshot.Nodes {
		if viewer.Nodes && (matches(n.Name) || matches(n.GPUModel)) && len(v.nodes) < fewNodes {
			v.nodes = append(v.nodes, n.Name)
		}
	}
	return v, err
}

// currentFor returns the workloads that exist, with the waiting ones first.
func currentFor(in overview.Input, viewer overview.Viewer) []listed {
	var waiting, others []listed
	for _, w := range overview.Workloads(in, viewer) {
		if w.Running {
			others = append(others, listed{workload: w})
		} else {
			waiting = append(waiting, listed{workload: w})
		}
	}
	return append(waiting, others...)
}

// finishedFor returns the viewer's recently finished workloads, newest first. For the ledger, a workload is unfinished as long
// as its pods remain, so the current workloads say which of those have finished.
func (s *Server) finishedFor(
	r *http.Request, in overview.Input, o *overview.Overview, current []listed, includesOld bool,
) (rows []listed, _ error) {
	l, viewer, err := s.ledgerFor(r, o)
	if errors.Is(err, errNoLedger) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	remaining := map[message.Object]workload{}
	for _, w := range current {
		if w.Reason == plan.Finished {
			remaining[w.object()] = w.workload
		}
	}
	exists, recorded := existingWorkloads(in.Snapshot), s.answers.recent
	if includesOld {
		recorded = s.answers.kept
	}
	for _, w := range recorded(l) {
		switch row, remains := remaining[w.Ref.Object()]; {
		case !viewer.Namespaces(w.Ref.Namespace):
		case !w.Finished && remains:
			row.Runtime = max(0, w.Runtime-max(0, w.Ended.Sub(row.Since))) // The ledger counts the time since its end as runtime.
			rows = append(rows, listed{row, w.Wait, w.Usage.Total().Cost})
		case w.Finished || hasJustGone(w, l, exists):
			row = pastRowOf(w)
			row.Since = cmp.Or(row.Since, l.AsOf)
			rows = append(rows, listed{row, w.Wait, w.Usage.Total().Cost})
		}
	}
	slices.SortStableFunc(rows, func(a, b listed) int { return b.Since.Compare(a.Since) })
	return rows, nil
}

func (v workloadsView) parts(f frame) []part {
	found := func(label, pages string, names []string) g.Node {
		links := g.Group{g.Text(label + ": ")}
		for k, name := range names {
			links = append(links, g.If(k > 0, g.Text(", ")), linkTo(pages, name))
		}
		return g.If(len(names) > 0, para("found", links))
	}
	limit := func(rows []listed) g.Node {
		return g.If(len(rows) > maxListed, note("Only the first "+overview.Thousands(maxListed)+" are shown"))
	}
	return []part{
		{"workload-filters", banner("Filters", g.Group{h.H1(g.Text(v.title())), v.filters()})},
		{"workload-list", section("h-list", !v.showsFinished(), heading("h-list", v.currentTitle(), limit(v.current)),
			found("Matching queues", "queues", v.queues), found("Matching nodes", "nodes", v.nodes),
			g.If(len(v.current) > 0, v.table(v.current, v.currentColumns(f))))},
		{"finished-list", section("h-finished", v.showsFinished() || len(v.finished) > 0,
			heading("h-finished", v.finishedTitle(f), limit(v.finished)),
			g.If(len(v.finished) > 0, v.table(v.finished, v.finishedColumns(f))))},
	}
}

func (v workloadsView) currentTitle() string {
	if len(v.finished) > 0 {
		return plan.Count(len(v.current), "current workload")
	}
	return plan.Count(len(v.current), "workload")
}

func (v workloadsView) finishedTitle(f frame) string {
	period := finishedPeriod
	if v.search() != "" {
		period = ledger.DetailDays * ledger.Day
	}
	title := fmt.Sprintf("%s ended in the last %d days", plan.Count(len(v.finished), "workload"), period/ledger.Day)
	if slices.ContainsFunc(v.finished, func(w listed) bool { return w.Running && f.Time.Sub(w.Since) > period }) {
		title += ", or earlier but with pods left"
	}
	return title
}

// link returns the address of the list with one parameter changed.
func (v workloadsView) link(key, value string) g.Node {
	query := maps.Clone(v.query)
	query.Set(key, value)
	maps.DeleteFunc(query, func(_ string, values []string) bool { return values[0] == "" })
	return h.Href("?" + query.Encode())
}

func (v workloadsView) filters() g.Node {
	tab := func(name, state string) g.Node {
		return h.A(v.link("state", state), g.If(v.query.Get("state") == state, h.Aria("current", "true")), g.Text(name))
	}
	keep := func(key string) g.Node { return h.Input(h.Type("hidden"), h.Name(key), h.Value(v.query.Get(key))) }
	return h.Form(h.Class("filters"), h.Action("/ui/workloads/"), keep("state"), keep("sort"),
		div("tabs", tab("Current", ""), tab("Waiting", "waiting"), tab("Running", "running"), tab("Ended", "finished")),
		h.Select(h.ID("queue-filter"), h.Name("queue"), h.Aria("label", "Queue"), h.Option(h.Value(""), g.Text("All queues")),
			g.Map(slices.Sorted(maps.Keys(v.places)), func(name string) g.Node {
				return h.Option(g.If(name == v.query.Get("queue"), h.Selected()), g.Text(name))
			})),
		h.Input(h.Type("search"), h.Name("q"), h.Value(v.query.Get("q")), h.Aria("label", "Filter"),
			h.Placeholder("Name, user, namespace, model")),
		h.Button(h.Class("wide"), g.Text("Apply")))
}

// sortable is a column by which the list can be sorted. Its order puts the most interesting rows first.
type sortable struct {
	column[listed]

	key   string
	order func(a, b listed) int
}

func by[T cmp.Ordered](value func(listed) T) func(a, b listed) int {
	return func(a, b listed) int { return cmp.Compare(value(a), value(b)) }
}

// listedColumn adapts a column that other tables have too.
func listedColumn(c column[workload]) column[listed] {
	return column[listed]{c.name, c.class, func(w listed) g.Node { return c.cell(w.workload) }}
}

var bySince = by(func(w listed) int64 { return w.Since.Unix() })

// firstColumns returns the columns that both tables begin with.
func (v workloadsView) firstColumns(f frame) []sortable {
	text := func(name string, value func(listed) string) sortable {
		return sortable{textColumn(name, "wide quiet", value), strings.ToLower(name), by(value)}
	}
	name := func(w listed) g.Node { return g.Group{linked(w.Name), f.narrowDetails(w.workload)} }
	state := func(w listed) g.Node {
		return h.Span(g.If(w.Ending == "", h.Title(string(w.Reason))), statePill(w.workload))
	}
	return []sortable{
		{column[listed]{nameColumn.name, nameColumn.class, name}, "name", by(func(w listed) string { return w.object().Name })},
		{listedColumn(userColumn), "user", by(func(w listed) string { return w.User })},
		{listedColumn(queueColumn(v.places, "wide")), "queue", by(func(w listed) string { return w.Queue })},
		{listedColumn(placeColumn), "place", by(func(w listed) int { return cmp.Or(w.Place, math.MaxInt) })},
		text("Namespace", func(w listed) string { return w.object().Namespace }),
		text("Kind", listed.kind),
		{listedColumn(gpusColumn), "gpus", by(func(w listed) int64 { return -w.GPUs })},
		{column[listed]{"State", "", state}, "state", by(func(w listed) string { return stateOf(w.workload) })},
		{listedColumn(modelColumn), "model", by(listed.ModelText)},
	}
}

// narrowDetails returns a line for the most important columns that a phone has no room for.
func (f frame) narrowDetails(w workload) g.Node {
	details := []string{w.Queue, w.User, w.ModelText()}
	switch {
	case w.Reason == plan.Finished:
		details = append(details, "ended "+f.clock(w.Since))
	case w.Expected.IsZero():
	case w.Running:
		details = append(details, "ends "+f.clock(w.Expected))
	default:
		details = append(details, "starts "+f.clock(w.Expected))
	}
	return div("narrow small quiet", g.Text(strings.Join(slices.DeleteFunc(details, func(s string) bool { return s == "" }), ", ")))
}

func (v workloadsView) currentColumns(f frame) []sortable {
	return append(v.firstColumns(f),
		sortable{listedColumn(f.ageColumn("Time in state", "wide")), "since", bySince},
		sortable{listedColumn(f.expectedColumn("Starts or ends", "wide")), "expected", by(expectedOrder)},
		sortable{listedColumn(costColumn), "cost", by(func(w listed) snapshot.Dollars { return -w.Hourly })},
		sortable{column: column[listed]{"", "wide nowrap", dashboardLink}})
}

func (v workloadsView) finishedColumns(f frame) []sortable {
	duration := func(name string, value func(listed) time.Duration) sortable {
		cell := textColumn(name, "nowrap wide", func(w listed) string { return overview.Duration(value(w)) })
		return sortable{cell, strings.ToLower(name), by(func(w listed) time.Duration { return -value(w) })}
	}
	return append(v.firstColumns(f),
		duration("Waited", func(w listed) time.Duration { return w.waited }),
		duration("Ran", func(w listed) time.Duration { return w.Runtime }),
		sortable{textColumn("Ended", "nowrap wide", func(w listed) string { return f.clock(w.Since) }), "since", bySince},
		sortable{textColumn("Cost", "num", func(w listed) string { return overview.Sum(w.total) }), "cost",
			by(func(w listed) snapshot.Dollars { return -w.total })})
}

// expectedOrder sorts the workloads without an expected time last.
func expectedOrder(w listed) int64 {
	if w.Expected.IsZero() {
		return math.MaxInt64
	}
	return w.Expected.Unix()
}

func dashboardLink(w listed) g.Node {
	o := w.object()
	return g.If(w.HasDashboard, moreLink(pathOf("workloads", o.Namespace, strings.ToLower(o.Kind), o.Name)+"#dashboard", "Ray dashboard"))
}

// table renders the rows, sorted by the column in the sort parameter. A minus sign before the column's key reverses the order.
func (v workloadsView) table(unsorted []listed, all []sortable) g.Node {
	key, isReversed := strings.CutPrefix(v.query.Get("sort"), "-")
	rows, headers := slices.Clone(unsorted), map[string]g.Node{}
	var columns []column[listed]
	for _, c := range all {
		if isUnused(c.name, rows, func(w listed) workload { return w.workload }) {
			continue
		}
		columns = append(columns, c.column)
		if c.order == nil {
			continue
		}
		headers[c.name] = h.A(v.link("sort", c.key), g.Text(c.name))
		if c.key == key {
			direction, class, opposite := 1, "sorted", "-"+key
			if isReversed {
				direction, class, opposite = -1, "sorted reversed", key
			}
			slices.SortStableFunc(rows, func(a, b listed) int { return direction * c.order(a, b) })
			headers[c.name] = h.A(h.Class(class), v.link("sort", opposite), g.Text(c.name))
		}
	}
	return tableWithHeaders("", rows[:min(len(rows), maxListed)], func(c column[listed]) g.Node { return headers[c.name] }, columns...)
}
