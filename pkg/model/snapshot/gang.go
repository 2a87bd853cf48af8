package snapshot

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
)

// ObjectRef identifies an object in the cluster. The zero value means that there is no object.
type ObjectRef struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace"`
	Name       string `json:"name"`
	UID        string `json:"uid"`
}

// GangID returns the ID of the gang that this object owns.
func (o ObjectRef) GangID() GangID {
	return GangID(o.Namespace + "/" + o.Kind + "/" + o.Name + "/" + o.UID)
}

// String returns "kind/namespace/name" with the kind in lower case, which is the form that the command line accepts.
func (o ObjectRef) String() string {
	return strings.ToLower(o.Kind) + "/" + o.Namespace + "/" + o.Name
}

// GangID identifies a gang by its owner, in the form "namespace/kind/name/uid". An object that is deleted and created again is therefore a
// different gang.
type GangID string

// Gang is a set of pods that are scheduled together or not at all.
type Gang struct {
	ID         GangID
	APIVersion string // APIVersion, Kind, Namespace, Name and UID identify the owner.
	Kind       string
	Namespace  string
	Name       string
	UID        string

	Queue        string // Queue is the leaf queue. It is empty if the workload names none.
	User         string // User is the value of the user label. All gangs without the label count as one user.
	Created      time.Time
	PendingSince time.Time // PendingSince is when the gang began to wait. If it is zero, Created applies.

	// Priority is the value of the gang's priority class.
	Priority int32
	// PriorityClass is the name of that class.
	PriorityClass string
	// PodsHavePriority is true if the spec of the pods names the class, so that kube-scheduler would honor it too.
	PodsHavePriority bool
	// NonPreemptible is true for a gang that is never evicted for others, and in return must stay within its queue's quota. By default,
	// that applies from priority 100 upwards.
	NonPreemptible bool
	// HasPreemptibility is true if a label or the kind of the workload sets NonPreemptible, so that it does not follow from the priority.
	HasPreemptibility bool
	// LacksQuota is true for a gang that would be non-preemptible by its priority, but is in a default queue without a quota. It borrows
	// capacity instead of waiting forever, and so it is preemptible. It is never moved, and evicts only as OutranksInQueue allows.
	LacksQuota bool
	// NeverPreempts is true if the gang's preemptionPolicy is Never.
	NeverPreempts bool

	// StaysUp is true if the gang Serves and NeverEnds. Its pods are then moved and preempted in turn.
	StaysUp bool
	// NamesNoClass is true for a Ray workload whose priority and preemptibility nobody has chosen.
	NamesNoClass bool
	// PredatesCapmgr is true if such a workload is also older than capmgr's installation. Its owner has never agreed to preemption, so
	// other work ends none of its programs.
	PredatesCapmgr bool

	// PodSetHash is equal for gangs that have the same subgroups with the same pods.
	PodSetHash string

	// Topology is the root of the tree of topology constraints. It is nil if no pod of the gang has a constraint.
	Topology *TopologyConstraint

	SingleZone bool // SingleZone requires the GPU pods to run in one zone. Without it, one zone is only preferred.
	EqualNodes bool // EqualNodes requires the GPU pods to run on nodes of one instance type.
	Suspended  bool
	Deleted    bool   // Deleted is true if the owner is being deleted. No more pods of the gang are scheduled then.
	Finishing  bool   // Finishing is true if the gang is being deleted, or if some of its pods have already finished.
	Invalid    string // Invalid says why the owner's spec does not describe a valid gang. It is empty if the spec is valid.

	// Pause is nil unless the workload itself is paused.
	Pause *Pause
	// HasRunBefore is true for the retry of a RayJob or Job, and for a gang whose earlier stage has finished.
	HasRunBefore bool

	// End is set if the status of the owner says that the work has succeeded or failed for good. Operators often leave
	// the pods of such work in place.
	End *End

	Groups []Subgroup // Groups lists the head first, and then the other subgroups in the owner's order.

	// Members holds the pods that exist and have not finished, sorted by subgroup, creation time and name. Pending pods with scheduling
	// gates are left out.
	Members []*Pod

	// ExpectedUntil is when the gang stops waiting for the Expected pods of its subgroups. It is zero if no pods are expected. It is also
	// zero while they cannot be created, because other pods of the minimum have no node yet.
	ExpectedUntil time.Time

	// SchedulingGates names the gates that keep pods out of Members.
	SchedulingGates []string
	// MissingPodGroup is the name of a PodGroup that the gang's pod refers to but that does not exist. It is empty otherwise.
	MissingPodGroup string

	// Adopted is true if another scheduler has started the gang. Its owner has never agreed to restarts, so it is not moved, and by default
	// it keeps running below its minimum. It can be preempted like any other gang.
	Adopted bool
	// Split is zero unless the operator of the gang has created some of its pods for another scheduler.
	Split Split

	// BelowMinimumGrace is how long the gang may run with fewer pods than its minimum. A negative value means forever.
	BelowMinimumGrace time.Duration
	// HasBelowMinimumGrace is true if BelowMinimumGrace is not the default.
	HasBelowMinimumGrace bool
	Place                KeptPlace
	// PreemptionDelay is how long the gang waits before it evicts others. It overrides the setting of the queue.
	PreemptionDelay time.Duration

	// HasPreemptionDelay is true if an annotation sets PreemptionDelay, even to 0.
	HasPreemptionDelay bool

	PodGroup   ObjectRef // PodGroup is the PodGroup that the Job controller has created for a Job. It is zero if there is none.
	Controller string    // Controller is the UID of the controller of a single pod. It is empty if the pod has none.

	// PodOwner is the workload that a single pod belongs to, such as its Job, or the RayJob whose previous attempt has left it behind. It is
	// zero if there is none. It only serves to name the workload, and affects no decision.
	PodOwner ObjectRef

	// RootOwner is the RayJob, RayService, Deployment or StatefulSet above the gang's owner. It is zero if there is none.
	RootOwner ObjectRef

	// EnoughForUpdate is the number of replicas with which a rolling update of the gang's Deployment can go on, because it stops an old
	// replica first. It is 0 if the update needs a further one, and for other gangs.
	EnoughForUpdate int
	// MinAvailable is the number of replicas that a rolling update of the gang's Deployment keeps running. It is 0 for other gangs.
	MinAvailable int

	// ReportsForRootOwner is true if the gang's status is also the status of RootOwner. When a RayService has two clusters, only one of
	// them reports for it.
	ReportsForRootOwner bool
	// LastStatus is the status that was last written to the owner. See plan.Status.Text.
	LastStatus string

	GangHistory             // The history is zero for a new gang.
	GangHealth              // The health is zero if nothing is known about it.
	Lifetime                // The lifetime is zero if nothing says how long the gang runs.
	Ray         RayWorkload // Ray is zero for workloads that are not Ray's.
}

