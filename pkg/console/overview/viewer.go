package overview

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Viewer is what a user may do at the API server. docs/tenancy.md says what they see by that.
type Viewer struct {
	Namespaces    func(namespace string) bool // whether they may list its pods
	Nodes, Queues bool                        // whether they may list them

	// May reports whether they have another permission; nil: they have all. It may ask the API server.
	May func(Permission) bool
}

// Administrator returns a viewer with all permissions.
func Administrator() Viewer {
	return Viewer{Namespaces: func(string) bool { return true }, Nodes: true, Queues: true}
}

// Reader returns what hides names from the viewer.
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

// view is a viewer of one cycle.
type view struct {
	Viewer
	reader    *plan.Reader
	ownQueues map[string]bool // that accept workloads of the viewer
}

func (v Viewer) of(in Input) view {
	out := view{v, v.Reader(in.Snapshot), map[string]bool{}}
	for k, g := range in.Snapshot.Gangs {
		reason := in.Plan.Statuses[k].Reason
		if v.sees(g) && !out.ownQueues[g.Queue] && reason != plan.NotLeafQueue {
			out.ownQueues[g.Queue] = mayUse(in.Snapshot, g.Namespace, g.Queue)
		}
	}
	return out
}

// opensQueue reports whether the viewer may open the page of a queue.
func (v view) opensQueue(name string) bool { return v.Queues || v.ownQueues[name] }

// opens reports whether the viewer may open the page of the object that a part names, or is about.
func (v view) opens(p Part) bool {
	switch p.Kind {
	case plan.QueueKind:
		return v.opensQueue(p.Name)
	case plan.NodeKind:
		return v.Nodes
	}
	return p.Namespace == "" || v.Namespaces(p.Namespace)
}

// links reports whether a text names an object whose page the viewer may open.
func (v view) links(t Text) bool {
	return slices.ContainsFunc(t, func(p Part) bool { return p.Name != "" && v.opens(p) })
}

// hide returns a text as the viewer may see it. Only objects whose page they may open stay marked.
func (v view) hide(t Text) (out Text) {
	for _, p := range t {
		switch {
		case p.Name != "":
			out = v.appendName(out, p)
		case p == fullStop && (len(out) == 0 || out[len(out)-1] == fullStop):
		case v.opens(p) && v.may(p.needs):
			out = append(out, v.mark(p)...)
		}
	}
	if len(out) > 0 && out[len(out)-1] == fullStop {
		return out[:len(out)-1]
	}
	return out
}

func (v view) appendName(t Text, p Part) Text {
	switch {
	case v.opens(p):
		return append(t, p)
	case v.reader.Sees(plan.Mention{Kind: p.Kind, Namespace: p.Namespace, Name: p.Name}):
		return append(t, plain(p.Text))
	case len(t) == 0 || t[len(t)-1].Name != "" || t[len(t)-1] == fullStop:
		return append(t, plain(plan.WithoutName("", p.Kind)))
	}
	t[len(t)-1].Text = plan.WithoutName(t[len(t)-1].Text, p.Kind)
	return t
}

// sentence is hide for a text that stands alone: it does not begin with the small letter of a placeholder.
func (v view) sentence(t Text) Text {
	out := v.hide(t)
	if len(out) > 0 && strings.HasPrefix(out[0].Text, "a ") {
		out[0].Text = upper(out[0].Text)
	}
	return out
}

// command returns a command if the viewer may run it, and nil otherwise.
func (v view) command(t Text) Text {
	for _, p := range t {
		if !v.opens(p) || !canBePasted(p.Text) || !v.may(p.needs) {
			return nil
		}
	}
	return t
}

// acts returns the first of some acts that concern the viewer.
func (v view) acts(all []Act, atMost int) []Act {
	out := []Act{}
	isOwn := func(p Part) bool { return p.Namespace != "" && v.Namespaces(p.Namespace) }
	for _, act := range all {
		if len(out) < atMost && (v.Nodes || slices.ContainsFunc(act.Text, isOwn)) {
			act.Text = v.past(act.Text)
			out = append(out, act)
		}
	}
	return out
}

// past is hide for a text about the past: what does not exist any more has no page.
func (v view) past(t Text) Text {
	out, s := v.hide(t), v.reader.Snapshot
	for k, p := range out {
		switch {
		case p.Kind == plan.NodeKind:
			out[k].Gone = s.Node(p.Name) == nil
		case p.Kind == plan.QueueKind:
			out[k].Gone = s.Queue(p.Name) == nil
		case p.Name != "":
			out[k].Gone = gangIndex(s, p.Namespace, p.Kind, p.Name) < 0
		}
	}
	return out
}

// queues returns the queues that the viewer may open. Without the others, they are no tree.
func (v view) queues(all []Queue) (out []Queue) {
	if v.Queues {
		return all
	}
	for _, q := range all {
		if v.ownQueues[q.Name] {
			q.Parent, q.Depth, q.Lenders = "", 0, nil
			out = append(out, q)
		}
	}
	return out
}

func (v view) node(n Node) Node {
	n.Note = v.hide(n.Note)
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

// problems returns the problems that concern the viewer, as if only their own workloads waited.
func (v view) problems(c *cluster) (out []Problem) {
	for _, p := range c.problems {
		own := slices.DeleteFunc(slices.Clone(c.causes[p.ID].waiters), func(w waiter) bool { return !v.sees(w.Gang) })
		isHidden := slices.ContainsFunc(p.Cause, func(part Part) bool { return !v.opens(part) })
		switch {
		case len(own) > 0 && len(own) < p.Waiting:
			out = append(out, c.problem(p.ID, own))
		case len(own) > 0, !isHidden && (v.Nodes || p.Class == Broken || v.links(p.Cause)):
			out = append(out, p)
		}
	}
	return out
}

// problem hides the texts of a problem.
func (v view) problem(p Problem) Problem {
	p.findRemedy()
	help, command := v.sentence(p.Help), v.command(p.Command)
	switch {
	case len(help) == 0 && len(p.Help) > 0:
		help = Text{plain("Ask an administrator")}
	case len(command) < len(p.Command):
		help = append(help, fullStop, plain("An administrator sees the command"))
	}
	p.Help, p.Command = help, command
	p.Cause, p.Effect, p.Action = v.sentence(p.Cause), v.sentence(p.Effect), v.sentence(p.Action)
	return p
}
