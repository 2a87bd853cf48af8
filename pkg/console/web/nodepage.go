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

type nodeView struct {
	*overview.NodeDetails
	Cell cell
}

func (v nodeView) title() string { return v.Name + ": " + v.Headline.String() }

func viewNode(r *http.Request, viewer overview.Viewer, in overview.Input, o *overview.Overview) (view, error) {
	n := overview.NodeOf(in, viewer, r.PathValue("name"))
	if n == nil {
		return nil, errNotFound
	}
	return nodeView{n, newCell(n.Node, placesOf(o.QueuesFor(viewer)))}, nil
}

func (v nodeView) parts(f frame) []part {
	about := g.Group{
		para("path", g.If(v.Group != "", g.Group{linkTo("node-groups", v.Group), g.Text(" / ")}),
			g.Text("Node "), h.B(g.Text(v.Name))),
		h.H1(g.If(v.State == overview.NodeUnusable, h.Class("wrong-is")), linked(v.Headline)),
		command(v.Command.String()),
	}
	used := h.I(h.Class(v.Cell.class()+" big"), h.Role("img"),
		h.Aria("label", fmt.Sprintf("%d of %d GPUs are used", v.Used, v.GPUs)))
	queue := func(w workload) g.Node {
		return choose(w.Queue != "", linkTo("queues", w.Queue), quiet(choose(f.Hidden.Queues, "hidden", "none")))
	}
	return []part{
		{"node-health", banner("State and money", about,
			g.If(v.GPUs > 0, figure("GPUs", used)),
			g.If(v.Hourly != 0, figure("Now", perHour(v.Hourly))),
			g.If(v.Cost != 0, figure("Since "+f.clock(v.Launched), g.Text(overview.Hourly(v.Cost)))))},
		{"node-workloads", section("h-runs", len(v.Workloads) > 0,
			heading("h-runs", plan.Count(len(v.Workloads), "workload")),
			table("", v.Workloads, nameColumn, column[workload]{"Queue", "", queue},
				column[workload]{"GPUs here", "num", gpusColumn.cell}, f.sinceColumn(), f.endsColumn(), costColumn))},
		{"node-history", f.timeline(v.History, "Now", v.Expected)},
	}
}

type nodeGroupView struct {
	groupView
	Now time.Time
}

func (v nodeGroupView) title() string { return v.Name + ": " + v.headline() }

// headline says how many nodes the group has.
func (v nodeGroupView) headline() string {
	text := plan.Count(len(v.Cells), "node")
	if v.Max > 0 {
		text = fmt.Sprintf("%d of at most %s", len(v.Cells), plan.Count(v.Max, "node"))
	}
	if v.Refusal != "" {
		text += "; more are refused until " + overview.Clock(v.RefusedUntil, v.Now)
	}
	return text
}

func viewNodeGroup(r *http.Request, viewer overview.Viewer, _ overview.Input, o *overview.Overview) (view, error) {
	visible := o.For(viewer)
	k := slices.IndexFunc(visible.NodeGroups, func(n overview.NodeGroup) bool { return n.Name == r.PathValue("name") })
	if k < 0 {
		return nil, errNotFound
	}
	return nodeGroupView{newGroupView(visible.NodeGroups[k], placesOf(visible.Queues)), o.Time}, nil
}

func (v nodeGroupView) parts(frame) []part {
	about := g.Group{
		para("path", g.Text("Node group "), h.B(g.Text(v.Name))),
		h.H1(g.Text(v.headline())),
		para("quiet", g.Text(v.InstanceType), g.If(v.Zone != "", g.Text(" in "+v.Zone)),
			g.If(v.Refusal != "", g.Text(". Last refusal: "+v.Refusal))),
	}
	some := func(name string, nodes int) g.Node { return g.If(nodes > 0, figure(name, count(nodes, "node"))) }
	return []part{
		{"group-health", banner("State and money", about, figure("Now", perHour(v.Hourly)),
			some("Idle", v.Idle), some("Coming", v.Coming), some("Unusable", v.Unusable))},
		{"group-nodes", section("h-nodes", len(v.Cells) > 0,
			heading("h-nodes", plan.Count(len(v.Cells), "node")), nodeLines(v.Cells))},
	}
}
