package explain

import (
	"maps"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// upcomingText describes the nodes that some pods wait for although they were not bought for them.
func (x *Explainer) upcomingText(placed []snapshot.PlannedChange) message.Text {
	nodes, groups := map[string]bool{}, map[string]bool{}
	for _, c := range placed {
		if x.Nodes.ByName[c.Node.Name] == nil {
			nodes[c.Node.Name], groups[c.Node.Group] = true, true
		}
	}
	of := "node group "
	if len(groups) > 1 {
		of = "the node groups "
	}
	of += strings.Join(slices.Sorted(maps.Keys(groups)), ", ")
	switch len(nodes) {
	case 0:
		return message.Plain("nodes that are on their way have capacity for it")
	case 1:
		return message.Format("it will use 1 node of %s that is already on its way", of)
	}
	return message.Format("it will use %d nodes of %s that are already on their way", len(nodes), of)
}
