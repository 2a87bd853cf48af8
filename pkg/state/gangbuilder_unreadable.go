package state

import (
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

const unreadableWorkload = "an internal error occurred when capmgr read its workload; see the log of capmgr"

// convertGangsOrMarkInvalid is like convertGangs, but recovers from a panic, so that one workload cannot prevent the whole
// snapshot. Each pod of that workload then becomes an invalid gang. A pending pod gets a status that says why it waits,
// and a running pod keeps its capacity.
func (b *gangBuilder) convertGangsOrMarkInvalid(root types.UID) (gangs []*snapshot.Gang) {
	if guard.Do("read the workload with UID "+string(root), func() { gangs = b.convertGangs(root) }) {
		return gangs
	}
	b.history.recheckUnpublished()
	for _, cached := range b.index.podsOf(root) {
		guard.Do("read the pod "+cached.object.Namespace+"/"+cached.object.Name, func() {
			p := b.convert.snapshotPod(cached)
			b.last.publishPod(cached, p)
			if cached.ours {
				g := b.podGang(p, nil)
				g.Invalid = unreadableWorkload
				b.finishGang(g)
				gangs = append(gangs, g)
			}
		})
	}
	return gangs
}
