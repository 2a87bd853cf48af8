package snapshot

// Pause is the annotation capmgr.io/paused of a queue or a workload.
type Pause struct {
	// Text is one short line of printable characters. It is empty if the annotation gives no reason.
	Text string
}

// PausedBy returns the nearest queue with a pause among a queue and its ancestors, or nil if there is none.
func (s *Snapshot) PausedBy(name string) *Queue {
	for q := range s.Ancestry(name) {
		if q.Pause != nil {
			return q
		}
	}
	return nil
}

// Quoted returns the text as the end of a sentence that says what is paused.
func (p Pause) Quoted() string {
	if p.Text == "" {
		return ""
	}
	return `: "` + p.Text + `"`
}

// ServiceSize measures some pods of a service. It leaves out CPU and memory, so that a version that merely asks for more of these has not grown.
type ServiceSize struct {
	MilliGPU        int64 `json:"milliGPU,omitempty"`
	PodsWithoutGPUs int   `json:"podsWithoutGPUs,omitempty"`
}

// With returns the size with one more pod.
func (s ServiceSize) With(request Resources) ServiceSize {
	if s.MilliGPU += request.MilliGPU; request.MilliGPU == 0 {
		s.PodsWithoutGPUs++
	}
	return s
}

// Exceeds reports whether the size is larger than another one in any respect.
func (s ServiceSize) Exceeds(other ServiceSize) bool {
	return s.MilliGPU > other.MilliGPU || s.PodsWithoutGPUs > other.PodsWithoutGPUs
}
