package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// WorkerGroupRef names a worker group of a RayCluster by index and name. A patch addresses it by index, so both have
// to match.
type WorkerGroupRef struct {
	Name  string `json:"group"`
	Index int    `json:"index"` // in spec.workerGroupSpecs
	Hosts int    `json:"hosts"` // pods of one replica
}

// Drain is how a worker is drained before it is deleted.
type Drain string

// The ways to drain a worker.
const (
	// DrainNone: nothing runs there, or Ray does not know the pod.
	DrainNone Drain = ""
	// DrainIdle: Ray may refuse, because the worker has been given work since it was seen idle. Then it stays.
	DrainIdle Drain = "idle"
	// DrainPreempt: it accepts no more work, and what runs there has until the step's Deadline.
	DrainPreempt Drain = "preempt"
)

// RemovedWorker is a pod that a ResizeWorkerGroup deletes.
type RemovedWorker struct {
	PodRef

	Bound   bool   `json:"bound,omitempty"`   // it runs on a node; one that did not and has been bound since stays
	Replica string `json:"replica,omitempty"` // equal for the hosts of one replica; "" for single-host replicas
	RayNode string `json:"rayNode,omitempty"` // its ID in Ray; "" if the head does not report it
	Drain   Drain  `json:"drain,omitempty"`
}

// ResizeWorkerGroup sets the replicas of one worker group, names the workers to delete, and clears the names of those
// that are gone. From equal to To only clears names, or accepts replicas that another client wrote.
//
// Precondition: at Index the RayCluster has this group, with From replicas and the same workersToDelete. Every removed
// worker is a pod of this group; those without a node still have none. The group's minimum keeps running. If a drain is
// refused, replicas are lowered by less.
type ResizeWorkerGroup struct {
	Gang    snapshot.ObjectRef `json:"gang"`
	Cluster snapshot.ObjectRef `json:"cluster"` // the RayCluster that is patched
	WorkerGroupRef

	From            int `json:"from"`
	To              int `json:"to"`
	DesiredReplicas int `json:"desiredReplicas"` // the user's own replicas, recorded while To differs

	Min            int             `json:"min"` // pods of the group that keep running
	RemovedWorkers []RemovedWorker `json:"removedWorkers,omitempty"`
	Deadline       time.Time       `json:"deadline,omitzero"` // when preempted workers are deleted, idle or not

	WorkersToDelete    []string `json:"workersToDelete,omitempty"`    // as it was in the snapshot
	CompletedDeletions []string `json:"completedDeletions,omitempty"` // names in it whose pods are gone

	Beneficiaries []snapshot.ObjectRef `json:"beneficiaries,omitempty"` // gangs that workers are removed for
	Cause         Cause                `json:"-"`
	Reason        message.Text         `json:"reason"`
}

// RemovesRunning reports whether one of the workers runs. Removing workers that never ran loses nothing.
func (r ResizeWorkerGroup) RemovesRunning(removed []RemovedWorker) bool {
	return r.To < r.From && slices.ContainsFunc(removed, func(w RemovedWorker) bool { return w.Bound })
}

// Kind is "ResizeWorkerGroup".
func (ResizeWorkerGroup) Kind() string { return "ResizeWorkerGroup" }

// String is the step in one line.
func (r ResizeWorkerGroup) String() string {
	if r.From == r.To && len(r.CompletedDeletions) == 0 {
		return fmt.Sprintf("accept %d as the desired replicas of group %s of %s: %s", r.To, r.Name, r.Cluster, r.Reason)
	}
	if r.From == r.To {
		return fmt.Sprintf("clear deleted workers of group %s of %s: %s",
			r.Name, r.Cluster, strings.Join(r.CompletedDeletions, ", "))
	}
	text := fmt.Sprintf("scale group %s of %s from %d to %d", r.Name, r.Cluster, r.From, r.To)
	if len(r.RemovedWorkers) > 0 {
		var names []string
		for _, w := range r.RemovedWorkers {
			names = append(names, w.Name)
		}
		text += ", removing " + strings.Join(names, ", ")
	}
	return text + ": " + r.Reason.String()
}

// NewWorkersToDelete returns what workersToDelete becomes when some workers are removed: without the names of those
// that are gone.
func (r ResizeWorkerGroup) NewWorkersToDelete(removed []RemovedWorker) []string {
	list := make([]string, 0, len(r.WorkersToDelete)+len(removed))
	for _, name := range r.WorkersToDelete {
		if !slices.Contains(r.CompletedDeletions, name) {
			list = append(list, name)
		}
	}
	for _, w := range removed {
		if !slices.Contains(list, w.Name) {
			list = append(list, w.Name)
		}
	}
	return list
}

// SetMaxReplicas sets maxReplicas and the scale gate of a worker group whose replicas Ray's autoscaler writes. From
// equal to To only sets the gate. Precondition: at Index the RayCluster has this group, with maxReplicas From.
type SetMaxReplicas struct {
	Gang    snapshot.ObjectRef `json:"gang"`
	Cluster snapshot.ObjectRef `json:"cluster"`
	WorkerGroupRef

	From            int `json:"from"`
	To              int `json:"to"`
	UserMaxReplicas int `json:"userMaxReplicas"` // the user's own maxReplicas, recorded while To is lower

	// the group has all replicas that it may have, and the user allows more
	ScaleGate bool `json:"scaleGate"`

	Cause  Cause        `json:"-"`
	Reason message.Text `json:"reason"`
}

// Kind is "SetMaxReplicas".
func (SetMaxReplicas) Kind() string { return "SetMaxReplicas" }

// String is the step in one line.
func (s SetMaxReplicas) String() string {
	if s.From == s.To {
		return fmt.Sprintf("set the scale gate of group %s of %s to %t: %s", s.Name, s.Cluster, s.ScaleGate, s.Reason)
	}
	return fmt.Sprintf("set maxReplicas of group %s of %s from %d to %d: %s", s.Name, s.Cluster, s.From, s.To, s.Reason)
}

// Suspend suspends a workload by its own spec.suspend, which deletes all its pods.
// Precondition: the object exists with this UID, is not suspended, and can be.
type Suspend struct {
	Gang        snapshot.ObjectRef  `json:"gang"`
	Object      snapshot.ObjectRef  `json:"object"` // whose spec.suspend is set
	Mode        snapshot.Suspension `json:"mode"`
	Beneficiary snapshot.ObjectRef  `json:"beneficiary,omitzero"` // the gang that it is suspended for; zero: none
	Reason      message.Text        `json:"reason"`
}

// Kind is "Suspend".
func (Suspend) Kind() string { return "Suspend" }

// String is the step in one line.
func (s Suspend) String() string { return fmt.Sprintf("suspend %s: %s", s.Object, s.Reason) }

// Resume resumes a workload that capmgr suspended.
// Precondition: the object exists with this UID, and capmgr suspended it.
type Resume struct {
	Gang   snapshot.ObjectRef `json:"gang"`
	Object snapshot.ObjectRef `json:"object"`
	Reason message.Text       `json:"reason"`
}

// Kind is "Resume".
func (Resume) Kind() string { return "Resume" }

// String is the step in one line.
func (r Resume) String() string { return fmt.Sprintf("resume %s: %s", r.Object, r.Reason) }
