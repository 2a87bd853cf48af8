package memory

import (
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Memory is everything that capmgr remembers. Open makes a value ready for use.
type Memory struct {
	// InstalledAt is when capmgr first scheduled in this cluster. It is zero if that is unknown.
	InstalledAt time.Time `json:"installedAt,omitzero"`

	// Purchases counts against the limit on new nodes per hour. A CapacityRequest cannot do that alone, because it is deleted with its gang.
	Purchases []Purchase `json:"purchases,omitempty"`
	// BootedLaunches has, for each CapacityRequest, the groups whose nodes were all usable. They are not to blame if it times out.
	BootedLaunches map[string][]string `json:"bootedLaunches,omitempty"`

	NodeTemplates   map[string]NodeTemplate `json:"nodeTemplates,omitempty"` // The key is the node group.
	BootTimes       map[string][]bootTime   `json:"bootTimes,omitempty"`     // The key is the node group. The oldest boot comes first.
	AbsentResources []AbsentResource        `json:"absentResources,omitempty"`
	// Launches says, for each node group, which of its failures are out of date.
	Launches map[string]Launches `json:"launches,omitempty"`
	// ZoneAliases has the labels whose value is the name of the node's zone, with the node groups in which they were seen.
	ZoneAliases map[string]map[string]bool `json:"zoneAliases,omitempty"`
	// ZoneValues has the perZoneLabels of each zone.
	ZoneValues map[string]map[string]string `json:"zoneValues,omitempty"`
	// Regions has the regions of all nodes so far.
	Regions map[string]bool `json:"regions,omitempty"`
	// InterruptedPools records when an interrupted instance was last seen, for each combination of capacity type, instance type and zone.
	InterruptedPools map[string]time.Time `json:"interruptedPools,omitempty"`
	// Spot records how often Spot instances have been interrupted.
	Spot spotRecord `json:"spot,omitzero"`
	// Prices holds the published prices that are in use.
	Prices cloud.Prices `json:"prices,omitzero"`

	Preemptions map[snapshot.GangID]Preemption `json:"preemptions,omitempty"`
	// Gangs has the records with something to save. Every cycle reads it, and most running gangs are not in it.
	Gangs map[snapshot.GangID]*Gang `json:"gangs,omitempty"`
	// Health has the gangs that start slowly or fail, and FailedStarts the workloads that have failed to start, by workloadKey.
	Health       map[snapshot.GangID]*Health `json:"health,omitempty"`
	FailedStarts map[string]*FailedStarts    `json:"failedStarts,omitempty"`
	// StoppedControllers passes on the restarts after preemptions, and InterruptedControllers those after Spot interruptions.
	StoppedControllers     stoppedControllers `json:"stoppedControllers,omitempty"`
	InterruptedControllers stoppedControllers `json:"interruptedControllers,omitempty"`
	// MovedPods is the field of the same name in snapshot.Snapshot.
	MovedPods map[string]time.Time `json:"movedPods,omitempty"`
	// Relocations holds the moves whose replacements are not all running yet.
	Relocations []*relocation `json:"relocations,omitempty"`
	// Losses is keyed by snapshot.Gang.ReplacedBy. Vacancies and NodeLosses are its former form, and are only read.
	Losses     map[string]*Loss          `json:"losses,omitempty"`
	Vacancies  map[string]formerVacancy  `json:"vacancies,omitempty"`
	NodeLosses map[string]formerNodeLoss `json:"nodeLosses,omitempty"`
	// Working has the same keys. It is filled in when the memory is saved, and used up by the next leader's first snapshot.
	Working map[string]Working `json:"working,omitempty"`
	// ReplicaLosses is the field of the same name in snapshot.Snapshot.
	ReplicaLosses map[string]time.Time `json:"replicaLosses,omitempty"`
	// These are the fields of the same names in snapshot.Snapshot. The maps are replaced and never modified.
	PausedWhileRunning map[string]bool                 `json:"pausedWhileRunning,omitempty"`
	PausedServices     map[string]snapshot.ServiceSize `json:"pausedServices,omitempty"`

	// These lists come from the last plan. They are replaced and never modified.
	Promises        []snapshot.Promise        `json:"promises,omitempty"`
	AutoscalerWaits []snapshot.AutoscalerWait `json:"autoscalerWaits,omitempty"`
	Rejections      rejections                `json:"rejections,omitempty"`
	Repairs         []string                  `json:"repairs,omitempty"`

	// MissingQueues is the field of the same name in snapshot.Snapshot.
	MissingQueues map[string]time.Time `json:"missingQueues,omitempty"`
	// UserStarts is the field of the same name in snapshot.Snapshot. It is no observation, because turns go on after a crash.
	UserStarts map[string]snapshot.UserStarts `json:"userStarts,omitempty"`
	// DefaultQueue is the queue to which this leader admits workloads without a queue label.
	DefaultQueue string `json:"defaultQueue,omitempty"`
	// PriorityClasses holds the existing and the deleted classes by name. The map is replaced and never modified.
	PriorityClasses map[string]PriorityClass `json:"priorityClasses,omitempty"`

	Observations `json:"observations,omitzero"`

	allGangs           map[snapshot.GangID]*Gang `unsaved:"Gangs has all records with something to save"`
	changedGangs       []snapshot.GangID         `unsaved:"a new leader converts all gangs"`
	newLosses          []NewLoss                 `unsaved:"they are only logged"`
	scratch            Gang                      `unsaved:"it only spares editGang an allocation"`
	starts             startIndex                `unsaved:"it follows from RecentStarts"`
	formerDefaultQueue string                    `unsaved:"the first snapshot turns it into the Admission of each gang"`
	seenQueues         []*snapshot.Queue         `unsaved:"it only avoids needless updates of MissingQueues"`
	spotNodes          []*snapshot.Node          `unsaved:"it is part of the last snapshot"`
	endings            map[string]Ending         `unsaved:"it explains the difference to the last snapshot"`
	hasSeenNodes       bool                      `unsaved:"each leader has its own first snapshot"`
	hasNewAbsence      bool                      `unsaved:"it is reset within the same snapshot"`
	isUrgent           bool                      `unsaved:"saving resets it"`
}

// Observations is the part of the memory that holds only while somebody keeps watching. A node that was idle an hour ago, for example, may
// have been used since. It starts empty after a crash or a long outage, so losing any of it must never make capmgr stop work sooner.
type Observations struct {
	// StoppedAt is when the leader stopped in an orderly way. It is zero while the leader runs.
	StoppedAt time.Time `json:"stoppedAt,omitzero"`
	// TakenOverAt is when the leader began.
	TakenOverAt time.Time `json:"takenOverAt,omitzero"`
	// HandedOverAt is when the previous leader stopped. It is zero after a crash or a long outage.
	HandedOverAt time.Time `json:"handedOverAt,omitzero"`
	// WatchedSince is when the last crash or long outage ended. Nothing counts as idle before that.
	WatchedSince time.Time `json:"watchedSince,omitzero"`
	// Exits has the workloads whose pods fail and are replaced, by workloadKey.
	Exits map[string]exits `json:"exits,omitempty"`

	// The keys of these maps are the names of nodes.
	IdleNodes    map[string]time.Time `json:"idleNodes,omitempty"`
	Boots        map[string]boot      `json:"boots,omitempty"`
	Openings     map[string]opening   `json:"openings,omitempty"`
	RefusedBinds map[string]time.Time `json:"refusedBinds,omitempty"`
	// BlockedDrains has the time at which capmgr first saw each node wait for pods that it has protected.
	BlockedDrains map[string]time.Time `json:"blockedDrains,omitempty"`

	// UnusedGPUs records when each running pod stopped using its GPUs.
	UnusedGPUs map[types.UID]time.Time `json:"unusedGPUs,omitempty"`
	// FormerOwners has the RayJob of each pod whose RayCluster, the only link between them, has been replaced.
	FormerOwners map[types.UID]snapshot.ObjectRef `json:"formerOwners,omitempty"`
	// InTransit is the field of the same name in snapshot.Snapshot. The map is replaced and never modified.
	InTransit map[snapshot.GangID]time.Time `json:"inTransit,omitempty"`
	// Shortfalls is kept in the same way.
	Shortfalls map[snapshot.GangID]snapshot.Shortfall `json:"shortfalls,omitempty"`
	// BusyHeads has the HeadBusySince of each Ray head that is busy.
	BusyHeads map[snapshot.GangID]time.Time `json:"busyHeads,omitempty"`

	// The keys of these maps are the names of queues.
	QueueRules map[string]queueRules `json:"queueRules,omitempty"`
	LastStarts map[string]time.Time  `json:"lastStarts,omitempty"`

	// RecentStarts is the demand that spare capacity follows, oldest first.
	RecentStarts []StartBatch `json:"recentStarts,omitempty"`
	// DeletedPods holds the deletions since the last snapshot.
	DeletedPods []DeletedPod `json:"deletedPods,omitempty"`
	// ShortLivedPods records, for each namespace, when users deleted pods that capmgr had only just bound. The oldest comes first.
	ShortLivedPods map[string][]time.Time `json:"shortLivedPods,omitempty"`
	// RejectedPods holds the pods that kubelets have refused to run, and that no decision has seen yet.
	RejectedPods []snapshot.RejectedPod `json:"rejectedPods,omitempty"`
	// DeletedRequests holds the recently deleted CapacityRequests, whose launch failures still apply.
	DeletedRequests map[types.UID]*v1alpha1.CapacityRequest `json:"deletedRequests,omitempty"`
}
