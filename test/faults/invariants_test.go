package faults

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/test/framework/invariants"
)

// checkBind checks the node and the queue of a pod that was just bound.
func (w *world) checkBind(p *corev1.Pod) {
	for _, g := range w.gangs() { // it may lose a pod before the next check of durations
		w.wasComplete[g.uid] = w.wasComplete[g.uid] || g.isComplete()
	}
	n := w.nodes.get("/" + p.Spec.NodeName)
	if n == nil {
		return // deleted during the call
	}
	// After a race, the node stays overcommitted, because no kubelet rejects one of the pods here.
	isOverfull := invariants.CheckNode(n, w.podsOn(n.Name)) != nil
	pods := slices.DeleteFunc(w.podsOn(n.Name), func(o *corev1.Pod) bool {
		if isOverfull && mayBeUnseen(o) {
			w.racers = append(w.racers, o.UID)
		}
		return slices.Contains(w.racers, o.UID)
	})
	if err := invariants.CheckNode(n, pods); err != nil {
		w.violation("%v", err)
	}
	w.checkSharedGPUs(p)
	if gpusOf(p) == 0 {
		return
	}
	uid := gangUIDOf(p)
	held := w.heldBy(uid, queueOf(p))
	w.mostHeld[uid] = max(w.mostHeld[uid], held)
	if held <= w.keptPlaces[uid] || w.limitsChangedRecently(queueOf(p)) || w.isAdoptedService(gangNameOf(p)) {
		return
	}
	for _, q := range w.queueAndAncestors(queueOf(p)) {
		gpu := w.queues.get("/" + q).Spec.Resources.GPU
		if used := w.use(q, "", true); nonPreemptible(p) && gpu.Quota >= 0 && float64(used) > gpu.Quota*1000 {
			w.violation("binding %s puts non-preemptible pods of queue %s over its quota: %d of %g",
				p.Name, q, used, gpu.Quota)
		}
	}
}

// mayBeUnseen reports whether the manager's watch may not have delivered a pod yet. That matters for the pods of other schedulers, and for
// the holders that a failed bind has left behind.
func mayBeUnseen(p *corev1.Pod) bool {
	return (foreign(p) || isHolder(p)) && time.Since(p.CreationTimestamp.Time) < watchLag
}

// maxRepeats is how often the manager may make the same call within repeatWindow. More calls indicate a loop without
// back-off.
const maxRepeats, repeatWindow = 60, 10 * time.Second

// repeats counts how often a call was made.
type repeats struct {
	since time.Time
	calls int
}

// countCall checks that the manager does not repeat a call in a hot loop.
func (w *world) countCall(key string) {
	w.locked(func() {
		r := w.calls[key]
		if time.Since(r.since) > repeatWindow {
			r = repeats{since: time.Now()}
		}
		r.calls++
		w.calls[key] = r
		if r.calls == maxRepeats {
			w.violation("%d times in %s: %s", r.calls, repeatWindow, key)
		}
	})
}

// maxEvictions is how often a gang may be evicted in a run.
const maxEvictions = 15

// notePreemption records that capmgr asks for the eviction of a pod, which may be nil. capmgr saves a preemption before it evicts, so the
// gang counts as preempted even if a crash keeps the request from arriving.
func (w *world) notePreemption(p *corev1.Pod) {
	for _, g := range w.gangs() {
		if p != nil && g.name == gangNameOf(p) {
			w.preempted[g.uid] = true
		}
	}
}

// checkEvict checks that a gang may be evicted, and counts its evictions.
func (w *world) checkEvict(p *corev1.Pod) {
	w.recordEviction(queueOf(p))
	for _, g := range w.gangs() {
		if g.name != gangNameOf(p) {
			continue
		}
		w.checkGain(g, p)
		delete(w.mostHeld, g.uid) // The victim of a preemption keeps no place.
		if g.nonPreemptible && !g.suspended && g.isComplete() && !w.isInterrupted(g) && !w.isMove(g, p) {
			w.violation("evicted %s of %s, which is not preemptible", p.Name, g.name)
		}
		if g.boundPods == 1 { // the last pod
			w.evictions[g.uid]++
			if w.evictions[g.uid] > maxEvictions {
				w.violation("%s was evicted %d times", g.name, w.evictions[g.uid])
			}
		}
	}
}

