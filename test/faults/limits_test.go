package faults

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

func findCondition(r *v1alpha1.CapacityRequest, kind string) *metav1.Condition {
	return meta.FindStatusCondition(r.Status.Conditions, kind)
}

func isOpen(r *v1alpha1.CapacityRequest) bool {
	is := func(kind string) bool { return meta.IsStatusConditionTrue(r.Status.Conditions, kind) }
	return !is(v1alpha1.ConditionFailed) && !is(v1alpha1.ConditionReleased)
}

// checkRequest checks that the gang of a new CapacityRequest needs nodes and may run.
func (w *world) checkRequest(r *v1alpha1.CapacityRequest) {
	if r.Spec.Gang.ReplacesNode() {
		w.checkSuccessor(r)
		return
	}
	if r.Spec.Gang.KeepsWarm() {
		return
	}
	g := w.gangOf(r.Spec.Gang.UID)
	if g == nil {
		return // deleted during the call
	}
	// Lost or occupied nodes may be replaced, but not if the reserved nodes are enough for all replicas. A head whose place was taken may
	// still need a node without GPUs, or any one node if other pods leave it no CPU. The pods that share the gang's last GPU may do that too.
	buysGPUs := slices.ContainsFunc(r.Spec.Nodes, func(n v1alpha1.NodeRequest) bool {
		return w.groups[n.NodeGroup].shape.GPUs > 0
	})
	before, milliCPU := w.pendingCapacity(g)
	lacksCPU := milliCPU < w.contendingMilliCPU(g) || g.gpus%1000 != 0
	isForHead := r.Spec.TotalNodes() == 1 && g.min[ray.HeadGroup] > g.bound[ray.HeadGroup] && lacksCPU
	isKnown := !w.mayBeUnknown(w.limitsChanged[g.workload.GetName()])
	if buysGPUs && !isForHead && isKnown && g.gpus > 0 && before >= g.desired {
		w.repeated = append(w.repeated, repeatedPurchase{time.Now(), r, w.reservedNodes(g), before - g.desired, fmt.Sprintf(
			"%s is created for %s, which has enough reserved nodes: %d for %d", r.Name, g.name, before, g.desired)})
	}
	if g.suspended && isKnown {
		w.violation("%s is created for %s, which is suspended", r.Name, g.name)
	}
	if w.limitsChangedRecently(g.queue) || g.gpus == 0 {
		return
	}
	needed := w.leastGPUsAfterPurchase(g)
	if needed <= w.keptPlaces[g.uid] {
		return
	}
	needsQuota := g.nonPreemptible && !w.isAdoptedService(g.name)
	for _, q := range w.queueAndAncestors(g.queue) {
		gpu := w.queues.get("/" + q).Spec.Resources.GPU
		// A gang that needs both victims and new nodes gets the nodes first.
		if used := w.use(q, g.uid, false) - w.evictableFor(g, q); gpu.Limit >= 0 && float64(used+needed) > gpu.Limit*1000 {
			w.overLimit = append(w.overLimit, limitViolation{time.Now(), q, fmt.Sprintf(
				"%s is created for %s, which exceeds the limit of queue %s: %d used, %d requested, limit %g",
				r.Name, g.name, q, used, needed, gpu.Limit)})
		}
		if used := w.use(q, g.uid, true); needsQuota && gpu.Quota >= 0 && float64(used+needed) > gpu.Quota*1000 {
			w.violation("%s is created for %s, which exceeds the quota of queue %s: %d used, %d requested, quota %g",
				r.Name, g.name, q, used, needed, gpu.Quota)
		}
	}
}

// noteKeptPlaces records what gangs may get back beyond a limit or quota, because a queue has changed or another scheduler has overfilled
// it. A workload that has started gets back the pods that it loses, though no more than it had.
func (w *world) noteKeptPlaces() {
	for _, q := range w.queues.list() {
		if !w.mayBeUnknown(w.limitsChanged[q.Name]) {
			continue
		}
		for _, g := range w.gangs() {
			if g.boundPods == 0 && w.mostHeld[g.uid] == 0 || !w.isBelow(g.queue, q.Name) {
				continue
			}
			had := max(w.mostHeld[g.uid], w.heldBy(g.uid, g.queue))
			exceeds := func(most float64, onlyFixed bool) bool {
				return most >= 0 && float64(w.use(q.Name, g.uid, onlyFixed)+had) > most*1000
			}
			if gpu := q.Spec.Resources.GPU; exceeds(gpu.Limit, false) || g.nonPreemptible && exceeds(gpu.Quota, true) {
				w.keptPlaces[g.uid] = max(w.keptPlaces[g.uid], had)
			}
		}
	}
}

// limitViolation is a purchase beyond a limit. It is allowed if the same plan evicts other pods of the queue, which
// happens a moment later.
type limitViolation struct {
	at    time.Time
	queue string
	text  string
}

