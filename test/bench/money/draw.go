package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// The picture has one panel for each experiment with enough nodes. These are its measures in pixels.
const (
	panelsPerRow            = 3
	panelWidth, panelHeight = 290, 230
	plotWidth, plotHeight   = 220, 150
	plotLeft, plotTop       = 52, 30
	headerHeight            = 90
)

const capmgrColor = "#0072b2"

var baselineColors = [baselines]string{gangScheduler: "#d55e00", kubeScheduler: "#767676", karpenter: "#009e73"}

// dot is the mean of one system with one setting over all workloads. Its waste is in percent of the bill of the reference.
type dot struct{ wait, waste float64 }

func (s series) dotOf(of func(*measurement) point) dot {
	return dot{
		s.mean(func(m *measurement) float64 { return of(m).wait }),
		s.mean(func(m *measurement) float64 { return 100 * of(m).waste / m.reference.TraceDollars }),
	}
}

// bestDots returns the settings of a baseline that no other setting beats in both waste and wait, the cheapest first. It stops at the
// first one that is faster than some wait, because the waste of still faster settings would dwarf the rest of the picture.
func (s series) bestDots(b baseline, wait float64) (best []dot) {
	var all []dot
	for k := range settings() {
		all = append(all, s.dotOf(func(m *measurement) point { return m.frontiers[b][k] }))
	}
	slices.SortFunc(all, func(x, y dot) int { return cmp.Compare(x.waste, y.waste) })
	for _, d := range all {
		if len(best) == 0 || d.wait < best[len(best)-1].wait {
			best = append(best, d)
		}
		if d.wait < wait {
			break
		}
	}
	return best
}

type picture struct{ strings.Builder }

func (p *picture) add(format string, args ...any) { fmt.Fprintf(p, format+"\n", args...) }

// draw returns a picture of waste against wait as SVG.
func draw(all []series) string {
	const title = "Waste and mean wait of capmgr as installed, and of other systems with their best settings"
	all = slices.DeleteFunc(slices.Clone(all), func(s series) bool { return !s.tunesBaselines() })
	width, height := panelsPerRow*panelWidth, headerHeight+(len(all)+panelsPerRow-1)/panelsPerRow*panelHeight
	var p picture
	p.add(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">`, width, height)
	p.add(`<title>%s</title><rect width="%d" height="%d" fill="#fff"/>`, title, width, height)
	p.add(`<text x="16" y="26" font-size="14" font-weight="bold">%s</text>`, title)
	p.add(`<text x="16" y="46">Waste is a share of the whole bill of the gang scheduler with Cluster Autoscaler. ` +
		`Points are means over workloads. Lower left is better.</text>`)
	p.add(`<text x="16" y="72" fill="%s">◆ capmgr</text>`, capmgrColor)
	for k, s := range all {
		if k == 0 {
			for b, f := range s.cases[0].frontiers {
				p.add(`<text x="%d" y="72" fill="%s">● %s</text>`, 110+b*255, baselineColors[b], f[0].Name)
			}
		}
		p.add(`<g transform="translate(%d,%d)">`, k%panelsPerRow*panelWidth+plotLeft, headerHeight+k/panelsPerRow*panelHeight+plotTop)
		p.addPanel(s)
		p.add(`</g>`)
	}
	p.add(`</svg>`)
	return p.String()
}

func (p *picture) addPanel(s series) {
	capmgr := s.dotOf(func(m *measurement) point { return m.capmgr[undeclared] })
	var lines [baselines][]dot
	most := capmgr
	for b := range baselines {
		lines[b] = s.bestDots(b, capmgr.wait)
		for _, d := range lines[b] {
			most = dot{max(most.wait, d.wait), max(most.waste, d.waste)}
		}
	}
	most = dot{most.wait * 1.05, most.waste * 1.05}
	x := func(wait float64) float64 { return plotWidth * wait / most.wait }
	y := func(waste float64) float64 { return plotHeight * (1 - waste/most.waste) }
	p.add(`<text x="-36" y="-14" font-weight="bold">%s</text>`, s.title)
	p.add(`<text x="%d" y="-2" text-anchor="end">%s</text>`, plotWidth, s.users())
	for _, v := range ticks(most.waste) {
		p.add(`<path d="M0 %.0fH%d" stroke="#ddd"/><text x="-6" y="%.0f" text-anchor="end">%.3g %%</text>`, y(v), plotWidth, y(v)+4, v)
	}
	for _, v := range ticks(most.wait) {
		p.add(`<text x="%.0f" y="%d" text-anchor="middle">%.6g s</text>`, x(v), plotHeight+18, v)
	}
	for b, line := range lines {
		var points []string
		for _, d := range line {
			p.add(`<circle cx="%.0f" cy="%.0f" r="2.5" fill="%s"/>`, x(d.wait), y(d.waste), baselineColors[b])
			points = append(points, fmt.Sprintf("%.0f,%.0f", x(d.wait), y(d.waste)))
		}
		p.add(`<polyline points="%s" fill="none" stroke="%s"/>`, strings.Join(points, " "), baselineColors[b])
	}
	p.add(`<path d="M%.0f %.0fm0 -7l7 7l-7 7l-7 -7z" fill="%s" stroke="#fff"/>`, x(capmgr.wait), y(capmgr.waste), capmgrColor)
}

// ticks returns at most five round values from zero to the end of an axis.
func ticks(most float64) (values []float64) {
	power := math.Pow10(int(math.Floor(math.Log10(most / 5))))
	for _, step := range []float64{2 * power, 5 * power, 10 * power} {
		if most < 5*step {
			for v := 0.0; v <= most; v += step {
				values = append(values, v)
			}
			break
		}
	}
	return values
}
