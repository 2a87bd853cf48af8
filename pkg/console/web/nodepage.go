package web

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"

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
		para("path", moreLink("/ui/nodes/", "Nodes"), g.If(v.Group != "", g.Group{g.Text(" / "), linkTo("node-groups", v.Group)})),
		h.H1(g.Text(v.Name), g.If(v.State == overview.NodeUnusable, pill("bad", "Unusable"))),
		para("quiet", linked(v.Headline)),
		g.If(f.Playground == nil, command(v.Command.String())), // The playground has no API server to describe the node.
	}
	used := h.I(h.Class(v.Cell.class()+" big"), h.Role("img"),
		h.Aria("label", fmt.Sprintf("%d of %d GPUs are used", v.Used, v.GPUs)))
	queue := func(w workload) g.Node {
		switch {
		case w.Queue != "":
			return linkTo("queues", w.Queue)
		case f.Hidden.Queues:
			return quiet("hidden")
		}
		return quiet("none")
	}
	return []part{
		{"node-health", banner("State and money", about,
			g.If(v.GPUs > 0, figure("GPUs", used, fmt.Sprintf("%d of %d in use", v.Used, v.GPUs))), modelFigure(v.GPUModel),
			g.If(v.Hourly != 0, figure("Price", perHour(v.Hourly), "")),
			g.If(v.Cost != 0, figure("Cost so far", g.Text(overview.Sum(v.Cost)), "since "+f.clock(v.Launched))))},
		{"node-workloads", section("h-runs", len(v.Workloads) > 0,
			heading("h-runs", plan.Count(len(v.Workloads), "workload")),
			table("", v.Workloads, boundColumn, column[workload]{"Queue", "", queue},
				column[workload]{"GPUs here", "num", gpusColumn.cell},
				f.ageColumn("Running for", "wide"), f.expectedColumn("Ends", "wide"), costColumn))},
		{"node-history", f.timeline(v.History, v.Headline.String(), v.Expected)},
	}
}

type nodeGroupView struct{ groupView }

func (v nodeGroupView) title() string { return v.Name }

func viewNodeGroup(r *http.Request, viewer overview.Viewer, _ overview.Input, o *overview.Overview) (view, error) {
	visible := o.For(viewer)
	k := slices.IndexFunc(visible.NodeGroups, func(n overview.NodeGroup) bool { return n.Name == r.PathValue("name") })
	if k < 0 {
		return nil, errNotFound
	}
	return nodeGroupView{newGroupView(visible.NodeGroups[k], placesOf(visible.Queues))}, nil
}

func (v nodeGroupView) parts(f frame) []part {
	about := g.Group{
		para("path", moreLink("/ui/nodes/", "Nodes")),
		h.H1(g.Text(v.Name)),
		para("quiet", g.Text(v.InstanceType), g.If(v.Zone != "", g.Text(" in "+v.Zone))),
		g.If(v.Refusal != "", para("bad", g.Textf("The cloud refuses launches until %s: %s", f.clock(v.RefusedUntil), v.Refusal))),
	}
	some := func(name string, nodes int) g.Node { return g.If(nodes > 0, figure(name, count(nodes, "node"), "")) }
	maximum := ""
	if v.Max > 0 {
		maximum = fmt.Sprint(" of at most ", v.Max)
	}
	return []part{
		{"group-health", banner("State and money", about,
			figure("Nodes", withUnit(fmt.Sprint(len(v.Cells)), maximum), ""),
			figure("Cost now", perHour(v.Hourly), ""), modelFigure(v.GPUModel),
			some("Idle", v.Idle), some("Booting", v.Coming), some("Unusable", v.Unusable))},
		{"group-nodes", section("h-nodes", len(v.Cells) > 0,
			heading("h-nodes", plan.Count(len(v.Cells), "node")), nodeLines(v.Cells))},
	}
}

// nodesView shows all nodes by node group.
type nodesView struct {
	groups []groupView
	nodes  int
}

func nodesOf(o *overview.Overview) (v nodesView) {
	places := placesOf(o.Queues)
	for _, group := range o.NodeGroups {
		v.nodes += len(group.Nodes)
		v.groups = append(v.groups, newGroupView(group, places))
	}
	return v
}

func viewNodes(_ *http.Request, viewer overview.Viewer, _ overview.Input, o *overview.Overview) (view, error) {
	if !viewer.Nodes {
		return nil, errNotFound
	}
	return nodesOf(o.For(viewer)), nil
}

func (v nodesView) title() string { return "Nodes" }

func (v nodesView) parts(f frame) []part {
	number := func(name, class string, of func(groupView) int) column[groupView] {
		return textColumn(name, "num "+class, func(group groupView) string { return overview.Thousands(of(group)) })
	}
	return []part{
		{"nodes-title", banner("Nodes", g.Group{h.H1(g.Text(v.title()))})},
		{"node-groups", section("h-groups", len(v.groups) > 0, heading("h-groups", "Node groups"), table("", v.groups,
			column[groupView]{"Node group", "name", groupView.link},
			textColumn("Instance type", "wide", func(group groupView) string { return group.InstanceType }),
			textColumn("GPU model", "wide", func(group groupView) string { return group.GPUModel }),
			textColumn("Zone", "wide", func(group groupView) string { return cmp.Or(group.Zone, "Not fixed") }),
			number("Nodes", "", func(group groupView) int { return len(group.Cells) }),
			number("Idle", "", func(group groupView) int { return group.Idle }),
			number("Booting", "wide", func(group groupView) int { return group.Coming }),
			number("Unusable", "wide", func(group groupView) int { return group.Unusable }),
			textColumn("Cost", "num", func(group groupView) string { return cost(group.Hourly) })))},
		{"nodes", v.card(f)},
	}
}

// fewNodes is the largest number of nodes that are listed line by line. Larger clusters are drawn as a map.
const fewNodes = 40

func (v nodesView) card(f frame) element {
	return section("h-nodes", v.nodes > 0,
		heading("h-nodes", overview.Count(v.nodes, "node"),
			span("small quiet", h.ID("readout"), h.Aria("live", "polite"))),
		g.Map(v.groups, func(group groupView) g.Node {
			switch {
			case len(group.Cells) == 0:
				return nil
			case v.nodes <= fewNodes:
				return div("group", group.header(f), nodeLines(group.Cells))
			}
			label := fmt.Sprintf("%s of %s, by queue. The arrow keys move through them",
				plan.Count(len(group.Cells), "node"), cmp.Or(group.Name, "no group"))
			return div("group", group.header(f),
				div("map", h.Role("group"), h.TabIndex("0"), h.Aria("label", label), g.Map(group.Cells, cell.onMap)))
		}),
		g.If(v.nodes > fewNodes, para("after small quiet",
			g.Text("Each cell is a GPU, in the color of its top-level queue. A letter is the initial of the queue whose nodes follow."))))
}
