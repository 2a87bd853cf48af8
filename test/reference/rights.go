package reference

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// This file says which evictions are certainly forbidden, while victims.go says which ones a gang can certainly demand. The evictions in
// between depend on the order of the gangs in a decision, which a plan does not show.

// minAgeToMove is how long work must have run before it may be restarted on other nodes.
const minAgeToMove = 10 * time.Minute

// checkRights reports a violation for each eviction that is not permitted.
func (d *decision) checkRights() {
	for _, step := range d.plan.Steps {
		if d.stopsForNobody(step) {
			d.violated(Permitted, "work is stopped for nobody", "%s", step)
		}
	}
	var reclaims []eviction
	for _, e := range d.evictions {
		switch {
		case d.isReclaimable(e.gang), len(d.path(e.gang.queue)) == 0: // See idle.go and slips.go.
		case !e.gang.preemptible:
			d.violated(Permitted, "non-preemptible work is evicted", "%s", e)
		case len(e.gang.missing()) > 0, d.isPermittedMove(e):
		case e.relocates:
			d.violated(Permitted, "work is moved without a right", "%s", e)
		case e.stopsGang() && d.ageOf(e.pods) < d.minRuntime(e.beneficiary, e.gang):
			d.violated(Permitted, "work is evicted before its minimum runtime", "%s after %s", e, d.ageOf(e.pods))
		case e.gang.queue != e.beneficiary.queue:
			reclaims = append(reclaims, e)
		case e.gang.priority >= e.beneficiary.priority:
			d.violated(Permitted, "work is evicted without a lower priority", "%s", e)
		}
	}
	d.checkReclaimsInSomeOrder(reclaims)
	d.checkDisruptionBudgets()
}

// checkReclaimsInSomeOrder looks for an order in which each victim's queue still has to give something back. It starts from the end.
func (d *decision) checkReclaimsInSomeOrder(reclaims []eviction) {
	for len(reclaims) > 0 {
		last := slices.IndexFunc(reclaims, func(e eviction) bool {
			var gone []*pod
			for _, earlier := range reclaims {
				if earlier.gang != e.gang && !earlier.isShared {
					gone = append(gone, earlier.pods...)
				}
			}
			return d.mayBeReclaim(e, gone)
		})
		if last < 0 {
			shares := linesOf(d.plan.Queues, func(q plan.QueueStatus) string { return q.Name + ": " + q.FairShare.String() })
			d.violated(Permitted, "work of another queue is evicted without a right", "%s, with the fair shares %q", reclaims, shares)
			return
		}
		reclaims = slices.Delete(reclaims, last, last+1)
	}
}

// mayBeReclaim reports whether a quota or a fair share may justify an eviction after some other pods are gone.
func (d *decision) mayBeReclaim(e eviction, gone []*pod) bool {
	mine, theirs := d.branches(e.beneficiary, e.gang)
	if len(mine) == 0 || len(theirs) == 0 {
		return false
	}
	rival := theirs[len(theirs)-1]
	// Neither finished work nor capacity that is only promised to the queue may make its running work a victim.
	used, held := d.usage(rival, without(d.running, gone)), sum(e.gang.running())
	for _, request := range e.beneficiary.nextRequests() {
		withinQuota, withinShare := d.mayStayWithin(mine, request, quotasOf), d.mayStayWithin(mine, request, d.sharesOf)
		if withinQuota && request.gpu > 0 && e.gang.blocksGPUNode() && !isWithinFiniteQuota(theirs[0], held, d.mostUsage(theirs[0], gone)) {
			return true
		}
		for r := range snapshot.NumDimensions {
			forQuota := withinQuota && isAbove(used, quotasOf(rival), r)
			forShare := withinShare && isAbove(used, d.sharesOf(rival), r)
			hasRight := forQuota || forShare
			if r == snapshot.GPU {
				hasRight = d.mayTakeGPUs(e, rights{withinQuota, forQuota, forShare}, gone)
			}
			if request.of(r) > 0 && held.of(r) > 0 && hasRight {
				return true
			}
		}
	}
	return false
}

