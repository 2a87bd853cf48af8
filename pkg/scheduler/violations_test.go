package scheduler_test

import (
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
)

// violations returns the rules that a plan violates, computed from the snapshot and the steps only.
func violations(s *snapshot.Snapshot, p *plan.Plan) []string {
	c := &planChecker{s: s, p: p, after: apply(s, p)}
	c.nodes()
	c.sharedGPUs()
	c.gangs()
	c.limits()
	c.purchases()
	c.terminations()
	c.evictions()
	c.resizes()
	c.statuses()
	c.finished()
	c.moves()
	return c.found
}

// finished checks that gangs which have finished say so, and get no pods, nodes or victims.
func (c *planChecker) finished() {
	for k, g := range c.s.Gangs {
		if (g.End != nil) != (c.p.Statuses[k].Reason == plan.Finished) {
			c.errorf("%s has the reason %s, and its end is %v", g.Ref(), c.p.Statuses[k].Reason, g.End)
		}
	}
	for _, step := range c.p.Steps {
		var served snapshot.ObjectRef
		switch step := step.(type) {
		case plan.Bind:
			served = step.Gang
		case plan.CreateCapacityRequest:
			served = step.Gang
		case plan.Resume:
			served = step.Gang
		case plan.Evict:
			served = step.Beneficiary
		}
		if g := c.s.Gang(served.GangID()); g != nil && g.End != nil {
			c.errorf("%s, although it has finished", step)
		}
	}
}

// moves checks that only pods which come back are evicted because they fit elsewhere.
func (c *planChecker) moves() {
	for _, e := range stepsOf[plan.Evict](c.p) {
		g := c.s.Gang(e.Gang.GangID())
		isLost := func(ref plan.PodRef) bool { return c.pod(c.s, ref.UID).Irreplaceable }
		isResumed := e.Whole && g.Ray.Suspendable.UID != ""
		if e.Relocates && (g.End != nil || !isResumed && slices.ContainsFunc(e.Pods, isLost)) {
			c.errorf("%s, although its pods do not come back", e)
		}
	}
}

// planChecker collects the violations of a plan. The snapshot after is the one before with the plan applied.
type planChecker struct {
	s, after *snapshot.Snapshot
	p        *plan.Plan
	found    []string
}

func (c *planChecker) errorf(format string, args ...any) {
	c.found = append(c.found, fmt.Sprintf(format, args...))
}

// nodes checks that bound pods fit usable nodes that are not reserved for another gang.
func (c *planChecker) nodes() {
	owner := map[string]snapshot.GangID{}
	for _, b := range c.after.CapacityRequests {
		for _, part := range b.Nodes {
			for _, id := range part.Instances {
				owner[id] = b.Gang
			}
		}
	}
	seen := map[string]bool{}
	for _, b := range stepsOf[plan.Bind](c.p) {
		for _, a := range b.Assignments {
			n := c.s.Node(a.Node)
			pod := c.pod(c.s, a.UID)
			switch {
			case n == nil || !n.Usable || n.Draining:
				c.errorf("%s is bound to %s, which is not usable", a.Pod, a.Node)
			case pod.Node != "" || pod.Terminating || seen[a.UID]:
				c.errorf("%s is bound twice", a.Pod)
			case owner[n.InstanceID] != "" && owner[n.InstanceID] != pod.Gang && c.takesFrom(owner[n.InstanceID]):
				c.errorf("%s is bound to %s, which was purchased for %s, which no longer fits",
					a.Pod, a.Node, owner[n.InstanceID])
			case (taintFitter{}).FitsClass(pod, n) != "":
				c.errorf("%s is bound to %s, whose taint it does not tolerate", a.Pod, a.Node)
			}
			seen[a.UID] = true
		}
	}
	for _, n := range c.after.Nodes {
		if left := n.Free(); left.MilliCPU < 0 || left.Memory < 0 || left.MilliGPU < 0 || n.FreePods() < 0 {
			c.errorf("node %s exceeds its allocatable resources: free %v, %d pods", n.Name, left, n.FreePods())
		}
	}
}

