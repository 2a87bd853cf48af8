package snapshot

import (
	"time"

	corev1 "k8s.io/api/core/v1"
)

// ForbidsDisruption reports whether a pod has Karpenter's do-not-disrupt annotation, and has neither ended nor been deleted. The pod may
// be nil.
func ForbidsDisruption(p *corev1.Pod) bool {
	isActive := p != nil && p.DeletionTimestamp == nil && p.Status.Phase != corev1.PodSucceeded && p.Status.Phase != corev1.PodFailed
	return isActive && p.Annotations["karpenter.sh/do-not-disrupt"] == "true"
}

// BlockedDrain describes the pods for which Karpenter waits only because capmgr has given them the do-not-disrupt annotation. Their node
// counts against the disruption budget of its NodePool meanwhile, which can keep Karpenter from removing any other node.
type BlockedDrain struct {
	Since time.Time // Since is when capmgr began to warn about it.
	Pods  []*Pod
	// Deadline is when capmgr stops the pods, ahead of the NodePool's terminationGracePeriod. It is zero if Karpenter waits for ever.
	Deadline time.Time
}

// DriftNotice is how long a drifted node may wait for protected pods before an administrator should act.
const DriftNotice = 7 * 24 * time.Hour

// DrainNotice is how long the owner of work without an end is warned before its protection may be withdrawn.
const DrainNotice = 24 * time.Hour

// ProtectedUntil returns the earliest time at which a gang's pods lose their protection. It is zero if they keep it until the gang ends.
func (s *Snapshot) ProtectedUntil(g *Gang, d *BlockedDrain) time.Time {
	switch {
	case s.Scheduling.KeepsOutdatedNodes:
	case g.IsAbandoned():
		return d.Since
	case g.NeverEnds() || g.End != nil:
		return d.Since.Add(DrainNotice)
	}
	return time.Time{}
}

// MayBeDrained reports whether this is a moment at which the gang loses no work. A service never has a better one.
func (g *Gang) MayBeDrained() bool {
	isIdle := g.RayAnswers() && g.Ray.Status.Drivers == NotInUse && !g.RayShowsUse() && !g.UsesGPUs()
	return g.IsAbandoned() || g.IsReplica() || isIdle
}
