package web

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// queuesView shows the whole queue tree.
type queuesView []overview.Queue

func viewQueues(_ *http.Request, viewer overview.Viewer, _ overview.Input, o *overview.Overview) (view, error) {
	return queuesView(o.QueuesFor(viewer)), nil
}

func (v queuesView) title() string { return "Queues" }

func (v queuesView) parts(frame) []part {
	const terms = "The quota is guaranteed. The fair share is what a queue gets when all queues compete: as much of its quota as it " +
		"needs, plus a part of the remaining GPUs. A queue may borrow more while others need less, but never exceeds its limit."
	return []part{
		{"queues-title", banner("Queues", g.Group{h.H1(g.Text(v.title())), para("quiet", g.Text(terms))})},
		{"queues", section("h-queues", len(v) > 0, heading("h-queues", "GPUs by queue"), queueTable{v, placesOf(v), true}.node())},
		{"queue-models", modelsCard(v)},
	}
}

type queueView struct {
	*overview.QueueDetails

	// subtree has the queue and its descendants.
	subtree  queueTable
	spending spendingView
}

func (v queueView) title() string { return "Queue " + v.Name }

func (s *Server) viewQueue(r *http.Request, viewer overview.Viewer, in overview.Input, o *overview.Overview) (view, error) {
	q := overview.QueueOf(in, viewer, r.PathValue("name"))
	if q == nil {
		return nil, errNotFound
	}
	queues, below := o.QueuesFor(viewer), overview.Subtree(in.Snapshot, q.Name)
	subtree := slices.DeleteFunc(slices.Clone(queues), func(other overview.Queue) bool { return !below[other.Name] })
	for k := range subtree {
		subtree[k].Depth -= q.Depth
	}
	spending, err := s.spendingFor(r, in, o)
	return queueView{q, queueTable{subtree, placesOf(queues), true}, spending}, err
}

func (v queueView) parts(f frame) []part {
	color := v.subtree.places[v.Name].colorClass()
	running := slices.DeleteFunc(slices.Clone(v.Workloads), func(w workload) bool { return !w.Running })
	waiting := slices.DeleteFunc(slices.Clone(v.Workloads), func(w workload) bool { return w.Running })
	month := section("h-month", false)
	if !v.MoneyHidden {
		month = v.spending.chartOfQueue(v.Name, color)
	}
	halfUnlessWide := func(e element) element { // Users and models leave too little room for two tables side by side.
		if slices.ContainsFunc(waiting, func(w workload) bool { return w.User != "" || len(w.GPUModels) > 0 }) {
			return e
		}
		return e.half()
	}
	list := func(id, title, state string, rows []workload, columns ...column[workload]) element {
		all := moreLink("/ui/workloads/?"+url.Values{"queue": {v.Name}, "state": {state}}.Encode(), "Search them")
		count := fmt.Sprintf("The first %d of %s", maxListed, overview.Thousands(len(rows)))
		return halfUnlessWide(section(id, len(rows) > 0, heading(id, title, g.If(len(rows) > maxListed, span("links", note(count), all))),
			workloadTable(rows[:min(len(rows), maxListed)], columns...)))
	}
	return []part{
		{"queue-health", v.banner()},
		{"queue-use", section("h-use", true, heading("h-use", "GPUs"), v.subtree.node())},
		{"queue-models", modelsCard(v.subtree.queues)},
		{"queue-running", list("h-running", "Running", "running", running,
			boundColumn, userColumn, gpusColumn, modelColumn, f.ageColumn("Running for", "wide"), f.expectedColumn("Ends", ""), costColumn)},
		{"queue-waiting", list("h-waiting", "Waiting", "waiting", waiting,
			nameColumn, userColumn, placeColumn, gpusColumn, modelColumn, f.ageColumn("Waiting for", "wide"), f.expectedColumn("Starts", ""),
			textColumn("Reason", "wide quiet", func(w workload) string { return string(w.Reason) }))},
		{"queue-month", month},
		{"queue-gpus", v.gpusChart(f, color).half()},
		{"queue-cost", v.costChart(f, color).half()},
		{"queue-activity", section("h-activity", len(v.Activity) > 0, heading("h-activity", "Recent activity"), f.events(v.Activity))},
	}
}

func (v queueView) banner() element {
	about := g.Group{
		para("path", moreLink("/ui/queues/", "Queues"),
			g.Map(v.Path, func(name string) g.Node { return g.Group{g.Text(" / "), linkTo("queues", name)} })),
		h.H1(g.Text(v.Name)),
	}
	if v.Paused {
		about = append(about, para("quiet", g.Textf("It is paused, so it starts no new work%s.", snapshot.Pause{Text: v.PauseText}.Quoted())))
	}
	quota := "with a quota of " + gpus(v.Quota)
	if v.Quota == snapshot.Unlimited {
		quota = "unlimited quota"
	}
	figures := g.Group{
		figure("GPUs in use", g.Text(gpus(v.Used)), quota),
		figure("Waiting", workloadCount(v.Waiting), ""),
	}
	if !v.MoneyHidden {
		budget := ""
		if v.Budget != 0 {
			budget = "of a budget of " + cost(v.Budget)
		}
		figures = append(figures, figure("Cost now", perHour(v.Hourly), budget))
		if k := slices.IndexFunc(v.spending.Teams, func(t usage.Team) bool { return t.Queue == v.Name }); k >= 0 {
			month := v.spending.Teams[k].Spending
			figures = append(figures, v.spending.spentFigure(month, ""), v.spending.forecastFigure(month))
		}
	}
	return banner("Use and cost", about, figures...)
}

func (v queueView) gpusChart(f frame, color string) element {
	inGPUs := func(s overview.Sample) float64 { return float64(s.Used) / 1000 }
	c := dayChart(f.Time, v.Samples, inGPUs, float64(v.Quota)/1000, color)
	c.label, c.format = "GPUs in the last 24 hours", overview.Thousands[float64]
	return section("h-gpus", true, heading("h-gpus", c.label, g.If(c.bound > 0, para("legend", legendKey("dashed", "quota")))),
		c.picture(), v.samplesNote(f))
}

func (v queueView) costChart(f frame, color string) element {
	c := dayChart(f.Time, v.Samples, func(s overview.Sample) float64 { return inDollars(s.Hourly) }, inDollars(v.Budget), color)
	c.label, c.format = "Cost per hour in the last 24 hours", wholeDollars
	return section("h-cost", !v.MoneyHidden, heading("h-cost", c.label, g.If(c.bound > 0, para("legend", legendKey("dashed", "budget")))),
		c.picture(), v.samplesNote(f))
}

// samplesNote explains why the charts are incomplete after a restart of the manager.
func (v queueView) samplesNote(f frame) g.Node {
	return g.If(f.Time.Sub(v.Since) < 24*time.Hour, para("after small quiet",
		g.Textf("capmgr started at %s. Workloads that ended before then are missing.", f.clock(v.Since))))
}