// takesFrom returns whether the plan takes GPUs that a gang needs on the nodes purchased for it.
func (c *planChecker) takesFrom(id snapshot.GangID) bool {
	enough := func(s *snapshot.Snapshot) bool {
		need, free := int64(0), int64(0)
		for _, m := range missingPods(s.Gang(id)) {
			need += m.Request.MilliGPU
		}
		for _, b := range c.s.CapacityRequests {
			for _, part := range b.Nodes {
				for _, n := range s.Nodes {
					if b.Gang == id && slices.Contains(part.Instances, n.InstanceID) {
						free += n.Free().MilliGPU
					}
				}
			}
		}
		return need <= free
	}
	resumed := slices.ContainsFunc(stepsOf[plan.Resume](c.p), func(r plan.Resume) bool { return r.Gang.GangID() == id })
	evicted := slices.ContainsFunc(stepsOf[plan.Evict](c.p), func(e plan.Evict) bool { return e.Gang.GangID() == id })
	return c.s.Gang(id) != nil && !resumed && !evicted && enough(c.s) && !enough(c.after)
}

func (c *planChecker) pod(s *snapshot.Snapshot, uid string) *snapshot.Pod {
	for _, g := range s.Gangs {
		for _, m := range g.Members {
			if m.UID == uid {
				return m
			}
		}
	}
	return nil
}

// gangs checks that each gang is bound in one step and has its minimum afterwards.
func (c *planChecker) gangs() {
	seen := map[string]bool{}
	for _, b := range stepsOf[plan.Bind](c.p) {
		if seen[b.Gang.UID] {
			c.errorf("%s is bound in two steps", b.Gang)
		}
		seen[b.Gang.UID] = true
		for _, g := range c.after.Gangs {
			if g.UID != b.Gang.UID {
				continue
			}
			for _, grp := range g.Groups {
				if n := runningPods(g, grp.Name); n < grp.Min {
					c.errorf("%s is bound with %d of at least %d pods of group %s", b.Gang, n, grp.Min, grp.Name)
				}
			}
		}
	}
}

// limits checks that no gang is bound above a limit of its queue or an ancestor.
func (c *planChecker) limits() {
	used := c.used()
	for _, b := range stepsOf[plan.Bind](c.p) {
		requested := snapshot.Resources{}
		for _, a := range b.Assignments {
			requested = requested.Add(c.pod(c.s, a.UID).Request)
		}
		queues := lineage(c.s, b.Queue)
		if len(queues) == 0 {
			c.errorf("%s is bound in queue %q, which does not exist", b.Gang, b.Queue)
		}
		for k, q := range queues {
			if dim := q.Limit.Exceeded(used[q.Name], requested); dim != snapshot.NumDimensions {
				c.errorf("binding %s exceeds the %s limit of queue %s: %v", b.Gang, dim, q.Name, used[q.Name])
			}
			if k > 0 && q.Name == b.Queue {
				c.errorf("%s is bound in a queue with children", b.Gang)
			}
		}
	}
}

// purchases checks that each CapacityRequest is launched as created, once per gang, and within all limits.
func (c *planChecker) purchases() {
	requests := stepsOf[plan.CreateCapacityRequest](c.p)
	launched := map[string]int{}
	for _, g := range stepsOf[plan.LaunchNodes](c.p) {
		launched[g.Request+" "+g.Purchase.Group] += g.Purchase.Count
	}
	gangs, tokens := map[string]bool{}, map[string]bool{}
	for _, b := range requests {
		if gangs[b.Gang.UID] || len(b.Purchases) == 0 {
			c.errorf("%s has two CapacityRequests, or an empty one", b.Gang)
		}
		gangs[b.Gang.UID] = true
		for _, pu := range b.Purchases {
			if pu.Count <= 0 || tokens[pu.Token] || len(pu.Token) > 64 || launched[b.Request+" "+pu.Group] != pu.Count {
				c.errorf("%s: the purchase %+v is not launched as requested", b.Gang, pu)
			}
			tokens[pu.Token] = true
			g := c.s.NodeGroup(pu.Group)
			if scaling.BackoffOf(g, c.s.Now).Active() {
				c.errorf("%s: purchase from %s, which is backing off", b.Gang, pu.Group)
			}
		}
	}
	if len(requests) == 0 {
		return
	}
	total, cost := 0, snapshot.Dollars(0)
	for _, g := range c.s.NodeGroups {
		n := nodesOf(c.s, g)
		purchased := 0
		for _, b := range requests {
			for _, pu := range b.Purchases {
				if pu.Group == g.Name {
					purchased += pu.Count
				}
			}
		}
		if purchased > 0 && n+purchased > g.Max {
			c.errorf("node group %s has %d nodes, %d are purchased, and its maximum is %d", g.Name, n, purchased, g.Max)
		}
		total += n + purchased
		cost += g.Price * snapshot.Dollars(n+purchased)
	}
	if l := c.s.Limits; l.MaxNodes != nil && total > *l.MaxNodes || l.MaxHourlyCost != nil && cost > *l.MaxHourlyCost {
		c.errorf("the cluster has %d purchased nodes for %s/h, and its limits are %+v", total, cost, l)
	}
	c.queueLimits(requests)
}

