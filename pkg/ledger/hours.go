package ledger

import "time"

// Hour has what the pods of each queue requested during one hour, and what the nodes offered.
type Hour struct {
	Start    time.Time
	Capacity ResourceTime
	// Allocated is by queue, without descendants.
	Allocated map[string]ResourceTime
}

// Hours returns the hours of the last five weeks and of the current day, the oldest first. The last one ends at AsOf, and
// hours in which the cluster had no nodes are left out. It decodes nothing.
func (l *Ledger) Hours() (hours []Hour) {
	for _, d := range l.recentDays() {
		for hour, capacity := range d.capacity {
			if capacity == (ResourceTime{}) {
				continue
			}
			h := Hour{d.start.Add(time.Duration(hour) * time.Hour), capacity, make(map[string]ResourceTime, len(d.queues))}
			for queue, sums := range d.queues {
				if queue != "" && sums.allocated[hour] != (ResourceTime{}) {
					h.Allocated[queue] = sums.allocated[hour]
				}
			}
			hours = append(hours, h)
		}
	}
	return hours
}