// Split describes the pods of a workload that name another scheduler. They are not members of its gang.
type Split struct {
	Scheduler string // If the pods name several schedulers, this is one of them.
	Pods      int
	Pending   int // This many of the pods have no node.
}

// End describes how a workload has finished.
type End struct {
	State string    // State is the owner's own word for it, such as Failed. It may be empty.
	At    time.Time // At is zero if the owner's status has no time.
}

// HasFailed reports whether the owner calls its end a failure.
func (e *End) HasFailed() bool { return strings.Contains(strings.ToLower(e.State), "fail") }

// VictimCapacityReservation is how long a gang has a claim to the capacity of its victims.
const VictimCapacityReservation = 10 * time.Minute

// GangHistory is what has happened to a gang.
type GangHistory struct {
	// VictimsEvictedAt is when other pods were last evicted for the gang. It is zero again after VictimCapacityReservation.
	VictimsEvictedAt time.Time
	// Preemptions counts the preemptions for the gang that had no effect. They are forgotten an hour after the last one.
	Preemptions int

	PreemptedFor string // PreemptedFor is the gang for which this one was evicted as a whole. It is cleared when this gang runs again.
	Restarts     int    // Restarts counts how often the gang was stopped to make room for others.

	// Interruptions counts how often the gang has lost Spot nodes since it last saved a regular checkpoint.
	Interruptions int

	LostPods  RecentPreemption // This is zero unless the gang has recently given up pods for others.
	Preempted RecentPreemption // This is zero unless other gangs have recently made room for it.
	// InheritedStart is when the work of its own queue started whose room the gang has got. It is set only if a minimum runtime needs it.
	InheritedStart time.Time

	// BelowMinimumSince is when the running gang fell below its minimum. It is zero unless the gang is below it now.
	BelowMinimumSince time.Time
	// WasComplete is true if the gang had its minimum before that, and false if it was only ever partly bound.
	WasComplete bool

	// MayRunUntil is the earliest time at which the idle policy of its queue may stop the gang. It is zero unless the gang has
	// moved to a queue whose policy can stop work while it was running.
	MayRunUntil time.Time

	HasReservation   bool  // HasReservation is true if the last decision reserved capacity for the gang.
	PurchaseAttempts int32 // PurchaseAttempts counts the purchases made for the gang so far.

	// StartBackoffUntil is the earliest time for another start after a failed one. It is zero if the gang may start now.
	StartBackoffUntil time.Time
	// StartFailure describes the failed start.
	StartFailure StartFailure

	// AutoscalerRefusal is what the cluster's autoscaler has said about a pending pod for which it could add no node.
	AutoscalerRefusal string

	// AwaitedVolumes says which claims still have no volume while the pods are being bound. It is empty at other times.
	AwaitedVolumes string
	// VolumeProblem is what the provisioner of those volumes reports.
	VolumeProblem string
}

