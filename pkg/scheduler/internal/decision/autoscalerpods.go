package decision

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Divide returns an item with only the pods whose nodes capmgr provides, and the pods whose nodes come from the autoscaler. The item keeps
// its whole request, because the limits of its queue apply to all of its pods.
func (d *Decision) Divide(item *queue.Item) (own *queue.Item, theirs []*snapshot.Pod) {
	if !d.Snapshot.Autoscaler.Exists() {
		return item, nil
	}
	own = new(*item)
	own.Pods = nil
	for _, p := range item.Pods {
		if d.IsForAutoscaler(p) {
			theirs = append(theirs, p)
		} else {
			own.Pods = append(own.Pods, p)
		}
	}
	return own, theirs
}

// IsForAutoscaler reports whether a new node for a pod would come from the cluster's own autoscaler.
func (d *Decision) IsForAutoscaler(p *snapshot.Pod) bool {
	return scaling.IsForAutoscaler(d.Snapshot, d.Nodes, p)
}

// FaultyNodeFor returns a node that keeps the autoscaler from adding one for some pods, or nil if there is none. Such pods do not count on
// the autoscaler. They are still shown to it, because it would otherwise expect the next gang on that node, and so never add one for anybody.
func (d *Decision) FaultyNodeFor(pods []*snapshot.Pod) *snapshot.Node {
	for k, p := range pods {
		if k > 0 && p.Group == pods[k-1].Group {
			continue
		}
		if n := d.Nodes.FaultyNodeFor(p); n != nil && (d.IsForAutoscaler(p) || d.Snapshot.IsOfAutoscaledGroup(n)) {
			return n
		}
	}
	return nil
}

// ExpectsNodes reports whether the autoscaler has been asked for a gang's minimum or for a unit, and has not failed to deliver yet.
func (d *Decision) ExpectsNodes(g *gang.Info, u *gang.Unit) bool {
	if len(d.Snapshot.Autoscaler.Waits) == 0 {
		return false
	}
	wait := d.AutoscalerWaits.Of(g, u)
	return !wait.IsNew && !wait.HasFailed()
}

// AutoscalerTimeout returns the wait of an item that is pausing after a timeout, or nil if it is not.
func (d *Decision) AutoscalerTimeout(item *queue.Item) *facts.Autoscaler {
	if len(d.Snapshot.Autoscaler.Waits) == 0 {
		return nil
	}
	if wait := d.AutoscalerWaits.Of(item.Gang, item.Unit); wait.TimedOut {
		wait.FaultyNode = d.FaultyNodeFor(item.Pods)
		return &facts.Autoscaler{Wait: wait}
	}
	return nil
}
