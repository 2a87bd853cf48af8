package snapshot

import (
	"slices"
	"time"
)

const (
	// PodCreationTimeout is how long capacity is held for pods that a controller is about to create.
	PodCreationTimeout = time.Minute
	// PodReplacementTimeout is how long a controller may take to replace a pod. The Job controller waits for up to ten minutes after
	// repeated failures.
	PodReplacementTimeout = 11 * time.Minute
	// PlaceTimeout is how long a workload's place is held after its pods are gone.
	PlaceTimeout = 30 * time.Minute
)

// Loss describes the running pods that a workload has lost, and that have no successor on a node yet.
type Loss struct {
	// Pods is replaced and never modified.
	Pods []LostPod `json:"pods,omitempty"`
	// Owner is the object that users know the workload by.
	Owner ObjectRef `json:"owner,omitzero"`
	// StartedAt is when the gang of these pods started, and LostAt is when the last of them stopped.
	StartedAt time.Time `json:"startedAt,omitzero"`
	LostAt    time.Time `json:"lostAt"`
	// ExpectedUntil is when the successors must exist if they form a new gang. Otherwise, the workload has probably shrunk.
	ExpectedUntil time.Time `json:"expectedUntil,omitzero"`
	// Admission has the queue and the priority with which the pods ran.
	Admission Admission `json:"admission"`
	// IsGuarded is true if a PodDisruptionBudget forbade evicting their gang.
	IsGuarded bool `json:"guarded,omitempty"`
	// AwaitedMove is true if they were waiting to move from that queue to the queue of their namespace.
	AwaitedMove bool `json:"awaitedMove,omitempty"`
}

// WholeNode is the Share of a pod that pays for all of its node.
const WholeNode = 1_000_000

// LostPod is what is remembered of one pod of a Loss.
type LostPod struct {
	UID       string    `json:"uid,omitempty"`
	Subgroup  string    `json:"subgroup,omitempty"`
	Request   Resources `json:"request"`
	Node      string    `json:"node,omitempty"`
	NodeGroup string    `json:"nodeGroup,omitempty"`
	GPUModel  string    `json:"gpuModel,omitempty"`
	// Share is the part of the node that the pod paid for, and Hourly is what that counted against a limit on cost.
	Share  int64   `json:"share,omitempty"`
	Hourly Dollars `json:"hourly,omitempty"`
	// LostAt is when the pod stopped, and GoneAt is when it finished terminating, or is expected to.
	LostAt time.Time `json:"lostAt,omitzero"`
	GoneAt time.Time `json:"goneAt"`
	// WithNode is true if its node had failed or was being drained.
	WithNode bool `json:"withNode,omitempty"`
	// KeepsPlace is true if its successor goes before waiting work, as far as the minimum of its gang needs it.
	KeepsPlace bool `json:"keepsPlace,omitempty"`
	// IsTaken is true if other work has got its room within a limit. Its successor then has no credit, or the queue would pay for both.
	IsTaken bool `json:"taken,omitempty"`
}

// GoneAt returns when the last of the pods is gone.
func (l Loss) GoneAt() (at time.Time) {
	for k := range l.Pods {
		at = later(at, l.Pods[k].GoneAt)
	}
	return at
}

// HeldUntil returns when other work may use the place of the pods. A pod that is lost during the wait for earlier ones does not prolong it.
func (l Loss) HeldUntil() (until time.Time) {
	for k := range l.Pods {
		if p := &l.Pods[k]; k == 0 || !p.LostAt.After(until) {
			until = later(until, p.GoneAt)
		}
	}
	return until.Add(PlaceTimeout)
}

// Request returns what the pods requested together.
func (l Loss) Request() (sum Resources) {
	for k := range l.Pods {
		sum = sum.Add(l.Pods[k].Request)
	}
	return sum
}

