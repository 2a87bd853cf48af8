package state

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// kueueQueueLabel names a LocalQueue of Kueue. Users set it on a workload, and its pods do not always get it.
const kueueQueueLabel = "kueue.x-k8s.io/queue-name"

// ReadLabeledQueues makes snapshots have Pod.LabeledQueue. It is meant for an observer. In a scheduler, work that Kueue admits would
// spend the budget of a Queue that only happens to have the same name.
func (c *Cache) ReadLabeledQueues() {
	c.changeAll(func() { c.ownerCache.readsLabeledQueues = true })
}

// labeledQueue returns the value of Pod.LabeledQueue. The highest owner wins, and capmgr's labels win over Kueue's.
func (t *workloadTree) labeledQueue(p *pod) string {
	if !t.owners.readsLabeledQueues {
		return ""
	}
	var top metav1.Object = p.object
	all := []map[string]string{p.object.Labels}
	if cluster := t.ray.clusters[p.owner]; cluster != nil && cluster.Namespace == p.object.Namespace {
		top, all = cluster, append(all, cluster.Labels)
		if job := t.ray.jobs[controllerOf(cluster, "RayJob")]; job != nil {
			top, all = job, append(all, job.Labels)
		}
	}
	owners, _ := t.owners.lineageOf(top)
	for _, o := range owners {
		all = append(all, o.labels)
	}
	var own, ofKueue string
	for _, labels := range slices.Backward(all) {
		own = cmp.Or(own, labels[v1alpha1.QueueLabel], labels[v1alpha1.LegacyQueueLabel])
		ofKueue = cmp.Or(ofKueue, labels[kueueQueueLabel])
	}
	t.owners.need(p.controller().kind)
	return cmp.Or(own, ofKueue)
}

// markLabeledPods marks the pods whose LabeledQueue may depend on an owner. The pods of other schedulers are workloads of their own, so
// they are not converted again together with their owners.
func (t *workloadTree) markLabeledPods(o *owner) {
	if !t.owners.readsLabeledQueues {
		return
	}
	for _, p := range t.pods.byNamespace[o.ref.Namespace] {
		if t.owners.isBelow(p.owner, o.GetUID()) {
			t.markPod(p)
		}
	}
}