// Lifetime describes how long a gang runs, and how it saves its work.
type Lifetime struct {
	ExpectedRuntime time.Duration // ExpectedRuntime is the longest runtime according to the owner's spec, or 0 if it is unknown.
	EndsByDeadline  bool          // EndsByDeadline is true if ExpectedRuntime is a deadline at which the gang is stopped.
	ExpectedEnd     time.Time     // ExpectedEnd is the latest time at which the running gang ends, or zero if that is unknown.

	// CheckpointTime is how long the gang needs to save its work before a drain. It is 0 if the gang saves nothing.
	CheckpointTime time.Duration
	// CheckpointInterval is how often the gang saves its work on its own. It is 0 if it takes no regular checkpoints.
	CheckpointInterval time.Duration

	// RestartObstacle is zero for Ray workloads. To find out whether a gang survives the loss of its pods, ask ComesBack.
	RestartObstacle RestartObstacle
	// SparesRetries is true if an eviction by capmgr must not use up the retries of the Job that has created pods of the gang.
	SparesRetries bool
	// IsSpareForSpot is true if the gang stands for spare GPUs, and the work that they are kept for mostly runs on Spot nodes.
	IsSpareForSpot bool
}

// StartFailure describes what went wrong when capmgr tried to start a gang.
type StartFailure struct {
	Action  StartAction
	Message string // Message comes from the component that refused the action.
	Node    string // Node is the node to which a pod could not be bound. It is empty for other actions.
}

// StartAction is something that capmgr does to start a gang.
type StartAction string

// These are the actions that can fail when a gang starts.
const (
	ResumeOwner StartAction = "resume" // This resumes a suspended gang.
	ShareGPU    StartAction = "share-gpu"
	BindVolume  StartAction = "bind-volume"
	BindPod     StartAction = "bind"
	// ReachMinimum fails if the later pods of a gang do not fit after its first ones have been bound.
	ReachMinimum StartAction = "reach-minimum"
	// RunContainers fails if the kubelets report errors until the gang is stopped. See GangHealth.FailedStarts.
	RunContainers StartAction = "run-containers"
)

// Ref returns the owner of the gang.
func (g *Gang) Ref() ObjectRef {
	return ObjectRef{g.APIVersion, g.Kind, g.Namespace, g.Name, g.UID}
}

// Workload returns the object that users know the gang by. The gangs of several single pods may have the same one.
func (g *Gang) Workload() ObjectRef { return cmp.Or(g.PodOwner, g.Ref()) }

