package ui

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/overview"
	"github.com/capmgr/capmgr/pkg/snapshot"
)

type queueView struct {
	*overview.QueueDetails
	Color int
}

func (v queueView) title() string { return v.Name + ": " + v.Headline }

func viewQueue(r *http.Request, viewer overview.Viewer, in overview.Input, o *overview.Overview) (any, error) {
	q := overview.QueueOf(in, viewer, r.PathValue("name"))
	if q == nil {
		return nil, errNotFound
	}
	return queueView{q, placesOf(o.QueuesFor(viewer))[q.Name].Color}, nil
}

// NextStart returns when the next workload is expected to start, zero if that is not known.
func (v queueView) NextStart() (next time.Time) {
	for _, w := range v.Waits() {
		if next.IsZero() || !w.Expected.IsZero() && w.Expected.Before(next) {
			next = w.Expected
		}
	}
	return next
}

// Runs returns the workloads that run, the largest first.
func (v queueView) Runs() []overview.Workload { return v.Workloads[:v.firstWaiting()] }

// Waits returns the workloads that wait, the longest waiting first.
func (v queueView) Waits() []overview.Workload { return v.Workloads[v.firstWaiting():] }

func (v queueView) firstWaiting() int {
	k := slices.IndexFunc(v.Workloads, func(w overview.Workload) bool { return !w.Running })
	if k < 0 {
		return len(v.Workloads)
	}
	return k
}

// use is a picture of who uses the GPUs of a queue. Positions are in percent.
type use struct {
	Segments []segment
	Marks    []mark
	Borrowed *segment // the part beyond the quota; nil: none
}

type segment struct {
	overview.Workload
	At, Width float64
	Count     int  // of workloads that are too small to be drawn alone; 0: it is one
	Labeled   bool // there is room for its name
	Narrow    bool // but not on a phone
}

type mark struct {
	At    float64
	Label string
	Limit bool
}

// narrowest is the width of a workload that can be told apart from the next one. Narrower ones are drawn as one.
const narrowest = 1.5

// Labels are those of the marks.
func (u use) Labels() string {
	var all []string
	for _, m := range u.Marks {
		all = append(all, m.Label)
	}
	return strings.Join(all, ", ")
}

// Use draws the workloads that run, against fair share, quota and limit.
func (v queueView) Use() use {
	// Marks further away than half the use again would make the use too small to see.
	whole, near := v.Used, max(v.Used, v.FairShare)*3/2
	marks := []mark{
		{Label: "fair share " + gpus(v.FairShare), At: float64(v.FairShare)},
		{Label: "quota " + gpus(v.Quota), At: float64(v.Quota)},
		{Label: "limit " + gpus(v.Limit), At: float64(v.Limit), Limit: true},
	}
	marks = slices.DeleteFunc(marks, func(m mark) bool { return m.At <= 0 || m.At > float64(near) })
	for _, m := range marks {
		whole = max(whole, int64(m.At))
	}
	percent := func(milli float64) float64 { return 90 * milli / float64(max(whole, 1)) } // the last label needs room
	out := use{}
	at := 0.0
	var others *segment
	for _, w := range v.Runs() {
		s := segment{Workload: w, At: percent(at), Width: percent(float64(w.GPUs))}
		s.Labeled, s.Narrow = s.Width > 8 && w.Name[0].Name != "", s.Width < 30
		at += float64(w.GPUs)
		if s.Width >= narrowest {
			out.Segments = append(out.Segments, s)
			continue
		}
		if others == nil { // the largest are first
			others = &segment{At: s.At}
		}
		others.Count++
		others.Width += s.Width
		others.GPUs += s.GPUs
	}
	if others != nil {
		others.Labeled, others.Narrow = others.Width > 8, others.Width < 30
		out.Segments = append(out.Segments, *others)
	}
	if borrowed := v.Borrowed(); borrowed > 0 {
		out.Borrowed = &segment{At: percent(float64(v.Used - borrowed)), Width: percent(float64(borrowed))}
	}
	slices.SortStableFunc(marks, func(a, b mark) int { return int(a.At - b.At) })
	for _, m := range marks {
		m.At = percent(m.At)
		if last := len(out.Marks) - 1; last >= 0 && m.At-out.Marks[last].At < 12 { // one label for marks that are close
			out.Marks[last] = mark{m.At, out.Marks[last].Label + ", " + m.Label, out.Marks[last].Limit || m.Limit}
			continue
		}
		out.Marks = append(out.Marks, m)
	}
	return out
}

