package replay

import "time"

// Usage splits GPU time by what it was used for, in GPU-hours.
type Usage struct {
	// Running is the time in which jobs did work that was not lost.
	Running float64 `json:"running"`
	// Evicted is the time spent on unsaved work that an eviction or an interruption destroyed.
	Evicted float64 `json:"evicted"`
	// Incomplete is the time held by pods that were waiting for the rest of their gang, or were terminating.
	Incomplete float64 `json:"incomplete"`
	// Fragments is the time of free GPUs on partly used nodes.
	Fragments float64 `json:"fragments"`
	// Idle is the time of nodes on which no pod used a GPU.
	Idle float64 `json:"idle"`
	// Booting is the time from the launch of a node until its GPUs were allocatable, and the time in which jobs waited for an image.
	Booting float64 `json:"booting"`
}

// Total returns all GPU time that was paid for.
func (u Usage) Total() float64 { return u.Running + u.Wasted() }

// Wasted returns the GPU time in which no job made lasting progress.
func (u Usage) Wasted() float64 {
	return u.Evicted + u.Incomplete + u.Fragments + u.Idle + u.Booting
}

// level is the state of a cluster between two events, in GPUs.
type level struct {
	running, incomplete, fragments, idle, booting, waiting int
	dollars                                                float64 // This is the cost per hour.
}

// addNode adds a node, or an instance that is still booting.
func (l *level) addNode(gpus, running, incomplete int, booting bool, price float64) {
	l.dollars += price
	l.running += running
	l.incomplete += incomplete
	switch free := gpus - running - incomplete; {
	case booting:
		l.booting += gpus
	case free == gpus:
		l.idle += gpus
	default:
		l.fragments += free
	}
}

// Hour is the average state of a cluster in one hour, in GPUs.
type Hour struct {
	Running float64 `json:"running"`
	Wasted  float64 `json:"wasted"`
	Waiting float64 `json:"waiting"` // Waiting counts the GPUs that waiting jobs requested.
}

// meter adds up the state of a cluster over time.
type meter struct {
	at      time.Time
	last    level
	usage   Usage
	dollars float64
	hours   []Hour
}

// advance accounts for the time since the last call, using the state that was passed in that call. now is the state from this time on.
func (m *meter) advance(to time.Time, now level) {
	for m.at.Before(to) {
		hour := int(m.at.Sub(traceStart) / time.Hour)
		next := traceStart.Add(time.Duration(hour+1) * time.Hour)
		if next.After(to) {
			next = to
		}
		m.add(hour, next.Sub(m.at).Hours())
		m.at = next
	}
	m.last = now
}

func (m *meter) add(hour int, hours float64) {
	l := m.last
	m.dollars += l.dollars * hours
	m.usage.Running += float64(l.running) * hours
	m.usage.Incomplete += float64(l.incomplete) * hours
	m.usage.Fragments += float64(l.fragments) * hours
	m.usage.Idle += float64(l.idle) * hours
	m.usage.Booting += float64(l.booting) * hours
	for len(m.hours) <= hour {
		m.hours = append(m.hours, Hour{})
	}
	h := &m.hours[hour]
	h.Running += float64(l.running) * hours
	h.Wasted += float64(l.incomplete+l.fragments+l.idle+l.booting) * hours
	h.Waiting += float64(l.waiting) * hours
}
