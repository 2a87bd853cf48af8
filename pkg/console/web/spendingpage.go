package web

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// spendingView shows the spending in a period. Its Statement is empty until the manager has read the ledger.
type spendingView struct {
	*usage.Statement

	// period is empty for the current month. The page of any other period does not update itself, because it has to decode the ledger.
	period string

	ledger  *ledger.Ledger
	answers *ledgerAnswers
	// queues are the queues that the viewer may see, and seesAll is true if they may see the cost of all of them.
	queues  []overview.Queue
	seesAll bool
	// showsAll is true if the viewer has asked for all rows of long tables.
	showsAll bool
	// observesOnly is true if queues have no pages to link to.
	observesOnly bool
}

// spendingFor returns the spending in the current month.
func (s *Server) spendingFor(r *http.Request, in overview.Input, o *overview.Overview) (spendingView, error) {
	month, err := s.spendingIn("", r, in, o)
	if errors.Is(err, errNoLedger) { // The page updates itself as soon as there is a ledger.
		return spendingView{Statement: &usage.Statement{}}, nil
	}
	return month, err
}

func (s *Server) spendingIn(period string, r *http.Request, in overview.Input, o *overview.Overview) (spendingView, error) {
	l, viewer, err := s.ledgerFor(r, o)
	if err != nil {
		return spendingView{}, err
	}
	v := spendingView{
		period: period, ledger: l, answers: &s.answers, queues: o.QueuesFor(viewer), seesAll: viewer.Nodes && viewer.Queues,
		showsAll: r.URL.Query().Has("all"), observesOnly: s.ObservesOnly,
	}
	if period == "" {
		v.Statement = s.reporter.Month(l, in, viewer)
	} else if v.Statement, err = s.reporter.Past(l, in, viewer, period); err != nil {
		return spendingView{}, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if s.ObservesOnly { // A label is enough to name a team here, and each team should get its color.
		v.queues = slices.Clone(v.queues)
		for _, t := range v.Teams {
			if t.Queue != "" && in.Snapshot.Queue(t.Queue) == nil {
				v.queues = append(v.queues, overview.Queue{Name: t.Queue})
			}
		}
	}
	return v, nil
}

func (s *Server) viewSpending(r *http.Request, _ overview.Viewer, in overview.Input, o *overview.Overview) (view, error) {
	if period := periodOf(r); period != "" {
		return s.spendingIn(period, r, in, o)
	}
	return s.spendingFor(r, in, o)
}

func (v spendingView) title() string { return "Spending" }

func (v spendingView) parts(frame) []part {
	if v.isUnrecorded() {
		return []part{{"spending", v.summary()}}
	}
	shown, showAll := v.Teams, ""
	if main := mainTeams(v.Teams); len(main) < len(shown) && !v.showsAll {
		shown, showAll = main, "Show all queues"
	}
	return []part{
		{"spending", v.summary()},
		{"spending-by-team", v.chartByTeam().half()},
		{"spending-chart", v.chartOfWaste().half()},
		{"spending-teams", v.teams(shown, v.links(usage.QueueSheet, showAll), true)},
		{"spending-namespaces", v.namespaces()},
		{"spending-wasters", v.wasters()},
		{"spending-categories", v.categories()},
	}
}

// isUnrecorded reports whether a past period has ended before the ledger began.
func (v spendingView) isUnrecorded() bool { return v.period != "" && !v.From.Before(v.To) }

// spent prints the cost of some usage, with a tilde if a part of it is an estimate.
func spent(u ledger.Usage) g.Node {
	if usage.AmountsOf(u).IsCostUnknown() {
		return quiet(usage.Unknown)
	}
	if u.Estimated.Cost == 0 {
		return g.Text(overview.Sum(u.Total().Cost))
	}
	return h.Span(h.Title(overview.Sum(u.Estimated.Cost)+" of this is an estimate"), g.Text("~"+overview.Sum(u.Total().Cost)))
}

// percentOf formats the cost of a part as a percentage of the cost of the whole.
func percentOf(part, whole ledger.Amount) string {
	return fmt.Sprintf("%.0f%%", 100*float64(part.Cost)/float64(max(1, whole.Cost)))
}

func wastedPercent(u ledger.Usage) string {
	if usage.AmountsOf(u).IsCostUnknown() {
		return usage.Unknown
	}
	return percentOf(u.Wasted(), u.Total())
}

// exceedsBudget reports whether the whole month costs more than its budget. The forecast of a past month is what it has cost.
func exceedsBudget(s usage.Spending) bool { return s.Budget != nil && s.Forecast > *s.Budget }

func forecastOf(s usage.Spending) g.Node {
	if s.Forecast == 0 && usage.AmountsOf(s.Usage).IsCostUnknown() {
		return quiet(usage.Unknown)
	}
	return h.Span(g.If(exceedsBudget(s), h.Class("bad")), g.Text(overview.Sum(s.Forecast)))
}

func budgetOf(s usage.Spending) g.Node {
	if s.Budget == nil {
		return quiet("none")
	}
	return g.Text(overview.Sum(*s.Budget))
}

// spentFigure shows what has been spent in the period.
func (v spendingView) spentFigure(s usage.Spending, hint string) g.Node {
	name := "Spent"
	if v.isMonth() {
		name += " in " + v.Start.Month().String()
	}
	return g.If(!v.Start.IsZero(), figure(name, spent(s.Usage), hint))
}

func (v spendingView) isMonth() bool { return !v.BudgetsAsOf.IsZero() }

func (v spendingView) forecastFigure(s usage.Spending) g.Node {
	hint := "for the whole month"
	if s.Budget != nil {
		hint = "of a budget of " + overview.Sum(*s.Budget)
	}
	return g.If(!v.Start.IsZero(), figure("Forecast", forecastOf(s), hint))
}

func (v spendingView) wasteFigure() g.Node {
	if usage.AmountsOf(v.Total.Usage).IsCostUnknown() {
		return figure("Wasted", quiet(usage.Unknown), "no node has a price")
	}
	wasted := v.Total.Wasted()
	return g.If(!v.Start.IsZero(), figure("Wasted", g.Text(overview.Sum(wasted.Cost)), percentOf(wasted, v.Total.Total())+" of the spending"))
}

func (v spendingView) summary() element {
	about := g.Group{h.H1(g.Text(v.title())), g.If(v.observesOnly,
		para("quiet", g.Text("capmgr only observes this cluster. It reports what GPUs cost, but schedules and buys nothing.")))}
	if v.Start.IsZero() {
		return banner("Spending", append(about, para("quiet", g.Text("capmgr has not read its ledger yet."))))
	}
	if v.isUnrecorded() {
		return banner("Spending", append(about, v.periodTabs(), para("quiet", g.Text("Nothing is recorded for this period."))))
	}
	summary := banner("Spending", append(about, v.periodTabs(), v.budgetRemarks()), v.figures()...)
	summary.children = append(summary.children, v.notes())
	return summary
}

// budgetRemarks says which budgets are exceeded, and that the budgets of a past month are unknown.
func (v spendingView) budgetRemarks() g.Node {
	var over []message.Text
	if exceedsBudget(v.Total) {
		over = append(over, message.Plain("the cluster"))
	}
	for _, t := range v.Teams {
		if exceedsBudget(t.Spending) {
			over = append(over, message.Plain(t.Queue))
		}
	}
	const maxNamed = 5
	if len(over) > maxNamed {
		over = append(over[:maxNamed], message.Format("%d more", len(over)-maxNamed))
	}
	budgets := "budget of "
	if len(over) > 1 {
		budgets = "budgets of "
	}
	budgets += message.List(over...).String()
	if v.HasForecast {
		return g.If(len(over) > 0, para("bad", g.Text("The forecast exceeds the "+budgets+".")))
	}
	month := v.Start.Month().String()
	return g.Group{
		g.If(len(over) > 0, para("bad", g.Text("The spending in "+month+" exceeds today's "+budgets+"."))),
		g.If(v.isMonth(), para("quiet", g.Text(month+" is compared with today's budgets, because capmgr does not keep earlier ones."))),
	}
}

func (v spendingView) figures() []g.Node {
	const layout = "January 2, 15:04"
	period := "so far"
	if !v.HasForecast {
		period = v.From.UTC().Format(layout) + " to " + v.To.UTC().Format(layout) + " UTC"
	}
	all := []g.Node{
		v.spentFigure(v.Total, period),
		g.If(v.HasForecast, v.forecastFigure(v.Total)),
		g.If(!v.HasForecast && v.Total.Budget != nil, figure("Today's budget", budgetOf(v.Total), "of the cluster")),
		v.wasteFigure(),
		figure("GPU-hours", g.Text(overview.Thousands(v.Total.Total().GPUHours())), ""),
	}
	total := usage.AmountsOf(v.Total.Usage)
	if u := total.Utilization; u != nil {
		all = append(all, figure("GPU utilization", g.Text(u.String()), "of the measured time"))
	}
	if spot := total.Spot; spot != nil && spot.Saved != nil && *spot.Saved > 0 {
		all = append(all, figure("Saved with Spot", g.Text(overview.Sum(*spot.Saved)), "after lost work"))
	}
	return all
}

// notes explains the figures, and says what they leave out.
func (v spendingView) notes() g.Node {
	notes := v.Notes(v.Total.Estimated.Cost)
	if v.LedgerBegan.After(v.Start) {
		notes = append(notes, "capmgr began to count on "+v.LedgerBegan.Format("January 2 at 15:04")+" UTC.")
	}
	class := "small quiet"
	if len(v.Damaged) > 0 {
		class = "bad"
	}
	return g.If(len(notes) > 0, para(class, g.Text(strings.Join(notes, " "))))
}

// mainTeams shortens a large tree to its top level, the queues with a budget, and their ancestors.
func mainTeams(all []usage.Team) (kept []usage.Team) {
	const fewTeams = 15
	if len(all) <= fewTeams {
		return all
	}
	depthOfNext := 0
	for _, t := range slices.Backward(all) {
		if t.Depth == 0 || t.Budget != nil || t.Depth < depthOfNext {
			kept, depthOfNext = append(kept, t), t.Depth
		}
	}
	slices.Reverse(kept)
	return kept
}

// teams lists what some queues have spent. The detailed table has more columns, and explains the forecast.
func (v spendingView) teams(shown []usage.Team, more g.Node, isDetailed bool) element {
	type team = usage.Team
	places, scale := placesOf(v.queues), snapshot.Dollars(1)
	for _, t := range shown {
		scale = max(scale, t.Total().Cost, t.Forecast, *cmp.Or(t.Budget, &scale))
	}
	columns := []column[team]{
		{"Queue", "name", func(t team) g.Node {
			name := quiet(cmp.Or(t.Queue, "no queue"))
			switch {
			case v.observesOnly && t.Queue != "":
				name = g.Text(t.Queue)
			case t.HasPage:
				name = linkTo("queues", t.Queue)
			}
			return queueName(name, t.Depth, places[t.Queue])
		}},
		{"", "gauge wide", func(t team) g.Node { return spendingBar(t.Spending, scale, places[t.Queue]) }},
		{"Spent", "num", func(t team) g.Node { return spent(t.Usage) }},
	}
	budget := func(t team) g.Node { return budgetOf(t.Spending) }
	switch {
	case v.HasForecast:
		columns = append(columns, column[team]{"Forecast", "num", func(t team) g.Node { return forecastOf(t.Spending) }},
			column[team]{"Budget", "num", budget})
	case v.isMonth():
		columns = append(columns, column[team]{"Today's budget", "num", budget})
	default:
		columns = append(columns, textColumn("GPU-hours", "num", func(t team) string { return overview.Thousands(t.Total().GPUHours()) }))
	}
	if isDetailed {
		columns = append(columns, textColumn("Wasted", "num wide", func(t team) string { return wastedPercent(t.Usage) }))
	}
	if isDetailed && v.Total.Marks[ledger.Sampled] > 0 {
		columns = append(columns, textColumn("Utilization", "num wide", func(t team) string { return usage.AmountsOf(t.Usage).Utilization.String() }))
	}
	return section("h-teams", len(shown) > 0, heading("h-teams", "Spending by team", more), table("", shown, columns...),
		g.If(v.isMonth(), para("legend wide",
			legendKey("solid", "spent"), g.If(v.HasForecast, legendKey("pale", "forecast")), legendKey("tick", "monthly budget"))),
		g.If(isDetailed && v.HasForecast, para("after small quiet", g.Text("The forecast assumes that the average of the last week continues."))))
}

// spendingBar draws spending, forecast and budget. The full width stands for scale.
func spendingBar(s usage.Spending, scale snapshot.Dollars, at place) g.Node {
	b := bar{scale: int64(scale), solid: int64(s.Total().Cost), pale: int64(s.Forecast)}
	if s.Budget != nil {
		b.tick = int64(*s.Budget)
	}
	return b.picture(at)
}

// categoryTexts describes the ledger's categories for people who have not read the documentation.
var categoryTexts = [ledger.NumCategories]string{
	ledger.Used:      "running workloads",
	ledger.Idle:      "held but idle",
	ledger.Booting:   "booting nodes",
	ledger.ScaleDown: "empty nodes before scale-down",
	ledger.Spare:     "spare capacity",
	ledger.Lost:      "work lost in restarts",
}

// mainWaste returns the category with the most waste.
func mainWaste(u ledger.Usage) ledger.Category {
	worst := ledger.Idle
	for c := range ledger.NumCategories {
		if c != ledger.Used && u.Parts[c].Compare(u.Parts[worst]) > 0 {
			worst = c
		}
	}
	return worst
}

func (v spendingView) wasters() element {
	type row = ledger.Row
	name := func(r row) g.Node {
		w := r.Workload
		text := g.Text(w.Name)
		if !v.observesOnly {
			text = h.A(h.Href(pathOf("workloads", w.Namespace, strings.ToLower(w.Kind), w.Name)), text)
		}
		return g.Group{span("quiet wide", g.Text(w.Namespace+"/")), text}
	}
	return section("h-wasters", len(v.Wasters) > 0, heading("h-wasters", "Most wasteful workloads", v.links(usage.WasterSheet, "")),
		table("", v.Wasters,
			column[row]{"Workload", "name", name},
			textColumn("Queue", "wide", func(r row) string { return r.Queue }),
			column[row]{"Main cause", "", func(r row) g.Node { return quiet(categoryTexts[mainWaste(r.Usage)]) }},
			column[row]{"Wasted", "num", func(r row) g.Node {
				if usage.AmountsOf(r.Usage).IsCostUnknown() {
					return g.Text(usage.Unknown)
				}
				return g.Text(overview.Sum(r.Usage.Wasted().Cost))
			}},
			column[row]{"Spent", "num wide", func(r row) g.Node { return spent(r.Usage) }}))
}

func (v spendingView) categories() element {
	type category = ledger.Category
	var all []category
	for c := range ledger.NumCategories {
		all = append(all, c)
	}
	parts, total := v.Total.Parts, usage.AmountsOf(v.Total.Usage)
	known := func(c category, isMoney bool, amount g.Node) g.Node {
		isUnknown := (c == ledger.Idle && total.IsIdleUnknown()) || (isMoney && total.IsCostUnknown())
		if isUnknown {
			return quiet(usage.Unknown)
		}
		return amount
	}
	return section("h-categories", len(v.Teams) > 0, heading("h-categories", "Where the money went"),
		table("", all,
			column[category]{"Category", "", func(c category) g.Node { return g.Text(categoryTexts[c]) }},
			column[category]{"GPU-hours", "num wide", func(c category) g.Node {
				return known(c, false, g.Text(overview.Thousands(parts[c].GPUHours())))
			}},
			column[category]{"Cost", "num", func(c category) g.Node { return known(c, true, g.Text(overview.Sum(parts[c].Cost))) }},
			column[category]{"Share", "num", func(c category) g.Node { return known(c, true, quiet(percentOf(parts[c], v.Total.Total()))) }}),
		para("after small quiet", g.Text("For other periods, run "), h.Code(g.Text("capmgr usage"))))
}
