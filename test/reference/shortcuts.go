package reference

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// CheckShortcuts makes the decision for a snapshot again, without the shortcuts that make decisions fast, and reports a violation if the
// result differs from the plan p. It must be called before the plan is applied.
//
// Unlike the other checks, it has to run the real scheduler, which it does through DecideAnew.
func (j *Judge) CheckShortcuts(s *snapshot.Snapshot, p *plan.Plan) error {
	if p.Truncated || p.CutShort { // Such a plan depends on how much work the shortcuts have saved.
		j.NotCompared++
		return nil
	}
	if err := j.filters.update(j.World.Objects); err != nil {
		return err
	}
	for _, isPerNode := range []bool{false, true} {
		plain := newSeparator(s, j.filters.newClass, isPerNode).snapshot(s)
		j.filters.Begin(plain)
		slow := j.DecideAnew(j.filters.Checker, plain)
		if slow.CutShort {
			j.NotCompared++
			return nil
		}
		if j.wakesInVain(plain, slow, p.RequeueAt) {
			slow.RequeueAt = p.RequeueAt
		}
		parts := decidedParts
		if !isPerNode {
			parts = slices.Concat(decidedParts, incidentalParts)
		}
		for _, part := range parts {
			if got, want := part.lines(p), part.lines(slow); !slices.Equal(got, want) {
				j.violated(InvisibleShortcuts, "the "+part.name+" differ", "with shortcuts %q, and without %q (checked per node: %t)",
					onlyIn(got, want), onlyIn(want, got), isPerNode)
				return nil
			}
		}
	}
	j.Compared++
	return nil
}

// wakesInVain reports whether a plan asks for the next decision before the given time, although that decision would do nothing new. Equal
// gangs cause this: a younger one waits for the right to a victim that the oldest one has already found to be of no use.
func (j *Judge) wakesInVain(s *snapshot.Snapshot, p *plan.Plan, before time.Time) bool {
	if p.RequeueAt.IsZero() || !before.IsZero() && !p.RequeueAt.Before(before) {
		return false
	}
	later := new(*s)
	later.Now = p.RequeueAt
	j.filters.Begin(later)
	return slices.Equal(linesOf(j.DecideAnew(j.filters.Checker, later).Steps, withoutMessage), linesOf(p.Steps, withoutMessage))
}

// partOfPlan is one aspect in which two plans are compared.
type partOfPlan struct {
	name  string
	lines func(*plan.Plan) []string
}

// decidedParts has the parts of a plan that must always be equal. A difference in one part usually causes differences in the later parts.
var decidedParts = []partOfPlan{
	{"steps", func(p *plan.Plan) []string { return linesOf(p.Steps, withoutMessage) }},
	{"held nodes", func(p *plan.Plan) []string {
		return []string{fmt.Sprint(p.Reservations), fmt.Sprint(slices.Sorted(maps.Keys(p.Nominations)), p.HeldNodes, p.ReservedFor())}
	}},
	{"reasons", func(p *plan.Plan) []string { return linesOf(p.Statuses, reasonOf) }},
	{"queues and buffers", func(p *plan.Plan) []string {
		return append(linesOf(p.Queues, queueLine), fmt.Sprint(p.Budget, p.Buffers))
	}},
}

// queueLine prints the budget of a queue instead of its address.
func queueLine(q plan.QueueStatus) string {
	budget := q.Budget
	q.Budget = nil
	return fmt.Sprint(q, budget)
}

// incidentalParts has the parts that depend on what the search encountered along the way. They may differ if pods are checked on each node,
// because nodes are then added one by one, and more victims may help.
var incidentalParts = []partOfPlan{
	{"messages", func(p *plan.Plan) []string {
		return linesOf(p.Statuses, func(s *plan.Status) string {
			return fmt.Sprint(s.Gang, " ", s.Sentence(), " ", s.Background, " ", s.ETA)
		})
	}},
	{"nominated nodes", func(p *plan.Plan) []string { return []string{fmt.Sprint(p.Nominations)} }},
	{"messages of steps", func(p *plan.Plan) []string { return linesOf(p.Steps, plan.Step.String) }},
	{"times of the next decision", func(p *plan.Plan) []string { return []string{p.RequeueAt.String()} }},
}

func withoutMessage(step plan.Step) string {
	if update, is := step.(plan.UpdateCapacityRequest); is {
		return fmt.Sprint(update.Namespace, "/", update.Request, " ", update.State, " ", update.Reason)
	}
	return step.String()
}

func linesOf[T any](values []T, line func(T) string) (lines []string) {
	for _, v := range values {
		lines = append(lines, line(v))
	}
	return lines
}

func onlyIn(lines, others []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(others, line) })
}

// separator copies the parts of a snapshot, and removes the classes and hashes that mark them as equal to each other.
type separator struct {
	newClass func() string
	// isPerNode makes the filters run for each pod on each node, taking into account the pods that are placed there.
	isPerNode bool
	// pods maps each pod to its copy, because nodes and gangs must keep pointing to the same pods.
	pods map[*snapshot.Pod]*snapshot.Pod
	// classes has the new class for the equal pods of each gang.
	classes map[[2]string]string
	// rejected has the classes that kubelets have rejected.
	rejected []string
	// hashes maps each original hash to the new hashes of the gangs that shared it.
	hashes map[string][]string
}

