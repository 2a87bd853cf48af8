package snapshot

import (
	"time"
)

// Buffer is a CapacityBuffer. Its gang has one group, with the pods that the spec asks for.
type Buffer struct {
	*Gang

	SpareFactor float64 // lets it grow with recent demand; 0: its size is fixed
	MaxPods     int     // by its limits
}

// DemandWindow is how long a Start counts as recent demand.
const DemandWindow = time.Hour

// Start is the start of a pod with GPUs.
type Start struct {
	At       time.Time
	MilliGPU int64
}