func (w *world) recordEviction(queue string) {
	for _, q := range w.queueAndAncestors(queue) {
		w.lastEviction[q] = time.Now()
	}
}

// checkOverLimit reports the purchases beyond a limit that no eviction followed.
func (w *world) checkOverLimit() {
	const moment = 10 * time.Second
	for _, d := range w.overLimit {
		if time.Since(d.at) > moment && d.at.Sub(w.lastEviction[d.queue]).Abs() > moment {
			w.violation("%s", d.text)
		}
	}
	w.overLimit = slices.DeleteFunc(w.overLimit, func(d limitViolation) bool { return time.Since(d.at) > moment })
}

// groupOf returns the node group of a node, and the node; nil if it is in none.
func (w *world) groupOf(node string) (*group, *corev1.Node) {
	n := w.nodes.get("/" + node)
	if n == nil || n.Spec.ProviderID == "" {
		return nil, nil
	}
	for _, g := range w.groups {
		if slices.ContainsFunc(g.instances, func(i *instance) bool { return i.node == node }) {
			return g, n
		}
	}
	return nil, nil
}

// checkLaunch checks the limits of the cluster and of node groups after a launch by the manager.
func (w *world) checkLaunch(g *group, got int) {
	if got == 0 {
		return
	}
	total, cost := 0, 0.0
	for _, o := range w.groups {
		for _, i := range o.instances {
			if i.terminates.IsZero() && i.token != "" {
				total, cost = total+1, cost+o.price
			}
		}
	}
	l := w.config.Limits
	if n := l.MaxNodes; n != nil && total > int(*n) {
		w.violation("the cluster has %d bought nodes of at most %d", total, *n)
	}
	if d := l.MaxHourlyCost; d != nil && int64(cost*1e6) > d.Micros() {
		w.violation("the cluster costs %g of at most %s", cost, d)
	}
	if g.size() > g.max {
		w.violation("group %s has %d of at most %d", g.name, g.size(), g.max)
	}
	for range got {
		w.launches = append(w.launches, time.Now())
	}
	w.launches = slices.DeleteFunc(w.launches, func(at time.Time) bool { return time.Since(at) >= time.Hour })
	if n := l.MaxNewNodesPerHour; n != nil && len(w.launches) > int(*n) {
		w.violation("%d nodes were bought within an hour, of at most %d", len(w.launches), *n)
	}
}

// contendingMilliCPU returns the CPUs, in thousandths, that pending pods may take on the new nodes of a gang. It counts the gang's own
// pods. It also counts the pods without GPUs of other gangs that have bought nodes or were promised a place on these, because only the
// GPUs of a new node are kept for its buyer.
func (w *world) contendingMilliCPU(of *gang) (milliCPU int64) {
	for _, p := range w.pods.list() {
		request := fit.Requests(p)
		hasBought := slices.ContainsFunc(w.requests.list(), func(r *v1alpha1.CapacityRequest) bool {
			rival := w.gangOf(r.Spec.Gang.UID)
			return isOpen(r) && rival != nil && rival.name == gangNameOf(p)
		})
		isRival := request.MilliGPU == 0 && (hasBought || w.isPromisedNodeOf(of, gangNameOf(p)))
		if (gangNameOf(p) == of.name || isRival) && p.Spec.NodeName == "" && p.DeletionTimestamp == nil {
			milliCPU += request.MilliCPU
		}
	}
	return milliCPU
}

// pendingCapacity returns the GPUs and CPUs, in thousandths, that open CapacityRequests reserve for a gang. A node from which the gang
// has been evicted no longer counts, and neither does a node that stopped accepting pods after it got some.
func (w *world) pendingCapacity(of *gang) (milliGPU, milliCPU int64) {
	for _, r := range w.requests.list() {
		if r.Spec.Gang.UID != of.workload.GetUID() || !isOpen(r) {
			continue
		}
		for _, n := range r.Spec.Nodes {
			g := w.groups[n.NodeGroup]
			if w.tokens[n.ClientToken] == nil {
				milliGPU += int64(n.Count) * g.shape.GPUs * 1000 // not launched yet
				milliCPU += int64(n.Count) * g.shape.MilliCPU
			}
			for _, i := range g.instances {
				isLost := !i.terminates.IsZero() || !i.lastUsed.IsZero() && time.Since(latest(i.lastNotReady, i.lastLate)) < watchLag
				if i.token != n.ClientToken || isLost || !i.lastUsed.IsZero() && of.boundPods == 0 {
					continue
				}
				if !slices.ContainsFunc(w.podsOn(i.node),
					func(p *corev1.Pod) bool { return gangNameOf(p) != of.name }) {
					milliGPU, milliCPU = milliGPU+g.shape.GPUs*1000, milliCPU+g.shape.MilliCPU
				}
			}
		}
	}
	return milliGPU, milliCPU
}
