package reference

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate"
)

func isSpot(g *simulate.Group) bool { return g != nil && g.CapacityType == v1alpha1.CapacityTypeSpot }

// mayPassOver reports whether a pod may have a reason to prefer a current node or the other capacity type. The reference does not
// estimate the risk of interruptions, so the rules about waste accept either choice. The rules about progress still require that the pod runs,
// except as mayAwaitOnDemand allows.
func (c *cluster) mayPassOver(n *node, p *pod) bool {
	if n.isOutdated() && !c.world.Config.Scheduling.KeepOutdatedNodes {
		return true
	}
	if c.buysCheapest() {
		return false
	}
	if isSpot(n.group) {
		return true
	}
	g := p.role.gang
	maySuitSpot := g.runtime > 0 || g.keepsWork || g.kind == "RayCluster" || g.kind == "RayJob"
	return maySuitSpot && n.isBilled() && slices.ContainsFunc(c.groups(), isSpot)
}

func (c *cluster) buysCheapest() bool {
	scaling := c.world.Config.Defaults.Scaling
	return scaling != nil && scaling.SpotPolicy == v1alpha1.SpotCheapest
}

// mayAwaitOnDemand reports whether a gang may wait for good although Spot nodes are on sale. That requires that an interruption might end
// its work, and that it would get on-demand nodes if it were alone in the cluster.
func (c *cluster) mayAwaitOnDemand(g *gang) bool {
	serves := strings.HasPrefix(g.workload, "deployment/") || strings.HasPrefix(g.workload, "rayservice/")
	if serves || (g.kind == "RayJob" && !g.cannotSuspend) || c.buysCheapest() || !slices.ContainsFunc(c.groups(), isSpot) {
		return false
	}
	_, fitsAlone := c.place(question{pods: g.minimum(), buyer: g, allows: c.isOpenTo, shunsSpot: true})
	return fitsAlone
}
