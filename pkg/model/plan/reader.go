package plan

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Reader is a user or a namespace that gets a text. It keeps the rule of docs/tenancy.md: what they may not list is
// not named, except for the queues and nodes of their own workloads. It belongs to one goroutine.
type Reader struct {
	Snapshot      *snapshot.Snapshot
	Namespaces    func(namespace string) bool // whether they may list its pods
	Queues, Nodes bool                        // whether they may list all of them

	ownQueues, ownNodes map[string]bool // nil: not needed yet
}

// ReaderOf returns the reader of what is written into the objects of a namespace. Without a snapshot, it recognizes
// only workloads and pods.
func ReaderOf(s *snapshot.Snapshot, namespace string) *Reader {
	if s == nil {
		s = &snapshot.Snapshot{}
	}
	return &Reader{Snapshot: s, Namespaces: func(other string) bool { return other == namespace }}
}

// Sees reports whether an object may be named.
func (r *Reader) Sees(m Mention) bool {
	switch m.Kind {
	case QueueKind:
		return r.Queues || r.queues()[m.Name]
	case NodeKind:
		return r.Nodes || r.nodes()[m.Name]
	}
	return r.Namespaces(m.Namespace)
}

// AddQueue lets a queue be named, and its ancestors, whose limits apply to it.
func (r *Reader) AddQueue(name string) {
	own := r.queues()
	for q := r.Snapshot.Queue(name); q != nil && !own[q.Name]; q = r.Snapshot.Queue(q.Parent) {
		own[q.Name] = true
	}
}

func (r *Reader) queues() map[string]bool {
	if r.ownQueues != nil {
		return r.ownQueues
	}
	r.ownQueues = map[string]bool{}
	for _, g := range r.Snapshot.Gangs {
		if r.Namespaces(g.Namespace) {
			r.AddQueue(g.Queue)
		}
	}
	for _, b := range r.Snapshot.Buffers {
		if r.Namespaces(b.Namespace) {
			r.AddQueue(b.Queue)
		}
	}
	return r.ownQueues
}

// nodes returns those that the pods and CapacityRequests of the reader name.
func (r *Reader) nodes() map[string]bool {
	if r.ownNodes != nil {
		return r.ownNodes
	}
	bought := map[string]bool{}
	for _, request := range r.Snapshot.CapacityRequests {
		for _, nodes := range request.Nodes {
			for _, id := range nodes.Instances {
				bought[id] = r.Namespaces(request.Namespace)
			}
		}
	}
	r.ownNodes = map[string]bool{}
	isOwn := func(p *snapshot.Pod) bool { return r.Namespaces(p.Namespace) }
	for _, n := range r.Snapshot.Nodes {
		if bought[n.InstanceID] || slices.ContainsFunc(n.Pods, isOwn) {
			r.ownNodes[n.Name] = true
		}
	}
	return r.ownNodes
}

var (
	// command matches a command up to the end of its sentence.
	command       = regexp.MustCompile(`kubectl (?:[^;.]|\.[^ ])*`)
	namespaceFlag = regexp.MustCompile(` (?:-n|--namespace)[ =](\S+)`)

	// ofWorkload matches what may follow a workload, and is hidden with it: its queue or its cost.
	ofWorkload = regexp.MustCompile(`^(?: \(queue [^ )]+\)|: \$[0-9.]+/h)`)
	// amount matches what a workload uses, in a list of the users of a limit.
	amount = regexp.MustCompile(`^: ([0-9.]+)[,;)]`)
)

// Hide returns a text without the names that the reader may not see. Every text passes it on its way to a user.
func (r *Reader) Hide(text string) string {
	if strings.Contains(text, "kubectl ") {
		text = command.ReplaceAllStringFunc(text, r.hideCommand)
	}
	return r.hideNames(text)
}

// hideCommand hides a command as a whole, because a part of it is worse than none.
func (r *Reader) hideCommand(text string) string {
	flag := namespaceFlag.FindStringSubmatch(text)
	if flag != nil && !r.Namespaces(flag[1]) || r.hideNames(text) != text {
		return "ask an administrator"
	}
	return text
}

func (r *Reader) hideNames(text string) string {
	out, end := "", 0
	for m := range mentions(r.Snapshot, text) {
		if m.Start < end || r.Sees(m) {
			continue
		}
		before, after := out+text[end:m.Start], text[m.End:]
		out, end = WithoutName(before, m.Kind), m.End
		switch used := amount.FindStringSubmatch(after); {
		case m.Kind == NodeKind && strings.HasSuffix(before, ", ") && strings.HasPrefix(after, ","):
			out, end = strings.TrimSuffix(before, ", "), end+1 // as in "the best, gpu-1, has"
		case m.Namespace == "":
		case used != nil && strings.Contains(before[strings.LastIndex(before, ";")+1:], " GPU"):
			out, end = out+": "+used[1]+" GPU", end+len(": ")+len(used[1])
			if used[1] != "1" {
				out += "s"
			}
		default:
			end += len(ofWorkload.FindString(after))
		}
	}
	return out + text[end:]
}

// placeholders stand for hidden objects, by kind.
var placeholders = map[string]string{
	QueueKind:  "another queue",
	NodeKind:   "a node",
	PodKind:    "a pod of another namespace",
	BudgetKind: "its PodDisruptionBudget",
}

// WithoutName continues a text with the placeholder for an object, which also replaces a noun before the name: "the
// limit of queue " becomes "the limit of another queue".
func WithoutName(before, kind string) string {
	placeholder := cmp.Or(placeholders[kind], "a workload of another namespace")
	at := len(before) - len(kind+" ")
	switch {
	case at < 0 || !strings.EqualFold(before[at:], kind+" "):
		return before + placeholder
	case strings.HasSuffix(before[:at], "its "), strings.HasSuffix(before[:at], "the "):
		return strings.TrimSuffix(before, " ")
	case kind != BudgetKind && before[at] < 'a':
		placeholder = "A" + placeholder[1:]
	}
	return before[:at] + placeholder
}

// Status returns a status with all of its texts hidden; the same pointer if that changes nothing.
func (r *Reader) Status(s *Status) *Status {
	out := *s
	for _, text := range []*string{&out.Message, &out.NextAction, &out.Advice, &out.PreemptedFor, &out.Warning} {
		*text = r.Hide(*text)
	}
	if s.Details == nil && out.SameAs(s) {
		return s
	}
	out.Details = r.Details(s.Details)
	return &out
}

// Details returns a table without the names that the reader may not see.
func (r *Reader) Details(d *Details) *Details {
	if d == nil {
		return nil
	}
	out := *d
	out.Nodes, out.NodeGroups = slices.Clone(d.Nodes), slices.Clone(d.NodeGroups)
	for k := range out.Nodes {
		line := &out.Nodes[k]
		line.Obstacle = r.Hide(line.Obstacle)
		if !r.Sees(Mention{Kind: NodeKind, Name: line.Example}) {
			line.Example = ""
		}
	}
	for k := range out.NodeGroups {
		out.NodeGroups[k].Obstacle = r.Hide(out.NodeGroups[k].Obstacle)
	}
	return &out
}