// blocksGPUNode reports whether a gang without GPUs runs on a node that has some.
func (g *gang) blocksGPUNode() bool {
	return sum(g.running()).gpu == 0 && slices.ContainsFunc(g.running(), func(p *pod) bool { return p.node.capacity.gpu > 0 })
}

// isWithinFiniteQuota reports whether a queue's usage is within a finite quota for the CPUs and the memory that a gang holds.
func isWithinFiniteQuota(q *queuev2.Queue, held, used amount) bool {
	quotas := quotasOf(q)
	return (held.cpu == 0 || used.cpu <= quotas.cpu) && (held.memory == 0 || used.memory <= quotas.memory)
}

func quotasOf(q *queuev2.Queue) amount { return boundsOf(q, quotaOf) }

func isAbove(used, bounds amount, r snapshot.Dimension) bool {
	return bounds.of(r) >= 0 && used.of(r) > bounds.of(r)
}

// sharesOf returns the larger of a queue's quota and fair share. The fair share comes from the plan, and other tests compare it with the
// code of KAI Scheduler.
func (d *decision) sharesOf(q *queuev2.Queue) amount {
	quotas, status := quotasOf(q), d.plan.Queue(q.Name)
	if status == nil {
		return quotas
	}
	larger := func(r snapshot.Dimension) int64 {
		if quotas.of(r) < 0 {
			return quotas.of(r)
		}
		return max(quotas.of(r), r.Of(status.FairShare))
	}
	return amount{cpu: larger(snapshot.CPU), memory: larger(snapshot.Memory), gpu: larger(snapshot.GPU)}
}

// mayStayWithin reports whether some queues have room for a request if it comes first. For a request with GPUs, only these count.
func (d *decision) mayStayWithin(queues []*queuev2.Queue, request amount, bounds func(*queuev2.Queue) amount) bool {
	if request.gpu > 0 {
		request = amount{gpu: request.gpu}
	}
	for _, q := range queues {
		used := d.usage(q, without(d.running, slices.Concat(d.leaving, d.spared()))).plus(request)
		for r := range snapshot.NumDimensions {
			if request.of(r) > 0 && isAbove(used, bounds(q), r) {
				return false
			}
		}
	}
	return true
}

// spared returns the pods of the gangs that only shrink for a higher priority in their own queue. They could have been stopped to bring
// that queue within its share, and would then have started again.
func (d *decision) spared() (pods []*pod) {
	for _, e := range d.evictions {
		if e.gang.queue == e.beneficiary.queue && e.gang.priority < e.beneficiary.priority && !e.relocates {
			pods = append(pods, e.gang.running()...)
		}
	}
	return pods
}

// mostUsage returns an upper bound for a queue's usage after some pods are gone. It includes the capacity that the plan may hold for it.
func (d *decision) mostUsage(q *queuev2.Queue, gone []*pod) amount {
	pods := without(d.running, gone)
	for _, g := range d.gangs {
		if d.isHolding(g) || d.wasMoved(g) || d.hasOpenRequest(g) {
			pods = append(pods, g.wanted()...)
		}
	}
	return d.usage(q, pods).plus(sum(d.finished))
}

func (c *cluster) hasOpenRequest(g *gang) bool {
	for _, r := range c.world.OpenRequests() {
		if g.is(snapshot.ObjectRef{Kind: r.Spec.Gang.Kind, Namespace: r.Namespace, Name: r.Spec.Gang.Name}) {
			return true
		}
	}
	return false
}

// nextRequests returns what a gang may ask for next: the rest of its minimum, all of it after a restart, or a part of an elastic unit.
func (g *gang) nextRequests() []amount {
	missing := sum(g.missing())
	requests := []amount{missing}
	if len(g.missing()) > 0 {
		requests = append(requests, sum(g.minimum()))
	}
	for _, r := range g.roles {
		if r.desired > r.minimum {
			requests = append(requests, missing.plus(sum(r.next(1))))
		}
	}
	return requests
}

