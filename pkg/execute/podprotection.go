package execute

import (
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// protectedPods returns the UIDs of the pods in a step that another autoscaler must not evict. To empty a node, an autoscaler
// would move pods one by one, and the whole gang would lose its work. The protective annotations are written with the binding,
// so a pod is protected from its start to its end.
func (b *binder) protectedPods(step plan.Bind, g *snapshot.Gang) map[string]bool {
	if g == nil || !b.cache.ProtectsGangs() || isReplica(g) {
		return nil
	}
	undecided := map[string]bool{} // If a pod already has one of the annotations, its author's choice is respected.
	for _, p := range g.Members {
		_, forKarpenter := p.Object.Annotations[v1alpha1.DoNotDisruptAnnotation]
		_, forClusterAutoscaler := p.Object.Annotations[v1alpha1.SafeToEvictAnnotation]
		undecided[p.UID] = !forKarpenter && !forClusterAutoscaler
	}
	// A RayService never ends, so its pods would block the drift and the consolidation of the autoscaler's own nodes forever.
	protectsOtherNodes := g.RootOwner.Kind != "RayService" || b.cache.Autoscaler() == ""
	protected := map[string]bool{}
	for _, a := range step.Assignments {
		// A node outside the node groups, such as the node of a Ray head, may belong to the same autoscaler.
		group := b.cache.GroupOf(a.Node)
		protected[a.UID] = undecided[a.UID] && ((group == "" && protectsOtherNodes) || b.cache.Traits(group).RemovesNodes)
	}
	return protected
}

// isReplica reports whether a gang is one pod of a Deployment or StatefulSet. Such a pod never finishes, so protecting it would
// keep its node running forever. A PodDisruptionBudget is the right protection for it.
func isReplica(g *snapshot.Gang) bool {
	return g.Kind == "Pod" && (g.RootOwner.Kind == "Deployment" || g.RootOwner.Kind == "StatefulSet")
}

// addProtection adds the annotations that protect a pod, and records them for capmgr release.
func addProtection(annotations map[string]string) {
	annotations[v1alpha1.DoNotDisruptAnnotation] = "true"
	annotations[v1alpha1.SafeToEvictAnnotation] = "false"
	annotations[v1alpha1.AddedAnnotationsAnnotation] = v1alpha1.DoNotDisruptAnnotation + "," + v1alpha1.SafeToEvictAnnotation
}