// checkTerminate checks that a terminated instance is unused, not reserved, and idle or broken for long enough.
func (w *world) checkTerminate(g *group, i *instance) {
	for _, p := range w.podsOn(i.node) {
		if !terminated(p) && !isHolder(p) { // A holder is no work. The pods that share its GPU are.
			w.violation("terminated %s, on which %s runs", i.id, p.Name)
		}
	}
	if since := w.protected[i.node]; !since.IsZero() && time.Since(since) > watchLag {
		w.violation("terminated %s, which has the do-not-disrupt annotation", i.id)
	}
	r := w.requests.get(i.request)
	if r != nil && isOpen(r) && time.Since(i.launched) < timeout {
		w.violation("terminated %s, which %s reserves", i.id, r.Name)
	}
	if w.partial()[i.request] || r != nil && launchFailed(r) || r == nil && w.neverCompleted(i.request) {
		return // incomplete purchases are terminated at once
	}
	const second = time.Second
	// The API stores times in whole seconds.
	age, quiet := time.Since(i.launched)+2*second, time.Since(i.lastUsedOrReady)+2*second
	late := age >= timeout && (i.lastUsedOrReady.IsZero() || time.Since(i.joined) < watchLag ||
		// The node became usable during the call.
		i.lastUsed.IsZero() && time.Since(latest(i.lastUsedOrReady, i.lastLate)) < watchLag)
	broken := late || age >= timeout && time.Since(i.lastNotReady) < watchLag // it does not count for the minimum
	if g.size()+len(g.phantoms)-1 < g.min && !broken && time.Since(g.lastLost) > watchLag {
		w.violation("terminated %s, which leaves %s below its minimum of %d", i.id, g.name, g.min)
	}
	switch {
	case late || !i.interrupted.IsZero():
	case w.isOutdated(i) || i.hasSuccessor: // It goes as soon as it is empty.
	case age >= 5*time.Minute && i.lastUsed.IsZero() && (i.node == "" || time.Since(i.joined) < watchLag):
		// Its CapacityRequest was deleted.
	case !i.lastUsedOrReady.IsZero() && quiet >= idleAfter:
	case w.cordoned(i.node) && time.Since(latest(i.lastUsed, i.joined))+2*second >= idleAfter: // it cannot be used
	case w.cordoned(i.node) && w.hasWaitedSince(time.Now().Add(-maxDraining), ""): // A gang has waited for its replacement.
	case time.Since(w.gaveWay[i.id]) < maxDraining && w.hasWaitedSince(w.gaveWay[i.id].Add(-watchLag), ""):
		// An empty node that counts against a scaling limit gives way to work that waits.
	default:
		w.violation("terminated %s, which was idle for only %s (launched %s ago)",
			i.id, quiet.Truncate(second), age.Truncate(second))
	}
}