// OutranksInQueue reports whether the gang may preempt a preemptible gang of its own queue. Where no quota entitles a gang to its high
// priority, it stops only what kube-scheduler would stop for it.
func (g *Gang) OutranksInQueue(other *Gang) bool {
	return g.Priority > other.Priority && (!g.LacksQuota || g.PodsHavePriority)
}

// ReplacedBy returns the UID of the object that replaces the gang's pods after an eviction. For a single pod, that is an owner of the pod,
// and the replacement forms a new gang.
func (g *Gang) ReplacedBy() string {
	if g.Kind == "Pod" {
		return cmp.Or(g.RootOwner.UID, g.Controller, g.UID)
	}
	return g.UID
}

// WaitingSince returns when the gang began to wait to be scheduled.
func (g *Gang) WaitingSince() time.Time {
	if g.PendingSince.IsZero() {
		return g.Created
	}
	return g.PendingSince
}

// IsSinglePod reports whether a gang is one pod by itself. The kind alone does not tell, because a group of a LeaderWorkerSet is named after
// its leader pod.
func (g *Gang) IsSinglePod() bool { return g.Kind == "Pod" && len(g.Groups) <= 1 }

// Group returns the subgroup with the given name, or nil if there is none.
func (g *Gang) Group(name string) *Subgroup {
	for k := range g.Groups {
		if g.Groups[k].Name == name {
			return &g.Groups[k]
		}
	}
	return nil
}

// IsLosingNode reports whether some members are terminating because the end of a node has been announced.
func (g *Gang) IsLosingNode() bool {
	return slices.ContainsFunc(g.Members, func(p *Pod) bool { return p.LosesNode })
}

// StuckPod returns a pod that should have terminated by now, or nil if there is none.
func (g *Gang) StuckPod() *Pod {
	if k := slices.IndexFunc(g.Members, func(p *Pod) bool { return p.Overdue == Stuck }); k >= 0 {
		return g.Members[k]
	}
	return nil
}

// MinMember returns how many pods the gang needs in all its subgroups together.
func (g *Gang) MinMember() int {
	total := 0
	for _, grp := range g.Groups {
		total += grp.Min
	}
	return total
}

// Subgroup is a set of equal pods within a gang: a Ray head, a worker group, or a role in another kind of workload.
type Subgroup struct {
	Name    string
	Min     int       // Min is the number of pods without which the gang does not run.
	Desired int       // Desired is the number of pods that the owner's spec asks for. It is at least Min.
	Request Resources // Request is what one pod requests, according to the owner's template.

	NotElastic bool // NotElastic is true if the pods beyond the minimum can only be evicted together with the whole gang.

	// StartsLater is true if the pods are created only when the pods of other groups are ready or have finished.
	StartsLater bool

	// Expected holds the pods of the minimum that their controller cannot create yet: the pods of a later stage, and the replacements for
	// pods whose node is about to be lost. They are scheduled together with the pods that exist, and every decision holds capacity for
	// them.
	Expected []*Pod

	// Gated is true if some pods of the group have scheduling gates. They are not members of the gang, and no pods are
	// planned in their place.
	Gated bool

	Workers  *WorkerGroup // Workers is nil unless the subgroup is a worker group that capmgr resizes.
	Template *Pod         // Template describes a pod that does not exist yet, so it has no UID, name or node. It is nil if it is unknown.
}

