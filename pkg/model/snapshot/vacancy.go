package snapshot

import "time"

// Vacancy describes the running pods that a workload has lost, and that have no successor on a node yet. Their successors may cost as much
// even if the queue is beyond its scaling limits.
type Vacancy struct {
	Pods int `json:"pods"`
	// Hourly is what these pods counted against a limit on cost together.
	Hourly Dollars `json:"hourly,omitempty"`
	// NodeGroup is where the last of them ran.
	NodeGroup string `json:"nodeGroup,omitempty"`
	// MilliGPU is what they requested together.
	MilliGPU int64 `json:"milliGPU,omitempty"`
	// LostAt is when the last of them stopped.
	LostAt time.Time `json:"lostAt"`
	// Admission has the queue and the priority with which they ran.
	Admission Admission `json:"admission"`
	// AwaitedMove is true if they were waiting to move from that queue to the queue of their namespace.
	AwaitedMove bool `json:"awaitedMove,omitempty"`
}

// Without returns what is left of a vacancy when some of its pods have successors.
func (v Vacancy) Without(pods int) Vacancy {
	left, all := int64(max(0, v.Pods-pods)), int64(max(1, v.Pods))
	v.Pods, v.Hourly, v.MilliGPU = int(left), v.Hourly*Dollars(left)/Dollars(all), v.MilliGPU*left/all
	return v
}

// AwaitsRestart reports whether capmgr has suspended the gang in order to start it again, and not in favor of another gang.
func (g *Gang) AwaitsRestart() bool {
	return g.Ray.SuspendedFor == SuspendedByPreemption && g.PreemptedFor == ""
}

// IsReplica reports whether the gang belongs to a service, which never ends by itself.
func (g *Gang) IsReplica() bool {
	kind := g.RootOwner.Kind
	return kind == "Deployment" || kind == "StatefulSet" || kind == "LeaderWorkerSet" || kind == "RayService"
}

// PodCreationTimeout is how long capacity is held for pods that a controller is about to create.
const PodCreationTimeout = time.Minute
