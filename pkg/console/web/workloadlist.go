package web

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/capmgr/capmgr/pkg/console/overview"
)

// workload is a row of the tables of workloads, which have some columns in common.
type workload = overview.Workload

var (
	nameColumn = column[workload]{"Workload", "", func(w workload) g.Node { return linked(w.Name) }}
	gpusColumn = column[workload]{"GPUs", "num", func(w workload) g.Node { return g.Text(gpus(w.GPUs)) }}
	costColumn = column[workload]{"Costs", "num", func(w workload) g.Node { return g.Text(cost(w.Hourly)) }}
)

func (f frame) sinceColumn() column[workload] {
	return column[workload]{"Since", "", func(w workload) g.Node { return g.Text(f.clock(w.Since)) }}
}

func (f frame) endsColumn() column[workload] {
	return column[workload]{"Ends", "", func(w workload) g.Node { return f.expected("by ", w.Expected, "") }}
}

type workloadsView struct {
	Query     string
	Workloads []overview.Workload
	Queues    []string
	Nodes     []string
}

func (v workloadsView) title() string { return fmt.Sprintf("%d workloads", len(v.Workloads)) }

// viewWorkloads lists the workloads, queues and nodes whose name contains the query.
func viewWorkloads(r *http.Request, viewer overview.Viewer, in overview.Input, o *overview.Overview) (view, error) {
	query := strings.ToLower(strings.TrimSpace(r.URL.Query().Get("q")))
	v := workloadsView{Query: query, Workloads: overview.Workloads(in, viewer)}
	// those that wait first
	if k := slices.IndexFunc(v.Workloads, func(w overview.Workload) bool { return !w.Running }); k >= 0 {
		v.Workloads = append(slices.Clone(v.Workloads[k:]), v.Workloads[:k]...)
	}
	v.Workloads = slices.DeleteFunc(v.Workloads, func(w overview.Workload) bool {
		return !strings.Contains(strings.ToLower(w.Name.String()+" "+w.Queue), query)
	})
	if query != "" {
		for _, q := range o.QueuesFor(viewer) {
			if strings.Contains(strings.ToLower(q.Name), query) {
				v.Queues = append(v.Queues, q.Name)
			}
		}
	}
	if query != "" && viewer.Nodes {
		for _, n := range in.Snapshot.Nodes {
			if strings.Contains(n.Name, query) && len(v.Nodes) < fewNodes {
				v.Nodes = append(v.Nodes, n.Name)
			}
		}
	}
	return v, nil
}

func (v workloadsView) parts(f frame) []part {
	found := func(label, pages string, names []string) g.Node {
		var links g.Group
		for k, name := range names {
			links = append(links, g.Text(choose(k == 0, label+": ", ", ")), linkTo(pages, name))
		}
		return g.If(len(names) > 0, para("after", links))
	}
	return []part{{"workload-list", section("h-list", true,
		div("head", h.H1(h.ID("h-list"), count(len(v.Workloads), "workload"),
			g.If(v.Query != "", g.Text(" for “"+v.Query+"”")))),
		found("Queues", "queues", v.Queues),
		found("Nodes", "nodes", v.Nodes),
		table("stack", v.Workloads, nameColumn, gpusColumn,
			column[workload]{"State", "", func(w workload) g.Node {
				return choose[g.Node](w.Running, g.Group{h.Class("quiet"), g.Text("runs")}, g.Text(string(w.Reason)))
			}},
			f.sinceColumn(),
			column[workload]{"Ends or starts", "", func(w workload) g.Node {
				if w.Running {
					return f.expected("", w.Expected, " at the latest")
				}
				return f.expected("about ", w.Expected, "")
			}},
			costColumn))}}
}