// launchFailed reports whether a CapacityRequest failed because of an error of the cloud provider.
func launchFailed(r *v1alpha1.CapacityRequest) bool {
	c := findCondition(r, v1alpha1.ConditionFailed)
	return c != nil && c.Status == metav1.ConditionTrue && c.Reason != v1alpha1.ReasonNodeLost &&
		c.Reason != v1alpha1.ReasonProvisionTimeout && c.Reason != v1alpha1.ReasonNodeDidNotFit
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// cordoned reports whether a node is cordoned, or was until a moment ago.
func (w *world) cordoned(node string) bool {
	n := w.nodes.get("/" + node)
	return n != nil && n.Spec.Unschedulable || time.Since(w.uncordoned[node]) < watchLag
}

// partial returns the CapacityRequests for which the cloud provider launched fewer instances than requested.
func (w *world) partial() map[string]bool {
	out := map[string]bool{}
	for _, t := range w.tokens {
		if t.err != nil {
			out[t.request.CapacityRequest] = true
		}
	}
	return out
}

// neverCompleted reports whether a CapacityRequest was deleted with its gang before all of its node groups had
// launched.
func (w *world) neverCompleted(request string) bool {
	return slices.ContainsFunc(w.clientTokens[request], func(token string) bool { return w.tokens[token] == nil })
}

// partlyLaunched returns the CapacityRequests of which some node groups have responded and others have not.
func (w *world) partlyLaunched() map[string]bool {
	out := map[string]bool{}
	for _, r := range w.requests.list() {
		answered := 0
		for _, n := range r.Spec.Nodes {
			if w.tokens[n.ClientToken] != nil {
				answered++
			}
		}
		if isOpen(r) && answered > 0 && answered < len(r.Spec.Nodes) {
			out[key(r)] = true
		}
	}
	return out
}

const (
	// maxPartial is how long a gang that was never complete may stay partly bound while no node is starting. The
	// manager waits a minute for capacity and then evicts the gang. It may crash once and have to repeat that.
	maxPartial = 3 * time.Minute
	// maxPartialPurchase is how long instances of an incomplete purchase may exist.
	maxPartialPurchase = time.Minute
	// maxDraining is how long a node may have the draining taint. A call to the API server or the cloud may take a
	// minute.
	maxDraining = 2 * time.Minute
)

// checkDurations checks for states that must not last. alive is how long the manager has run since the last check,
// because time without a manager does not count.
func (w *world) checkDurations(alive time.Duration) {
	w.checkOverLimit()
	w.noteKeptPlaces()
	w.checkRepeatedPurchases()
	w.observeGains()
	boots := w.nodesArePending()
	for _, g := range w.gangs() {
		// A gang that was complete may wait for the replacement of a lost node.
		w.wasComplete[g.uid] = w.wasComplete[g.uid] || g.isComplete()
		// If a manager dies during a bind and pods are replaced before the next manager runs, an unfinished bind cannot
		// be told apart from lost pods. capmgr must then not stop a workload that may have been running.
		if alive == 0 && g.boundPods > 0 && w.partialFor[g.uid] <= time.Second && w.lastPods[g.uid] != g.pods {
			w.wasComplete[g.uid] = true
		}
		w.lastPods[g.uid] = g.pods
		if g.boundPods == 0 || w.wasComplete[g.uid] || w.hasBudget(g.name) {
			delete(w.partialFor, g.uid)
			continue
		}
		if boots {
			continue
		}
		w.partialFor[g.uid] += alive
		if w.partialFor[g.uid] == maxPartial {
			w.violation("%s is partly bound for %s: %d of %d pods", g.name, maxPartial, g.boundPods, g.minPods())
		}
	}
	for _, n := range w.nodes.list() {
		if !isDraining(n) {
			delete(w.drainingFor, n.Name)
			continue
		}
		w.drainingFor[n.Name] += alive
		if w.drainingFor[n.Name] == maxDraining {
			w.violation("%s has the draining taint for %s", n.Name, maxDraining)
		}
	}
	partial, half := w.partial(), w.partlyLaunched()
	for _, name := range sorted(w.groups) {
		for _, i := range w.groups[name].instances {
			i.wasProtected = i.wasProtected || !w.protected[i.node].IsZero()
			if !i.terminates.IsZero() || !partial[i.request] && !half[i.request] || w.isOrphan(i) || w.wasUsed(i) || i.wasProtected {
				delete(w.unusedFor, i.id)
				continue
			}
			if w.isOutcomeUnknown(w.groups[name], i) || w.isKept(i) {
				continue
			}
			w.unusedFor[i.id] += alive
			if w.unusedFor[i.id] == maxPartialPurchase {
				w.violation("%s of the incomplete purchase %s exists for %s", i.id, i.request, maxPartialPurchase)
			}
		}
	}
}

// isOutcomeUnknown reports whether the manager that launched an instance has crashed, and the next one cannot find out
// how many were launched, because launches are throttled.
func (w *world) isOutcomeUnknown(g *group, i *instance) bool {
	return w.leader != nil && w.leader.started.After(i.launched) && time.Now().Before(g.throttledUntil)
}

// isDraining reports whether a node has the draining taint.
func isDraining(n *corev1.Node) bool {
	return slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == v1alpha1.DrainingTaint })
}

// nodesArePending reports whether an instance may still become usable, as far as the manager can know.
func (w *world) nodesArePending() bool {
	for _, g := range w.groups {
		if slices.ContainsFunc(g.phantoms, func(i *instance) bool { return time.Since(i.launched) < timeout }) {
			return true
		}
		for _, i := range g.instances {
			if i.terminates.IsZero() && !w.usable(g, i) && time.Since(i.launched) < timeout {
				return true
			}
		}
	}
	return false
}

// wasUsed reports whether pods have run on an instance. From then on it is an ordinary node, which is terminated when
// it has been idle.
func (w *world) wasUsed(i *instance) bool {
	return !i.lastUsed.IsZero() ||
		slices.ContainsFunc(w.podsOn(i.node), func(p *corev1.Pod) bool { return !terminated(p) })
}

// isOrphan reports whether the CapacityRequest of an instance was deleted. Such an instance is terminated when it has
// been idle.
func (w *world) isOrphan(i *instance) bool { return w.requests.get(i.request) == nil }
