package reference

import (
	"slices"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate"
)

func isSpot(g *simulate.Group) bool { return g != nil && g.CapacityType == v1alpha1.CapacityTypeSpot }

// mayPassOver reports whether a pod may have a reason to prefer a current node or the other capacity type. The reference does not
// estimate the risk of interruptions, so the rules about waste accept either choice. The rules about progress still require that the pod runs.
func (c *cluster) mayPassOver(n *node, p *pod) bool {
	if n.isOutdated() && !c.world.Config.Scheduling.KeepOutdatedNodes {
		return true
	}
	scaling := c.world.Config.Defaults.Scaling
	if scaling != nil && scaling.SpotPolicy == v1alpha1.SpotCheapest {
		return false
	}
	if isSpot(n.group) {
		return true
	}
	g := p.role.gang
	maySuitSpot := g.runtime > 0 || g.keepsWork || g.kind == "RayCluster" || g.kind == "RayJob"
	return maySuitSpot && n.isBilled() && slices.ContainsFunc(c.groups(), isSpot)
}