// chart is a picture of the last day, 288 units wide and 100 high.
type chart struct {
	Edge, Area string // paths
	Total      string // in words
	Sum        string
	Bounds     []bound
	Hours      []hour
}

// bound is a horizontal line.
type bound struct {
	Y     float64
	Label string
}

// hour is a label of a time axis.
type hour struct {
	At    string // in percent
	Label string
}

// GPUs draws the GPUs that the queue used.
func (v queueView) GPUs(now time.Time) chart {
	c := chartOf(now, v.Samples, []int64{v.Quota, v.Limit}, []string{
		"quota " + gpus(v.Quota), "limit " + gpus(v.Limit),
	},
		func(s overview.Sample) int64 { return s.Used })
	c.Total = overview.Thousands(int64(hoursOf(v.Samples, func(s overview.Sample) int64 { return s.Used })/1000)) +
		" GPU-hours"
	return c
}

// Money draws what the queue cost.
func (v queueView) Money(now time.Time) chart {
	value := func(s overview.Sample) int64 { return int64(s.Hourly) }
	c := chartOf(now, v.Samples, []int64{int64(v.Hourly)}, []string{overview.Hourly(v.Hourly) + "/h"}, value)
	if sum := snapshot.Dollars(hoursOf(v.Samples, value)); sum > 0 {
		c.Sum = overview.Hourly(sum)
	}
	c.Total = cmp.Or(c.Sum, "$0.00") + " in all"
	return c
}

// hoursOf sums a value per hour over time.
func hoursOf(samples []overview.Sample, value func(overview.Sample) int64) (total float64) {
	for k, s := range samples[:max(0, len(samples)-1)] {
		total += float64(value(s)) * samples[k+1].Time.Sub(s.Time).Hours()
	}
	return total
}

// chartOf draws values, with lines at those bounds that are near them.
func chartOf(
	now time.Time, samples []overview.Sample, bounds []int64, labels []string, value func(overview.Sample) int64,
) (c chart) {
	const width, height, period = 288.0, 100.0, 24 * time.Hour
	most := int64(0)
	for _, s := range samples {
		most = max(most, value(s))
	}
	top := most
	for _, b := range bounds {
		if b > 0 && b <= 2*most {
			top = max(top, b)
		}
	}
	y := func(v int64) float64 { return height * (1 - float64(v)/(1.1*float64(max(top, 1)))) }
	x := func(at time.Time) float64 { return max(0, width*(1-float64(now.Sub(at))/float64(period))) }
	for k, b := range bounds {
		if b > 0 && b <= top {
			c.Bounds = append(c.Bounds, bound{12 + y(b), labels[k]})
		}
	}
	var path strings.Builder
	for k, s := range samples {
		if k == 0 {
			fmt.Fprintf(&path, "M%.0f %.1f", x(s.Time), y(value(s)))
		} else if value(s) != value(samples[k-1]) {
			fmt.Fprintf(&path, "H%.0fV%.1f", x(s.Time), y(value(s)))
		}
	}
	if len(samples) > 0 {
		fmt.Fprintf(&path, "H%.0f", width)
		c.Edge = path.String()
		c.Area = fmt.Sprintf("%sV%.0fH%.0fZ", c.Edge, height, x(samples[0].Time))
	}
	for at := now.UTC().Truncate(3 * time.Hour); now.Sub(at) < 23*time.Hour; at = at.Add(-3 * time.Hour) {
		if now.Sub(at) > time.Hour {
			c.Hours = append(c.Hours, hour{fmt.Sprintf("%.1f%%", 100*x(at)/width), at.Format("15:04")})
		}
	}
	return c
}
