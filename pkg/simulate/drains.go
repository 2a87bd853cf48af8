package simulate

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// endAfterDrain sets when the Ray pods that a step has just deleted are gone. The real executor deletes them only after their drain, with
// the rest of their grace period. Simulated work never ends early, so a busy worker keeps all of them until the deadline.
func (e *executor) endAfterDrain(gang snapshot.ObjectRef, pods []plan.PodRef, deadline time.Time) {
	g := e.manager.cache.Gang(gang.GangID())
	if g == nil || g.Ray.Cluster.UID == "" {
		return
	}
	members := slices.DeleteFunc(slices.Clone(g.Members), func(p *snapshot.Pod) bool { return !slices.Contains(pods, plan.RefOfPod(p)) })
	var drain time.Duration
	if slices.ContainsFunc(members, func(p *snapshot.Pod) bool { return g.NeedsDrain(p) && p.RayNode.IdleSince.IsZero() }) {
		drain = deadline.Sub(e.cluster.Now)
	}
	for _, member := range members {
		total := max(drain, g.GracePeriodOf(member))
		p := store.ByUID[*corev1.Pod](e.cluster.Objects, types.UID(member.UID))
		if p == nil || p.DeletionTimestamp == nil || member.Terminating || total == member.TerminationGracePeriod() {
			continue
		}
		p = p.DeepCopy()
		p.DeletionTimestamp, p.DeletionGracePeriodSeconds = new(metav1.NewTime(e.cluster.Now.Add(total))), new(int64(total/time.Second))
		e.cluster.Put(p)
	}
}

func podsOfWorkers(workers []plan.RemovedWorker) (pods []plan.PodRef) {
	for _, w := range workers {
		pods = append(pods, w.PodRef)
	}
	return pods
}

// hurryDrains ends drains at their urgent deadlines. As in the real executor, that applies to all pods of the same stop.
func (e *executor) hurryDrains(deadlines map[string]time.Time) {
	for _, uid := range slices.Sorted(maps.Keys(deadlines)) {
		awaited := store.ByUID[*corev1.Pod](e.cluster.Objects, types.UID(uid))
		if awaited == nil || timeToCut(awaited, deadlines[uid]) <= 0 {
			continue
		}
		for _, p := range slices.Clone(store.List[*corev1.Pod](e.cluster.Objects)) {
			isOfSameStop := p.Namespace == awaited.Namespace && p.Labels[ray.ClusterLabel] == awaited.Labels[ray.ClusterLabel] &&
				p.DeletionTimestamp.Equal(awaited.DeletionTimestamp)
			if cut := timeToCut(p, deadlines[uid]); isOfSameStop && cut > 0 {
				p = p.DeepCopy()
				p.DeletionTimestamp.Time = p.DeletionTimestamp.Add(-cut)
				*p.DeletionGracePeriodSeconds -= int64(cut / time.Second)
				e.cluster.Put(p)
			}
		}
	}
}

// timeToCut returns how much sooner a pod is gone if its drain ends at a deadline. It still gets its whole grace period, counted from the
// beginning of the drain.
func timeToCut(p *corev1.Pod, deadline time.Time) time.Duration {
	if p.DeletionTimestamp == nil || p.DeletionGracePeriodSeconds == nil || p.Labels[ray.ClusterLabel] == "" {
		return 0
	}
	grace := ptr.Deref(p.Spec.TerminationGracePeriodSeconds, corev1.DefaultTerminationGracePeriodSeconds)
	return min(p.DeletionTimestamp.Sub(deadline).Truncate(time.Second), time.Duration(*p.DeletionGracePeriodSeconds-grace)*time.Second)
}
