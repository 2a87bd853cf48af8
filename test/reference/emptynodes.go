package reference

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const (
	// longestRetention is more than any wait for which an empty node is kept beyond its scaleDownAfterIdle, such as the one for a retry.
	longestRetention = time.Hour
	// maxReturns is how often nodes may be bought and returned while no pod starts. The faults of a small cluster justify far fewer.
	maxReturns = 12
)

// followNodes notes which nodes are in use, and checks the ones that a plan terminates or has left empty for too long.
func (j *Judge) followNodes(p *plan.Plan) error {
	h, now, isUsed := j.past(), j.World.Now, map[string]bool{}
	j.checkReturns(p)
	for _, pod := range j.World.Pods() {
		isUsed[pod.Spec.NodeName] = isUsed[pod.Spec.NodeName] || (!hasEnded(pod) && !j.World.BelongsToNode(pod))
	}
	mayBeWanted := len(j.World.OpenRequests()) > 0 || slices.ContainsFunc(p.Statuses, waitsWithCapacity) ||
		slices.ContainsFunc(p.Buffers, func(b plan.BufferStatus) bool { return b.Default })
	isDue := false
	for _, n := range j.World.Nodes() {
		// What was true of the previous plan has lasted until now.
		if isUsed[n.Name] || h.wasUsed[n.Name] || h.lastUsed[n.Name].IsZero() {
			h.lastUsed[n.Name], h.lastWanted[n.Name] = now, now
		} else if mayBeWanted || h.wereWanted {
			h.lastWanted[n.Name] = now
		}
		isDue = isDue || (j.World.GroupOf(n.Name) != nil && now.Sub(h.lastWanted[n.Name]) > longestRetention)
	}
	h.wasUsed, h.wereWanted = isUsed, mayBeWanted
	if !isDue || len(p.Steps) > 0 || now.Sub(h.lastNodeCheck) < longestRetention {
		return nil
	}
	h.lastNodeCheck = now
	c, err := j.read()
	if err == nil {
		c.checkEmptyNodes(p, h.lastWanted)
	}
	return err
}

// checkReturns reports a violation if working nodes are bought and terminated again and again, while nothing starts.
func (j *Judge) checkReturns(p *plan.Plan) {
	h := j.past()
	for _, step := range p.Steps {
		s, is := step.(plan.TerminateNode)
		if !is || s.Node == "" || s.Unusable || s.Interrupted {
			continue
		}
		if i := j.World.Groups[s.Group].Instance(s.Instance); i != nil && !i.Launched.Before(h.lastBind) {
			h.returns++
			if h.returns == maxReturns+1 {
				j.violated(NoWaste, "nodes are bought and returned without end", "%s", step)
			}
			return
		}
	}
}

// checkEmptyNodes reports a violation if billed nodes have been empty for long, and no documented reason accounts for all of them.
func (c *cluster) checkEmptyNodes(p *plan.Plan, emptySince map[string]time.Time) {
	var unexplained []string
	for _, g := range c.groups() {
		seen := c.world.Decided().NodeGroup(g.Name)
		if g.ListError != nil || seen.RemovesNodes || seen.Updating {
			continue
		}
		aboveMinimum := len(only(c.nodes, func(n *node) bool { return n.group == g && n.usable && !n.booting })) - c.minNodes(g)
		for _, n := range only(c.nodes, func(n *node) bool { return n.group == g && n.isBilled() && !n.isProtected() }) {
			since, isKnown := emptySince[n.name()]
			isOverdue := isKnown && c.world.Now.Sub(since) > seen.ScaleDownAfterIdle+longestRetention
			isReserved := slices.ContainsFunc(p.Reservations, func(r plan.Reservation) bool { return slices.Contains(r.Nodes, n.name()) })
			if isOverdue && !isReserved && aboveMinimum > 0 {
				unexplained, aboveMinimum = append(unexplained, n.name()), aboveMinimum-1
			}
		}
	}
	if warm := c.mostWarmNodes(p); len(unexplained) > warm {
		c.violated(NoWaste, "a billed node stays empty", "%s are empty, and at most %d may be kept warm", unexplained, warm)
	}
}

// mostWarmNodes returns how many nodes minGPUs and CapacityBuffers can keep: one for each GPU or pod.
func (c *cluster) mostWarmNodes(p *plan.Plan) (nodes int) {
	for _, b := range p.Buffers {
		if !b.Default {
			nodes += b.Free
		}
	}
	for _, q := range c.world.Decided().Queues {
		for _, l := range c.scalingLimits(&gang{queue: q.Name}) {
			if l.queue.Name == q.Name {
				nodes += int(l.MinGPUs)
			}
		}
	}
	return nodes
}

