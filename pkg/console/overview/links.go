package overview

import (
	"cmp"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// mark hides the names within a part, and links the objects that its status refers to.
func (v view) mark(p Part) Text {
	out := Text{private(p.Namespace, v.reader.Hide(p.Text))}
	for _, object := range referencesOf(v.reader.Snapshot, p.status) {
		if v.opens(object) {
			out = link(out, object)
		}
	}
	out = slices.DeleteFunc(out, func(p Part) bool { return p.Text == "" })
	if p.capital && len(out) > 0 && out[0].Name == "" {
		out[0].Text = upper(out[0].Text)
	}
	return out
}

// referencesOf returns the queues and workloads that a status refers to.
func referencesOf(s *snapshot.Snapshot, status *plan.Status) (objects []Part) {
	if status == nil {
		return nil
	}
	for q := s.Queue(status.Queue); q != nil && !slices.Contains(objects, queueName(q.Name)); q = s.Queue(q.Parent) {
		objects = append(objects, queueName(q.Name))
	}
	references := cmp.Or(status.References, &plan.References{})
	for _, name := range references.Queues {
		objects = append(objects, queueName(name))
	}
	for _, name := range references.Workloads {
		if id := strings.Split(name, "/"); len(id) == 3 && gangIndex(s, id[1], id[0], id[2]) >= 0 {
			objects = append(objects, workload(snapshot.ObjectRef{Kind: id[0], Namespace: id[1], Name: id[2]}))
		}
	}
	return objects
}

// link replaces the name of an object with a link, wherever a text has it as a whole word.
func link(t Text, object Part) (out Text) {
	noun, name := "queue ", object.Name
	if object.Kind != plan.QueueKind {
		noun, name = "", object.Kind+"/"+object.Namespace+"/"+object.Name
	}
	for _, p := range t {
		pieces := strings.Split(p.Text, noun+name)
		p.Text = pieces[0]
		for _, after := range pieces[1:] {
			if !endsWord(p.Text) || !endsName(after) {
				p.Text += noun + name + after
				continue
			}
			out = append(out, private(p.Namespace, p.Text+noun), object)
			p.Text = after
		}
		out = append(out, p)
	}
	return out
}

func endsWord(before string) bool {
	return before == "" || strings.ContainsAny(before[len(before)-1:], " (")
}

func endsName(after string) bool {
	after = strings.TrimPrefix(after, ".")
	return after == "" || strings.ContainsAny(after[:1], " ,;:)")
}
