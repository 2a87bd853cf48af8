package doctor

import (
	"context"
	"slices"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// checkKarpenterNotices reports a Karpenter that launches Spot instances for capmgr, and does not hear of their interruptions. EKS Auto
// Mode has no Deployment of Karpenter, and handles the notices itself.
func (d *Doctor) checkKarpenterNotices(ctx context.Context) (findings []Finding, err error) {
	isSpot := func(g *v1alpha1.NodeGroup) bool { return g.Karpenter.CapacityType == v1alpha1.CapacityTypeSpot }
	if !slices.ContainsFunc(d.groupsOf(v1alpha1.ProviderKarpenter), isSpot) {
		return nil, nil
	}
	controllers, err := d.programs(ctx, "controller")
	for _, p := range controllers {
		hasQueue := p.variable("INTERRUPTION_QUEUE") != "" || p.flag("interruption-queue") != "" || len(p.container.EnvFrom) > 0
		if p.deployment.Labels["app.kubernetes.io/name"] == "karpenter" && !hasQueue {
			findings = append(findings, Finding{
				Severity: Warning,
				Object:   p.String(),
				Message:  "has no interruption queue, so Spot nodes end without a notice, and a RayJob on them fails unless it has a backoffLimit",
				Remedy:   "Set the value settings.interruptionQueue of Karpenter's chart: see docs/nodes/karpenter.md#maintenance-and-spot-interruptions",
			})
		}
	}
	return findings, err
}
