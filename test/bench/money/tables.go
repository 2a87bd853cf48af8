package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/capmgr/capmgr/pkg/console/overview"
)

const legend = `Bills and waste count until the last submission, and capmgr knows no runtimes unless a column says so. Figures in
brackets belong to the gang scheduler beside Cluster Autoscaler. "Ratio" compares the waste of capmgr with the better of the two
baselines with Cluster Autoscaler at the same mean wait, and "with Karpenter" compares it with the best of all three baselines.
"Saving" is the same difference as a share of the whole bill. The sign † means that the gang scheduler beside Cluster Autoscaler is
never as fast as capmgr, so that its fastest point counts.
`

// column is one figure for each workload.
type column struct {
	name string
	cell func(*measurement) string
	// mean is the cell of the last row, or empty.
	mean string
}

// printResults prints the tables of each experiment, and then the goals. It returns an error if any goal is missed.
func printResults(out io.Writer, all []series) error {
	fmt.Fprint(out, legend)
	goals, missed := [][]string{{"experiment", "figure", "result", "at most", "worst workload", "verdict"}}, 0
	for _, s := range all {
		fmt.Fprintf(out, "\n## %s (%s)\n", s.title, s.name)
		if s.scarce {
			s.printTable(out, s.scarcityColumns())
		} else {
			s.printTable(out, s.ratioColumns())
		}
		s.printTable(out, s.billColumns())
		for _, c := range s.checks() {
			verdict := "met"
			if !c.isMet() {
				verdict = "MISSED"
				missed++
			}
			goals = append(goals, []string{s.name, c.what, fmt.Sprintf("%.2f", c.got), fmt.Sprintf("%.2f", c.most), c.where, verdict})
		}
	}
	if len(goals) > 1 {
		fmt.Fprintln(out, "\n## Goals")
		printMarkdown(out, goals)
	}
	if missed > 0 {
		return fmt.Errorf("capmgr misses %d of %d goals", missed, len(goals)-1)
	}
	return nil
}

// ratioColumns compare capmgr with the baselines at equal waits.
func (s series) ratioColumns() []column {
	columns := []column{{name: "waste", cell: func(m *measurement) string { return dollars(m.capmgr[undeclared].waste) }}}
	columns = append(columns, s.comparedWith("ratio", (*measurement).rivalWaste)...)
	columns = append(columns, s.runtimeColumns()...)
	if slices.ContainsFunc(s.cases, func(m *measurement) bool { return m.surcharge >= 1 }) {
		columns = append(columns,
			column{name: "surcharge", cell: func(m *measurement) string { return dollars(m.surcharge) }},
			s.factor("ratio without it", func(m *measurement) float64 {
				p := m.capmgr[undeclared]
				return (p.waste - m.surcharge) / (m.rivalWaste(p) - m.surcharge)
			}))
	}
	columns = append(columns, s.comparedWith("with Karpenter", (*measurement).leastWaste)...)
	return append(columns, column{name: "Karpenter as installed", cell: func(m *measurement) string {
		p := m.at(karpenter, karpenterIdleMinutes)
		return fmt.Sprintf("%s, %.0f s, %d moves", dollars(p.waste), p.wait, p.Evictions)
	}})
}

// comparedWith returns the ratio and the saving against the waste of a rival.
func (s series) comparedWith(name string, rivalWaste func(*measurement, point) float64) []column {
	ratio := s.factor(name, func(m *measurement) float64 { return m.capmgr[undeclared].waste / rivalWaste(m, m.capmgr[undeclared]) })
	unmarked := ratio.cell
	ratio.cell = func(m *measurement) string {
		if m.frontiers[gangScheduler].fastest().wait > m.capmgr[undeclared].wait {
			return unmarked(m) + "†"
		}
		return unmarked(m)
	}
	return []column{ratio, s.saving("saving", func(m *measurement) float64 {
		p := m.capmgr[undeclared]
		return p.TraceDollars / (p.TraceDollars - p.waste + rivalWaste(m, p))
	})}
}

func (s series) runtimeColumns() []column {
	if !s.hasConditions {
		return nil
	}
	return []column{
		s.factor("exact runtimes", func(m *measurement) float64 { return s.ratio(m, exact) }),
		s.factor("too long ones", func(m *measurement) float64 { return s.ratio(m, tooLong) }),
	}
}

