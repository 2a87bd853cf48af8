package web

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

type workloadView struct {
	*overview.WorkloadDetails

	// Changes lists the changes that would start the workload sooner. The first entry is the forecast without a change.
	Changes []overview.Change
	// Charged is what the ledger has recorded for it.
	Charged ledger.Usage
}

func (s *Server) viewWorkload(r *http.Request, viewer overview.Viewer, in overview.Input, o *overview.Overview) (view, error) {
	w := overview.WorkloadOf(in, viewer, r.PathValue("namespace"), r.PathValue("kind"), r.PathValue("name"))
	if w == nil {
		return s.viewPastWorkload(r, in, o)
	}
	v := workloadView{WorkloadDetails: w}
	if l := s.latestLedger(); l != nil {
		// The ledger also includes earlier runs of a restarted workload, but may be a minute behind.
		v.Charged = usage.ChargedTo(l, in.Snapshot, w.Object.GangID())
		v.Cost = max(v.Cost, v.Charged.Total().Cost)
	}
	if !w.Running && w.Ending == "" && s.Advise != nil {
		v.Changes = overview.ChangesFor(in, viewer, s.changesFor(in, w.Object.GangID()))
	}
	return v, nil
}

func (v workloadView) title() string { return v.Object.Name + ": " + stateOf(v.Workload) }

func (v workloadView) parts(f frame) []part {
	return []part{
		{"workload-title", v.banner(f)},
		{"workload-answer", v.answer()},
		{"workload-capacity", v.nodes()},
		{"workload-changes", v.changes(f)},
		{"workload-history", v.history(f).half()},
		{"workload-pods", v.pods().half()},
		{"workload-cost", v.bill().half()},
		{"dashboard", v.dashboard(f)},
		{"workload-queue", section("h-queue", len(v.Queued) > 0,
			heading("h-queue", "Queue "+v.Queue+" over time", note("Based on declared runtimes and deadlines")), lanes(f, v))},
		{"workload-nodes", v.considered(f)},
	}
}

func (v workloadView) banner(f frame) element {
	queue := g.Text(v.Queue)
	if v.OpensQueue {
		queue = linkTo("queues", v.Queue)
	}
	about := g.Group{
		para("path", moreLink("/ui/workloads/", "Workloads")),
		h.H1(g.Text(v.Object.Name), statePill(v.Workload)),
		para("quiet", g.Text(v.Object.Kind+" in namespace "+v.Object.Namespace), g.If(v.Queue != "", g.Group{g.Text(", queue "), queue}),
			g.If(v.User != "", g.Text(", user "+v.User))),
	}
	age := figure(stateOf(v.Workload)+" for", g.Text(f.lasting(v.Since)), "since "+f.clock(v.Since))
	switch {
	case v.Reason == plan.Finished:
		age = figure("Ended", withUnit(f.lasting(v.Since), " ago"), f.clock(v.Since))
	case v.Ending != "": // The time of the deletion is not known.
		age = nil
	}
	lost := v.Charged.Parts[ledger.Lost].Cost
	next, gpuState, costName := "Starts", "needed to start", "Cost so far"
	switch {
	case v.Running:
		next, gpuState = "Ends", "allocated"
	case v.isOver():
		gpuState, costName = "released", "Total cost"
	}
	return banner("State and cost", about, age,
		g.If(v.Place > 0, figure("Place", g.Text(v.PlaceText()), "in its queue")),
		g.If(!v.Expected.IsZero() && v.Ending == "", figure(next, g.Text(f.clock(v.Expected)), "estimated")),
		figure("GPUs", g.Text(gpus(v.GPUs)), gpuState), modelFigure(v.ModelText()),
		g.If(v.Hourly != 0, figure("Cost now", perHour(v.Hourly), "")),
		g.If(v.Hourly != 0 || v.Cost != 0, figure(costName, g.Text(overview.Sum(v.Cost)), "in all runs")),
		g.If(lost > 0, figure("Lost in restarts", g.Text(overview.Sum(lost)), "")))
}

// isOver reports whether the workload will not run again, and its pods are gone.
func (v workloadView) isOver() bool { return v.Ending != "" && !v.Running }