// queueLimits checks the purchase limits of queues against all nodes that are reserved for their gangs.
func (c *planChecker) queueLimits(requests []plan.CreateCapacityRequest) {
	for _, q := range c.s.Queues {
		limits, ok := c.s.PurchaseLimits[q.Name]
		if !ok {
			continue
		}
		gpus, cost, moreGPUs, moreCost := int64(0), snapshot.Dollars(0), false, false
		add := func(queue, group string, count int) {
			if slices.ContainsFunc(lineage(c.s, queue), func(a *snapshot.Queue) bool { return a.Name == q.Name }) {
				g := c.s.NodeGroup(group)
				gpus += gpusOf(c.s, g) * int64(count)
				cost += g.Price * snapshot.Dollars(count)
			}
		}
		for _, b := range requests {
			for _, pu := range b.Purchases {
				gpusBefore, costBefore := gpus, cost
				add(b.Queue, pu.Group, pu.Count)
				moreGPUs, moreCost = moreGPUs || gpus != gpusBefore, moreCost || cost != costBefore
			}
		}
		for _, b := range c.after.CapacityRequests {
			if slices.ContainsFunc(requests,
				func(n plan.CreateCapacityRequest) bool { return n.Request == b.Request }) {
				continue
			}
			for _, g := range c.s.Gangs {
				for _, part := range b.Nodes {
					if g.ID == b.Gang {
						add(g.Queue, part.Group, part.Count)
					}
				}
			}
		}
		// Older purchases may exceed a limit that was lowered later.
		if limits.MaxGPUs != nil && moreGPUs && gpus > *limits.MaxGPUs*1000 ||
			limits.MaxHourlyCost != nil && moreCost && cost > *limits.MaxHourlyCost {
			c.errorf("queue %s has %s reserved for %s/h, above its limits %s",
				q.Name, snapshot.FormatGPUs(gpus), cost, toJSON(limits))
			for _, b := range c.after.CapacityRequests {
				c.errorf("request %s of %s: %+v", b.Request, b.Gang, b.Nodes)
			}
		}
	}
}

// terminations checks that terminated nodes are unused and not reserved, and that node groups keep their minimum.
func (c *planChecker) terminations() {
	terminated := map[string]int{}
	for _, st := range stepsOf[plan.TerminateNode](c.p) {
		if !st.Unusable && st.Node != "" { // others do not count for the minimum
			terminated[st.Group]++
		}
		if n := c.s.Node(st.Node); n != nil && len(n.Pods) > 0 {
			c.errorf("%s is terminated with %d pods on it", st.Node, len(n.Pods))
		}
		for _, b := range c.s.CapacityRequests {
			for _, part := range b.Nodes {
				if slices.Contains(part.Instances, st.Instance) {
					c.errorf("%s is terminated, but reserved by %s", st.Instance, b.Request)
				}
			}
		}
		for _, b := range stepsOf[plan.Bind](c.p) {
			for _, a := range b.Assignments {
				if a.Node == st.Node {
					c.errorf("%s is terminated, but %s is bound to it", st.Node, a.Pod)
				}
			}
		}
	}
	for name, n := range terminated {
		g := c.s.NodeGroup(name)
		running := 0
		for _, i := range g.Instances {
			if i.State != snapshot.InstanceTerminating {
				running++
			}
		}
		if running-n < g.Min {
			c.errorf("node group %s is left with %d nodes, and its minimum is %d", name, running-n, g.Min)
		}
	}
}

