package reference

import (
	"cmp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Activity describes what the program in a workload has been doing since a given time. The zero value means that it is working.
type Activity struct {
	Since time.Time
	// RayIsIdle and GPUsAreUnused are true only if capmgr is able to observe it.
	RayIsIdle, GPUsAreUnused bool
	// IsFragile is true if the Ray program may not survive the loss of a worker.
	IsFragile bool
	// HasAnswered is true if the Ray head has ever said what runs there.
	HasAnswered bool
	// HasDriver is true while a program is connected to the Ray cluster.
	HasDriver       bool
	LastDriverEnded time.Time
}

// survivesLossOfWorkers reports whether a gang has no Ray program that may need every worker.
func (c *cluster) survivesLossOfWorkers(g *gang) bool {
	activity := c.activityOf(g.name)
	hasProgramEnded := g.kind == "RayCluster" && activity.RayIsIdle && !activity.HasDriver
	return !g.isFragile || hasProgramEnded
}

// notice is how long in advance the owner of a workload must be warned before its GPUs are reclaimed.
const notice = 10 * time.Minute

// idlePolicyOf returns the idle policy for a gang, with all fields set. Gangs that serve requests are exempt from the configured policies.
func (c *cluster) idlePolicyOf(g *gang) v1alpha1.IdlePolicy {
	var nearestFirst []*v1alpha1.IdlePolicy
	if g.priority != v1alpha1.PriorityInference && !g.isRayService() {
		for _, q := range c.path(g.queue) {
			annotated, _ := v1alpha1.ParseIdlePolicyAnnotation(q.Annotations[v1alpha1.IdlePolicyAnnotation])
			nearestFirst = append(nearestFirst, c.world.Config.Queues[q.Name].IdlePolicy, annotated)
		}
		nearestFirst = append(nearestFirst, c.world.Config.Defaults.IdlePolicy)
	}
	policy := v1alpha1.IdlePolicy{
		Action: v1alpha1.IdleReport, After: &metav1.Duration{Duration: 30 * time.Minute}, MaxRuntime: &metav1.Duration{},
	}
	for _, p := range slices.Backward(nearestFirst) {
		if p != nil {
			policy.Action, policy.After = cmp.Or(p.Action, policy.Action), cmp.Or(p.After, policy.After)
			policy.MaxRuntime = cmp.Or(p.MaxRuntime, policy.MaxRuntime)
		}
	}
	return policy
}

// staysIdle reports whether a gang is denied more workers, because Ray has no work for them.
func (c *cluster) staysIdle(g *gang) bool {
	return strings.HasPrefix(g.kind, "Ray") && c.activityOf(g.name).RayIsIdle && c.idlePolicyOf(g).Action != v1alpha1.IdleReport
}

// isReclaimable reports whether a gang has been idle for long enough to lose its GPUs. Only the head can tell that a Ray cluster is idle.
func (c *cluster) isReclaimable(g *gang) bool {
	a := c.activityOf(g.name)
	return c.staysIdle(g) && a.GPUsAreUnused && sum(g.running()).gpu > 0 && len(g.roles[0].running) > 0 &&
		c.world.Now.Sub(a.Since) >= c.idlePolicyOf(g).After.Duration+notice
}

// isUnattended reports whether a gang is reclaimable and has also had no driver for long enough, so that it may be suspended.
func (c *cluster) isUnattended(g *gang) bool {
	a := c.activityOf(g.name)
	return c.isReclaimable(g) && !a.HasDriver && c.world.Now.Sub(a.LastDriverEnded) >= c.idlePolicyOf(g).After.Duration+notice
}

// idleVictims returns the idle gangs whose capacity a gang can have if it needs GPUs.
func (c *cluster) idleVictims(g *gang) (victims []victim) {
	for _, other := range c.gangs {
		if other != g && c.isUnattended(other) && !other.cannotSuspend && !c.mayBeProtected(other) {
			victims = append(victims, victim{other, other.running()})
		}
	}
	return victims
}

// withIdleVictims returns a way to place the pods of a question that takes the capacity of all idle gangs. The gang may also evict whatever
// it is entitled to both with and without them.
func (c *cluster) withIdleVictims(g *gang, q question) (way, bool) {
	idle := c.idleVictims(g)
	if len(idle) == 0 {
		return way{}, false
	}
	after := *c
	after.running = without(c.running, podsOf(idle))
	sets := after.victimSets(g, q.pods, func(other *gang) bool { return !c.isReclaimable(other) })
	sets = slices.DeleteFunc(sets, func(set []victim) bool { return !c.mayEvict(g, q.pods, set) })
	for k := range sets {
		sets[k] = slices.Concat(idle, sets[k])
	}
	return c.withEvictions(q, sets)
}

// checkReclaims reports a violation for each step that takes GPUs away because of idleness or runtime although the policy does not allow
// it.
func (d *decision) checkReclaims() {
	for _, step := range d.plan.Steps {
		switch s := step.(type) {
		case plan.ResizeWorkerGroup:
			if s.RemovesRunning(s.RemovedWorkers) && strings.Contains(s.Reason.String(), "idle") {
				d.checkIdle(d.gang(s.Gang), len(s.Beneficiaries) > 0, step)
			}
		case plan.Suspend:
			if g := d.gang(s.Gang); s.Mode == snapshot.SuspendedIdle {
				d.checkIdle(g, s.Beneficiary.UID != "", step)
				if g != nil && d.isReclaimable(g) && !d.isUnattended(g) {
					d.violated(OnlyIdleReclaimed, "a cluster with a driver is suspended", "%s", step)
				}
			} else if s.Mode == snapshot.SuspendedAtMaxRuntime && g != nil && !d.hasRunTooLong(g) {
				d.violated(OnlyIdleReclaimed, "a gang is suspended before its longest runtime", "%s", step)
			}
		}
	}
}

func (d *decision) checkIdle(g *gang, isNeeded bool, step plan.Step) {
	switch {
	case g == nil:
	case !d.isReclaimable(g):
		d.violated(OnlyIdleReclaimed, "a working GPU is reclaimed", "%s", step)
	case !isNeeded && d.idlePolicyOf(g).Action != v1alpha1.IdleReclaim:
		d.violated(OnlyIdleReclaimed, "idle GPUs are reclaimed although nobody needs them", "%s", step)
	}
}

// hasRunTooLong reports whether any pod of a gang has existed for the maximum runtime that its queue allows.
func (c *cluster) hasRunTooLong(g *gang) bool {
	longest := c.idlePolicyOf(g).MaxRuntime.Duration
	return longest > 0 && slices.ContainsFunc(g.running(), func(p *pod) bool {
		return c.world.Now.Sub(p.object.CreationTimestamp.Time) >= longest
	})
}

// checkIsReclaimed reports a violation if a gang in a world at rest still has idle GPUs, although its queue's policy always reclaims them.
func (c *cluster) checkIsReclaimed(g *gang) {
	if c.isUnattended(g) && !g.cannotSuspend && c.idlePolicyOf(g).Action == v1alpha1.IdleReclaim {
		c.violated(NoWaste, "idle GPUs are not reclaimed", "%s keeps %s", g, podNames(g.running()))
	}
}
