package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// screenWidth is the number of columns in the output. Only commands and the rows of workloads may be longer, because
// commands and names must be copied in one piece.
const screenWidth = 100

// These constants limit the number of lines in each section. With --all, only the activity is limited.
const (
	maxShownQueues     = 12
	maxShownNodeGroups = 8
	maxShownActs       = 5
)

// screen prints an overview.
type screen struct {
	io.Writer
	color, all bool
	*overview.Overview
}

func (s screen) print() {
	s.printTop()
	s.printProblems()
	s.printWaiting()
	s.printRunning()
	s.printQueues()
	s.printModels()
	s.printNodeGroups()
	s.printActivity()
	s.printHidden()
}

// shown returns how many of some rows are printed.
func (s screen) shown(rows, atMost int) int {
	if s.all {
		return rows
	}
	return min(rows, atMost)
}

// moreRows counts the rows that are left out, and says how to see them.
func moreRows(rows int, noun string) string {
	return plan.Count(rows, "more "+noun) + " (--all lists them)"
}

func (s screen) printHidden() {
	if text := s.Hidden.Sentence(); text != "" {
		fmt.Fprintln(s)
		s.wrap(text, 0)
	}
	if command := s.Hidden.Grant(); command != "" {
		fmt.Fprintf(s, "An administrator can show you nodes and queues:\n  %s\n", command)
	}
}

// alert marks a text that needs attention.
func (s screen) alert(text string) string {
	if !s.color {
		return text
	}
	return "\x1b[1;31m" + text + "\x1b[0m"
}

// wrap prints a text with an indent, in as many lines as it needs.
func (s screen) wrap(text string, indent int) {
	for _, line := range wrapWords(printable(text), screenWidth-indent) {
		fmt.Fprintf(s, "%*s%s\n", indent, "", line)
	}
}