// evictions checks that only running, preemptible pods are evicted, and that gangs are evicted as a whole or keep their
// minimum.
func (c *planChecker) evictions() {
	whole := map[string]bool{}
	for _, e := range stepsOf[plan.Evict](c.p) {
		whole[e.Gang.UID] = whole[e.Gang.UID] || e.Whole
	}
	for _, e := range stepsOf[plan.Evict](c.p) {
		for _, ref := range e.Pods {
			if m := c.pod(c.s, ref.UID); m == nil || m.Node == "" || m.Terminating {
				c.errorf("%s is evicted, but does not run", ref.Name)
			} else if m.EvictionBlocked {
				c.errorf("%s is evicted, but a PodDisruptionBudget forbids that", ref.Name)
			}
		}
		for _, g := range c.after.Gangs {
			if g.UID != e.Gang.UID {
				continue
			}
			if g.NonPreemptible && e.Beneficiary.UID != "" {
				c.errorf("%s is not preemptible, but evicted for %s", e.Gang, e.Beneficiary)
			}
			for _, grp := range g.Groups {
				n := runningPods(g, grp.Name)
				lost := slices.ContainsFunc(e.Pods, func(ref plan.PodRef) bool {
					return c.pod(c.s, ref.UID).Group == grp.Name
				})
				if whole[g.UID] && n > 0 || !whole[g.UID] && lost && n < grp.Min {
					c.errorf("%s keeps %d pods of group %s (minimum %d, whole: %t)",
						e.Gang, n, grp.Name, grp.Min, e.Whole)
				}
			}
		}
	}
}

// resizes checks that worker groups stay within their limits, that gangs keep their minimum and the pods that are bound
// in the same plan, and that only RayClusters that capmgr suspended are resumed.
func (c *planChecker) resizes() {
	bound := map[string]bool{}
	for _, b := range stepsOf[plan.Bind](c.p) {
		for _, a := range b.Assignments {
			bound[a.UID] = true
		}
	}
	for _, r := range stepsOf[plan.ResizeWorkerGroup](c.p) {
		g := c.s.Gang(r.Gang.GangID())
		grp := g.Groups[slices.IndexFunc(g.Groups, func(grp snapshot.Subgroup) bool { return grp.Name == r.Name })]
		w := grp.Workers
		if g.Ray.ReplicasOwner != snapshot.ReplicasOwnerCapmgr || r.From != w.Replicas ||
			r.To < max(w.MinReplicas, grp.Min) ||
			r.To > max(gang.MostReplicas(g, &grp), w.MinReplicas, grp.Min, r.From) {
			c.errorf("invalid replicas: %s, worker group %+v", r, *w)
		}
		if r.To < r.From && len(r.RemovedWorkers) != r.From-r.To {
			c.errorf("%s names %d workers", r, len(r.RemovedWorkers))
		}
		for _, l := range r.RemovedWorkers {
			if p := c.pod(c.s, l.UID); p == nil || p.Gang != g.ID || p.Group != r.Name || bound[l.UID] {
				c.errorf("%s: %s may not be removed", r, l.Name)
			}
		}
		after := c.after.Gang(g.ID)
		if n := runningPods(after, r.Name); runningPods(g, r.Name) >= grp.Min && n < grp.Min {
			c.errorf("%s keeps %d of at least %d pods", r, n, grp.Min)
		}
		if used := c.used(); r.To > r.From {
			for _, q := range lineage(c.s, g.Queue) {
				more := grp.Request.Times(int64(r.To - r.From))
				if dim := q.Limit.Exceeded(used[q.Name].Add(more), more); dim != snapshot.NumDimensions {
					c.errorf("%s exceeds the %s limit of queue %s", r, dim, q.Name)
				}
			}
		}
	}
	for _, r := range stepsOf[plan.Resume](c.p) {
		if g := c.s.Gang(r.Gang.GangID()); !g.Suspended || !g.Ray.SuspendedByCapmgr || len(g.Members) > 0 {
			c.errorf("%s was not suspended by capmgr", r)
		}
	}
	for _, st := range stepsOf[plan.Suspend](c.p) {
		g := c.s.Gang(st.Gang.GangID())
		if g.Ray.Suspendable.UID != st.Object.UID || g.NonPreemptible && st.Beneficiary.UID != "" {
			c.errorf("%s is not allowed", st)
		}
	}
}