// scarcityColumns compare the waits of jobs that compete for nodes.
func (s series) scarcityColumns() []column {
	columns := []column{
		{name: "nodes", cell: func(m *measurement) string { return fmt.Sprint(m.scarceNodes) }},
		s.factor("wait ratio", func(m *measurement) float64 { return s.ratio(m, undeclared) }),
	}
	return append(append(columns, s.runtimeColumns()...),
		s.waits("worst queue", func(p point) float64 { return seconds(p.WorstQueueWait) }),
		s.waits("longest wait", func(p point) float64 { return p.longestWait(0) }),
		s.waits(fmt.Sprintf("above %d GPUs", largeGang), func(p point) float64 { return p.longestWait(largeGang) }))
}

// billColumns compare capmgr with the gang scheduler as it is installed.
func (s series) billColumns() []column {
	return []column{
		{name: "bill", cell: func(m *measurement) string {
			return fmt.Sprintf("%s (%s)", dollars(m.capmgr[undeclared].TraceDollars), dollars(m.reference.TraceDollars))
		}},
		s.saving("lower by", func(m *measurement) float64 { return m.capmgr[undeclared].TraceDollars / m.reference.TraceDollars }),
		s.saving("until the last job ends", func(m *measurement) float64 { return m.capmgr[undeclared].Dollars / m.reference.Dollars }),
		s.waits("mean wait", func(p point) float64 { return p.wait }),
		s.waits("of it pending", func(p point) float64 { return seconds(p.MeanPending) }),
		s.waits("weighted by GPUs", func(p point) float64 { return seconds(p.MeanWaitPerGPU) }),
		{name: "work lost", cell: func(m *measurement) string { return percent(m.capmgr[undeclared].lostShare()) }},
		{name: "evictions", cell: func(m *measurement) string { return fmt.Sprint(m.capmgr[undeclared].Evictions) }},
	}
}

func (s series) factor(name string, value func(*measurement) float64) column {
	return column{name, func(m *measurement) string { return fmt.Sprintf("%.2f", value(m)) }, fmt.Sprintf("%.2f", s.mean(value))}
}

// saving shows how far a ratio of two bills is below one.
func (s series) saving(name string, ratio func(*measurement) float64) column {
	return column{name, func(m *measurement) string { return percent(1 - ratio(m)) }, percent(1 - s.mean(ratio))}
}

// waits shows a time of capmgr beside the same time of the reference.
func (s series) waits(name string, inSeconds func(point) float64) column {
	unit, scale := "s", 1.0
	if s.scarce {
		unit, scale = "min", 60
	}
	return column{name: name, cell: func(m *measurement) string {
		return fmt.Sprintf("%.0f (%.0f) %s", inSeconds(m.capmgr[undeclared])/scale, inSeconds(m.reference)/scale, unit)
	}}
}

func (s series) printTable(out io.Writer, columns []column) {
	row := func(name string, cell func(column) string) []string {
		cells := []string{name}
		for _, c := range columns {
			cells = append(cells, cell(c))
		}
		return cells
	}
	rows := [][]string{row("workload", func(c column) string { return c.name })}
	for _, m := range s.cases {
		rows = append(rows, row(m.name, func(c column) string { return c.cell(m) }))
	}
	printMarkdown(out, append(rows, row("geometric mean", func(c column) string { return c.mean })))
}

// printPoints prints the mean wait and the waste of every run of a baseline.
func printPoints(out io.Writer, all []series) {
	rows := [][]string{{"experiment", "workload", "system"}}
	for _, minutes := range idleMinutes {
		rows[0] = append(rows[0], fmt.Sprintf("idle %d min", minutes))
	}
	for _, s := range all {
		for _, m := range s.cases {
			for _, f := range m.frontiers {
				if len(f) == 0 {
					continue
				}
				cells := []string{s.name, m.name, f[0].Name}
				for _, p := range f {
					cells = append(cells, fmt.Sprintf("%.1f s, %s", p.wait, dollars(p.waste)))
				}
				rows = append(rows, cells)
			}
		}
	}
	printMarkdown(out, rows)
}

// printMarkdown prints a table whose first row is the header. Its columns are aligned, so that it can also be read in a terminal.
func printMarkdown(out io.Writer, rows [][]string) {
	rows = slices.Insert(rows, 1, slices.Repeat([]string{"---"}, len(rows[0])))
	t := tabwriter.NewWriter(out, 0, 0, 1, ' ', 0)
	fmt.Fprintln(t)
	for _, cells := range rows {
		fmt.Fprintf(t, "| %s\t|\n", strings.Join(cells, "\t| "))
	}
	_ = t.Flush() // The other writes to the terminal are not checked either.
}

func dollars(d float64) string { return "$" + overview.Thousands(d) }

func percent(share float64) string { return fmt.Sprintf("%.1f %%", 100*share) }
