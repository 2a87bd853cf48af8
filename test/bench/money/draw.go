package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/capmgr/capmgr/pkg/console/overview"
)

// The area of the plot, in pixels.
const left, right, top, bottom = 80.0, 690.0, 90.0, 370.0

var colors = [...]string{"#0072b2", "#d55e00", "#767676"}

// draw returns the frontier as SVG.
func (f frontier) draw(title string) []byte {
	var svg []byte
	add := func(format string, args ...any) { svg = fmt.Appendf(svg, format+"\n", args...) }
	longest, highest := 1.0, 1.0
	for _, p := range slices.Concat(f[:]...) {
		longest, highest = max(longest, p.wait()*1.15), max(highest, p.excess*1.05)
	}
	x := func(wait float64) float64 { return left + (right-left)*wait/longest }
	y := func(dollars float64) float64 { return bottom - (bottom-top)*dollars/highest }
	add(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 720 420" font-family="sans-serif" font-size="12">`)
	add(`<title>%s</title><rect width="720" height="420" fill="#fff"/>`, title)
	add(`<text x="16" y="26" font-size="16" font-weight="bold">%s</text>`, title)
	add(`<text x="16" y="78">Cost above the lower bound</text><text x="350" y="408">Mean wait</text>`)
	for v := 0.0; v <= highest; v += tick(highest) {
		add(`<path d="M%g %.0fH%g" stroke="#ddd"/>`, left, y(v), right)
		add(`<text x="%g" y="%.0f" text-anchor="end">$%s</text>`, left-8, y(v)+4, overview.Thousands(v))
	}
	for v := 0.0; v <= longest; v += tick(longest) {
		add(`<text x="%.0f" y="%g" text-anchor="middle">%g s</text>`, x(v), bottom+18, v)
	}
	for system, points := range f {
		add(`<g fill="%s"><text x="%d" y="50">● %s</text>`,
			colors[system], [...]int{16, 110, 380}[system], points[0].Name)
		var line []byte
		for _, p := range slices.SortedFunc(slices.Values(points), bySetting) {
			add(`<circle cx="%.0f" cy="%.0f" r="4"/>`, x(p.wait()), y(p.excess))
			if !p.undeclared {
				line = fmt.Appendf(line, "%.0f,%.0f ", x(p.wait()), y(p.excess))
			}
			if system == 0 {
				add(`<text x="%.0f" y="%.0f" text-anchor="middle">%s</text>`, x(p.wait()), y(p.excess)+18, p.label())
			}
		}
		add(`<polyline points="%s" fill="none" stroke="%s"/></g>`, line, colors[system])
	}
	add(`</svg>`)
	return svg
}

func bySetting(a, b point) int {
	return cmp.Or(cmp.Compare(a.spareFactor, b.spareFactor), cmp.Compare(a.idleMinutes, b.idleMinutes))
}

// label names a point of capmgr.
func (s setting) label() string {
	switch {
	case s.undeclared:
		return "no runtimes"
	case s.spareFactor == 0:
		return "no spare GPUs"
	}
	return fmt.Sprintf("spare factor %g", s.spareFactor)
}

// tick returns a round distance between the labels of an axis.
func tick(most float64) float64 {
	step := math.Pow10(int(math.Log10(most)))
	if most < 3*step {
		return step / 2
	}
	return step
}
