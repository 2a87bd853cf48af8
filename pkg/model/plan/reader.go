package plan

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Reader is a user or a namespace for whom messages are rendered. It applies the rule in docs/admin/security.md: objects that the reader
// may not list are not named, except for the queues and nodes of the reader's own workloads. It is not safe for concurrent use.
type Reader struct {
	Snapshot *snapshot.Snapshot

	// Namespaces reports whether the reader may list the pods of a namespace.
	Namespaces func(namespace string) bool
	// Queues and Nodes are true if the reader may list all of them.
	Queues, Nodes bool

	// These are computed when the first message needs them.
	ownQueues, ownNodes map[string]bool
}

// ReaderOf returns the Reader for messages that are written into the objects of a namespace. If the snapshot is nil, the namespace has
// no queues and no nodes.
func ReaderOf(s *snapshot.Snapshot, namespace string) *Reader {
	if s == nil {
		s = &snapshot.Snapshot{}
	}
	return &Reader{Snapshot: s, Namespaces: func(other string) bool { return other == namespace }}
}

// Sees reports whether an object may be named.
func (r *Reader) Sees(o message.Object) bool {
	switch {
	case o.Namespace != "": // This comes first, because a custom kind of workload may be called Queue or Node too.
		return r.Namespaces(o.Namespace)
	case o.Kind == message.QueueKind:
		return r.Queues || r.queues()[o.Name]
	case o.Kind == message.NodeKind:
		return r.Nodes || (o.Name != "" && r.nodes()[o.Name])
	}
	return false
}

// AddQueue lets the reader see the name of a queue, whether it exists or not. It also adds the queue's ancestors, because their limits
// apply to the queue.
func (r *Reader) AddQueue(name string) {
	for own := r.queues(); name != "" && !own[name]; {
		own[name] = true
		if q := r.Snapshot.Queue(name); q != nil {
			name = q.Parent
		}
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
	for _, a := range r.Snapshot.Admissions { // A gang with a new label may still run in its former queue.
		if g := r.Snapshot.Gang(a.Gang); g != nil && r.Namespaces(g.Namespace) {
			r.AddQueue(a.Queue)
		}
	}
	for _, b := range r.Snapshot.Buffers {
		if r.Namespaces(b.Namespace) {
			r.AddQueue(b.Queue)
		}
	}
	return r.ownQueues
}

// nodes returns the nodes that run pods of the reader, or that were bought for them.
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

// Status returns a status as the reader may see it. It returns the same pointer if nothing is hidden.
func (r *Reader) Status(s *Status) *Status {
	out := *s
	for _, text := range []*message.Text{&out.Message, &out.NextAction, &out.Advice, &out.Background, &out.PreemptedFor, &out.Warning} {
		*text = text.For(r)
	}
	if s.Details == nil && out.SameAs(s) {
		return s
	}
	out.Details = r.Details(s.Details)
	return &out
}

// Details returns a table as the reader may see it.
func (r *Reader) Details(d *Details) *Details {
	if d == nil {
		return nil
	}
	out := *d
	out.Nodes = slices.Clone(d.Nodes)
	for k := range out.Nodes {
		line := &out.Nodes[k]
		line.Example, line.Obstacle = line.Example.For(r), line.Obstacle.For(r)
	}
	out.NodeGroups = slices.Clone(d.NodeGroups)
	for k := range out.NodeGroups {
		out.NodeGroups[k].Obstacle = out.NodeGroups[k].Obstacle.For(r)
	}
	return &out
}
