package state

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// HasOwnProtection reports whether capmgr, and not a user, has given a pod the do-not-disrupt annotation. The pod may be nil.
func HasOwnProtection(p *corev1.Pod) bool {
	if p == nil || p.Annotations[v1alpha1.DoNotDisruptAnnotation] != "true" {
		return false
	}
	added := strings.Split(v1alpha1.Annotation(p.Annotations, v1alpha1.AddedAnnotationsAnnotation), ",")
	return slices.Contains(added, v1alpha1.DoNotDisruptAnnotation)
}

// setBlockedDrain finds the pods that capmgr has protected on a node that Karpenter is deleting. On a Spot node, the deletion is the only
// sign of an interruption, so they have to leave at once. All other pods are left to Karpenter.
func (b *nodeBuilder) setBlockedDrain(n *snapshot.Node) {
	if n.Object.DeletionTimestamp == nil || n.Interruption != "" {
		return
	}
	var protected []*snapshot.Pod
	var others []string
	for _, p := range n.Pods {
		if p.Gang != "" && HasOwnProtection(p.Object) {
			protected = append(protected, p)
		} else {
			others = append(others, p.UID)
		}
	}
	if len(protected) > 0 && b.mayHaveSpotNotice(n) && !b.config.Scheduling.KeepOutdatedNodes {
		n.Interruption, n.SparedPods = cloud.SpotInterruption, others
		return
	}
	if protected = slices.DeleteFunc(protected, func(p *snapshot.Pod) bool { return p.Terminating }); len(protected) == 0 {
		return
	}
	if b.memory.BlockedDrains[n.Name].IsZero() {
		b.memory.BlockedDrains[n.Name] = b.snapshot.Now
	}
	n.BlockedDrain = &snapshot.BlockedDrain{Since: b.memory.BlockedDrains[n.Name], Pods: protected}
}

// mayHaveSpotNotice reports whether a deleted node may be about to be interrupted. A node that has long outlived a notice was deleted for
// another reason, such as its expiry.
func (b *nodeBuilder) mayHaveSpotNotice(n *snapshot.Node) bool {
	return b.snapshot.IsSpot(n) && b.isBefore(b.snapshot.Now, n.Object.DeletionTimestamp.Add(2*snapshot.SpotNotice), nodeTimer(n.Name))
}
