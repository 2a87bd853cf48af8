package overview

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
)

// Viewer describes a user's permissions in the cluster. docs/admin/security.md explains what each of them lets the user see.
type Viewer struct {
	// Namespaces reports whether the user may list the pods of a namespace.
	Namespaces func(namespace string) bool
	// Nodes and Queues are true if the user may list objects of that kind.
	Nodes, Queues bool

	// May reports whether the user has any other permission. It may call the API server. If May is nil, the user has all permissions.
	May func(Permission) bool
}

// Administrator returns a viewer with all permissions.
func Administrator() Viewer {
	return Viewer{Namespaces: func(string) bool { return true }, Nodes: true, Queues: true}
}

// Reader returns the viewer as a reader of messages.
func (v Viewer) Reader(s *snapshot.Snapshot) *plan.Reader {
	return &plan.Reader{Snapshot: s, Namespaces: v.Namespaces, Queues: v.Queues, Nodes: v.Nodes}
}

// sees reports whether a viewer may see a gang.
func (v Viewer) sees(g *snapshot.Gang) bool { return v.Namespaces(g.Namespace) }

func (v Viewer) may(p Permission) bool {
	switch p {
	case Permission{}:
		return true
	case ListNodes:
		return v.Nodes
	}
	return v.May == nil || v.May(p)
}

// view is a Viewer who is looking at one scheduling cycle.
type view struct {
	Viewer
	reader    *plan.Reader
	tariff    *billing.Tariff
	ownQueues map[string]bool // These queues accept the viewer's workloads.
	models    func() *whatif.Models
}

func (v Viewer) of(in Input) view {
	out := view{v, v.Reader(in.Snapshot), billing.NewTariff(in.Snapshot), map[string]bool{}, nil}
	var known *whatif.Models
	out.models = func() *whatif.Models { // Finding them reads all nodes, and most views do not need them.
		if known == nil {
			known = whatif.ModelsOf(in.Snapshot)
		}
		return known
	}
	for k, g := range in.Snapshot.Gangs {
		reason := in.Plan.Statuses[k].Reason
		if v.sees(g) && !out.ownQueues[g.Queue] && reason != plan.NotLeafQueue {
			out.ownQueues[g.Queue] = MayUse(in.Snapshot, g.Namespace, g.Queue)
		}
	}
	return out
}

// OwnQueues returns the queues that accept workloads of the viewer.
func (v Viewer) OwnQueues(in Input) map[string]bool { return v.of(in).ownQueues }

// opensQueue reports whether the viewer may open the page of a queue.
func (v view) opensQueue(name string) bool { return v.Queues || v.ownQueues[name] }

// opens reports whether the viewer may open the page of an object.
func (v view) opens(o message.Object) bool {
	switch {
	case o.Namespace != "":
		return v.Namespaces(o.Namespace)
	case o.Kind == message.QueueKind:
		return v.opensQueue(o.Name)
	case o.Kind == message.NodeKind:
		return v.Nodes
	}
	return true
}

// render returns a text as the viewer may see it. All objects that the text names must still exist.
func (v view) render(t message.Text) message.Spans { return t.For(v.reader).Spans(v.link) }

// link keeps the link to an object only if the viewer may open its page.
func (v view) link(s message.Span) message.Span {
	if !v.opens(s.Object) {
		return message.Span{Text: s.Text}
	}
	return s
}

// renderPast is like render, but the text may name objects that no longer exist. It searches the snapshot for each name, so it
// is too slow for long lists of workloads.
func (v view) renderPast(t message.Text) message.Spans {
	s := v.reader.Snapshot
	return t.For(v.reader).Spans(func(name message.Span) message.Span {
		switch {
		case name.Namespace != "":
			name.Gone = gangIndex(s, name.Namespace, name.Kind, name.Name) < 0
			if !name.Gone {
				name.Text = name.Name // The link makes its kind and namespace unnecessary.
			}
		case name.Kind == message.QueueKind:
			name.Gone = s.Queue(name.Name) == nil
		default:
			name.Gone = s.Node(name.Name) == nil
		}
		return v.link(name)
	})
}

// command returns a suggestion if the viewer may see and run all of it, and nil otherwise.
func (v view) command(s suggestion) (spans message.Spans) {
	for _, part := range s {
		if !v.opens(part.Object) || !canBePasted(part.Text) || !v.may(part.needs) {
			return nil
		}
		spans = append(spans, part.Span)
	}
	return spans
}

// events renders the first atMost records that concern the viewer.
func (v view) events(all []record, atMost int) []Event {
	out := []Event{}
	for _, r := range all {
		if len(out) < atMost && (v.Nodes || slices.ContainsFunc(r.about, v.opens)) {
			out = append(out, v.event(r))
		}
	}
	return out
}

func (v view) event(r record) Event {
	return Event{Time: r.time, Text: v.renderPast(r.text), Hourly: r.hourly}
}

// queues returns the queues that the viewer may open. A viewer who may not see all queues gets a flat list instead of a tree. As in
// the reports on spending, only a viewer who may see nodes learns what other teams have spent.
func (v view) queues(all []Queue) (out []Queue) {
	if v.Queues && v.Nodes {
		return all
	}
	if v.Queues {
		out = make([]Queue, 0, len(all))
	}
	for _, q := range all {
		if !v.ownQueues[q.Name] {
			q.Budget = nil
		}
		if !v.Queues {
			q.Parent, q.Depth, q.Lenders = "", 0, nil
		}
		if v.opensQueue(q.Name) {
			out = append(out, q)
		}
	}
	return out
}

func (v view) node(n Node) Node {
	n.Note = v.render(n.note)
	if !v.opensQueue(n.Queue) {
		n.Queue = ""
	}
	return n
}

func (v view) nodeGroups(all []NodeGroup) []NodeGroup {
	out := slices.Clone(all)
	for k := range out {
		out[k].Nodes = slices.Clone(out[k].Nodes)
		for j, n := range out[k].Nodes {
			out[k].Nodes[j] = v.node(n)
		}
	}
	return out
}

// problems returns the problems that concern the viewer. Each one is described as if only the viewer's own workloads were waiting.
func (v view) problems(c *cluster) (out []finding) {
	isClosed := func(o message.Object) bool { return !v.opens(o) }
	for _, p := range c.problems {
		affected := c.causes[p.ID].waiters
		own := slices.DeleteFunc(slices.Clone(affected), func(w waiter) bool { return !v.sees(w.Gang) })
		switch {
		case len(own) > 0 && len(own) < len(affected):
			out = append(out, c.problem(p.ID, own))
		case len(own) > 0:
			out = append(out, p)
		case p.Cause.Names(isClosed) || p.Cause.For(v.reader).IsZero():
		case v.Nodes || p.Class == Broken || p.Cause.Names(v.opens):
			out = append(out, p)
		}
	}
	return out
}

// problem renders a finding for the viewer.
func (v view) problem(p finding) Problem {
	p.findRemedy()
	help, command := p.Help.For(v.reader), v.command(p.Command)
	switch {
	case help.IsZero() && !p.Help.IsZero():
		help = message.Plain("Ask an administrator")
	case len(command) < len(p.Command):
		help = message.Sentences(help, message.Plain("Only an administrator can see the command"))
	}
	return Problem{
		ID:      p.ID,
		Class:   p.Class,
		Since:   p.Since,
		Cause:   v.renderPast(p.Cause),
		Effect:  v.renderPast(p.Effect),
		Help:    v.renderPast(help),
		Command: command,
		Action:  v.renderPast(p.Action),
		Waiting: p.Waiting,
		Needs:   p.Needs,
	}
}
