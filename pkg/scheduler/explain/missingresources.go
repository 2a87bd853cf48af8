package explain

import (
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// groupMismatchText says why a pod does not fit the new nodes of a group. If it lacks a resource that the group declares, the words of
// the filter alone would seem to contradict the configuration.
func groupMismatchText(g *snapshot.NodeGroup, mismatch string) string {
	for _, missing := range g.MissingResources {
		if strings.Contains(mismatch, missing.Name) {
			return "the last new nodes did not offer " + missing.Name + ", so check its device plugin (capmgr tries again on " +
				missing.Until.UTC().Format("January 2 at 15:04") + " UTC)"
		}
	}
	return mismatch
}
