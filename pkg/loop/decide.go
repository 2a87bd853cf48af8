package loop

import (
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"time"

	"github.com/go-logr/logr"

	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/plan"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/pkg/snapshot"
)

// exclusionTime is how long a gang or a node is left out after a decision about it panicked.
const exclusionTime = 10 * time.Minute

// decider makes plans. If a decision panics, it leaves out the gang that was being scheduled, or the node that it
// looked at, so that no object can stop the scheduling of all others.
type decider struct {
	fit interface {
		cluster.Fitter
		Begin(s *snapshot.Snapshot)
	}
	log logr.Logger

	scheduler     *scheduler.Scheduler
	excluded      map[snapshot.GangID]time.Time // until when
	excludedNodes map[string]time.Time          // by name
}

// decide makes the plan for a snapshot. It panics if a decision does so without any gang or node as its cause.
func (d *decider) decide(s *snapshot.Snapshot) *plan.Plan {
	for {
		if p := d.try(d.withoutExcluded(s)); p != nil {
			return p
		}
	}
}

// try makes a plan. It returns nil if that panicked, and there is another gang or node to exclude.
func (d *decider) try(s *snapshot.Snapshot) *plan.Plan {
	if d.scheduler == nil {
		d.scheduler = scheduler.New(d.fit)
	}
	defer func() {
		cause := recover()
		if cause == nil {
			return
		}
		until := s.Now.Add(exclusionTime)
		object := d.exclude(cause, until)
		if object == "" {
			panic(cause)
		}
		d.scheduler = nil // its model may be inconsistent
		metrics.RecordSchedulingPanic()
		d.log.Error(fmt.Errorf("panic: %v", cause),
			"A decision about an object failed; leaving the object out for some time",
			"object", object, "until", until, "stack", string(debug.Stack()))
	}()
	d.fit.Begin(s)
	return d.scheduler.Decide(s)
}

// exclude leaves out the object that a decision panicked about. It returns its name, "" if none is known that was not
// left out already.
func (d *decider) exclude(cause any, until time.Time) string {
	if p, is := cause.(snapshot.NodePanic); is && d.excludedNodes[p.Node].IsZero() {
		if d.excludedNodes == nil {
			d.excludedNodes = map[string]time.Time{}
		}
		d.excludedNodes[p.Node] = until
		return "node/" + p.Node
	}
	g := d.scheduler.Current()
	if g == nil || !d.excluded[g.ID].IsZero() {
		return ""
	}
	if d.excluded == nil {
		d.excluded = map[snapshot.GangID]time.Time{}
	}
	d.excluded[g.ID] = until
	return g.Ref().String()
}

// withoutExcluded returns a snapshot in which nothing of the excluded gangs is pending, and excluded nodes take no
// pods.
func (d *decider) withoutExcluded(s *snapshot.Snapshot) *snapshot.Snapshot {
	maps.DeleteFunc(d.excluded, func(_ snapshot.GangID, until time.Time) bool { return !s.Now.Before(until) })
	maps.DeleteFunc(d.excludedNodes, func(_ string, until time.Time) bool { return !s.Now.Before(until) })
	if len(d.excluded) == 0 && len(d.excludedNodes) == 0 {
		return s
	}
	out := *s
	out.Gangs, out.Nodes = slices.Clone(s.Gangs), slices.Clone(s.Nodes)
	for k, g := range out.Gangs {
		if !d.excluded[g.ID].IsZero() {
			out.Gangs[k] = unscheduled(g)
		}
	}
	for k, n := range out.Nodes {
		if !d.excludedNodes[n.Name].IsZero() {
			out.Nodes[k] = leftAlone(n)
		}
	}
	return &out
}

// leftAlone returns a node on which nothing is placed, and which is not terminated. Its pods run on.
func leftAlone(n *snapshot.Node) *snapshot.Node {
	const reason = "an internal error occurred when capmgr looked at it; see the log of capmgr"
	return &snapshot.Node{
		Name:           n.Name,
		Group:          n.Group,
		InstanceID:     n.InstanceID,
		Class:          n.Class,
		Zone:           n.Zone,
		Allocatable:    n.Allocatable,
		MaxPods:        n.MaxPods,
		Pods:           n.Pods,
		Object:         n.Object,
		UnusableReason: reason,
		RemovalBlocked: reason,
	}
}

// unscheduled returns a gang without pending pods. The bound ones still count against the quota of its queue.
func unscheduled(g *snapshot.Gang) *snapshot.Gang {
	return &snapshot.Gang{
		ID:             g.ID,
		APIVersion:     g.APIVersion,
		Kind:           g.Kind,
		Namespace:      g.Namespace,
		Name:           g.Name,
		UID:            g.UID,
		Queue:          g.Queue,
		Created:        g.Created,
		Priority:       g.Priority,
		NonPreemptible: g.NonPreemptible,
		Members: slices.DeleteFunc(slices.Clone(g.Members),
			func(p *snapshot.Pod) bool { return p.Node == "" }),
		Ray:                 snapshot.RayWorkload{Cluster: g.Ray.Cluster},
		RootOwner:           g.RootOwner,
		ReportsForRootOwner: g.ReportsForRootOwner,
		LastStatus:          g.LastStatus,
		Invalid:             "an internal error occurred when capmgr scheduled it; see the log of capmgr",
	}
}
