package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

const legend = `Bills and waste count until the last submission, and capmgr knows no runtimes unless a column says so. Figures in
brackets belong to the gang scheduler beside Cluster Autoscaler. The first two tables of an experiment compare defaults with defaults.
"Ratio" compares capmgr's waste with the best baseline at the same mean wait, with its best idle time and number of placeholder pods.
"Saving" is the same difference as a share of the whole bill. "Cost with delays" is the whole bill plus four times the on-demand price
of the GPU time by which jobs are delayed, relative to capmgr with Spot for exactly the jobs with checkpoints. "Lost by moves" is the
work since the last checkpoint plus the time until a moved job runs again, as a share of all work.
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
	goals, missed := [][]string{{"experiment", "for", "figure", "result", "at most", "worst workload", "verdict"}}, 0
	for _, s := range all {
		s.print(out)
		for _, c := range s.checks() {
			verdict := "met"
			if !c.isMet() {
				verdict = "MISSED"
				missed++
			}
			goals = append(goals, []string{s.name, s.users(), c.what, fmt.Sprintf("%.2f", c.got), fmt.Sprintf("%.2f", c.most), c.where, verdict})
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

func (s series) print(out io.Writer) {
	fmt.Fprintf(out, "\n## %s: %s (%s)\n", s.title, s.users(), s.name)
	if s.measuresMoves {
		s.printMoves(out)
		return
	}
	if s.hasSpot() {
		s.printSpot(out)
		return
	}
	s.printTable(out, s.billColumns())
	s.printTable(out, s.karpenterColumns())
	if s.scarce {
		s.printTable(out, s.scarcityColumns())
	}
	if s.tunesBaselines() {
		s.printTable(out, s.ratioColumns())
	}
}

// ratioColumns compare capmgr with the baselines at equal waits.
func (s series) ratioColumns() []column {
	columns := []column{{name: "waste", cell: func(m *measurement) string { return dollars(m.capmgr[undeclared].waste) }}}
	columns = append(columns,
		s.factor("ratio", func(m *measurement) float64 { return s.ratio(m, undeclared) }),
		s.saving("saving", func(m *measurement) float64 {
			p := m.capmgr[undeclared]
			return p.TraceDollars / (p.TraceDollars - p.waste + m.rivalWaste(p))
		}))
	columns = append(columns, s.runtimeColumns()...)
	if slices.ContainsFunc(s.cases, func(m *measurement) bool { return m.surcharge >= 1 }) {
		columns = append(columns,
			column{name: "surcharge", cell: func(m *measurement) string { return dollars(m.surcharge) }},
			s.factor("ratio without it", func(m *measurement) float64 {
				p := m.capmgr[undeclared]
				return (p.waste - m.surcharge) / (m.rivalWaste(p) - m.surcharge)
			}))
	}
	return columns
}

func (s series) runtimeColumns() []column {
	if !s.variesRuntimes {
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
		s.saving("lower by", (*measurement).billRatio),
		s.saving("until the last job ends", func(m *measurement) float64 { return m.capmgr[undeclared].Dollars / m.reference.Dollars }),
		s.waits("mean wait", func(p point) float64 { return p.wait }),
		s.waits("of it pending", func(p point) float64 { return seconds(p.MeanPending) }),
		s.waits("weighted by GPUs", func(p point) float64 { return seconds(p.MeanWaitPerGPU) }),
		{name: "work lost", cell: func(m *measurement) string { return percent(m.capmgr[undeclared].lostShare()) }},
		{name: "evictions", cell: func(m *measurement) string { return fmt.Sprint(m.capmgr[undeclared].Evictions) }},
	}
}

// karpenterColumns compare capmgr with Karpenter as it is installed.
func (s series) karpenterColumns() []column {
	return []column{
		{name: "Karpenter's bill", cell: func(m *measurement) string { return dollars(m.karpenter.TraceDollars) }},
		s.saving("capmgr's is lower by", func(m *measurement) float64 { return m.capmgr[undeclared].TraceDollars / m.karpenter.TraceDollars }),
		s.duration("Karpenter's mean wait", func(m *measurement) replay.Seconds { return m.karpenter.MeanWait }),
		s.duration("weighted by GPUs", func(m *measurement) replay.Seconds { return m.karpenter.MeanWaitPerGPU }),
		{name: "moves", cell: func(m *measurement) string { return fmt.Sprint(m.karpenter.Evictions) }},
	}
}

func (s series) factor(name string, value func(*measurement) float64) column {
	format := func(v float64) string {
		if math.IsInf(v, 1) {
			return "never ends"
		}
		return fmt.Sprintf("%.2f", v)
	}
	return column{name, func(m *measurement) string { return format(value(m)) }, format(s.mean(value))}
}

// beside shows the figures of a second column in brackets.
func beside(a, b column) column {
	return column{a.name, func(m *measurement) string { return a.cell(m) + " (" + b.cell(m) + ")" }, a.mean + " (" + b.mean + ")"}
}

// saving shows how far a ratio of two bills is below one.
func (s series) saving(name string, ratio func(*measurement) float64) column {
	return column{name, func(m *measurement) string { return percent(1 - ratio(m)) }, percent(1 - s.mean(ratio))}
}

// waits shows a time of capmgr beside the same time of the reference.
func (s series) waits(name string, inSeconds func(point) float64) column {
	of := func(p point) replay.Seconds { return replay.Seconds(inSeconds(p) * float64(time.Second)) }
	return beside(
		s.duration(name, func(m *measurement) replay.Seconds { return of(m.capmgr[undeclared]) }),
		s.duration("", func(m *measurement) replay.Seconds { return of(m.reference) }))
}

func (s series) duration(name string, of func(*measurement) replay.Seconds) column {
	format, scale := "%.0f s", 1.0
	if s.scarce {
		format, scale = "%.0f min", 60
	}
	value := func(m *measurement) float64 { return seconds(of(m)) / scale }
	return column{name, func(m *measurement) string { return fmt.Sprintf(format, value(m)) }, fmt.Sprintf(format, s.mean(value))}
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
	for _, s := range settings() {
		rows[0] = append(rows[0], fmt.Sprintf("idle %d min, %d placeholders", s.idleMinutes, s.placeholderGPUs))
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
