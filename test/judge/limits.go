package judge

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

// Limits checks that no purchase and no start takes a queue or the cluster beyond a limit. The zero value is ready to use.
type Limits struct {
	// IsDelayed says that the manager sees changes late, and binds its pods one by one. It then cannot know who shares a node at the moment
	// of a call. Pods therefore count only with the GPUs that they hold, and only purchases have to meet the scaling limits. The
	// cluster's nodes are left to the caller, which knows when a launch reaches the cloud.
	IsDelayed bool

	before, now *view
	losses      []*loss
	// purchases has the requests of the last hour that count as new nodes.
	purchases []*request
	found     []Violation
}

// step has the pods that were started and the nodes that were bought for one workload between two views.
type step struct {
	workload    types.UID
	name, queue string
	pods        []*pod
	requests    []*request
}

// Note shows the judge what others have done to the cluster.
func (j *Limits) Note(c Cluster) {
	j.advance(c, false)
	j.forgetLosses()
}

// Check shows the judge what capmgr has done since the last call of either method.
func (j *Limits) Check(c Cluster) []Violation {
	j.advance(c, true)
	j.found = nil
	steps := j.now.steps()
	for _, s := range steps {
		j.checkResources(s)
		j.checkModels(s)
		j.checkRates(s)
		for _, l := range j.now.limitsOf(s.queue) {
			j.checkScaling(l, s, steps)
		}
	}
	if !j.IsDelayed {
		j.checkCluster(steps)
	}
	j.forgetLosses()
	return j.found
}

func (j *Limits) advance(c Cluster, isByCapmgr bool) {
	if j.now == nil {
		j.now = &view{}
	}
	j.before, j.now = j.now, newView(c, j.now)
	j.forgetPurchases()
	open := only(j.losses, func(l *loss) bool { return !l.isReplaced })
	for _, p := range j.now.stoppedSince(j.before) {
		j.losses = append(j.losses, &loss{pod: p, from: j.before, stoppedAt: c.Now, goneAt: c.Now, isByCapmgr: isByCapmgr, earlier: open})
	}
}

func (v *view) steps() (all []*step) {
	stepOf := func(workload types.UID, name, queue string) *step {
		if k := slices.IndexFunc(all, func(s *step) bool { return s.workload == workload && s.queue == queue }); k >= 0 {
			return all[k]
		}
		all = append(all, &step{workload: workload, name: name, queue: queue})
		return all[len(all)-1]
	}
	for _, p := range v.pods {
		if p.isNew && p.queue != "" {
			s := stepOf(p.workload.GetUID(), p.workload.GetName(), p.queue)
			s.pods = append(s.pods, p)
		}
	}
	for _, r := range v.requests {
		if r.isNew {
			s := stepOf(r.workload, r.Spec.Gang.Name, r.Spec.Queue)
			s.requests = append(s.requests, r)
		}
	}
	return all
}

func (j *Limits) exceeded(s *step, text string) {
	action := "start of"
	if len(s.requests) > 0 {
		action = "purchase for"
	}
	j.found = append(j.found, Violation{LimitsHold, "a limit is exceeded", j.now.Now, fmt.Sprintf("after the %s %s, %s", action, s.name, text)})
}

// checkResources checks the limits in the spec of the Queues.
func (j *Limits) checkResources(s *step) {
	for _, q := range j.now.path(s.queue) {
		r := q.Spec.Resources
		if r == nil {
			r = &queuev2.QueueResources{}
		}
		j.checkAmount(s, limit{queue: q.Name, unit: "GPUs", most: r.GPU.Limit}, gpusOf)
		j.checkAmount(s, limit{queue: q.Name, unit: "millicores", most: r.CPU.Limit}, func(p *pod) float64 { return float64(p.MilliCPU) })
		j.checkAmount(s, limit{queue: q.Name, unit: "megabytes", most: r.Memory.Limit}, func(p *pod) float64 { return float64(p.Memory) / 1e6 })
	}
}

// checkAmount checks one limit on what the pods of a queue request. A negative limit is none.
func (j *Limits) checkAmount(s *step, l limit, of func(*pod) float64) {
	added := total(s.pods, of)
	if l.most < 0 || added == 0 {
		return
	}
	used := total(j.now.runningIn(l.queue), of)
	if used > l.most+rounding/2 && added > total(j.lostAbove(s, l.queue, l.most, of), of) {
		j.exceeded(s, l.describe(used))
	}
}

func gpusOf(p *pod) float64 { return float64(p.MilliGPU) / 1000 }

func total[T any](items []T, of func(T) float64) (sum float64) {
	for _, item := range items {
		sum += of(item)
	}
	return sum
}

// checkRates checks maxNewNodesPerHour.
func (j *Limits) checkRates(s *step) {
	if len(s.requests) == 0 {
		return
	}
	j.purchases = append(j.purchases, s.requests...)
	check := func(queue string, most *int32) {
		own := only(j.purchases, func(r *request) bool { return j.now.isIn(r.Spec.Queue, queue) })
		if n := total(own, func(r *request) float64 { return float64(r.Spec.TotalNodes()) }); most != nil && n > float64(*most) {
			j.exceeded(s, limit{queue: queue, unit: "new nodes in an hour", most: float64(*most)}.describe(n))
		}
	}
	check("", j.now.Config.Limits.MaxNewNodesPerHour)
	for _, settings := range j.now.scalingOf(s.queue) {
		if !settings.isAnnotation || !j.restoresLoss(s) {
			check(settings.queue, settings.MaxNewNodesPerHour)
		}
	}
}

