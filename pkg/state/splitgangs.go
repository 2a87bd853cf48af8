package state

import corev1 "k8s.io/api/core/v1"

// addSplitPods tells gangs about their pods that name another scheduler. Such a pod lowers the minimum once it has a node.
// While it is pending, the gang waits for it, so that the workload still starts as a whole or not at all.
func (b *gangBuilder) addSplitPods(gangs ownedGangs, pods []*corev1.Pod) {
	if len(gangs) == 0 {
		return
	}
	for _, p := range pods {
		owners, _ := b.owners.lineageOf(p)
		index := owners.gangOwner()
		if index < 0 || p.DeletionTimestamp != nil {
			continue
		}
		key, _, part := placeInGang(p, owners, index)
		g := gangs[key]
		if g == nil {
			continue
		}
		g.split.Scheduler = max(g.split.Scheduler, p.Spec.SchedulerName) // The choice must not depend on the order of the pods.
		g.split.Pods++
		if p.Spec.NodeName == "" {
			g.split.Pending++
		} else {
			g.runElsewhere[part]++
		}
	}
}
