package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// lacksDomain reports whether a required level is all that keeps pods from the nodes that exist or can be bought.
func lacksDomain(r *facts.Result) bool {
	noNodes := r.Reason == plan.NoNodeFits || r.Reason == plan.NoMatchingNodeGroup
	return noNodes && (r.Nodes != nil && r.Nodes.Domain != nil || r.Unavailable != nil && r.Unavailable.Domain != nil)
}

// diagnoseTopology returns why pods with topology constraints were not placed, and how many of them fit the nodes. If
// not all do, the constraints are not what is in the way. The caller rolls back.
func (d *decision) diagnoseTopology(item *queue.Item, s cluster.Search) (why *cluster.Diagnosis, fit int, err error) {
	checkpoint, changes := d.journal.Checkpoint(), len(d.nodes.Changes)
	anywhere := s
	anywhere.AnyDomain = true
	unplaced, err := d.nodes.PlaceAll(item.Pods, anywhere)
	if err != nil {
		return nil, 0, err
	}
	if unplaced != nil {
		why, err = d.nodes.Diagnose(unplaced, anywhere)
		return why, len(d.nodes.Changes) - changes, err
	}
	d.journal.Rollback(checkpoint)
	why, err = d.nodes.DiagnoseDomains(item.Pods, s)
	return why, 0, err
}
