package web

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

type queueView struct {
	*overview.QueueDetails
	Color int
}

func (v queueView) title() string { return v.Name + ": " + v.Headline }

func viewQueue(r *http.Request, viewer overview.Viewer, in overview.Input, o *overview.Overview) (view, error) {
	q := overview.QueueOf(in, viewer, r.PathValue("name"))
	if q == nil {
		return nil, errNotFound
	}
	return queueView{q, placesOf(o.QueuesFor(viewer))[q.Name].Color}, nil
}

// nextStart returns when the next workload is expected to start, zero if that is not known.
func (v queueView) nextStart() (next time.Time) {
	for _, w := range v.waits() {
		if next.IsZero() || !w.Expected.IsZero() && w.Expected.Before(next) {
			next = w.Expected
		}
	}
	return next
}

// runs returns the workloads that run, the largest first.
func (v queueView) runs() []overview.Workload { return v.Workloads[:v.firstWaiting()] }

// waits returns the workloads that wait, the longest waiting first.
func (v queueView) waits() []overview.Workload { return v.Workloads[v.firstWaiting():] }

func (v queueView) firstWaiting() int {
	k := slices.IndexFunc(v.Workloads, func(w overview.Workload) bool { return !w.Running })
	if k < 0 {
		return len(v.Workloads)
	}
	return k
}

func (v queueView) parts(f frame) []part {
	money, used, next := v.moneyChart(f.Time), v.gpusChart(f.Time), v.nextStart()
	about := g.Group{
		para("path", g.Map(v.Path, func(name string) g.Node { return g.Group{linkTo("queues", name), g.Text(" / ")} }),
			h.B(g.Text(v.Name))),
		h.H1(g.Text(v.Headline)),
		g.If(!next.IsZero(), para("quiet", g.Text("The next one starts about "+f.clock(next)))),
	}
	return []part{
		{"queue-health", banner("Use and money", about,
			g.If(v.Hourly != 0, figure("Now", perHour(v.Hourly))),
			g.If(v.Budget != 0, figure("Budget", perHour(v.Budget))),
			g.If(money.Sum != "", figure("Last 24 h", g.Text(money.Sum))))},
		{"queue-use", section("h-use", true,
			heading("h-use", "Use against share", note("GPUs; striped is borrowed")),
			v.use().picture(v.Color, v.Headline))},
		{"queue-workloads", v.workloads(f)},
		{"queue-charts", columns(fmt.Sprint("q", v.Color),
			g.If(!v.MoneyHidden,
				section("h-money", true, heading("h-money", "Money, last 24 h", note(money.Total)), money.picture())),
			section("h-gpus", true, heading("h-gpus", "GPUs, last 24 h", note(used.Total)), used.picture()),
			para("small quiet after",
				g.Text("Before "+f.clock(v.Since)+", when the manager started, only what still runs")))},
		{"queue-activity", columns("", v.lending(), section("h-activity", len(v.Activity) > 0,
			heading("h-activity", "Recent activity"), f.acts(v.Activity)))},
	}
}

func (v queueView) workloads(f frame) element {
	runs, waits := v.runs(), v.waits()
	return columns("",
		section("h-runs", true, heading("h-runs", fmt.Sprint(len(runs), " run")),
			g.If(len(runs) > 0, table("", runs, nameColumn, gpusColumn, f.sinceColumn(), f.endsColumn(), costColumn))),
		section("h-waits", true, heading("h-waits", fmt.Sprint(len(waits), choose(len(waits) == 1, " waits", " wait"))),
			g.If(len(waits) > 0, table("", waits, nameColumn, gpusColumn,
				column[workload]{"Waits", "", func(w workload) g.Node { return g.Text(f.lasting(w.Since)) }},
				column[workload]{"Starts", "", func(w workload) g.Node { return f.expected("about ", w.Expected, "") }},
				column[workload]{"Reason", "wide", func(w workload) g.Node { return quiet(string(w.Reason)) }}))))
}

// lending lists the queues that this one borrows from, or lends to.
func (v queueView) lending() element {
	type queue = overview.Queue
	borrows := v.Borrowed() > 0
	title := choose(borrows, "Borrows "+gpus(v.Borrowed()), "Lends up to "+gpus(v.Lent())) + " GPUs"
	return section("h-lending", len(v.Lending) > 0, heading("h-lending", title), table("", v.Lending,
		column[queue]{choose(borrows, "From", "To"), "", func(q queue) g.Node { return linkTo("queues", q.Name) }},
		column[queue]{"Uses", "num", func(q queue) g.Node { return g.Text(gpus(q.Used)) }},
		column[queue]{"Quota", "num", func(q queue) g.Node { return g.Text(gpus(q.Quota)) }},
		column[queue]{"Waits there", "", func(q queue) g.Node {
			return quiet(choose(q.Waiting > 0, plan.Count(q.Waiting, "workload"), "nothing"))
		}}))
}