// Only returns the loss of the selected pods.
func (l Loss) Only(selects func(LostPod) bool) Loss {
	l.Pods = slices.DeleteFunc(slices.Clone(l.Pods), func(p LostPod) bool { return !selects(p) })
	return l
}

// Has reports whether a pod is among the lost ones.
func (l Loss) Has(uid string) bool {
	return slices.ContainsFunc(l.Pods, func(p LostPod) bool { return p.UID == uid })
}

// Untaken returns the loss of the pods whose room has not gone to other work.
func (l Loss) Untaken() Loss { return l.Only(func(p LostPod) bool { return !p.IsTaken }) }

// IsPartlyTaken reports whether the room of any pod has gone to other work.
func (l Loss) IsPartlyTaken() bool {
	return slices.ContainsFunc(l.Pods, func(p LostPod) bool { return p.IsTaken })
}

// Kept returns the loss of the pods that keep their place.
func (l Loss) Kept() Loss { return l.Only(func(p LostPod) bool { return p.KeepsPlace }) }

// WithNodes counts the pods that were lost with their nodes.
func (l Loss) WithNodes() int { return len(l.Only(func(p LostPod) bool { return p.WithNode }).Pods) }

// Split divides a loss into the pods that some successors replace, and the rest.
func (l Loss) Split(successors []*Pod) (replaced, rest Loss) {
	replaced, rest = l, l
	replaced.Pods, rest.Pods = nil, slices.Clone(l.Pods)
	for _, s := range successors {
		k := rest.nextReplaced(func(p LostPod) bool { return p.Subgroup == s.Group })
		if k < 0 {
			k = rest.nextReplaced(func(p LostPod) bool { return p.IsLike(s) })
		}
		if k >= 0 {
			replaced.Pods = append(replaced.Pods, rest.Pods[k])
			rest.Pods = slices.Delete(rest.Pods, k, k+1)
		}
	}
	return replaced, rest
}

// After returns what is left of a loss once some pods of its workload have started. If they have more GPUs than the pods that they replace
// still had room for, they have taken the room of the others, as other work would have.
func (l Loss) After(started []*Pod) Loss {
	replaced, rest := l.Split(started)
	excess := -replaced.Untaken().Request().MilliGPU
	for _, s := range started {
		excess += s.Request.MilliGPU
	}
	for k := range rest.Pods {
		if p := &rest.Pods[k]; excess > 0 && !p.IsTaken && p.Request.MilliGPU > 0 {
			p.IsTaken, excess = true, excess-p.Request.MilliGPU
		}
	}
	return rest
}

// nextReplaced returns the position of the matching pod that a successor replaces, or -1. A pod that still has its room comes first, or that
// room would let another successor start beyond a limit.
func (l Loss) nextReplaced(matches func(LostPod) bool) int {
	if k := slices.IndexFunc(l.Pods, func(p LostPod) bool { return !p.IsTaken && matches(p) }); k >= 0 {
		return k
	}
	return slices.IndexFunc(l.Pods, matches)
}

// IsLike reports whether a pod could be the successor. A head does not replace a GPU worker.
func (p *LostPod) IsLike(successor *Pod) bool {
	return p.Request.IsZero() || (p.Request.MilliGPU > 0) == (successor.Request.MilliGPU > 0)
}

// KeptPlace says what a gang is owed because its workload has lost pods. The scheduler derives it from Snapshot.Losses.
type KeptPlace struct {
	// IsFirst is true if the gang goes before the other gangs of its queue and priority.
	IsFirst bool
	// IsHeld is true if it also goes before other queues, and is not stopped in favor of waiting work.
	IsHeld bool
	// DespiteQueue is true for a gang that gets its lost pods back although its queue would no longer admit them.
	DespiteQueue bool
}

// AwaitsRestart reports whether capmgr has suspended the gang in order to start it again, and not in favor of another gang.
func (g *Gang) AwaitsRestart() bool {
	return g.Ray.SuspendedFor == SuspendedByPreemption && g.PreemptedFor == ""
}
