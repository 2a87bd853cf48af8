package snapshot

import (
	"time"
)

// Buffer is a CapacityBuffer. Its gang has one group, with the pods that the spec asks for.
type Buffer struct {
	*Gang

	SpareFactor float64 // lets it grow with recent demand; 0: its size is fixed
	MaxPods     int     // by its limits

	// MaxPercent is the largest share of the bill that its nodes may cost. Only the default buffer has one.
	MaxPercent int64
}

// IsDefault reports whether the buffer stands for the spare GPUs that capmgr keeps by itself, and has no object.
func (b Buffer) IsDefault() bool { return b.MaxPercent > 0 }

// DemandWindow is how long a Start counts as recent demand.
const DemandWindow = time.Hour

// Start is the start of one or more pods with GPUs.
type Start struct {
	At       time.Time
	MilliGPU int64
}