func newSeparator(original *snapshot.Snapshot, newClass func() string, isPerNode bool) *separator {
	x := &separator{
		newClass: newClass, isPerNode: isPerNode,
		pods: map[*snapshot.Pod]*snapshot.Pod{}, classes: map[[2]string]string{}, hashes: map[string][]string{},
	}
	for _, b := range original.Remedies.Backoffs {
		x.rejected = append(x.rejected, b.Class)
	}
	for _, p := range original.RejectedPods {
		x.rejected = append(x.rejected, p.Class)
	}
	return x
}

// snapshot returns a copy in which no two nodes, no two gangs and no pods of different gangs count as equal.
func (x *separator) snapshot(original *snapshot.Snapshot) *snapshot.Snapshot {
	s := new(*original)
	s.WorkBudget = 0
	s.Nodes, s.Gangs = copies(s.Nodes, x.node), copies(s.Gangs, x.gang)
	s.Buffers = copies(s.Buffers, func(b snapshot.Buffer) snapshot.Buffer {
		b.Gang = x.gang(b.Gang)
		return b
	})
	s.Relocations = copies(s.Relocations, func(r *snapshot.Relocation) *snapshot.Relocation {
		r = new(*r)
		r.Pods = copies(r.Pods, x.pod)
		return r
	})
	s.NodeGroups = copies(s.NodeGroups, x.nodeGroup)
	return s
}

func copies[T any](values []T, copyOf func(T) T) []T {
	values = slices.Clone(values)
	for k := range values {
		values[k] = copyOf(values[k])
	}
	return values
}

// pod copies a pod, and gives it a class that it shares only with equal pods of its own gang. Those pods must keep a common class, because
// within a gang a class is a role, and the placement is defined to go role by role. A class that a kubelet has rejected is also kept,
// because the back-off refers to it.
func (x *separator) pod(original *snapshot.Pod) *snapshot.Pod {
	if original == nil || x.pods[original] != nil {
		return x.pods[original]
	}
	p := new(*original)
	x.pods[original] = p
	p.NeedsPerNodeCheck = p.NeedsPerNodeCheck || x.isPerNode
	if slices.Contains(x.rejected, p.Class) {
		return p
	}
	role := [2]string{cmp.Or(string(p.Gang), p.UID), p.Class}
	if x.isPerNode && !original.NeedsPerNodeCheck { // The class of such a pod has to cover its labels, which differ between roles.
		role[1] += " " + p.Group
	}
	if x.classes[role] == "" {
		x.classes[role] = x.newClass()
	}
	p.Class = x.classes[role]
	return p
}

// node copies a node and gives it a new class. It also copies the Kubernetes object, because the fit check caches what it knows about
// objects that it has seen.
func (x *separator) node(original *snapshot.Node) *snapshot.Node {
	n := new(*original)
	n.Class, n.Pods = x.newClass(), copies(n.Pods, x.pod)
	if n.Object != nil {
		n.Object = new(*n.Object)
	}
	return n
}

// template copies a node template and removes its class, because all new nodes would inherit that class.
func (x *separator) template(original *snapshot.Node) *snapshot.Node {
	if original == nil {
		return nil
	}
	n := x.node(original)
	n.Class = ""
	return n
}

// gang copies a gang and gives it a unique hash, so that it is tried even if an equal gang has failed.
func (x *separator) gang(original *snapshot.Gang) *snapshot.Gang {
	g := new(*original)
	g.PodSetHash = original.PodSetHash + " of " + string(g.ID)
	x.hashes[original.PodSetHash] = append(x.hashes[original.PodSetHash], g.PodSetHash)
	g.Members = copies(g.Members, x.pod)
	g.Groups = copies(g.Groups, func(group snapshot.Subgroup) snapshot.Subgroup {
		group.Template, group.Expected = x.pod(group.Template), copies(group.Expected, x.pod)
		return group
	})
	return g
}

// nodeGroup must be called after the gangs have been copied. A failed purchase is meant to hold back all equal gangs, so
// it is recorded for each of their new hashes.
func (x *separator) nodeGroup(original *snapshot.NodeGroup) *snapshot.NodeGroup {
	g := new(*original)
	g.Template = x.template(g.Template)
	g.Zones = copies(g.Zones, func(z snapshot.GroupZone) snapshot.GroupZone {
		z.Template = x.template(z.Template)
		return z
	})
	g.FailedPodSets = slices.Clone(g.FailedPodSets)
	for _, failed := range original.FailedPodSets {
		for _, hash := range x.hashes[failed.PodSetHash] {
			failed.PodSetHash = hash
			g.FailedPodSets = append(g.FailedPodSets, failed)
		}
	}
	g.Refusals = nil
	for _, refusal := range original.Refusals {
		for _, hash := range x.hashes[refusal.PodSetHash] {
			refusal.PodSetHash = hash
			g.Refusals = append(g.Refusals, refusal)
		}
	}
	return g
}
