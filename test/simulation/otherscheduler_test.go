package simulation

import (
	"slices"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/test/framework/invariants"
)

// stopWebhook begins an outage of the webhook, and creates a RayCluster during it.
func (h *eventSource) stopWebhook() {
	h.w.webhookStopped = true
	h.beginSlip("the webhook", "stopped", func() { h.w.webhookStopped = false })
	h.createCluster()
}

// bindAsOtherScheduler gives a new Ray pod to kube-scheduler if a node has room for it. Like kube-scheduler, it knows nothing about gangs
// and queues. It leaves empty nodes of node groups alone, so that the checks of purchases and terminations still apply.
func (w *world) bindAsOtherScheduler(rc *rayv1.RayCluster, p *corev1.Pod) {
	if len(p.Spec.SchedulingGates) > 0 || sharing.IsRequested(p.Annotations) {
		return
	}
	for _, n := range w.nodes.list() {
		isRepelled := slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool {
			return !slices.ContainsFunc(p.Spec.Tolerations, func(tolerated corev1.Toleration) bool { return tolerated.Key == t.Key })
		})
		lacksLabel := len(p.Spec.NodeSelector) > 0 && n.Labels[productLabel] == ""
		if isRepelled || lacksLabel || n.Spec.Unschedulable || !readyNode(n) || n.Spec.ProviderID != "" && !w.occupied[n.Name] {
			continue
		}
		placed := p.DeepCopy()
		placed.Spec.NodeName = n.Name
		if invariants.CheckNode(n, append(w.podsOn(n.Name), placed)) != nil {
			continue
		}
		p.Spec.SchedulerName = corev1.DefaultSchedulerName
		setRunning(p, n.Name, nil)
		w.boundByOthers = append(w.boundByOthers, rc.UID)
		w.wasComplete[rc.UID] = true // capmgr does not stop a partly bound gang that another scheduler has started.
		for _, q := range w.queueAndAncestors(queueOf(rc)) {
			if gpusOf(p) > 0 {
				w.limitsChanged[q] = time.Now() // The manager may not have seen the pod when it binds others.
			}
		}
		w.logLocked("kube-scheduler has bound %s to %s", p.Name, n.Name)
		return
	}
}
