package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// divide returns an item with only the pods whose nodes capmgr provides, and the pods whose nodes come from the autoscaler. The item keeps
// its whole request, because the limits of its queue apply to all of its pods.
func (d *decision) divide(item *queue.Item) (own *queue.Item, theirs []*snapshot.Pod) {
	if !d.snapshot.Autoscaler.Exists() {
		return item, nil
	}
	own = new(*item)
	own.Pods = nil
	for _, p := range item.Pods {
		if d.isForAutoscaler(p) {
			theirs = append(theirs, p)
		} else {
			own.Pods = append(own.Pods, p)
		}
	}
	return own, theirs
}

func (d *decision) isForAutoscaler(p *snapshot.Pod) bool {
	return scaling.IsForAutoscaler(d.snapshot, d.nodes, p)
}

// faultyNodeFor returns a node that keeps the autoscaler from adding one for some pods, or nil if there is none. Such pods do not count on
// the autoscaler. They are still shown to it, because it would otherwise expect the next gang on that node, and so never add one for anybody.
func (d *decision) faultyNodeFor(pods []*snapshot.Pod) *snapshot.Node {
	for k, p := range pods {
		if k > 0 && p.Group == pods[k-1].Group {
			continue
		}
		if n := d.nodes.FaultyNodeFor(p); n != nil && (d.isForAutoscaler(p) || d.snapshot.IsOfAutoscaledGroup(n)) {
			return n
		}
	}
	return nil
}

// expectsNodes reports whether the autoscaler has been asked for a gang's minimum or for a unit, and has not failed to deliver yet.
func (d *decision) expectsNodes(g *gang.Info, u *gang.Unit) bool {
	if len(d.snapshot.Autoscaler.Waits) == 0 {
		return false
	}
	wait := d.autoscalerWaits.Of(g, u)
	return !wait.IsNew && !wait.HasFailed()
}

// autoscalerTimeout returns the wait of an item that is pausing after a timeout, or nil if it is not.
func (d *decision) autoscalerTimeout(item *queue.Item) *facts.Autoscaler {
	if len(d.snapshot.Autoscaler.Waits) == 0 {
		return nil
	}
	if wait := d.autoscalerWaits.Of(item.Gang, item.Unit); wait.TimedOut {
		wait.FaultyNode = d.faultyNodeFor(item.Pods)
		return &facts.Autoscaler{Wait: wait}
	}
	return nil
}
