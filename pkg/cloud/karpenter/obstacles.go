package karpenter

import (
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// obstacle says why no nodes of a group can be launched, or returns "" if they can. The text completes a sentence that
// begins with "the NodePool".
func (b *blueprint) obstacle(g cloud.GroupConfig) string {
	switch m := g.Pool.Market; {
	case b.defect != "":
		return b.defect
	case m.InstanceType == "":
		return "allows none of the GPU instance types that capmgr knows (set instanceType in the node group)"
	case b.excludes(m):
		return fmt.Sprintf("does not allow %s instances of type %s", m.CapacityType, m.InstanceType)
	case len(b.zones(g)) > 0:
		return ""
	case g.Zone != "":
		return "cannot launch nodes in zone " + g.Zone
	}
	return "has no known zone (list its zones in a requirement on " + corev1.LabelTopologyZone + ")"
}

// excludes reports whether the NodePool works, but its requirements rule out a market.
func (b *blueprint) excludes(m cloud.Market) bool {
	return b.defect == "" && m.InstanceType != "" && !b.allows(m)
}

// obstacleError says that a NodePool does not allow a launch.
type obstacleError struct{ nodePool, obstacle string }

func (e obstacleError) Error() string { return "NodePool " + e.nodePool + " " + e.obstacle }

func (obstacleError) Unwrap() error { return cloud.ErrRejected }

// obstacleSeparator separates the NodePool from the obstacle in the name of the zero limit that represents the
// obstacle.
const obstacleSeparator = ", which "

// Obstacle says why the NodePool of an observed group can launch no nodes for it, in words that follow the name of the NodePool,
// such as "does not exist". It returns "" if there is no obstacle.
func Obstacle(g cloud.NodeGroup) string {
	if e, ok := errors.AsType[obstacleError](g.Err); ok {
		return e.obstacle
	}
	for _, limit := range g.Limits {
		if _, obstacle, found := strings.Cut(limit.Name, obstacleSeparator); found {
			return obstacle
		}
	}
	return ""
}
