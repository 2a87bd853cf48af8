package state

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// splitPods counts the pods of a gang that name another scheduler. Such a pod lowers the minimum once it has a node. While it is pending,
// the gang waits for it, so that the workload still starts as a whole or not at all.
//
// Unlike the pods of a RayCluster, these pods are not adopted. Their author may have left them to the other scheduler on purpose, as is
// common for a launcher, so capmgr must not evict them.
type splitPods struct {
	snapshot.Split
	// running counts the bound pods of each part. The key is empty for a gang without parts.
	running map[string]int
}

func (s *splitPods) add(p *corev1.Pod, part string) {
	if p.DeletionTimestamp != nil {
		return
	}
	s.Scheduler = max(s.Scheduler, p.Spec.SchedulerName) // The choice must not depend on the order of the pods.
	s.Pods++
	if p.Spec.NodeName == "" {
		s.Pending++
		return
	}
	if s.running == nil {
		s.running = map[string]int{}
	}
	s.running[part]++
}

// addSplitPods tells the gangs that owners describe about their pods that name another scheduler.
func (b *gangBuilder) addSplitPods(gangs ownedGangs, pods []*corev1.Pod) {
	if len(gangs) == 0 {
		return
	}
	for _, p := range pods {
		owners, _ := b.owners.lineageOf(p)
		if len(owners) == 0 {
			continue
		}
		// If no owner describes a gang, the pod's own Job may still be one.
		key, _, part := placeInGang(p, owners, max(0, owners.gangOwner()))
		if g := gangs[key]; g != nil {
			g.elsewhere.add(p, part)
		}
	}
}

// partOf returns the name of a pod's part in its PodGroup. Only the PodGroups of KAI Scheduler have parts.
func (c *podGroupCache) partOf(p *pod) string {
	if g := c.kaiByUID[p.podGroup]; g != nil {
		return g.layout.PartName(p.object.Labels, false)
	}
	return ""
}