func (v workloadView) answer() element {
	line := func(name string, text message.Spans) g.Node {
		return g.If(len(text) > 0, g.Group{h.Dt(g.Text(name)), h.Dd(sentence(text))})
	}
	why, when := "Why it waits", "When it starts"
	if v.Running || v.isOver() {
		why, when = "Now", "What comes next"
	}
	reason := h.Code(h.Class("quiet"), g.Text(plan.Status{Reason: v.Reason, Health: v.Health}.State()))
	return section("h-status", true, heading("h-status", "Status", g.If(v.Ending == "", reason)),
		h.Dl(h.Class("answer"), line(why, v.Why), line(when, v.When), line("What you can do", v.Help)),
		g.If(len(v.Background) > 0, h.Details(h.Class("background"), h.Summary(g.Text("Background")), h.P(sentence(v.Background)))))
}

func (v workloadView) changes(f frame) element {
	if len(v.Changes) < 2 { // Only the forecast without a change is known.
		return section("h-changes", false)
	}
	return section("h-changes", true,
		heading("h-changes", "What would make it start sooner", note("Each change was simulated on the current cluster")),
		h.Ol(h.Class("changes"), g.Map(v.Changes[1:], suggestion)),
		g.If(f.Playground != nil, para("after small quiet", g.Text(overview.PlaygroundNote))))
}

// suggestion shows one change. If it evicts another workload, the command is folded away, so that nobody copies it by mistake.
func suggestion(c overview.Change) g.Node {
	starts := "It starts at once"
	if c.Wait > 0 {
		starts = "It starts in about " + overview.Duration(c.Wait)
	}
	how := command(c.Setting)
	switch {
	case !c.Where.IsZero():
		how = g.Group{h.P(g.Text(c.Where.String() + ".")), how}
	case c.Setting == "" && len(c.Needs) > 0:
		how = para("quiet", g.Text("Ask an administrator to make this change."))
	case c.Harm >= overview.EvictsOthers:
		how = h.Details(h.Summary(g.Text("Show the command")), how)
	}
	harm := map[overview.Harm]g.Node{
		overview.Harmless:     pill("good", "Harms nobody"),
		overview.DelaysOthers: pill("warn", "Delays others"),
		overview.EvictsOthers: pill("bad", "Evicts others"),
		overview.StopsOthers:  pill("bad", "Stops others"),
	}
	return h.Li(
		h.Div(h.P(h.B(g.Text(c.Name.String())), harm[c.Harm]),
			para("quiet", g.Text(starts), g.If(c.Hourly != 0, g.Text(" and costs "+cost(c.Hourly))), g.Text(". "), linked(c.Others), g.Text("."))),
		h.Div(how))
}

func (v workloadView) dashboard(f frame) element {
	address := fmt.Sprintf("http://localhost:%d", overview.DashboardPort)
	return section("h-dashboard", v.ForwardDashboard != "", heading("h-dashboard", "Ray dashboard"),
		h.P(g.Text("Run this command, and then open "), h.A(h.Href(address), h.Target("_blank"), h.Rel("noreferrer"), g.Text(address)),
			g.Text("."), g.If(f.Playground != nil, quiet(" That needs a real cluster, because the playground does not run Ray."))),
		div("cmd forward", copyable(v.ForwardDashboard)))
}

func (v workloadView) history(f frame) element {
	var expected []overview.Event
	if !v.Expected.IsZero() && v.Ending == "" {
		text := "Expected to start"
		if v.Running {
			text = "Expected to end"
		}
		expected = append(expected, overview.Event{Time: v.Expected, Text: message.Spans{{Text: text}}})
	}
	now := stateOf(v.Workload)
	if v.Ending != "" && v.Running {
		now = "Still has pods"
		if v.GPUs > 0 {
			now = "Still holds " + snapshot.FormatGPUs(v.GPUs)
		}
	}
	if v.isOver() {
		now = "Holds no GPUs"
	}
	return f.timeline(v.History, now, expected)
}

func (v workloadView) pods() element {
	type group = overview.Group
	return section("h-pods", !v.isOver(), heading("h-pods", "Pods"), table("", v.Groups,
		textColumn("Group", "name", func(p group) string { return p.Name }),
		textColumn("Ready", "num", func(p group) string { return fmt.Sprintf("%d of %d", p.Ready, p.Running) }),
		textColumn("Minimum", "num", func(p group) string { return strconv.Itoa(p.Minimum) }),
		textColumn("Desired", "num", func(p group) string { return strconv.Itoa(p.Desired) })))
}

