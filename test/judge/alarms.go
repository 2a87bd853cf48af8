package judge

import (
	"slices"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// hasCause reports whether the judge sees a fault that a headline may be about. Only a failed attempt explains an alarm after it is over. A
// fault of one workload, node or budget explains only a headline that names it.
func (j *Guarantees) hasCause(h Headline) bool {
	names := func(name string) bool { return strings.Contains(h.Text, name) }
	return j.health.hasSlip || !j.now.Now.After(j.health.attemptFailedAt.Add(afterglow)) || j.lacksAccountQuota(h) ||
		slices.ContainsFunc(j.now.Groups, func(g Group) bool { return names("reserved GPUs of "+g.Name) && j.now.hasUnusedReservation(g) }) ||
		slices.ContainsFunc(j.workloads, func(w *workload) bool { return names(w.GetName()) && j.needsAttention(w) }) ||
		slices.ContainsFunc(j.now.machines, func(m *machine) bool { return j.now.isReportable(m, h) }) ||
		slices.ContainsFunc(j.now.Queues, func(q *queuev2.Queue) bool { return names(q.Name) && j.mayExceedLimit(q) })
}

// hasUnusedReservation reports whether a reservation has room for a whole node.
func (v *view) hasUnusedReservation(g Group) bool {
	used := only(v.machines, func(m *machine) bool { return m.group.Name == g.Name && slices.ContainsFunc(m.pods, holdsGPUs) })
	return g.HasReservations && len(used) < g.Max
}

// lacksAccountQuota reports whether a headline about the account's quota is still true. The pauses between refused launches grow beyond the
// afterglow.
func (j *Guarantees) lacksAccountQuota(h Headline) bool {
	isRefused := func(g Group) bool { return j.OnSale != nil && j.OnSale(g.Name).Nodes == 0 }
	return strings.Contains(h.Text, "account's quota") && slices.ContainsFunc(j.workloads, (*workload).waits) && slices.ContainsFunc(j.now.Groups, isRefused)
}

// mayExceedLimit reports whether a queue is beyond its budget or its limit. The latter happens when a deleted child is created again.
func (j *Guarantees) mayExceedLimit(q *queuev2.Queue) bool {
	return j.mayExceedBudget(q.Name) || j.now.gpusIn(q.Name) > gpuLimitOf(q)
}

// needsAttention reports whether a workload has had nodes without working, lacks its lost pods, or is a service that lacks pods. capmgr sees
// its errors and events, and may know within minutes that it will not start. Ready workers do no work without their head.
func (j *Guarantees) needsAttention(w *workload) bool {
	waitsLong := func(p *pod) bool { return p.waits() && j.since(p.CreationTimestamp.Time) > returnTime }
	wastesGPUs := j.isIdle(w) && slices.ContainsFunc(w.pods, holdsGPUs)
	return w.mayBeBroken() || w.lacksReadyHead() || w.place != nil || wastesGPUs || hasVersions(w.Object) && slices.ContainsFunc(w.pods, waitsLong)
}

// isReportable reports whether a headline is about a node that is unusable, outdated, clearly more expensive than its pods need, or too
// unreliable for a service.
func (v *view) isReportable(m *machine, h Headline) bool {
	if m.Node == nil {
		return false
	}
	isCheaper := func(g Group) bool { return clearlyHigher*g.Price*total(m.pods, gpusOf) < m.group.Price*float64(g.GPUs) }
	isNamed, isAboutNodes := strings.Contains(h.Text, m.Node.Name), strings.Contains(strings.ToLower(h.Text), "node")
	isAtRisk := func(p *pod) bool { return hasVersions(p.workload) && p.isOnSpotUnasked() }
	isPoorChoice := slices.ContainsFunc(v.Groups, isCheaper) || slices.ContainsFunc(m.pods, isAtRisk)
	return isAboutNodes && (m.IsOutdated || !m.isUsable()) || isNamed && isPoorChoice
}

// lacksReadyHead reports whether a Ray workload has a head, or two during an upgrade, and none is ready.
func (w *workload) lacksReadyHead() bool {
	heads := only(w.pods, func(p *pod) bool { return p.Labels[ray.NodeTypeLabel] == string(rayv1.HeadNode) })
	return len(heads) > 0 && !slices.ContainsFunc(heads, (*pod).isReady)
}