// forgetPurchases drops the requests that are an hour old, and those that have ended without getting all their instances.
func (j *Limits) forgetPurchases() {
	j.purchases = slices.DeleteFunc(j.purchases, func(r *request) bool {
		k := slices.IndexFunc(j.now.requests, func(open *request) bool { return open.UID == r.UID })
		if k >= 0 {
			r.machines = j.now.requests[k].machines
		}
		return j.now.Now.Sub(r.CreationTimestamp.Time) >= time.Hour || k < 0 && len(r.machines) < int(r.Spec.TotalNodes())
	})
}

// checkCluster checks the limits of the cluster and its node groups. A node that is terminated at the same time still counts.
func (j *Limits) checkCluster(steps []*step) {
	all := j.before.clusterCharges()
	for _, s := range steps {
		for _, r := range s.requests {
			added := j.now.ordered(r)
			all = append(all, added...)
			for _, l := range j.now.clusterLimits() {
				if used := l.sum(all); l.sum(added) > 0 && used > l.most+rounding {
					j.exceeded(s, l.describe(used))
				}
			}
		}
	}
}

// checkScaling checks one scaling limit of a queue. What happens together has no order, so exempt steps and pods are taken to come last.
func (j *Limits) checkScaling(l limit, s *step, all []*step) {
	if l.sum(j.charges(l.queue, all, nil)) <= l.most+rounding || j.isExempt(l, s) {
		return
	}
	counted := only(all, func(other *step) bool { return j.now.isIn(other.queue, l.queue) && !j.isExempt(l, other) })
	var leftOut []*pod
	for _, other := range counted {
		exempt := only(other.pods, func(p *pod) bool { return p.machine != nil && p.machine.staysAnyway })
		leftOut = slices.Concat(leftOut, exempt, j.predecessors(other), j.leftBehind(other))
	}
	if used := l.sum(j.charges(l.queue, counted, leftOut)); used > l.most+rounding {
		j.exceeded(s, l.describe(used))
	}
}

// charges returns what a queue pays if only some of the latest steps have happened, and some pods have gone.
func (j *Limits) charges(queue string, steps []*step, gone []*pod) (all []charge) {
	v := j.now
	bought := only(v.requests, func(r *request) bool {
		if r.isNew {
			return v.isIn(r.Spec.Queue, queue) && slices.ContainsFunc(steps, func(s *step) bool { return slices.Contains(s.requests, r) })
		}
		hasStarted := slices.ContainsFunc(steps, func(s *step) bool { return s.workload == r.workload && len(s.pods) > 0 })
		if hasStarted && !slices.ContainsFunc(v.pods, func(p *pod) bool { return p.belongsTo(r.workload) && p.waits() }) {
			return false // Its buyer now pays for the nodes that it uses, which may be others that became free sooner.
		}
		return v.isIn(r.Spec.Queue, queue) && !r.Spec.Gang.KeepsWarm() // Such nodes are free for work, or count instead of older ones.
	})
	for _, r := range bought {
		all = append(all, v.ordered(r)...)
	}
	isOfOthers := func(p *pod) bool {
		isAbsent := (p.isNew || p.isLeaving) && slices.Contains(gone, p)
		return !v.isIn(p.queue, queue) && !isAbsent
	}
	pays := func(p *pod) bool {
		hasStarted := !p.isNew || slices.ContainsFunc(steps, func(s *step) bool { return slices.Contains(s.pods, p) })
		return hasStarted && p.runs() && !isOfOthers(p) && !slices.Contains(gone, p)
	}
	for _, m := range v.machines {
		if !slices.Contains(bought, m.request) {
			onlyHeld := j.IsDelayed || m.staysAnyway || m.request != nil || j.awaitsOthers(m, queue)
			all = append(all, m.chargeFor(pays, isOfOthers, onlyHeld))
		}
	}
	return all
}

// awaitsOthers reports whether the free GPUs of a machine may be planned for a workload of another queue that is about to start.
func (j *Limits) awaitsOthers(m *machine, queue string) bool {
	v, free := j.now, float64(m.group.GPUs)-total(m.pods, gpusOf)
	wouldShare := func(p *pod) bool { return !v.isIn(p.queue, queue) && p.MilliGPU > 0 && gpusOf(p) <= free }
	followsLeavingPod := func(p *pod) bool {
		isInItsWay := func(old *pod) bool { return old.queue == p.queue && old.isBound() && old.isLeaving && old.MilliGPU > 0 }
		return p.waits() && wouldShare(p) && slices.ContainsFunc(v.pods, isInItsWay)
	}
	movesIn := func(l *loss) bool {
		return wouldShare(l.pod) && (l.machine == nil || l.machine.ID != m.ID) && l.isMoving(v)
	}
	return free > 0 && (v.completesPurchase(free, queue) || slices.ContainsFunc(v.pods, followsLeavingPod) ||
		slices.ContainsFunc(j.losses, movesIn))
}

// completesPurchase reports whether some free GPUs are what a workload outside a queue needs besides the nodes bought for it.
func (v *view) completesPurchase(free float64, queue string) bool {
	return slices.ContainsFunc(v.requests, func(r *request) bool {
		lacking := total(only(v.pods, func(p *pod) bool { return p.belongsTo(r.workload) && p.waits() }), gpusOf)
		for _, other := range only(v.requests, func(other *request) bool { return other.workload == r.workload }) {
			lacking -= total(v.ordered(other), gpus)
		}
		return isOpen(r.CapacityRequest) && !v.isIn(r.Spec.Queue, queue) && lacking > 0 && lacking <= free
	})
}