// statuses checks that each gang has a status, and that gangs with the reason Running have their minimum.
func (c *planChecker) statuses() {
	if len(c.p.Statuses) != len(c.s.Gangs) {
		c.errorf("%d gangs have %d statuses", len(c.s.Gangs), len(c.p.Statuses))
	}
	for _, v := range c.p.Statuses {
		if v.Reason == "" || v.Message.String() == "" || strings.Contains(v.Message.String(), "%!") {
			c.errorf("%s has an incomplete status: %+v", v.Gang, v)
		}
		for _, g := range c.after.Gangs {
			if g.UID != v.Gang.UID || v.Reason != plan.Running {
				continue
			}
			evicted := slices.ContainsFunc(stepsOf[plan.Evict](c.p), func(e plan.Evict) bool {
				return e.Gang.UID == g.UID
			})
			for _, grp := range g.Groups {
				if runningPods(g, grp.Name) < grp.Min && !evicted {
					c.errorf("%s has the reason Running, but %d of %d pods of group %s",
						v.Gang, runningPods(g, grp.Name), grp.Min, grp.Name)
				}
			}
		}
	}
}

// used returns the resources in use by queue, including its descendants, after the plan.
func (c *planChecker) used() map[string]snapshot.Resources {
	used := map[string]snapshot.Resources{}
	for _, g := range c.after.Gangs {
		for _, m := range g.Members {
			if m.Node != "" && !m.Terminating {
				for _, q := range lineage(c.s, g.Queue) {
					used[q.Name] = used[q.Name].Add(m.Request)
				}
			}
		}
	}
	return used
}

// stepsOf returns the steps of one type.
func stepsOf[T plan.Step](p *plan.Plan) (out []T) {
	for _, step := range p.ReportedSteps() {
		if st, ok := step.(T); ok {
			out = append(out, st)
		}
	}
	return out
}

// lineage returns a queue and its ancestors.
func lineage(s *snapshot.Snapshot, queue string) (out []*snapshot.Queue) {
	for q := s.Queue(queue); q != nil; q = s.Queue(q.Parent) {
		out = append(out, q)
	}
	return out
}

// missingPods returns the pending pods that a gang needs for its minimum.
func missingPods(g *snapshot.Gang) (out []*snapshot.Pod) {
	for _, grp := range g.Groups {
		need := grp.Min - runningPods(g, grp.Name)
		for _, m := range g.Members {
			if m.Group == grp.Name && m.Node == "" && !m.Terminating && need > 0 {
				out = append(out, m)
				need--
			}
		}
	}
	return out
}

func runningPods(g *snapshot.Gang, group string) (n int) {
	for _, m := range g.Members {
		if m.Group == group && m.Node != "" && !m.Terminating {
			n++
		}
	}
	return n
}

// gpusOf returns the milli-GPUs of a node of a group.
func gpusOf(s *snapshot.Snapshot, g *snapshot.NodeGroup) int64 {
	for _, n := range s.Nodes {
		if n.Group == g.Name && n.Usable {
			return n.Allocatable.MilliGPU
		}
	}
	return g.Template.Allocatable.MilliGPU
}

// nodesOf returns how many nodes a group has, including purchased ones that are not launched yet.
func nodesOf(s *snapshot.Snapshot, g *snapshot.NodeGroup) int {
	n := 0
	for _, i := range g.Instances {
		if i.State != snapshot.InstanceTerminating {
			n++
		}
	}
	for _, b := range s.CapacityRequests {
		for _, part := range b.Nodes {
			if part.Group == g.Name {
				n += part.Count - len(part.Instances)
			}
		}
	}
	return n
}