// bill says what a finished workload has paid for.
func (v workloadView) bill() element {
	var paid []ledger.Category
	for c := range ledger.NumCategories {
		if v.Charged.Parts[c].Cost > 0 {
			paid = append(paid, c)
		}
	}
	return section("h-bill", v.isOver() && len(paid) > 0, heading("h-bill", "Where the money went"), table("", paid,
		textColumn("Category", "", func(c ledger.Category) string { return categoryTexts[c] }),
		textColumn("Cost", "num", func(c ledger.Category) string { return overview.Sum(v.Charged.Parts[c].Cost) })),
		para("after small quiet", g.Text("Nodes that stay idle afterwards are charged to the queue.")))
}

// nodes shows a tile for each of the workload's nodes.
func (v workloadView) nodes() element {
	const maxTiles = 12
	var hourly snapshot.Dollars
	for _, n := range v.Nodes {
		hourly += n.Hourly
	}
	title, nodes := "Nodes", v.Nodes
	if len(nodes) == 0 {
		title, nodes = "Nodes that it has released", v.ReleasedNodes
	}
	more, pays := len(nodes)-maxTiles, "It pays "+cost(hourly)
	if hourly > v.Hourly {
		pays += " with the nodes that it waits for"
	}
	return section("h-capacity", len(nodes) > 0, heading("h-capacity", title, g.If(hourly > 0, note(pays))),
		h.Ul(h.Class("tiles"), g.Map(nodes[:min(len(nodes), maxTiles)], nodeTile)),
		g.If(more > 0, para("after quiet", g.Text("and "+plan.Count(more, "more node")))))
}

func nodeTile(n overview.Node) g.Node {
	states := map[overview.NodeState]g.Node{
		overview.NodeComing:     pill("warn", "Booting"),
		overview.NodeReady:      pill("warn", "Ready"),
		overview.NodeInUse:      pill("good", "In use"),
		overview.NodeIdle:       pill("", "Idle"),
		overview.NodeUnusable:   pill("bad", "Unusable"),
		overview.NodeTerminated: pill("", "Terminated"),
	}
	name := g.Text(cmp.Or(n.Name, "New node"))
	if n.Name != "" && n.State != overview.NodeTerminated {
		name = linkTo("nodes", n.Name)
	}
	return h.Li(h.Data("state", string(n.State)),
		div("head", h.B(name), states[n.State]),
		para("small quiet", linked(n.Note)))
}

// considered lists the nodes and node groups on which a pod does not fit.
func (v workloadView) considered(f frame) element {
	type line struct {
		nodes          g.Node
		free, obstacle string
	}
	name := func(pages, name string) g.Node {
		if f.Hidden.Nodes || name == "" {
			return g.Text(name)
		}
		return linkTo(pages, name)
	}
	d := cmp.Or(v.Considered, &plan.Details{})
	var lines []line
	for _, n := range d.Nodes {
		nodes := g.Group{count(n.Count, "node"), g.If(!n.Example.IsZero(), g.Group{g.Text(", such as "), name("nodes", n.Example.String())})}
		if n.Count == 1 && !n.Example.IsZero() {
			nodes = g.Group{name("nodes", n.Example.String())}
		}
		lines = append(lines, line{nodes, n.FreeGPUs + " of " + n.GPUs, n.Obstacle.String()})
	}
	for _, n := range d.NodeGroups {
		nodes := g.Group{g.Text("New nodes of "), name("node-groups", n.Name), g.If(n.Price != "", quiet(" "+n.Price+"/h"))}
		lines = append(lines, line{nodes, n.GPUs + " of " + n.GPUs, n.Obstacle.String()})
	}
	return section("h-nodes", v.Considered != nil,
		heading("h-nodes", "Where a pod with "+d.Request+" could run", note("As of "+f.clock(d.At))),
		table("stack", lines,
			column[line]{"Nodes", "", func(l line) g.Node { return l.nodes }},
			textColumn("Free GPUs", "nowrap", func(l line) string { return l.free }),
			textColumn("What is in the way", "long", func(l line) string { return l.obstacle })))
}