func (n *node) isProtected() bool {
	return n.object.Annotations[v1alpha1.ScaleDownDisabledAnnotation] == "true"
}

func (c *cluster) isEmpty(n *node) bool {
	return !slices.ContainsFunc(c.running, func(p *pod) bool { return p.node == n && !c.world.BelongsToNode(p.object) })
}

// hasScalingLimit reports whether the queues of a gang limit which nodes it may have.
func (c *cluster) hasScalingLimit(g *gang) bool {
	limits := c.scalingLimits(g)
	return len(limits) == 0 || slices.ContainsFunc(limits, func(l scalingLimit) bool {
		return l.MaxGPUs != nil || l.MaxHourlyCost != nil || len(l.MaxNodes) > 0 || len(l.NodeGroups) > 0
	})
}

// mayBeDenied reports whether a scaling limit may keep a gang off a node, because work that starts on an empty node counts like buying it.
func (c *cluster) mayBeDenied(n *node, p *pod) bool {
	g := p.role.gang
	if n.instance == nil || !n.isBilled() || n.isProtected() || !c.isEmpty(n) || !c.hasScalingLimit(g) {
		return false
	}
	pods, path := slices.Clone(c.running), c.path(g.queue)
	for _, other := range c.gangs {
		pods = append(pods, other.wanted()...)
	}
	return len(path) == 0 || p.needs.gpu == 0 || c.isAboveQuota(path[0], pods)
}

// isOpenTo reports whether a pod may certainly use a node now.
func (c *cluster) isOpenTo(p *pod, n *node) bool { return !n.booting && !c.mayBeDenied(n, p) }

// checkTakeovers reports a violation if work beyond its GPU quota starts on an empty node that its queue could not have bought.
func (d *decision) checkTakeovers() {
	for _, a := range d.bound {
		g := a.pod.role.gang
		isUnderWay := d.history.prepared[g.key()] || d.wasMoved(g) || (len(g.running()) > 0 && len(g.missing()) > 0)
		if a.node == nil || a.pod.needs.gpu == 0 || isUnderWay || !d.isVacant(a.node) {
			continue
		}
		isShared := slices.ContainsFunc(d.bound, func(o assignment) bool { return o.node == a.node && o.pod.role.gang != g })
		request := amount{gpu: max(a.pod.needs.gpu, sum(g.missing()).gpu)}
		if isShared || d.isPromisedToOthers(a.node, g) || d.mayStayWithin(d.path(g.queue)[:1], request, quotasOf) {
			continue
		}
		for _, l := range d.scalingLimits(g) {
			if d.exceedsWith(l, a.node) {
				d.violated(WithinBudget, "an empty node is taken over beyond a scaling limit", "%s on %s", g, a.node.name())
			}
		}
	}
}

// isPromisedToOthers reports whether the plan keeps a node anyway, for pods of another gang that have to wait.
func (d *decision) isPromisedToOthers(n *node, g *gang) bool {
	return slices.ContainsFunc(d.plan.Promises, func(p snapshot.Promise) bool {
		isHere := slices.ContainsFunc(p.Places, func(at snapshot.Place) bool { return at.Node.Name == n.name() })
		return isHere && !g.is(d.world.Decided().Gang(p.Gang).Ref())
	})
}

// isVacant reports whether a billed node is empty, and is kept neither for its node group nor for a gang that has bought it.
func (d *decision) isVacant(n *node) bool {
	if !n.isBilled() || !d.isEmpty(n) || n.isProtected() || d.minNodes(n.group) > 0 {
		return false
	}
	s := d.world.Decided()
	return !slices.ContainsFunc(d.terminatingPods, func(p *pod) bool { return p.node == n }) &&
		!slices.ContainsFunc(s.Gangs, func(g *snapshot.Gang) bool { return hasBought(s, g, n) })
}

// exceedsWith reports whether one more node exceeds a queue's limits, even if the queue pays only for the GPUs that it uses elsewhere.
func (d *decision) exceedsWith(l scalingLimit, n *node) bool {
	gpus, price := n.capacity.gpu, priceOf(n.group)
	for _, p := range without(d.running, d.leaving) {
		if p.node.isBilled() && p.node.capacity.gpu > 0 && d.isIn(p, l.queue) {
			gpus, price = gpus+p.needs.gpu, price+priceOf(p.node.group)*p.needs.gpu/p.node.capacity.gpu
		}
	}
	return (l.MaxGPUs != nil && gpus > int64(*l.MaxGPUs)*wholeGPU) || (l.MaxHourlyCost != nil && price > l.MaxHourlyCost.Micros())
}
