package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/jedib0t/go-pretty/v6/progress"
	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
	"golang.org/x/term"
)

// step is the result of one step.
type step struct {
	Name         string        `json:"name"`
	Passed       bool          `json:"passed"`
	Seconds      float64       `json:"seconds"`
	Expected     string        `json:"expected,omitempty"` // Expected comes from the check that failed.
	Seen         string        `json:"seen,omitempty"`
	Measurements []measurement `json:"measurements,omitempty"`

	started time.Time
}

// measurement is a measured value.
type measurement struct {
	What  string `json:"what"`
	Value string `json:"value"`
}

// reporter prints the steps, with a spinner on a terminal, and records them for the report.
type reporter struct {
	out      io.Writer
	terminal bool
	spinner  progress.Writer
	tracker  *progress.Tracker
	current  *step
	steps    []step
}

func newReporter(out *os.File) *reporter {
	return &reporter{out: out, terminal: term.IsTerminal(int(out.Fd())) && os.Getenv("TERM") != "dumb"}
}

// begin starts a step.
func (t *reporter) begin(name string) {
	t.current = &step{Name: name, started: time.Now()}
	t.line("%d. %s", len(t.steps)+1, name)
}

// progress prints the current action.
func (t *reporter) progress(what string) {
	if !t.terminal {
		t.line("   … %s", what)
		return
	}
	if t.spinner == nil {
		t.spinner = progress.NewWriter()
		t.spinner.SetOutputWriter(t.out)
		t.spinner.SetUpdateFrequency(100 * time.Millisecond)
		t.spinner.SetMessageLength(72)
		t.spinner.SetStyle(progress.StyleCircle)
		t.spinner.Style().Visibility = progress.StyleVisibility{Time: true, Tracker: true, TrackerOverall: false}
		t.spinner.SetTrackerLength(12)
		t.spinner.Style().Options.TimeInProgressPrecision = time.Second
		t.spinner.Style().Options.TimeDonePrecision = time.Second
		go t.spinner.Render()
	}
	if t.tracker != nil {
		t.tracker.UpdateMessage("   " + what)
		return
	}
	t.tracker = &progress.Tracker{Message: "   " + what}
	t.spinner.AppendTracker(t.tracker)
}

// measured adds a measurement to the current step.
func (t *reporter) measured(what, value string) {
	t.current.Measurements = append(t.current.Measurements, measurement{what, value})
}

// pass ends the current step successfully.
func (t *reporter) pass() {
	t.current.Passed = true
	t.close()
}

// fail ends the current step with the failed check.
func (t *reporter) fail(expected, seen string) {
	t.current.Expected, t.current.Seen = expected, seen
	t.close()
}

func (t *reporter) close() {
	t.quiet()
	s := t.current
	s.Seconds = time.Since(s.started).Round(10 * time.Millisecond).Seconds()
	for _, f := range s.Measurements {
		t.line("   %-44s %s", f.What, f.Value)
	}
	if s.Passed {
		t.line("   %s (%.1f s)", t.color(text.FgGreen, "passed"), s.Seconds)
	} else {
		t.line("   %s\n   expected: %s\n   seen:     %s", t.color(text.FgRed, "FAILED"), s.Expected, s.Seen)
	}
	t.steps = append(t.steps, *s)
	t.current = nil
}

// quiet removes the spinner so that lines can be printed.
func (t *reporter) quiet() {
	if t.spinner == nil {
		return
	}
	if t.tracker != nil {
		t.tracker.MarkAsDone()
	}
	t.spinner.Stop()
	for t.spinner.IsRenderInProgress() {
		time.Sleep(5 * time.Millisecond)
	}
	t.spinner, t.tracker = nil, nil
}

func (t *reporter) line(format string, args ...any) { fmt.Fprintf(t.out, format+"\n", args...) }

func (t *reporter) color(c text.Color, s string) string {
	if !t.terminal || os.Getenv("NO_COLOR") != "" {
		return s
	}
	return c.Sprint(s)
}

func (t *reporter) passed() (n int) {
	for _, s := range t.steps {
		if s.Passed {
			n++
		}
	}
	return n
}

func (t *reporter) failed() int { return len(t.steps) - t.passed() }

// summarize prints the result of each step, and writes the report. It returns an error if steps failed.
func (t *reporter) summarize(path string) error {
	if err := t.write(path); err != nil {
		return err
	}
	t.table()
	t.line("demo: %d passed, %d failed", t.passed(), t.failed())
	if n := t.failed(); n > 0 {
		return fmt.Errorf("%d steps failed", n)
	}
	return nil
}

// table prints a summary.
func (t *reporter) table() {
	w := table.NewWriter()
	w.SetStyle(table.StyleLight)
	w.AppendHeader(table.Row{"", "Step", "Result", "Seconds"})
	for k, s := range t.steps {
		result := "passed"
		if !s.Passed {
			result = "FAILED"
		}
		w.AppendRow(table.Row{k + 1, s.Name, result, fmt.Sprintf("%.1f", s.Seconds)})
	}
	t.line("\n%s\n", w.Render())
}

// write writes the report as JSON.
func (t *reporter) write(path string) error {
	data, err := json.MarshalIndent(map[string]any{
		"steps": t.steps, "passed": t.passed(), "failed": t.failed()}, "", "  ")
	if err != nil {
		return fmt.Errorf("write report: %w", err)
	}
	if err := os.WriteFile(path, append(data, '\n'), 0o644); err != nil { //nolint:gosec // the report is readable by all users
		return fmt.Errorf("write report: %w", err)
	}
	return nil
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }
