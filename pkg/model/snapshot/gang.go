package snapshot

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
)

// ObjectRef names an object of the cluster. The zero value names none.
type ObjectRef struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace"`
	Name       string `json:"name"`
	UID        string `json:"uid"`
}

// GangID returns the ID of the gang whose owner the object is.
func (o ObjectRef) GangID() GangID {
	return GangID(o.Namespace + "/" + o.Kind + "/" + o.Name + "/" + o.UID)
}

// String is "kind/namespace/name" with the kind in lower case, as the command line takes it.
func (o ObjectRef) String() string {
	return strings.ToLower(o.Kind) + "/" + o.Namespace + "/" + o.Name
}

// GangID identifies a gang: "namespace/kind/name/uid" of its owner. A recreated object is another gang.
type GangID string

// Gang is pods that are scheduled all together or not at all.
type Gang struct {
	ID         GangID
	APIVersion string // of the owner
	Kind       string
	Namespace  string
	Name       string
	UID        string

	Queue        string // leaf queue; "" if the workload names none
	Created      time.Time
	PendingSince time.Time // since when it waits to be scheduled; zero: since Created

	Priority       int32 // value of its priority class
	NonPreemptible bool  // never evicted for others, and confined to its queue's quota; priority 100 and above
	NeverPreempts  bool  // preemptionPolicy Never

	// PodSetHash is equal for gangs with the same groups of the same pods.
	PodSetHash string

	// Topology is the root of the constraints of its pods; nil: none of them has one.
	Topology *TopologyConstraint

	SingleZone bool // its GPU pods must run in one zone; otherwise one zone is preferred
	EqualNodes bool // its GPU pods must run on nodes of one instance type
	Suspended  bool
	Deleted    bool   // its owner is being deleted: no pods of it are scheduled any more
	Finishing  bool   // it is being deleted, or its first pods have finished
	Invalid    string // why the owner's spec makes no gang; "" if it does

	// End is set if the status of the owner says that the work has succeeded or failed for good. Operators often leave
	// the pods of such work in place.
	End *End

	Groups []Subgroup // the head first, then in the owner's order

	// existing pods that have not finished, by group, creation and name; without pending pods with scheduling gates
	Members []*Pod

	// ExpectedUntil is when the gang stops waiting for the Expected pods of its groups. It is zero if there are none,
	// and while they cannot be created because other pods of the minimum have no node.
	ExpectedUntil time.Time

	// Restartable is true if the gang runs below its minimum, and would come back after an eviction of all its pods.
	Restartable bool

	SchedulingGates []string // of the pods that are not in Members because of them
	MissingPodGroup string   // the PodGroup that its pod names and that does not exist; "" if there is none

	// Split is zero unless the operator of the gang has created some of its pods for another scheduler.
	Split Split

	BelowMinimumGrace time.Duration // how long it may run with fewer pods than its minimum; negative: forever
	PreemptionDelay   time.Duration // how long it waits before it evicts others, whatever its queue says

	// HasPreemptionDelay is true if an annotation sets PreemptionDelay, even to 0.
	HasPreemptionDelay bool

	PodGroup   ObjectRef // that the Job controller created for the Job; zero: none
	Controller string    // UID of the controller of a single pod; "": it has none

	// the RayJob, RayService, Deployment or StatefulSet above its owner; zero: there is none
	RootOwner ObjectRef

	ReportsForRootOwner bool   // its status is also RootOwner's: of the two clusters of a RayService, one's is
	LastStatus          string // the status as it was last written on the owner; see plan.Status.Text

	GangHistory             // zero for a new gang
	Lifetime                // zero if nothing says how long it runs
	Ray         RayWorkload // zero for other workloads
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

// GangHistory is what has happened to a gang.
type GangHistory struct {
	VictimsEvictedAt time.Time // when others were last evicted for it; zero: not recently
	Preemptions      int       // how often that had no effect, until an hour after the last time

	PreemptedFor string // the gang for which all of its pods were evicted, until it runs again; "" for none
	Restarts     int    // how often it was stopped for others

	LostPods  RecentPreemption // This is zero unless the gang has recently given up pods for others.
	Preempted RecentPreemption // This is zero unless other gangs have recently made room for it.

	BelowMinimumSince time.Time // since when it runs with fewer pods than its minimum; zero: it does not
	WasComplete       bool      // it had its minimum before that; otherwise it was only bound in part

	HasReservation   bool  // the last decision reserved capacity for it
	PurchaseAttempts int32 // purchases made for it so far

	StartBackoffUntil time.Time    // it is not started before, because that failed; zero: it may be
	StartFailure      StartFailure // what failed

	AwaitedVolumes string // which claims have no volume yet, while its pods are being bound; "" otherwise
	VolumeProblem  string // what their provisioner reports
}

// Lifetime is how long a gang runs, and how it saves its work.
type Lifetime struct {
	ExpectedRuntime time.Duration // the most that it runs, by its owner's spec; 0: unknown
	EndsByDeadline  bool          // ExpectedRuntime is its deadline, at which it is stopped
	ExpectedEnd     time.Time     // when it ends at the latest, while it runs; zero: unknown
	EarlierRuntimes Runtimes      // of the same work, when the gang was created

	CheckpointTime     time.Duration // that it needs to save its work before its node is drained; 0: it saves none
	CheckpointInterval time.Duration // at which it saves its work anyway; 0: it does not
}

// StartFailure is what failed when capmgr started a gang.
type StartFailure struct {
	Action  StartAction
	Message string // of the component that refused it
	Node    string // to which a pod was not bound; "" for other actions
}

// StartAction is something that capmgr does to start a gang.
type StartAction string

// What can fail at the start of a gang.
const (
	ResumeOwner StartAction = "resume" // of a suspended gang
	ShareGPU    StartAction = "share-gpu"
	BindVolume  StartAction = "bind-volume"
	BindPod     StartAction = "bind"
)

// Ref returns the owner of the gang.
func (g *Gang) Ref() ObjectRef {
	return ObjectRef{g.APIVersion, g.Kind, g.Namespace, g.Name, g.UID}
}

// ReplacedBy returns the UID of the object that replaces evicted pods of the gang. For a single pod, the replacement is
// another gang.
func (g *Gang) ReplacedBy() string {
	if g.Kind == "Pod" {
		return cmp.Or(g.RootOwner.UID, g.Controller, g.UID)
	}
	return g.UID
}

// WaitingSince returns since when the gang waits to be scheduled.
func (g *Gang) WaitingSince() time.Time {
	if g.PendingSince.IsZero() {
		return g.Created
	}
	return g.PendingSince
}

// Group returns a subgroup by name.
func (g *Gang) Group(name string) *Subgroup {
	for k := range g.Groups {
		if g.Groups[k].Name == name {
			return &g.Groups[k]
		}
	}
	return nil
}

// StuckPod returns a pod that should have terminated by now, nil if there is none.
func (g *Gang) StuckPod() *Pod {
	if k := slices.IndexFunc(g.Members, func(p *Pod) bool { return p.Overdue == Stuck }); k >= 0 {
		return g.Members[k]
	}
	return nil
}

// MinMember returns how many pods the gang needs, over all groups.
func (g *Gang) MinMember() int {
	total := 0
	for _, grp := range g.Groups {
		total += grp.Min
	}
	return total
}

// Subgroup is the equal pods of a gang: the head, a worker group, or a role of another kind.
type Subgroup struct {
	Name    string
	Min     int       // pods without which the gang does not run
	Desired int       // pods that the owner's spec asks for; at least Min
	Request Resources // of one pod, by the owner's template

	NotElastic bool // pods beyond the minimum leave only with the whole gang

	// StartsLater is true if the pods are created only when the pods of other groups are ready or have finished.
	StartsLater bool

	// Expected has pods of the minimum that their controller cannot create yet: the pods of a later stage, and the
	// replacements of pods whose node is about to be lost. They are scheduled together with the pods that exist, and
	// their capacity is held in every decision.
	Expected []*Pod

	// Gated is true if some pods of the group have scheduling gates. They are not members of the gang, and no pods are
	// planned in their place.
	Gated bool

	Workers  *WorkerGroup // nil if it is not resized
	Template *Pod         // a pod that does not exist yet: without UID, name and node; nil: unknown
}

// Pod is a pod of a gang, or any other pod on a node.
type Pod struct {
	UID       string
	Namespace string
	Name      string
	Gang      GangID // "" for pods that capmgr does not schedule
	Group     string // name of its Subgroup
	Request   Resources
	Created   time.Time

	// Growth is the part of Request that a resize in place has added, or may have added, since the pod was bound.
	Growth Resources

	// Class is equal for pods that no node can tell apart.
	Class string
	// NeedsPerNodeCheck says that the class is not enough: the answer also depends on other pods (inter-pod
	// affinity, topology spread, host ports, volumes).
	NeedsPerNodeCheck bool

	// Replica is equal for the hosts of one multi-host replica, which come and go together; "" otherwise.
	Replica string
	// TaskPriority orders the pods of a group: higher ones start first and are evicted last. 0: it has none.
	TaskPriority int

	// Rank orders the pods of a group whose pods are numbered. The lowest ranks are kept as the minimum.
	Rank int

	// Expected is true for the pods in Subgroup.Expected.
	Expected bool

	// Topology is the constraint of its innermost subgroup that has one, or that of its gang; nil if the gang has none.
	Topology *TopologyConstraint

	RayNode *RayNode // nil if the Ray head does not report it

	Node    string    // where it is bound; "" while it is pending
	Started time.Time // when it was bound or began to run; zero while it is pending

	// since when its processes have not used its GPUs; zero: they do, or that is unknown
	GPUsUnusedSince time.Time

	// deleted and still there: it uses its node and its queue's limit, and no longer its quota
	Terminating bool

	EvictionRequested bool          // Terminating, and only asked to leave: it still works
	TerminatesBy      time.Time     // the end of its grace period; zero: the API server has not begun to delete it
	GracePeriod       time.Duration // of that deletion
	Overdue           Overdue       // whether it takes too long to terminate
	Ready             bool
	BelongsToNode     bool   // of a DaemonSet, or a mirror pod: it does not keep its node from being idle
	BlocksNodeRemoval string // why its node must not be terminated; "" if it may

	// LosesNode is true for a pod that is terminating on a node whose end has been announced.
	LosesNode bool

	// Irreplaceable is true unless a controller is known to create an equal pod after an eviction, without failing the
	// workload.
	Irreplaceable bool
	// Outdated is true if its template has changed, so that its replacement will ask for more than it does.
	Outdated bool

	EvictionBlocked    bool   // the API server would refuse to evict it now
	DisruptionBudget   string // the PodDisruptionBudget that applies; empty if none or several do
	DisruptionsAllowed int    // by that budget, now

	Sharing GPUSharing // zero if it shares no GPU

	Claims      []*resourcev1.ResourceClaim // of a pending pod; one that does not exist yet has no UID
	DeviceError string                      // why it cannot get its claims or shared GPUs anywhere; "" if it can

	Object *corev1.Pod // for the fit check only; never changed
}

// Exists reports whether the pod has been created; a planned one has no UID.
func (p *Pod) Exists() bool { return p.UID != "" }

// IsUnmanaged reports whether a pod uses GPUs that another scheduler has given to it.
func (p *Pod) IsUnmanaged() bool { return p.Gang == "" && !p.BelongsToNode && p.Request.MilliGPU > 0 }

// Runtimes are how long the last runs of the same work took, the latest first; 0 for those that are unknown.
type Runtimes [3]time.Duration
