package report

import (
	"fmt"
	"math"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// view computes the geometry of the charts and renders them.
type view struct{ Input }

// These are the dimensions of the charts, in pixels.
const (
	width      = 900.0
	hourHeight = 110.0
	plotSize   = 320.0
)

// Part is one part of a bar.
type Part struct {
	Class, Name string
	X, Width    float64
	Hours       float64
}

// Parts splits a system's GPU time by what it was used for, and returns the segments of its bar. All systems share one scale.
func (v view) Parts(r *replay.Result) []Part {
	most := 0.0
	for _, s := range v.Systems {
		most = max(most, s.GPUHours.Total())
	}
	u, x := r.GPUHours, 0.0
	parts := []Part{
		{Class: "running", Name: "running", Hours: u.Running},
		{Class: "evicted", Name: "lost by evictions", Hours: u.Evicted},
		{Class: "incomplete", Name: "incomplete gangs", Hours: u.Incomplete},
		{Class: "fragments", Name: "free GPUs on used nodes", Hours: u.Fragments},
		{Class: "idle", Name: "idle nodes", Hours: u.Idle},
		{Class: "booting", Name: "booting", Hours: u.Booting},
	}
	for k := range parts {
		parts[k].X, parts[k].Width = x, parts[k].Hours/max(most, 1)*width
		x += parts[k].Width
	}
	return parts
}

// Area is a filled area in a chart over time.
type Area struct {
	Class string
	Path  string
}

// Hours returns the areas that show a system's running and wasted GPUs over time. All systems share one scale.
func (v view) Hours(r *replay.Result) []Area {
	hours, most := 1, v.MostGPUs()
	for _, s := range v.Systems {
		hours = max(hours, len(s.Hours))
	}
	path := func(of func(replay.Hour) float64) string {
		text := fmt.Sprintf("M0,%.0f", hourHeight)
		for k, h := range r.Hours {
			y := hourHeight - of(h)/most*hourHeight
			text += fmt.Sprintf("L%.1f,%.1fL%.1f,%.1f", float64(k)/float64(hours)*width,
				y, float64(k+1)/float64(hours)*width, y)
		}
		return text + fmt.Sprintf("L%.1f,%.0fZ", float64(len(r.Hours))/float64(hours)*width, hourHeight)
	}
	return []Area{{"wasted", path(func(h replay.Hour) float64 { return h.Running + h.Wasted })},
		{"running", path(func(h replay.Hour) float64 { return h.Running })}}
}

// MostGPUs returns the most GPUs that any system had in an hour.
func (v view) MostGPUs() float64 {
	most := 1.0
	for _, s := range v.Systems {
		for _, h := range s.Hours {
			most = max(most, h.Running+h.Wasted)
		}
	}
	return most
}

// Day is a mark on the time axis.
type Day struct {
	Name string
	X    float64
}

// Fits reports whether the label fits before the right edge of the chart.
func (d Day) Fits() bool { return d.X < width*0.85 }

// Days returns the marks of the time axis.
func (v view) Days() (days []Day) {
	hours := 1
	for _, s := range v.Systems {
		hours = max(hours, len(s.Hours))
	}
	const maxMarks = 6 // More labels would collide on a phone.
	unit, name := 24, func(h int) string { return fmt.Sprintf("day %d", h/24+1) }
	if hours <= 2*unit {
		unit, name = 1, func(h int) string { return fmt.Sprintf("%d h", h) }
	}
	step := unit * (1 + (hours-1)/(unit*maxMarks))
	for h := 0; h < hours; h += step {
		days = append(days, Day{name(h), float64(h) / float64(hours) * width})
	}
	return days
}

// Dot plots a job's announced wait against its actual wait. Both axes are logarithmic, and range from one second to a week.
type Dot struct{ X, Y float64 }

// Dots returns a dot for each announced start time.
func (v view) Dots() (dots []Dot) {
	for _, a := range v.Announcements.All {
		dots = append(dots, Dot{position(time.Duration(a.Announced)), plotSize - position(time.Duration(a.Actual))})
	}
	return dots
}

// Ticks returns the marks for both axes of the chart of announced start times.
func (view) Ticks() (ticks []Day) {
	for _, d := range []time.Duration{time.Second, time.Minute, time.Hour, 24 * time.Hour} {
		ticks = append(ticks, Day{Duration(replay.Seconds(d)), position(d)})
	}
	return ticks
}

// TwiceWidth returns the width of the diagonal band in which the announced and the actual wait differ by at most a factor of two.
func (view) TwiceWidth() float64 { return position(2*time.Second) * math.Sqrt2 }

func position(d time.Duration) float64 {
	return math.Log(max(1, min(d.Seconds(), 604800))) / math.Log(604800) * plotSize
}