// Pod is a pod of a gang, or any other pod on a node.
type Pod struct {
	UID       string
	Namespace string
	Name      string
	Gang      GangID // Gang is empty for the pods of other schedulers, unless a gang has adopted them.
	Group     string // Group is the name of the pod's Subgroup.
	Request   Resources
	Created   time.Time

	// LabeledQueue is the queue that a label of the pod or of one of its owners names. Only an observer sets it.
	LabeledQueue string

	// Growth is the part of Request that an in-place resize has added, or may have added, since the pod was bound.
	Growth Resources

	// Class is equal for pods that no node can tell apart.
	Class string
	// NeedsPerNodeCheck is true if the class does not decide whether the pod fits a node, because the answer also depends on other pods.
	// That is the case with inter-pod affinity, topology spread, host ports and volumes.
	NeedsPerNodeCheck bool

	// Replica is equal for all pods of one multi-host replica, which start and stop together. It is empty for other pods.
	Replica string
	// TaskPriority orders the pods of a subgroup. Pods with a higher value start first and are evicted last. It is 0 if none is set.
	TaskPriority int

	// Rank orders the pods of a group whose pods are numbered. The lowest ranks are kept as the minimum.
	Rank int

	// Expected is true for the pods in Subgroup.Expected.
	Expected bool
	// Follows is set for a pod that is created once the first pod of its replica has a node. It names the node label for which the
	// operator then gives the pod a node selector.
	Follows string

	// Topology is the constraint of the innermost subgroup around the pod that has one, or else the constraint of the gang. It is nil if
	// the gang has no constraints.
	Topology *TopologyConstraint

	RayNode *RayNode // RayNode is nil if the Ray head does not report the pod.
	RayWork RayWork

	Node    string    // Node is the node to which the pod is bound. It is empty while the pod is pending.
	Started time.Time // Started is when the pod was bound or began to run. It is zero while the pod is pending.

	// GPUModel is the model of the pod's node. It is empty unless the pod has GPUs there.
	GPUModel string
	// GPUsInUse is true if the pod has recently been seen to use its GPUs. False is no evidence of the opposite; see GPUUse.
	GPUsInUse bool
	// GPUsMeasured is true if a current measurement covers the pod, whatever it shows.
	GPUsMeasured bool `json:"-"`
	// GPUsUnusedSince is when the pod's processes stopped using its GPUs. It is zero if they use them, or if that is unknown.
	GPUsUnusedSince time.Time
	GPUUtilization  Utilization

	// Terminating is true if the pod has been deleted but is not gone yet. It still occupies its node and counts against the limit of its
	// queue, but no longer against the quota.
	Terminating bool

	// EvictionRequested is true for a Terminating pod that has only been asked to leave, and is still working.
	EvictionRequested bool
	// TerminatesBy is the end of the grace period. It is zero until the API server has begun to delete the pod.
	TerminatesBy time.Time
	// GracePeriod is the grace period of that deletion.
	GracePeriod time.Duration
	// Overdue says whether the pod is taking too long to terminate.
	Overdue Overdue
	Ready   bool
	// Failing is true for a member of a gang whose kubelet reports an error.
	Failing bool
	// BelongsToNode is true for DaemonSet pods and mirror pods. A node that has only such pods is idle.
	BelongsToNode bool
	// BlocksNodeRemoval says why the pod keeps its node from being terminated. It is empty if it does not.
	BlocksNodeRemoval string
	// IsPinned is true if its owner has asked autoscalers not to evict the pod.
	IsPinned bool

	// LosesNode is true for a pod that is terminating on a node whose end has been announced, and for the Ray workers that leave with it.
	LosesNode bool

	// Irreplaceable is true unless a controller is known to create an equal pod after an eviction, without failing the
	// workload.
	Irreplaceable bool
	// Outdated is true if the pod's template has changed, so that a replacement would request more than this pod does.
	Outdated bool

	EvictionBlocked    bool   // EvictionBlocked is true if the API server would currently refuse to evict the pod.
	DisruptionBudget   string // DisruptionBudget names the PodDisruptionBudget that applies. It is empty if none applies, or several do.
	DisruptionsAllowed int    // DisruptionsAllowed is how many disruptions that budget currently allows.

	Sharing GPUSharing // Sharing is zero if the pod shares no GPU.

	// Claims holds the ResourceClaims of a pending pod. A claim that does not exist yet has no UID.
	Claims []*resourcev1.ResourceClaim
	// DeviceError says why the pod cannot get its claims or shared GPUs on any node. It is empty if it can.
	DeviceError string

	Object *corev1.Pod // Object is only for the fit check, and must not be modified.
}

// Exists reports whether the pod has been created. A pod that is only planned has no UID.
func (p *Pod) Exists() bool { return p.UID != "" }

// IsUnmanaged reports whether the pod uses GPUs that another scheduler has allocated to it.
func (p *Pod) IsUnmanaged() bool { return p.Gang == "" && !p.BelongsToNode && p.Request.MilliGPU > 0 }
