package plan

import "github.com/capmgr/capmgr/pkg/model/snapshot"

// Guess says that the steps of a plan could fail a RayJob.
type Guess struct {
	Job  snapshot.ObjectRef
	Kind snapshot.Guess
	// NeedsNet is true if the job's safety net has to be written before any of these steps is carried out.
	NeedsNet bool
}

// GangChangedBy returns the gang whose pods a step binds, adds or removes. It is zero for the other steps, which are never guesses.
func GangChangedBy(step Step) snapshot.ObjectRef {
	switch s := step.(type) {
	case Bind:
		return s.Gang
	case Evict:
		return s.Gang
	case ResizeWorkerGroup:
		return s.Gang
	case SetMaxReplicas:
		return s.Gang
	}
	return snapshot.ObjectRef{}
}