// wrapWords breaks a text into lines. It never breaks a word, so that names can be copied.
func wrapWords(text string, width int) (lines []string) {
	for _, word := range strings.Fields(text) {
		if last := len(lines) - 1; last >= 0 && utf8.RuneCountInString(lines[last]+" "+word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// cut shortens a text to a number of columns.
func cut(text string, columns int) string {
	text = printable(text)
	if utf8.RuneCountInString(text) <= columns {
		return text
	}
	return string([]rune(text)[:columns-1]) + "…"
}

func (s screen) printTop() {
	var headline strings.Builder
	inner := s
	inner.Writer = &headline
	inner.wrap(s.Headline.String(), 0)
	text := headline.String()
	if s.NeedsYou {
		first, rest, _ := strings.Cut(text, "\n")
		text = s.alert(first) + "\n" + rest
	}
	fmt.Fprint(s, text)
	s.wrap(s.Detail.String(), 0)
	if m := s.Money; m.Hourly > 0 {
		money := overview.Hourly(m.Hourly) + "/h now"
		if m.IdleNodes > 0 {
			money += fmt.Sprintf(", including %s/h for %s",
				overview.Hourly(m.IdleHourly), plan.Count(m.IdleNodes, "idle node"))
		}
		money += s.turnover()
		if m.Assumed > 0 {
			money += ". Prices are assumed for " + plan.Count(m.Assumed, "node")
		}
		if m.Unknown > 0 {
			money += fmt.Sprintf(". Not included: %s of unknown price", plan.Count(m.Unknown, "node"))
		}
		s.wrap(money, 0)
	}
}

// turnover continues a sentence with the nodes that were launched and terminated recently. It is empty if there are none.
func (s screen) turnover() (text string) {
	m := s.Money
	if m.Launched+m.Terminated > 0 && m.TerminatedSince.IsZero() {
		return fmt.Sprintf(". Last hour: %s launched, %d terminated", plan.Count(m.Launched, "node"), m.Terminated)
	}
	if m.Launched > 0 {
		text = fmt.Sprintf(". Last hour: %s launched", plan.Count(m.Launched, "node"))
	}
	if m.Terminated > 0 {
		text += fmt.Sprintf(". Since %s: %s terminated", overview.Clock(m.TerminatedSince, s.Time), plan.Count(m.Terminated, "node"))
	}
	return text
}

func (s screen) printProblems() {
	const indent = 11
	for _, p := range s.Problems {
		since := fmt.Sprintf("%-*s", indent, overview.Since(p.Since, s.Time))
		if p.Class != overview.ResolvesItself {
			since = s.alert(since)
		}
		var text strings.Builder
		inner := s
		inner.Writer = &text
		inner.wrap(sentences(p.Cause, p.Effect), indent)
		fmt.Fprintf(s, "\n%s%s", since, strings.TrimPrefix(text.String(), strings.Repeat(" ", indent)))
		if p.Action != nil {
			s.wrap(nextHeading+": "+p.Action.String(), indent)
		}
		if p.Help != nil {
			s.wrap(adviceHeading+": "+p.Help.String(), indent)
		}
		if p.Command != nil {
			fmt.Fprintf(s, "%*s%s\n", indent+2, "", printable(p.Command.String()))
		}
	}
	if s.MoreProblems > 0 {
		fmt.Fprintf(s, "\nand %s\n", moreRows(s.MoreProblems, "problem"))
	}
	if s.NeedsPlaygroundNote() {
		fmt.Fprintln(s)
		s.wrap(overview.PlaygroundNote, 0)
	}
}

func sentences(texts ...message.Spans) string {
	var out []string
	for _, t := range texts {
		if text := t.String(); text != "" {
			out = append(out, text)
		}
	}
	return strings.Join(out, ". ")
}

// printWaiting prints one line for each workload that waits. `capmgr explain` has the details, so names are never shortened.
func (s screen) printWaiting() {
	if len(s.Waiting) == 0 {
		return
	}
	fmt.Fprintln(s)
	columns := tabwriter.NewWriter(s, 0, 0, 2, ' ', 0)
	user := optionalCell(slices.ContainsFunc(s.Waiting, func(w overview.WaitingWorkload) bool { return w.User != "" }))
	place := optionalCell(slices.ContainsFunc(s.Waiting, func(w overview.WaitingWorkload) bool { return w.Place > 0 }))
	model := optionalCell(slices.ContainsFunc(s.Waiting, func(w overview.WaitingWorkload) bool { return len(w.GPUModels) > 0 }))
	fmt.Fprintf(columns, "WAITING\t%sQUEUE\t%sGPUS\t%sFOR\tSTARTS\tREASON\n", user("USER"), place("PLACE"), model("MODEL"))
	for _, w := range s.Waiting {
		starts := "-"
		if !w.Expected.IsZero() {
			starts = overview.Clock(w.Expected, s.Time)
		}
		fmt.Fprintf(columns, "%s\t%s%s\t%s%4s\t%s%s\t%s\t%s\n",
			printableName(fullName(w.Name)), user(w.User), cut(printableName(w.Queue), 18), place(w.PlaceText()),
			snapshot.FormatMilli(w.GPUs), model(strings.Join(w.GPUModels, ",")),
			overview.Duration(max(0, s.Time.Sub(w.Since))), starts, printableName(string(w.Reason)))
	}
	_ = columns.Flush() // As in the other sections, there is nowhere to report that the output is closed.
	if s.MoreWaiting > 0 {
		fmt.Fprintln(s, moreRows(s.MoreWaiting, "workload"))
	}
}

// printRunning prints one line for each workload that has pods on nodes. The manager sends these only on request.
func (s screen) printRunning() {
	if len(s.Running) == 0 {
		return
	}
	fmt.Fprintln(s)
	columns := tabwriter.NewWriter(s, 0, 0, 2, ' ', 0)
	user := optionalCell(slices.ContainsFunc(s.Running, func(w overview.Workload) bool { return w.User != "" }))
	model := optionalCell(s.hasSeveralModels())
	fmt.Fprintf(columns, "RUNNING\t%sQUEUE\tGPUS\t%s%8s\tFOR\tENDS\tSTATE\n", user("USER"), model("MODEL"), "$/H")
	for _, w := range s.Running {
		price, ends, state := "-", "-", string(w.Reason)
		if w.Hourly > 0 {
			price = overview.Hourly(w.Hourly)
		}
		if w.Expected.After(s.Time) {
			ends = overview.Clock(w.Expected, s.Time)
		}
		if w.Reason == plan.Running && w.Health != "" {
			state = string(w.Health)
		}
		fmt.Fprintf(columns, "%s\t%s%s\t%4s\t%s%8s\t%s\t%s\t%s\n", printableName(fullName(w.Name)), user(w.User), cut(printableName(w.Queue), 18),
			snapshot.FormatMilli(w.GPUs), model(strings.Join(w.GPUModels, ",")), price,
			overview.Duration(max(0, s.Time.Sub(cmp.Or(w.Since, s.Time)))), ends, printableName(state))
	}
	_ = columns.Flush() // As in the other sections, there is nowhere to report that the output is closed.
}

// optionalCell returns a function that formats the cells of a column. They take no room if the column is not shown.
func optionalCell(isShown bool) func(text string) string {
	return func(text string) string {
		if !isShown {
			return ""
		}
		return printableName(cmp.Or(text, "-")) + "\t"
	}
}

// fullName returns the name of a workload in the form that `capmgr explain` takes. The overview has only the short name as
// text, because pages link to the workload.
func fullName(name message.Spans) string {
	if len(name) != 1 || name[0].Kind == "" {
		return name.String()
	}
	return snapshot.ObjectRef{Kind: name[0].Kind, Namespace: name[0].Namespace, Name: name[0].Name}.String()
}

// printQueues prints one bar for each queue, all on the same scale. The columns for monthly budgets appear if a queue has one.
func (s screen) printQueues() {
	if len(s.Queues) == 0 {
		return
	}
	hasBudgets := slices.ContainsFunc(s.Queues, func(q overview.Queue) bool { return q.Budget != nil })
	type row struct{ name, bar, rest string }
	var rows []row
	var nameWidth, restWidth int
	add := func(name, bar, used, share, quota, limit, spent, budget, remark string) {
		rest := fmt.Sprintf("%5s %5s %5s %5s", used, share, quota, limit)
		if hasBudgets {
			rest += fmt.Sprintf(" %8s %8s", spent, budget)
		}
		r := row{cut(name, 24), bar, strings.TrimRight(rest+"  "+remark, " ")}
		rows, nameWidth, restWidth = append(rows, r), max(nameWidth, utf8.RuneCountInString(r.name)), max(restWidth, len(r.rest))
	}
	add("QUEUE", "GPUS", "USED", "SHARE", "QUOTA", "LIMIT", "SPENT", "BUDGET", "")
	scale := overview.ScaleOf(s.Queues)
	shown := s.shown(len(s.Queues), maxShownQueues)
	for _, k := range shownQueues(s.Queues, shown) {
		q, spent, budget := &s.Queues[k], "-", "-"
		if q.Budget != nil {
			spent, budget = overview.Sum(q.Budget.Spent), overview.Sum(q.Budget.Allowed)
		}
		add(strings.Repeat("  ", q.Depth)+q.Name, queueBar(q, scale), snapshot.FormatMilli(q.Used), snapshot.FormatMilli(q.FairShare),
			amountText(q.Quota), amountText(q.Limit), spent, budget, q.Remark())
	}
	fmt.Fprintln(s)
	for _, r := range rows {
		line := fmt.Sprintf("%-*s  %-*s %s", nameWidth, r.name, barWidth, r.bar, r.rest)
		if nameWidth+barWidth+restWidth+3 > screenWidth { // The bars only repeat the numbers, so they give way first.
			line = fmt.Sprintf("%-*s %s", nameWidth, r.name, r.rest)
		}
		fmt.Fprintln(s, cut(line, screenWidth))
	}
	if more := len(s.Queues) - shown; more > 0 {
		fmt.Fprintln(s, moreRows(more, "queue"))
	}
}

// shownQueues returns the indices of the queues that fit on the screen, in tree order. It prefers top-level queues, then queues
// in a notable state, and breaks ties by the number of waiting workloads.
func shownQueues(queues []overview.Queue, count int) []int {
	order := make([]int, len(queues))
	for k := range order {
		order[k] = k
	}
	rank := func(q *overview.Queue) int {
		switch {
		case q.Depth == 0:
			return 0
		case q.State != "":
			return 1
		}
		return 2
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(rank(&queues[a]), rank(&queues[b])),
			cmp.Compare(queues[b].Waiting, queues[a].Waiting))
	})
	shown := order[:count]
	slices.Sort(shown)
	return shown
}

func amountText(v int64) string {
	if v == snapshot.Unlimited {
		return "-"
	}
	return snapshot.FormatMilli(v)
}

const barWidth = 16

// queueBar draws what a queue uses within its quota, what it uses beyond that, and its unused quota. A full bar stands for scale.
func queueBar(q *overview.Queue, scale int64) string {
	columns := func(amount int64) int { return int((max(0, amount)*barWidth + scale - 1) / scale) }
	within, used := columns(q.Used-q.OverQuota()), columns(q.Used)
	return strings.Repeat("█", within) + strings.Repeat("▒", used-within) + strings.Repeat("·", max(0, columns(q.Quota)-used))
}

func (s screen) printNodeGroups() {
	if len(s.NodeGroups) == 0 {
		return
	}
	fmt.Fprintf(s, "\n%-26s %6s %6s %7s %8s %11s\n", "NODE GROUP", "USABLE", "IDLE", "BOOTING", "UNUSABLE", "$/H")
	shown := s.shown(len(s.NodeGroups), maxShownNodeGroups)
	groups := slices.Clone(s.NodeGroups)
	if shown < len(groups) { // A NodePool has many node groups, most of which are empty.
		weight := func(g overview.NodeGroup) int { return min(1, g.Usable+g.Coming+g.Unusable+len(g.Refusal)) }
		slices.SortStableFunc(groups, func(a, b overview.NodeGroup) int { return weight(b) - weight(a) })
	}
	for _, g := range groups[:shown] {
		price := "-"
		if g.Hourly > 0 {
			price = overview.Hourly(g.Hourly)
		}
		notes := []string{}
		if !g.ComingBy.IsZero() {
			notes = append(notes, "ready by "+overview.Clock(g.ComingBy, s.Time))
		}
		if g.Refusal != "" {
			notes = append(notes, "refused until "+overview.Clock(g.RefusedUntil, s.Time))
		}
		line := fmt.Sprintf("%-26s %6d %6d %7d %8d %11s  %s",
			cut(cmp.Or(g.Name, "(no group)"), 26), g.Usable, g.Idle, g.Coming, g.Unusable, price,
			strings.Join(notes, ", "))
		fmt.Fprintln(s, cut(strings.TrimRight(line, " "), screenWidth))
	}
	if more := len(s.NodeGroups) - shown; more > 0 {
		fmt.Fprintf(s, "%s\n", moreRows(more, "node group"))
	}
}

func (s screen) printActivity() {
	if len(s.Activity) == 0 {
		return
	}
	fmt.Fprintln(s, "\nRECENT ACTIVITY")
	for _, a := range s.Activity[:min(len(s.Activity), maxShownActs)] {
		fmt.Fprintln(s, cut(fmt.Sprintf("%-10s %s", overview.Clock(a.Time, s.Time), a.Text), screenWidth))
	}
}
