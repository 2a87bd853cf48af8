// Package mean averages measurements over whole minutes, so that whoever follows the result sees at most one change a minute.
package mean

import "time"

// ByMinute is the mean of a series of samples. The zero value has no samples.
type ByMinute struct {
	minute  time.Time
	sum     float64
	samples int
	last    float64
}

// Add records a sample.
func (m *ByMinute) Add(now time.Time, value float64) {
	switch minute := now.Truncate(time.Minute); {
	case m.samples == 0:
		*m = ByMinute{minute: minute, last: value}
	case !minute.Equal(m.minute):
		*m = ByMinute{minute: minute, last: m.sum / float64(m.samples)}
	}
	m.sum += value
	m.samples++
}

// Value returns the mean of the last minute that has ended, or the first sample until there is such a minute.
func (m *ByMinute) Value() float64 { return m.last }
