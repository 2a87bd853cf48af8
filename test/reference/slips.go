package reference

import (
	"slices"
	"strings"
	"time"

	schedulingv1 "k8s.io/api/scheduling/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

func (j *Judge) noteClasses() {
	if j.classes == nil {
		j.classes = map[string]int{}
	}
	for _, class := range store.List[*schedulingv1.PriorityClass](j.World.Objects) {
		if _, isKnown := j.classes[class.Name]; !isKnown {
			j.classes[class.Name] = int(class.Value)
		}
	}
}

// setPriority gives a gang the value of its class. A slip in the class counts only for a gang that does not run, and only if the class exists.
func (c *cluster) setPriority(g *gang) {
	name := g.labels[v1alpha1.PriorityClassLabel]
	if name == "" && strings.HasPrefix(g.workload, "deployment/") {
		name = v1alpha1.PriorityClassInference
	}
	g.priority = priorities[name]
	if value, isKnown := c.classes[name]; isKnown {
		g.priority = value
	}
	if class := store.Get[*schedulingv1.PriorityClass](c.world.Objects, "", name); class != nil && len(g.running()) == 0 {
		g.priority = int(class.Value)
	}
	if first, hasStarted := c.history.startedWith[g.key()]; hasStarted && first < g.priority && c.awaitsReadmission(g) {
		g.priority = first
	}
	g.preemptible = g.priority < 100
	if explicit := g.labels[v1alpha1.PreemptibilityLabel]; explicit != "" {
		g.preemptible = explicit == "preemptible"
	}
	g.preemptible = g.preemptible || g.upgrades != nil // It may exceed the quota, which the serving cluster still uses.
}

// awaitsReadmission reports whether a running gang has not been granted its current settings. A gang that has started during a slip keeps
// its low priority for as long as its queue lacks the quota for non-preemptible work.
func (c *cluster) awaitsReadmission(g *gang) bool {
	seen := c.world.Decided()
	return slices.ContainsFunc(seen.Admissions, func(a snapshot.Admission) bool { return g.is(seen.Gang(a.Gang).Ref()) })
}

// noteStarts remembers the priorities of the gangs that a plan starts.
func (d *decision) noteStarts() {
	for _, a := range d.bound {
		if g := a.pod.role.gang; len(g.running()) == 0 {
			d.history.startedWith[g.key()] = g.priority
		}
	}
}

// checkSlip checks a plan that was made during a slip. Nodes that are booting stay with their gang. checkRights covers the
// running work, because setPriority ignores the slip.
func (d *decision) checkSlip() {
	for _, step := range d.plan.Steps {
		if s, is := step.(plan.UpdateCapacityRequest); is && d.givesUpBootingNodes(s) {
			d.violated(HarmlessSlips, "a purchase is lost", "%s", step)
		}
	}
}

// stopsForNobody reports whether a step takes running pods from a gang that could go on working, without giving their place to another.
func (d *decision) stopsForNobody(step plan.Step) bool {
	var g *gang
	switch s := step.(type) {
	case plan.Evict:
		if s.Beneficiary.Name == "" && !s.Relocates {
			g = d.gang(s.Gang)
		}
	case plan.ResizeWorkerGroup:
		isBound := func(w plan.RemovedWorker) bool { return w.Bound }
		if len(s.Beneficiaries) == 0 && s.To < s.DesiredReplicas && slices.ContainsFunc(s.RemovedWorkers, isBound) && !d.consolidates(s) {
			g = d.gang(s.Gang)
		}
	}
	hasToLeave := func(p *pod) bool {
		n := d.world.Decided().Node(p.node.name())
		return p.lostHolder || !p.node.usable || n.Interruption != "" || !n.DrainAt.IsZero()
	}
	return g != nil && len(g.missing()) == 0 && !d.isReclaimable(g) && !slices.ContainsFunc(g.running(), hasToLeave)
}

// consolidates reports whether the removed workers save their work and leave billed nodes empty. Unlike an eviction, the step does not say
// that it moves them.
func (d *decision) consolidates(s plan.ResizeWorkerGroup) bool {
	g := d.gang(s.Gang)
	if g == nil || d.world.Decided().Gang(s.Gang.GangID()).CheckpointTime == 0 {
		return false
	}
	after := *d.cluster
	after.running = without(d.running, d.leaving)
	removed := without(g.running(), after.running)
	return slices.ContainsFunc(removed, func(p *pod) bool { return p.node.isBilled() && after.isEmpty(p.node) })
}

// givesUpBootingNodes reports whether a step releases a recent request of a gang that still waits for its nodes.
func (d *decision) givesUpBootingNodes(s plan.UpdateCapacityRequest) bool {
	const recent = 10 * time.Minute
	seen := d.world.Decided()
	boots := func(n *node) bool { return n.booting && strings.HasSuffix(n.instance.CapacityRequest, "/"+s.Request) }
	return s.State == plan.RequestReleased && slices.ContainsFunc(d.nodes, boots) &&
		slices.ContainsFunc(seen.CapacityRequests, func(r *snapshot.CapacityRequest) bool {
			if r.Request != s.Request || seen.Gang(r.Gang) == nil || seen.Now.Sub(r.Created) > recent {
				return false
			}
			g := d.gang(seen.Gang(r.Gang).Ref())
			return g != nil && len(g.missing()) > 0 && slices.ContainsFunc(g.roles, func(r *role) bool { return len(r.pending) > 0 })
		})
}