// isPermittedMove reports whether the pods of an eviction may be moved for its beneficiary. A resize does not say whether it moves its
// workers, so it counts as a move if they fit elsewhere.
func (d *decision) isPermittedMove(e eviction) bool {
	if e.gang.priority > e.beneficiary.priority || d.ageOf(e.pods) < max(minAgeToMove, d.minRuntime(e.gang, e.gang)) {
		return false
	}
	isEntitled := slices.ContainsFunc(e.beneficiary.nextRequests(), func(request amount) bool {
		return request != amount{} && d.mayStayWithin(d.path(e.beneficiary.queue), request, quotasOf)
	})
	q := d.path(e.gang.queue)[0]
	if !isEntitled && staysWithin(q, quotaOf, amount{}, d.mostUsage(q, nil)) && !d.borrowsModel(q, e.gang.running(), d.running) {
		return false
	}
	if !e.isResize || e.isShared {
		return e.relocates || e.isResize
	}
	_, fits := d.place(question{
		pods: slices.Concat(e.beneficiary.missing(), e.pods), staying: without(d.running, d.leaving), liftsGates: true, mayChangeModel: true,
	})
	return fits
}

// ageOf returns for how long the oldest of some pods has had its node.
func (c *cluster) ageOf(pods []*pod) (age time.Duration) {
	for _, p := range pods {
		age = max(age, c.world.Now.Sub(p.boundAt()))
	}
	return age
}

func (p *pod) boundAt() time.Time {
	for _, condition := range p.object.Status.Conditions {
		if condition.Type == corev1.PodScheduled {
			return condition.LastTransitionTime.Time
		}
	}
	return p.object.CreationTimestamp.Time
}

// minRuntime returns how long a victim is protected from a gang. Between queues, the setting at the level where they compete comes first.
func (c *cluster) minRuntime(g, victim *gang) time.Duration {
	path := c.path(victim.queue)
	if _, theirs := c.branches(g, victim); len(theirs) > 0 {
		path = slices.Concat(path[len(theirs)-1:], theirs)
	}
	for _, q := range path {
		setting := q.Spec.ReclaimMinRuntime
		if g.queue == victim.queue {
			setting = q.Spec.PreemptMinRuntime
		}
		if setting != nil {
			return setting.Duration
		}
	}
	return 0
}

// checkDisruptionBudgets reports a violation if a PodDisruptionBudget is exceeded for gangs that cannot have waited for its timeout.
func (d *decision) checkDisruptionBudgets() {
	var protected, overdue []*pod
	for _, e := range d.evictions {
		if !e.relocates && d.world.Now.Sub(e.beneficiary.created) >= d.disruptionBudgetTimeout(e.gang) {
			overdue = append(overdue, e.pods...)
		} else {
			protected = append(protected, without(e.pods, protected)...)
		}
	}
	if protected = without(protected, overdue); d.breaksBudget(protected) {
		d.violated(Permitted, "a disruption budget is exceeded", "%s", podNames(protected))
	}
}

func (c *cluster) disruptionBudgetTimeout(g *gang) time.Duration {
	for _, q := range c.path(g.queue) {
		if timeout := c.world.Config.Queues[q.Name].DisruptionBudgetTimeout; timeout != nil {
			return timeout.Duration
		}
	}
	return time.Hour
}

// breaksBudget reports whether the eviction of some pods is more than a PodDisruptionBudget allows.
func (c *cluster) breaksBudget(pods []*pod) bool {
	return slices.ContainsFunc(store.List[*policyv1.PodDisruptionBudget](c.world.Objects), func(b *policyv1.PodDisruptionBudget) bool {
		selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
		covered := only(pods, func(p *pod) bool {
			return err == nil && p.object.Namespace == b.Namespace && selector.Matches(labels.Set(p.object.Labels))
		})
		return len(covered) > int(b.Status.DisruptionsAllowed)
	})
}
